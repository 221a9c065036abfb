/**
 * Notices that something has waited too long for a block (internals/consensus.md, How long a payment can wait). Final
 * blocks alone prove no progress: faulty leaders can make any number of them, and leave out what waits.
 */
import { isOrderable } from "./batch-index.ts";
import {
  type Draft,
  executedAt,
  newestExecuted,
  overdueAfterMs,
  overdueEverywhereAfterMs,
  type State,
} from "./state.ts";

const namedRootHeight = ({ blocks, finalized }: State) =>
  blocks.get(finalized.hash)?.header.rootHeight ?? finalized.height;

/**
 * Returns whether a batch that still waits was already due at this monotonic time, or leaders have long named no new state root. Without
 * one nothing can be proven, and beyond `maxExecutionLag` no block carries payments.
 */
function wasWaitingAt(state: State, time: number): boolean {
  const { finalized, config, payload } = state;
  if (finalized.height - namedRootHeight(state) > config.parameters.maxExecutionLag / 2) return true;
  return payload.values().some((entry) => entry.dueAt <= time && isOrderable(state, entry));
}

/** Returns whether every correct member has been patient since the current view began. */
export const areAllPatient = (state: State): boolean => wasWaitingAt(state, state.enteredAt - overdueEverywhereAfterMs);

/** Returns whether a change of coverage is executed, but does not count yet because no final block names its root. */
function awaitsCoverageRoot(state: State): boolean {
  const named = executedAt(state, namedRootHeight(state));
  return named !== undefined && named.coverage.modeSeq !== newestExecuted(state)?.coverage.modeSeq;
}

/** Notes since when governance or a change of coverage has waited for a block. */
export function trackWaitingChanges({ state, time }: Draft): void {
  const isWaiting = state.governance.length > 0 || state.coverage.proven.length > 0 || awaitsCoverageRoot(state);
  state.changeWaitsSince = isWaiting ? (state.changeWaitsSince ?? time.monotonic) : undefined;
}

/** Returns whether anything is overdue now. */
export const isOverdue = (state: State, now: number): boolean =>
  (state.changeWaitsSince ?? now) <= now - overdueAfterMs || wasWaitingAt(state, now - overdueAfterMs);
