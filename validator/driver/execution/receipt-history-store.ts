/**
 * Keeps the leaves of closed eras of the ledger's history on the volume, where proofs and their refreshing need them.
 * The ledger itself remembers only the newest eras, and none that closed before a restart.
 */

import { createReader } from "../../../protocol/codec/binary-reader-writer.ts";
import type { Height } from "../../../protocol/consensus/types.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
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

/**
 * Returns a function that gives a block's leaf; undefined if it is not known here. It remembers the last era that it
 * has read from the volume, because thousands of blocks in a row need the same file.
 */
export function createLeafReader(store: Pick<Store, "history">, ledger: () => Pick<SettlementLedger, "history">) {
  let last: { readonly era: number; readonly leaves: Uint8Array | undefined } | undefined;
  return async (height: Height): Promise<Uint8Array | undefined> => {
    const era = Math.floor((height - 1) / eraBlocks);
    let leaves = ledger().history.leavesOf(era) ?? (last?.era === era ? last.leaves : undefined);
    if (!leaves) {
      leaves = await readEraLeaves(store, height);
      last = { era, leaves };
    }
    const at = 32 * ((height - 1) % eraBlocks);
    return leaves && leaves.length > at ? leaves.subarray(at, at + 32) : undefined;
  };
}

/** Returns the newest closed era up to `from` whose leaves are neither in memory nor on the volume; -1 if none. */
export function findMissingEra(
  store: Pick<Store, "history">,
  { history }: Pick<SettlementLedger, "history">,
  from: number,
): number {
  let era = Math.min(from, Math.floor(history.count / eraBlocks) - 1);
  while (era >= 0 && (store.history.hasLeaves(endOf(era)) || history.leavesOf(era))) era -= 1;
  return era;
}

/** Answers a peer's `fetch-leaves`, an era's number as u64, with its leaves; with nothing if they are not kept here. */
export async function serveEraLeaves(store: Pick<Store, "history">, request: Uint8Array): Promise<Uint8Array> {
  const input = createReader(request);
  const era = input.u64();
  if (input.failed || input.remaining > 0) throw new Error("the request names no era");
  return (await store.history.leaves(endOf(era))) ?? new Uint8Array(0);
}

/** Returns the last height of an era. */
const endOf = (era: number) => (era + 1) * eraBlocks;
