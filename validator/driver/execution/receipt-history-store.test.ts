import { expect, test, vi } from "vitest";
import { height } from "../../../protocol/consensus/types.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import type { Store } from "../../storage/types.ts";
import { createLeafReader } from "./receipt-history-store.ts";

test("an era's file is read once for all its leaves, and again for as long as it is missing", async () => {
  const files = new Map([[2 * eraBlocks, new Uint8Array(32 * eraBlocks).fill(2)]]);
  const leaves = vi.fn(async (end: number) => files.get(end));
  const readLeaf = createLeafReader(
    { history: { leaves } } as unknown as Store,
    () => ({ history: { leavesOf: () => undefined } }) as unknown as SettlementLedger,
  );
  const firstByteAt = async (at: number) => (await readLeaf(height(at)))?.[0];
  expect([await firstByteAt(eraBlocks + 2), await firstByteAt(eraBlocks + 1)]).toEqual([2, 2]);
  expect(leaves).toHaveBeenCalledOnce();
  expect(await firstByteAt(eraBlocks)).toBeUndefined();
  files.set(eraBlocks, new Uint8Array(32 * eraBlocks).fill(1));
  expect(await firstByteAt(eraBlocks)).toBe(1);
});
