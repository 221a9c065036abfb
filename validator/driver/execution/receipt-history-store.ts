/**
 * Keeps the leaves of closed eras of the ledger's history on the volume, as long as blocks are kept that need them for
 * proofs. The ledger itself remembers only the newest eras, and none that closed before a restart.
 */
import type { Height } from "../../../protocol/consensus/types.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import { eraBlocks } from "../../../protocol/ledger/receipt-history-tree.ts";
import type { Store } from "../../storage/types.ts";

/**
 * Saves the eras that closed since the last call. Must be called before a checkpoint is saved, because blocks below it
 * are not executed again.
 */
export async function saveClosedEras(store: Pick<Store, "history">, { history }: Pick<SettlementLedger, "history">) {
  for (let era = Math.floor(history.count / eraBlocks) - 1; era >= 0; era--) {
    const leaves = history.leavesOf(era);
    if (!leaves || store.history.hasLeaves(endOf(era))) return;
    await saveEra(store, era, leaves);
  }
}

export function saveEra(store: Pick<Store, "history">, era: number, leaves: Uint8Array): Promise<void> {
  return store.history.saveLeaves(endOf(era), leaves);
}

/** Returns the leaves of the height's era from the volume. */
export function readEraLeaves(store: Pick<Store, "history">, height: Height): Promise<Uint8Array | undefined> {
  return store.history.leaves(endOf(Math.floor((height - 1) / eraBlocks)));
}

/** Returns the block's leaf; undefined if it is not known here. */
export async function readHistoryLeaf(
  store: Pick<Store, "history">,
  { history }: Pick<SettlementLedger, "history">,
  height: Height,
): Promise<Uint8Array | undefined> {
  const leaves = history.leavesOf(Math.floor((height - 1) / eraBlocks)) ?? (await readEraLeaves(store, height));
  const at = 32 * ((height - 1) % eraBlocks);
  return leaves && leaves.length > at ? leaves.subarray(at, at + 32) : undefined;
}

/** Returns the last height of an era. */
const endOf = (era: number) => (era + 1) * eraBlocks;
