/**
 * Notices that something has waited too long for a block (internals/consensus.md, How long a payment can wait). Final
 * blocks alone prove no progress: faulty leaders can make any number of them, and leave out what waits.
 */
import { isOrderable } from "./batch-index.ts";
import type { PayloadEntry, State } from "./state.ts";

/** A batch is overdue this long after a leader could first have proposed it, ms. */
export const overdueAfterMs = 1_000;

/** Returns the monotonic time at which a batch is overdue unless it is final by then. */
export const overdueAt = ({ dueAt }: PayloadEntry): number => dueAt + overdueAfterMs;

/**
 * Returns whether a batch was overdue at this monotonic time, or leaders have long named no new state root. Without one
 * nothing can be proven, and beyond `maxExecutionLag` no block carries payments. All members learn of both.
 */
export function wasOverdueAt(state: State, time: number): boolean {
  const { blocks, finalized, config, payload } = state;
  const rootHeight = blocks.get(finalized.hash)?.header.rootHeight ?? finalized.height;
  if (finalized.height - rootHeight > config.parameters.maxExecutionLag / 2) return true;
  return payload.values().some((entry) => overdueAt(entry) <= time && isOrderable(state, entry));
}

/** Returns whether anything is overdue now. Governance and changes of coverage are rare, and count at once. */
export const isOverdue = (state: State, now: number): boolean =>
  state.governance.length > 0 || state.coverage.proven.length > 0 || wasOverdueAt(state, now);
