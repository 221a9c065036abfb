/** Everything that is signed or hashed has one encoding: it survives a round trip, and no other bytes decode to it. */

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Batch, checkBatch, parseBatch } from "./batch.ts";
import { concat } from "./binary-reader-writer.ts";
import { blockHash, decodeBlock, decodeBody, decodeHeader, encodeBlock, encodeBody, encodeHeader } from "./block.ts";
import { decodeCertificate, encodeCertificate } from "./certificate.ts";
import type { Decoded } from "./decode-result.ts";
import { decodeGossip, encodeGossip } from "./gossip.ts";
import { checkMessage, messageHash } from "./payment-message.ts";
import { decodePrivatePayload, encodePrivatePayload } from "./private-payload.ts";
import {
  batches,
  blocks,
  bodies,
  certificates,
  gossip,
  headers,
  messages,
  privatePayloads,
} from "./testing/arbitraries.ts";
import { unwrap } from "./testing/unwrap.ts";

/** Yields the bytes with one bit flipped in each byte, without the last byte, and with a byte added at either end. */
function* damages(bytes: Uint8Array): Generator<readonly [string, Uint8Array]> {
  for (let i = 0; i < bytes.length; i++) {
    const changed = bytes.slice();
    changed[i] = (changed[i] ?? 0) ^ (1 << (i % 8));
    yield [`byte ${i}`, changed];
  }
  yield ["cut at the end", bytes.subarray(0, -1)];
  yield ["cut at the start", bytes.subarray(1)];
  yield ["a byte added at the end", concat(bytes, new Uint8Array(1))];
  yield ["a byte added at the start", concat(new Uint8Array(1), bytes)];
}

/** Expects every damaged encoding to be refused, or to decode to a value with another name. */
function everyByteCounts<T>(bytes: Uint8Array, decode: (bytes: Uint8Array) => Decoded<T>, name: (value: T) => unknown) {
  const genuine = unwrap(decode(bytes));
  const own = name(genuine);
  for (const [what, damaged] of damages(bytes)) {
    const read = decode(damaged);
    if (read.kind === "ok") expect(name(read.value), what).not.toEqual(own);
  }
}

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
const few = { numRuns: 15 };

async function roundTrips<T, Bytes>(
  values: fc.Arbitrary<T>,
  encode: (value: T) => Bytes,
  decode: (bytes: Bytes) => Decoded<T>,
): Promise<void> {
  const property = fc.property(values, (value) => {
    expect(decode(encode(value))).toEqual({ kind: "ok", value });
  });
  await fc.assert(property);
}

describe("round trips", () => {
  test("headers", () => roundTrips(headers, encodeHeader, decodeHeader));
  test("bodies", () => roundTrips(bodies, encodeBody, decodeBody));
  test("blocks", () => roundTrips(blocks, encodeBlock, decodeBlock));
  test("certificates", () => roundTrips(certificates, encodeCertificate, decodeCertificate));
  test("private payloads", () => roundTrips(privatePayloads, encodePrivatePayload, decodePrivatePayload));
  test("batches", () => roundTrips(batches, ({ bytes }) => bytes, checkBatch));
  test("stored batches, which are not checked again", () => {
    const unchecked = batches.map(
      (batch): Batch => ({
        ...batch,
        messages: batch.messages.map(({ entryHashes: _, ...message }) => message),
      }),
    );
    return roundTrips(unchecked, ({ bytes }) => bytes, parseBatch);
  });
  test("gossip", () => roundTrips(gossip, encodeGossip, decodeGossip));
});

describe("every byte counts", () => {
  test("of a header: its hash covers all of it", async () => {
    const property = fc.property(headers, (header) => everyByteCounts(encodeHeader(header), decodeHeader, blockHash));
    await fc.assert(property, few);
  });

  test("of a block: a body that its header does not commit to is refused", async () => {
    const property = fc.property(blocks, (block) => {
      const { header, body } = encodeBlock(block);
      for (const [what, damaged] of damages(body))
        expect(decodeBlock({ header, body: damaged }).kind, what).toBe("refused");
      const decode = (bytes: Uint8Array) => decodeBlock({ header: bytes, body });
      everyByteCounts(header, decode, ({ hash }) => hash);
    });
    await fc.assert(property, few);
  });

  test("of a certificate: what decodes re-encodes to the same bytes", async () => {
    const property = fc.property(certificates, (certificate) =>
      everyByteCounts(encodeCertificate(certificate), decodeCertificate, (value) => value),
    );
    await fc.assert(property, few);
  });

  test("of a message: its records are refused under another root, and its hash covers the rest", async () => {
    const property = fc.property(messages, ({ bytes }) =>
      everyByteCounts(bytes, checkMessage, (value) => hex(messageHash(value.bytes))),
    );
    await fc.assert(property, few);
  });

  test("of a batch: its digest covers all of it", async () => {
    const property = fc.property(batches, ({ bytes }) => everyByteCounts(bytes, checkBatch, (value) => value.digest));
    await fc.assert(property, few);
  });

  test("of a private payload: what decodes re-encodes to the same bytes", async () => {
    const property = fc.property(privatePayloads, (items) =>
      everyByteCounts(encodePrivatePayload(items), decodePrivatePayload, (value) => hex(encodePrivatePayload(value))),
    );
    await fc.assert(property, few);
  });
});
