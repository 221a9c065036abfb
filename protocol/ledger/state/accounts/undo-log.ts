/** Recovers the account leaves of a recent height, because a settled header's root lags behind execution. */

import { type Accounts, accountLength } from "./accounts.ts";

/** Heights that can be undone. Each takes 68 bytes for an account that its block touched. */
export const maxUndoneBlocks = 128;
/** Requests are rare, so the log is written only for so many blocks after one. */
export const loggedBlocks = 1_024;

export function createAccountUndoLog(accounts: Accounts) {
  const log = new Map<number, ReturnType<Accounts["touchedLeaves"]>>();
  let newest = 0;
  let until = -1;
  return {
    /** Call before the block's `accounts.root()`. */
    record(height: number): void {
      newest = height;
      if (height <= until) log.set(height, accounts.touchedLeaves());
      log.delete(height - maxUndoneBlocks);
    },
    /** Starts the log. Returns the first `count` leaves; undefined if the log does not reach back to the height. */
    leavesAt(height: number, count: number): Uint8Array | undefined {
      until = newest + loggedBlocks;
      const leaves = accounts.committedLeaves(count);
      for (let at = newest; at > height; at--) {
        const undo = log.get(at);
        if (!undo) return undefined;
        for (const [i, index] of undo.indexes.entries())
          if (index < count)
            leaves.set(undo.before.subarray(i * accountLength, (i + 1) * accountLength), index * accountLength);
      }
      return leaves;
    },
  };
}
