/** The points at which extensions take part in executing a block, in the order of execution, and in pooling requests. */
import type { ChainState } from "../chain-state.ts";
import { followControls } from "../netting/controls.ts";
import {
  applyNettingAction,
  earliestNettingTime,
  holdPrefunding,
  isSupersededNetting,
  matureNetting,
  type NettingCrypto,
  nextMaturity,
} from "../netting/execution.ts";
import type { PendingTable } from "../pending/table.ts";

/** The checks of signatures and proofs that extensions need. */
export type ExtensionCrypto = NettingCrypto;

export const extensionRules = {
  /** Returns the state after what is due at the block's time. Runs before its transactions, and adjusts holds itself. */
  beginBlock: matureNetting,
  /** Returns the first block time at which `beginBlock` has work that must not wait for a payment, ms. */
  nextDue: nextMaturity,
  /** Executes an authorized action of an extension. */
  apply: applyNettingAction,
  /** Returns the state with the effects that a granted action of any kind has on the sections. */
  followAction: followControls,
  /** Makes the accounts' holds follow a change of the sections. `before`: undefined for a table without their holds. */
  followHolds(table: PendingTable, before: ChainState | undefined, after: ChainState): void {
    holdPrefunding(table, before?.netting, after.netting);
  },
  /** Returns whether an institution's or agent's request was executed, or another in its place. */
  isSuperseded: isSupersededNetting,
  /** Returns the block time from which such a request may execute, or why it would be refused. */
  earliestTime: earliestNettingTime,
} as const;
