import { expect, test } from "vitest";
import { maxBundleEntries } from "../../protocol/codec/payment-message.ts";
import { createBundleQueue } from "./bundle-queue.ts";

test("entries added while a bundle is in flight follow in order, in bundles filled to the limit", async () => {
  const bundles: (readonly [entries: number[], tags: readonly number[]])[] = [];
  const later = Array.from({ length: maxBundleEntries + 2 }, (_, i) => i % 251);
  await new Promise<void>((resolve) => {
    const add = createBundleQueue<number>(async (entries, tags) => {
      bundles.push([[...entries], tags]);
      if (bundles.length === 1) for (const n of later) add(Uint8Array.of(n), n);
      if (bundles.length === 3) resolve();
    });
    for (const n of [7, 8]) add(Uint8Array.of(n), n);
  });
  const expected = [[7, 8], later.slice(0, maxBundleEntries), later.slice(maxBundleEntries)];
  expect(bundles).toEqual(expected.map((entries) => [entries, entries]));
});
