/** The deadlines of voting through aggregators. They outlive their views, and share the `aggregation` timer. */
import type { Deadline, Draft } from "../state.ts";

/** Adds a deadline `milliseconds` from now, unless one of this kind is pending for the view. */
export function setDeadline(draft: Draft, deadline: Omit<Deadline, "at">, milliseconds: number): void {
  const { state, time } = draft;
  if (state.deadlines.some(({ kind, view }) => kind === deadline.kind && view === deadline.view)) return;
  const added = { ...deadline, at: time.monotonic + milliseconds };
  state.deadlines = [...state.deadlines, added].sort((a, b) => a.at - b.at);
  if (state.deadlines[0] === added) setTimer(draft);
}

/** Removes and returns the deadlines that have passed. A system's timer may fire a millisecond early. */
export function takeDueDeadlines(draft: Draft): readonly Deadline[] {
  const { state, time } = draft;
  const due = state.deadlines.filter(({ at }) => at <= time.monotonic + 1);
  state.deadlines = state.deadlines.slice(due.length);
  setTimer(draft);
  return due;
}

function setTimer({ state, time, effects }: Draft): void {
  const [next] = state.deadlines;
  if (next)
    effects.push({ kind: "set-timer", timer: "aggregation", view: next.view, milliseconds: next.at - time.monotonic });
}
