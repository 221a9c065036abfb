import { expect, test } from "vitest";
import { buildBatch } from "../../../../protocol/codec/batch.ts";
import { toHex } from "../../../../protocol/codec/binary-reader-writer.ts";
import { buildBundle, entryOffset, hashEntry } from "../../../../protocol/codec/payment-bundle.ts";
import {
  checkMessage,
  entryLength,
  maxBundleEntries,
  messageIdOf,
} from "../../../../protocol/codec/payment-message.ts";
import { samplePayments } from "../../../../protocol/codec/testing/samples.ts";
import { unwrap } from "../../../../protocol/codec/testing/unwrap.ts";
import { digest } from "../../../../protocol/consensus/types.ts";
import { recordBound } from "../../../../testkit/bounds.ts";
import { createMessageIndex } from "./pending-message-index.ts";

/** Builds a full bundle. Its entries have the message ids `first` and following ones, of institution 1. */
function bundleFrom(first: number) {
  const entries = new Uint8Array(maxBundleEntries * entryLength);
  const view = new DataView(entries.buffer);
  for (let i = 0; i < maxBundleEntries; i++) {
    view.setUint32(i * entryLength + entryOffset.messageIdHash, first + i, true);
    view.setUint32(i * entryLength + entryOffset.institution, 1, true);
  }
  const fields = { chainId: digest("11".repeat(32)), zone: 0, delegate: new Uint8Array(32), signedAt: 1 };
  const privateRoot = new Uint8Array(32);
  const read = unwrap(checkMessage(buildBundle({ ...fields, privateRoot }, entries, () => new Uint8Array(64))));
  return { entries, batch: buildBatch(0, [read]) };
}

const idOf = (id: number) => new Uint8Array(new Uint32Array([id, 0, 0, 0, 0, 0, 0, 0]).buffer);

test("the entries of many bundles are found until their bundle is removed", () => {
  const index = createMessageIndex();
  const bundles = Array.from({ length: 50 }, (_, i) => bundleFrom(i * maxBundleEntries));
  for (const { batch } of bundles) index.add(batch);
  const { entries, batch } = bundles[49]!;
  const last = { batch: batch.digest, hash: toHex(hashEntry(entries.subarray(-entryLength))) };
  expect(index.find(1, idOf(50 * maxBundleEntries - 1))).toEqual(last);
  expect(index.find(2, idOf(50 * maxBundleEntries - 1))).toBeUndefined();
  const times = Array.from({ length: 20 }, () => {
    const began = performance.now();
    expect(index.find(1, idOf(50 * maxBundleEntries))).toBeUndefined();
    return performance.now() - began;
  });
  // A busy host interrupts some of the searches.
  recordBound("components/bundle-search", Math.min(...times));
  index.remove(batch);
  expect(index.find(1, idOf(50 * maxBundleEntries - 1))).toBeUndefined();
});

test("a message that two batches have is found until both are removed", () => {
  const index = createMessageIndex();
  const { header } = samplePayments;
  const [first, second] = [
    buildBatch(header.zone, [samplePayments]),
    buildBatch(header.zone, [samplePayments, samplePayments]),
  ];
  const find = () => index.find(header.institution, messageIdOf(header, first.hashes[0]!))?.batch;
  for (const batch of [first, second]) index.add(batch);
  expect(find()).toBe(second.digest);
  index.remove(second);
  expect(find()).toBe(first.digest);
  index.remove(first);
  expect(find()).toBeUndefined();
});
