/** When the state needs a block although nothing is submitted, so that an idle chain may rest until then. */

import { extensionRules } from "./extension-rules.ts";
import { nextChangeDue } from "./governance/banks/policy-changes.ts";
import { openDaysAt } from "./payments/open-days.ts";
import type { ChainState } from "./state/chain-state.ts";
import { demotedIn } from "./state/membership/leader-reputation.ts";
import { absentIn, isLeadChangeDue } from "./state/membership/region-roles.ts";
import type { PendingTable } from "./state/pending/table.ts";

/** The first block of each such period of block time is sealed, ms. */
export const sealIntervalMs = 60_000;

/** Returns that block time, ms since the Unix epoch; 0 while something counts blocks. `time`: the newest block's. */
export function nextBlockDue(state: ChainState, table: PendingTable, time: number): number {
  if (countsBlocks(state) || table.counts.queued > 0) return 0;
  const nextSeal = time - (time % sealIntervalMs) + sealIntervalMs;
  let due = Math.min(nextSeal, table.firstDeadline, openDaysAt(state.calendars, time).until);
  for (const { expiresAt } of state.governance.proposals ?? []) due = Math.min(due, expiresAt);
  return Math.min(due, nextChangeDue(state), extensionRules.nextDue(state, time));
}

/** Learners shadow blocks, regions and leaders recover by them, and new rules and offenders' powers wait for a height. */
function countsBlocks({ set, coverage, reputation, attendance, governance: { protocol } }: ChainState): boolean {
  if (set.learners.length > 0 || coverage.degraded.length > 0 || protocol.approved || protocol.next) return true;
  if (set.members.some(({ id, power }) => power > 0 && set.offenders.includes(id))) return true;
  if (absentIn(attendance).length > 0 || isLeadChangeDue({ set, attendance }, Number.POSITIVE_INFINITY)) return true;
  return demotedIn(set).size > 0 || demotedIn(reputation).size > 0;
}
