/** Records when a validator's final and settled heights grew, to compute the commit gap and the settlement gap. */
import type { LoadTarget } from "./payer.ts";

export interface Gaps {
  /** Longest time in ms without a height increase since the start, including the time since the last one. */
  commit(): number;
  settlement(): number;
  stop(): void;
}

/** Follows the highest heights that any of these seats reports, or any seat when `seats` is absent. */
export function watchGaps(
  devnet: Pick<LoadTarget, "view">,
  {
    seats,
    clock = () => performance.now(),
  }: { readonly seats?: readonly string[]; readonly clock?: () => number } = {},
): Gaps {
  const start = clock();
  const progress = { commit: { height: 0, at: start, longest: 0 }, settlement: { height: 0, at: start, longest: 0 } };
  const recordHeight = (which: { height: number; at: number; longest: number }, height: number) => {
    if (height <= which.height) return;
    const now = clock();
    which.longest = Math.max(which.longest, now - which.at);
    which.height = height;
    which.at = now;
  };
  const stop = devnet.view.state.watch((event) => {
    if (event.kind !== "seat" || !event.view.reachable || !event.view.status) return;
    if (seats && !seats.includes(event.view.seat.name)) return;
    recordHeight(progress.commit, event.view.status.finalizedHeight);
    recordHeight(progress.settlement, event.view.status.settledHeight);
  });
  const longest = (which: { at: number; longest: number }) => Math.round(Math.max(which.longest, clock() - which.at));
  return { commit: () => longest(progress.commit), settlement: () => longest(progress.settlement), stop };
}
