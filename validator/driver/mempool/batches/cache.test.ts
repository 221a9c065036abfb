import { hash } from "node:crypto";
import { expect, test } from "vitest";
import type { Batch } from "../../../../protocol/codec/batch.ts";
import { creditTransfer, recordLength, recordOffset } from "../../../../protocol/codec/payment-message.ts";
import type { Digest } from "../../../../protocol/consensus/types.ts";
import type { PaymentIds } from "../../../../protocol/ledger/state/remembered-ids/payment-ids.ts";
import { batchOverheadBytes, createBatchCache } from "./cache.ts";

const idOf = (name: string) => hash("md5", name, "buffer");
const digestOf = (serial: number) => `batch ${serial}` as Digest;

/** Returns a cache with room for `kept` executed batches, through which `count` batches of one payment have passed. */
function cacheAfter(count: number, kept: number) {
  const executedBatchBytes = kept * (recordLength + batchOverheadBytes);
  const cache = createBatchCache({ waitingBatchBytes: kept * recordLength, executedBatchBytes });
  function add(serial: number, name = serial): void {
    const records = new Uint8Array(recordLength);
    records.set(idOf(`uetr ${name}`), recordOffset.uetr);
    records.set(idOf(`reference ${name}`), recordOffset.reference);
    const messages = [{ header: { kind: creditTransfer, count: 1 }, records }];
    const batch: unknown = { digest: digestOf(serial), bytes: records, payments: 1, messages };
    cache.add({ batch: batch as Batch, authenticUnder: [] });
  }
  for (let serial = 0; serial < count; serial++) {
    add(serial);
    cache.executed(digestOf(serial));
  }
  return {
    add,
    has: (serial: number) => cache.get(digestOf(serial)) !== undefined,
    candidates: (ids: PaymentIds) => [...cache.candidates(ids)].flat(),
  };
}

test("a search for an unknown id reads a small part of 20,000 batches, however many have passed", () => {
  const { candidates } = cacheAfter(55_000, 20_000);
  const read = Array.from({ length: 100 }, (_, i) => candidates({ uetr: idOf(`unknown ${i}`) }).length);
  expect(read.reduce((sum, each) => sum + each) / read.length).toBeLessThan(600);
});

test("every cached batch is found by either id, and one that waits comes before those that were executed", () => {
  const { add, candidates } = cacheAfter(2_500, 1_000);
  for (let serial = 1_500; serial < 2_500; serial++)
    for (const kind of ["uetr", "reference"])
      expect(candidates({ [kind]: idOf(`${kind} ${serial}`) }).includes(digestOf(serial))).toBe(true);
  add(2_500, 2_000);
  expect(candidates({ uetr: idOf("uetr 2000") })[0]).toBe(digestOf(2_500));
});

test("small executed batches count with the memory that they take", () => {
  const { has } = cacheAfter(200, 100);
  expect([has(99), has(100)]).toEqual([false, true]);
});
