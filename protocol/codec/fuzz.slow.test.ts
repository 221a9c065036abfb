/**
 * Decodes hostile frames: mutated valid ones and noise. Nothing may crash, and whatever decodes must be canonical.
 */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { sized } from "../../testkit/size.ts";
import { height, view } from "../consensus/types.ts";
import { checkBatch } from "./batch.ts";
import { decodeBody, decodeHeader, encodeBlock, encodeBody, encodeHeader } from "./block.ts";
import { decodeCertificate, encodeCertificate } from "./certificate.ts";
import type { Decoded } from "./decode-result.ts";
import { decodeGossip, encodeGossip } from "./gossip.ts";
import { checkMessage } from "./payment-message.ts";
import * as exchange from "./peer-requests.ts";
import { decodePrivatePayload, encodePrivatePayload } from "./private-payload.ts";
import {
  batches,
  blocks,
  bodies,
  bytesOf,
  certificates,
  gossip,
  headers,
  messages,
  privatePayloads,
  someDigest,
} from "./testing/arbitraries.ts";

const frames = sized({ usual: 5_000, long: 100_000 });
const seed = Number(process.env["SEED"] ?? "1");

interface Codec<T> {
  readonly name: string;
  readonly samples: fc.Arbitrary<Uint8Array>;
  readonly decode: (bytes: Uint8Array) => Decoded<T>;
  /** Present for structures that are signed or hashed, which must encode to the bytes that were read. */
  readonly encode?: (value: T) => Uint8Array;
}

const codec = <T>(shape: Codec<T>) => ({ name: shape.name, run: () => fuzz(shape) });
const push = fc
  .tuple(batches, fc.array(fc.record({ message: bytesOf(32), content: fc.uint8Array() }), { maxLength: 2 }))
  .map(([batch, privates]) => ({ batch: batch.bytes, privates }));
const proof = fc.option(fc.record({ block: blocks, finalization: certificates }), { nil: undefined });
const number = fc.maxSafeNat();
const batchesRequests = fc
  .tuple(fc.array(fc.tuple(someDigest, number.map(height)), { maxLength: 3 }), fc.boolean(), fc.boolean())
  .map(([wanted, isPrivate, isOld]) => ({
    digests: wanted.map(([name]) => name),
    private: isPrivate,
    heights: isOld ? wanted.map(([, at]) => at) : [],
  }));
const blocksRequests = fc.record({
  tip: fc.option(someDigest, { nil: undefined }),
  above: number.map(height),
  limit: fc.nat(0xffff_ffff),
  settled: fc.boolean(),
  views: fc.option(fc.record({ above: number.map(view), below: number.map(view) }), { nil: undefined }),
});
const blocksReplies = fc.record({
  blocks: fc.array(blocks.map(encodeBlock), { maxLength: 2 }),
  finalization: fc.option(certificates, { nil: undefined }),
  finalizedHeight: number.map(height),
  lowestHeight: number.map(height),
  outcomes: fc.constant([]),
  certificates: fc.array(certificates, { maxLength: 2 }),
});
const checkpointParts = fc.record({
  height: number.map(height),
  parts: fc.nat(65_536),
  content: fc.uint8Array(),
  proof,
});

const codecs: readonly { readonly name: string; readonly run: () => void }[] = [
  codec({ name: "header", samples: headers.map(encodeHeader), decode: decodeHeader, encode: encodeHeader }),
  codec({ name: "body", samples: bodies.map(encodeBody), decode: decodeBody, encode: encodeBody }),
  codec({
    name: "certificate",
    samples: certificates.map(encodeCertificate),
    decode: decodeCertificate,
    encode: encodeCertificate,
  }),
  codec({ name: "payment message", samples: messages.map(({ bytes }) => bytes), decode: checkMessage }),
  codec({ name: "batch", samples: batches.map(({ bytes }) => bytes), decode: checkBatch }),
  codec({
    name: "private payload",
    samples: privatePayloads.map(encodePrivatePayload),
    decode: decodePrivatePayload,
    encode: encodePrivatePayload,
  }),
  codec({ name: "gossip", samples: gossip.map(encodeGossip), decode: decodeGossip }),
  codec({ name: "batch push", samples: push.map(exchange.encodeBatchPush), decode: exchange.decodeBatchPush }),
  codec({
    name: "fetch-batches request",
    samples: batchesRequests.map(exchange.encodeFetchBatches),
    decode: exchange.decodeFetchBatches,
  }),
  codec({
    name: "fetch-batches reply",
    samples: fc.array(push, { maxLength: 2 }).map(exchange.encodeBatches),
    decode: exchange.decodeBatches,
  }),
  codec({
    name: "fetch-blocks request",
    samples: blocksRequests.map(exchange.encodeFetchBlocks),
    decode: exchange.decodeFetchBlocks,
  }),
  codec({
    name: "fetch-blocks reply",
    samples: blocksReplies.map(exchange.encodeBlocks),
    decode: exchange.decodeBlocks,
  }),
  codec({
    name: "fetch-checkpoint request",
    samples: fc.record({ height: number.map(height), part: fc.nat(0xffff_ffff) }).map(exchange.encodeFetchCheckpoint),
    decode: exchange.decodeFetchCheckpoint,
  }),
  codec({
    name: "fetch-checkpoint reply",
    samples: checkpointParts.map(exchange.encodeCheckpointPart),
    decode: exchange.decodeCheckpointPart,
  }),
  codec({
    name: "fetch-signed reply",
    samples: fc.array(gossip, { maxLength: 2 }).map(exchange.encodeSigned),
    decode: exchange.decodeSigned,
  }),
];

async function fuzz<T>({ name, samples, decode, encode }: Codec<T>): Promise<void> {
  const genuine = await fc.sample(samples, { seed, numRuns: 40 });
  for (const bytes of genuine) expect(decode(bytes).kind, name).toBe("ok");
  const random = generator(seed);
  let refusals = 0;
  for (let i = 0; i < frames; i++) {
    const frame = i % 8 === 7 ? noise(random) : mutateFrame(genuine, random);
    const read = decode(frame);
    if (read.kind === "refused") refusals++;
    else if (encode) expect(Buffer.compare(encode(read.value), frame), `frame ${i}`).toBe(0);
  }
  expect(refusals).toBeGreaterThan(0);
}

/** Returns an xorshift32 generator of numbers below `n`. */
function generator(start: number): (n: number) => number {
  let state = start | 1;
  return (n) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % n;
  };
}

function noise(random: (n: number) => number): Uint8Array {
  return Uint8Array.from({ length: random(600) }, () => random(256));
}

/** Applies one to four mutations: flips, extreme values, cuts, repeats, insertions, or splices of two frames. */
function mutateFrame(frames: readonly Uint8Array[], random: (n: number) => number): Uint8Array {
  let bytes = (frames[random(frames.length)] ?? new Uint8Array(0)).slice();
  for (let times = 1 + random(4); times > 0; times--) {
    const at = random(bytes.length + 1);
    const rest = bytes.subarray(at);
    switch (random(6)) {
      case 0:
        if (at < bytes.length) bytes[at] = (bytes[at] ?? 0) ^ (1 << random(8));
        break;
      case 1:
        rest.subarray(0, 1 + random(8)).fill([0, 0xff, 0x7f, 0x80][random(4)] ?? 0);
        break;
      case 2:
        bytes = bytes.slice(0, at);
        break;
      case 3:
        bytes = Uint8Array.from([...bytes.subarray(0, at), ...rest.subarray(0, random(64)), ...rest]);
        break;
      case 4:
        bytes = Uint8Array.from([...bytes.subarray(0, at), ...noise(random).subarray(0, 1 + random(16)), ...rest]);
        break;
      default: {
        const other = frames[random(frames.length)] ?? bytes;
        bytes = Uint8Array.from([...bytes.subarray(0, at), ...other.subarray(random(other.length + 1))]);
      }
    }
  }
  return bytes;
}

describe(`${frames} hostile frames`, () => {
  test.each(codecs)("$name", ({ run }) => run());
});
