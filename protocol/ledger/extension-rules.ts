/** The points at which extensions take part in executing a block, in the order of execution, and in pooling requests. */

import type { ActionContext } from "./governance/action-result.ts";
import {
  applyLinkAction,
  checkFunderAtHub,
  checkLinkedResult,
  checkWithLinks,
  rereadGovernors,
} from "./links/governance.ts";
import { changeOwnSuspension } from "./links/suspensions.ts";
import { followControls } from "./netting/controls.ts";
import {
  applyNettingAction,
  earliestNettingTime,
  holdPrefunding,
  isSupersededNetting,
  matureNetting,
  nextMaturity,
} from "./netting/execution.ts";
import type { Accounts } from "./state/accounts/accounts.ts";
import type { ChainState } from "./state/chain-state.ts";
import type { Action } from "./state/governance/action.ts";
import { type ExtensionAction, isExtensionAction } from "./state/governance/extension-actions.ts";
import { isLinkAction } from "./state/governance/link-actions.ts";
import { nextSweep } from "./state/links/timing.ts";
import type { PendingTable } from "./state/pending/table.ts";

const exclusiveReason = "a chain cannot have both links and netting groups";

export const extensionRules = {
  /** Returns the state after what is due at the block's time. Runs before its transactions, and adjusts holds itself. */
  beginBlock: matureNetting,
  /** Returns the first block time at which `beginBlock` has work that must not wait for a payment, ms. */
  nextDue: (state: ChainState, time: number): number => Math.min(nextMaturity(state), nextSweep(state.links, time)),
  /** Returns why the sections rule out an action of any kind; "" if they do not. */
  checkAction(state: ChainState, accounts: Accounts, action: Action): string {
    const isExclusive = isLinkAction(action) ? state.netting : isExtensionAction(action) && state.links;
    return isExclusive ? exclusiveReason : checkWithLinks(state, action) || checkFunderAtHub(state, accounts, action);
  },
  /** Returns why the state after a granted action does not suit the sections; "" if it does. */
  checkResult: checkLinkedResult,
  /** Executes an authorized action of an extension. */
  apply: (action: ExtensionAction, context: Parameters<typeof applyNettingAction>[1] & ActionContext) =>
    isLinkAction(action) ? applyLinkAction(context.state, action, context) : applyNettingAction(action, context),
  /** Executes an action that has another meaning with these sections; undefined if it has its usual one. */
  override(state: ChainState, action: Action) {
    const { links } = state;
    const isSuspension = action.kind === "suspend-institution" || action.kind === "resume-institution";
    return links?.shard && isSuspension ? changeOwnSuspension({ ...state, links }, action) : undefined;
  },
  /** Returns the state with the effects that a granted action of any kind has on the sections. */
  followAction: (before: ChainState, after: ChainState, accounts: Accounts): ChainState =>
    followControls(before, rereadGovernors(before, after), accounts),
  /** Makes the accounts' holds follow a change of the sections. `before`: undefined for a table without their holds. */
  followHolds(table: PendingTable, before: ChainState | undefined, after: ChainState): void {
    holdPrefunding(table, before?.netting, after.netting);
  },
  /** Returns whether the sections need the epoch to close. */
  closesEpoch: ({ links }: ChainState): boolean => links?.governors !== undefined,
  /** Returns the height of the newest block for whose checkpoint something waits; 0 if there is none. */
  awaitedHeight: ({ links }: ChainState): number => links?.movedAt ?? 0,
  /** Returns whether an institution's or agent's request was executed, or another in its place. */
  isSuperseded: isSupersededNetting,
  /** Returns the block time from which such a request may execute, or why it would be refused. */
  earliestTime: earliestNettingTime,
} as const;
