/**
 * Notices that something has waited too long for a block (internals/consensus.md, How long a payment can wait). Final
 * blocks alone prove no progress: faulty leaders can make any number of them, and leave out what waits.
 */
import { isOrderable } from "./batch-index.ts";
import { overdueAfterMs, overdueEverywhereAfterMs, type State } from "./state.ts";

/**
 * Returns whether a batch that still waits was already due at this monotonic time, or leaders have long named no new state root. Without
 * one nothing can be proven, and beyond `maxExecutionLag` no block carries payments.
 */
function wasWaitingAt(state: State, time: number): boolean {
  const { blocks, finalized, config, payload } = state;
  const rootHeight = blocks.get(finalized.hash)?.header.rootHeight ?? finalized.height;
  if (finalized.height - rootHeight > config.parameters.maxExecutionLag / 2) return true;
  return payload.values().some((entry) => entry.dueAt <= time && isOrderable(state, entry));
}

/** Returns whether every correct member has been patient since the current view began. */
export const areAllPatient = (state: State): boolean => wasWaitingAt(state, state.enteredAt - overdueEverywhereAfterMs);

/** Returns whether anything is overdue now. Governance and changes of coverage are rare, and count at once. */
export const isOverdue = (state: State, now: number): boolean =>
  state.governance.length > 0 || state.coverage.proven.length > 0 || wasWaitingAt(state, now - overdueAfterMs);
