/**
 * Computes what each seat did between two readings. Unknown values are left out: a seat does not count when it was not
 * read at both ends, its process has restarted, or its counters went back.
 */
import type { Histogram, Proportion, SeatWindow, Window } from "../../analysis/measurement-window-types.ts";
import type { MemberViews, Reading } from "./metrics-reading.ts";

/** Readings of every seat at one moment, `at` in ms since the Unix epoch. */
export interface Round {
  readonly at: number;
  readonly readings: readonly Reading[];
}

export function windowBetween(before: Round, after: Round): Window {
  const seats = after.readings.flatMap((now) => {
    const then = before.readings.find(({ seat }) => seat === now.seat);
    return then && then.podUid === now.podUid && then.startTimeSeconds === now.startTimeSeconds ? [{ then, now }] : [];
  });
  return {
    from: before.at,
    to: after.at,
    seats: seats.map((pair): SeatWindow => {
      const { seat, lag } = pair.now;
      const views = viewsOf(seat, seats);
      return {
        seat,
        timeouts: views && proportion(views, views.nullified),
        missed: views && proportion(views, views.missed),
        rejections: rejectionsOf(pair),
        finality: finalityOf(pair),
        lag,
      };
    }),
  };
}

interface Pair {
  readonly then: Reading;
  readonly now: Reading;
}

const total = ({ voted, nullified, missed }: MemberViews) => voted + nullified + missed;
const proportion = (views: MemberViews, events: number): Proportion => ({ trials: total(views), events });

/**
 * The other seats' counts for a seat: those of the median observer, sorted by the proportion of views in which it saw
 * the seat's vote. A Byzantine minority cannot push the result beyond what honest observers report, and the seat's own
 * counts are ignored.
 */
function viewsOf(seat: string, observers: readonly Pair[]): MemberViews | undefined {
  const observations = observers
    .filter(({ now }) => now.seat !== seat)
    .flatMap(({ then, now }): readonly MemberViews[] => {
      const a = then.views.get(seat);
      const b = now.views.get(seat);
      if (!a || !b) return [];
      const grown = { voted: b.voted - a.voted, nullified: b.nullified - a.nullified, missed: b.missed - a.missed };
      return Math.min(grown.voted, grown.nullified, grown.missed) < 0 || total(grown) === 0 ? [] : [grown];
    })
    .toSorted((a, b) => a.voted / total(a) - b.voted / total(b));
  return observations[Math.floor((observations.length - 1) / 2)];
}

function rejectionsOf({ then, now }: Pair): Proportion | undefined {
  const accepted = now.messages.accepted - then.messages.accepted;
  const rejected = now.messages.rejected - then.messages.rejected;
  return accepted < 0 || rejected < 0 ? undefined : { trials: accepted + rejected, events: rejected };
}

function finalityOf({ then, now }: Pair): Histogram | undefined {
  const a = then.finality;
  const b = now.finality;
  if (!a || !b || a.bounds.length !== b.bounds.length) return undefined;
  if (!a.bounds.every((bound, i) => bound === b.bounds[i])) return undefined;
  const counts = b.counts.map((count, i) => count - (a.counts[i] ?? 0));
  return counts.every((count) => count >= 0) ? { bounds: b.bounds, counts } : undefined;
}
