import { expect, test } from "vitest";
import type { MayRead } from "../../../lib/async/read-ahead.ts";
import { buildBatch } from "../../../protocol/codec/batch.ts";
import {
  decodeBatches,
  decodeBlocks,
  encodeFetchBatches,
  encodeFetchBlocks,
} from "../../../protocol/codec/peer-requests.ts";
import { sampleBatch, samplePayments } from "../../../protocol/codec/testing/samples.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { height, seatIndex } from "../../../protocol/consensus/types.ts";
import { createPeerRequestHandler, type PeerRequestOptions } from "./peer-requests.ts";

test("a final block that the disk does not have is not claimed", async () => {
  const options: unknown = {
    store: { lowestHeight: height(1), finalBlock: async () => undefined },
    state: () => ({ finalized: { height: height(7) } }),
    limits: { replyBlocks: 256, replyBytes: 1_000_000 },
  };
  const request = encodeFetchBlocks({ tip: undefined, above: height(6), limit: 256, settled: false });
  const reply = decodeBlocks(
    await createPeerRequestHandler(options as PeerRequestOptions)("a peer", "fetch-blocks", request),
  );
  expect(reply).toMatchObject({ kind: "ok", value: { blocks: [], finalizedHeight: 6 } });
});

test.each([
  ["fits a frame with its private payloads", 1_000_000, 0, 1],
  ["has no more private payloads than the batch states", 500_000, 0, 0],
  ["has all that fit if its block is old", 500_000, 7, 1],
])("whatever a batch contains, the answer is made in small steps and %s", async (_, stated, at, given) => {
  let steps = 0;
  const messages = [...Array(100).fill(samplePayments), ...sampleBatch.messages];
  const batch = buildBatch(1, messages, undefined, stated);
  const options: unknown = {
    async runCooperatively(_: unknown, work: Generator) {
      for (let step = work.next(); ; step = work.next()) {
        if (step.done) return step.value;
        steps += 1;
      }
    },
    store: { batch: async () => batch.bytes, privatePayload: async () => new Uint8Array(600_000) },
    membership: () => ({ seatOf: () => seatIndex(1), inZone: () => true }),
    chain: () => ({ zoneName: () => "EU" }),
    limits: { replyBatches: 16, replyBytes: 1_000_000, batchPrivateBytes: 1_000_000 },
  };
  const request = encodeFetchBatches({ digests: [batch.digest], private: true, heights: at ? [height(at)] : [] });
  const reply = unwrap(
    decodeBatches(await createPeerRequestHandler(options as PeerRequestOptions)("a peer", "fetch-batches", request)),
  );
  expect(reply.map(({ privates }) => privates.length)).toEqual([given]);
  expect(steps).toBe(batch.messages.length);
});

test.each([
  ["are read together if they are small", 100, { served: 15, mostBytes: 8 * 100 }],
  ["are read one by one if they are large, whatever they state", 600_000, { served: 8, mostBytes: 600_000 }],
])("after seven small batches, the payloads of eight more %s", async (_, size, expected) => {
  const batch = buildBatch(1, [samplePayments], undefined, 100);
  let [bytes, mostBytes] = [0, 0];
  async function privatePayload(_name: string, of: number, mayRead: MayRead) {
    const length = of <= 7 ? 100 : size;
    if (!mayRead(length)) return undefined;
    bytes += length;
    mostBytes = Math.max(mostBytes, bytes);
    await new Promise(setImmediate);
    bytes -= length;
    return new Uint8Array(length);
  }
  const options: unknown = {
    async runCooperatively(_: unknown, work: Generator) {
      for (let step = work.next(); ; step = work.next()) if (step.done) return step.value;
    },
    store: { batch: async () => batch.bytes, privatePayload },
    membership: () => ({ seatOf: () => seatIndex(1), inZone: () => true }),
    chain: () => ({ zoneName: () => "EU" }),
    limits: { replyBatches: 16, replyBytes: 1_000_000, batchPrivateBytes: 1_000_000 },
  };
  const heights = Array.from({ length: 15 }, (_, i) => height(i + 1));
  const request = encodeFetchBatches({ digests: heights.map(() => batch.digest), private: true, heights });
  const reply = unwrap(
    decodeBatches(await createPeerRequestHandler(options as PeerRequestOptions)("a peer", "fetch-batches", request)),
  );
  expect(reply.map(({ privates }) => privates.length)).toEqual(Array(expected.served).fill(1));
  expect(mostBytes).toBe(expected.mostBytes);
});
