import { expect, test, vi } from "vitest";
import { creditBundle } from "../../../protocol/codec/payment-message.ts";
import { height } from "../../../protocol/consensus/types.ts";
import type { Store } from "../../storage/types.ts";
import type { BatchStore } from "../mempool/batches/store.ts";
import { createMessageReader } from "./message-reader.ts";

test("only the last few hundred small bundles stay in memory", async () => {
  const hash = new Uint8Array(32);
  const signed = { header: { kind: creditBundle, privateRoot: hash }, bytes: new Uint8Array(100) };
  const finalBlock = vi.fn(async () => ({ block: { header: { time: 0 }, body: { batches: [{ payments: 1 }] } } }));
  const reader = createMessageReader(
    { finalBlock, privatePayload: async () => new Uint8Array(1) } as unknown as Store,
    { load: async () => ({ batch: { hashes: [hash], messages: [signed] } }) } as unknown as BatchStore,
  );
  const read = (at: number) => reader.readWithPayload(height(at), hash, 0);
  for (let at = 1; at <= 1_000; at++) await read(at);
  finalBlock.mockClear();
  await read(900);
  await read(100);
  expect(finalBlock.mock.calls).toEqual([[100]]);
});
