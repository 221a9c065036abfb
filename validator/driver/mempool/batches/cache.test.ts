import { expect, test } from "vitest";
import { createBatchCache, type StoredBatch } from "./cache.ts";

const stored = (digest: string) => ({ batch: { digest, bytes: new Uint8Array(10) } }) as StoredBatch;

test("executed batches are evicted early, and take no capacity from pending ones", () => {
  const cache = createBatchCache({ waitingBatchBytes: 30, executedBatchBytes: 20 });
  cache.add(stored("waits"));
  for (const each of ["a", "b", "c", "d"].map(stored)) {
    cache.add(each);
    cache.executed(each.batch.digest);
  }
  expect([...cache.digests()]).toEqual(["c", "d", "waits"]);
  for (const each of ["d", "e", "f", "g"].map(stored)) cache.add(each);
  expect([...cache.digests()]).toEqual(["c", "d", "e", "f", "g"]);
});
