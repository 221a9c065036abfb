/** Times the phases of each view from the driver's events. Memory is bounded by a fixed number of views and heights. */
import { createCache } from "../../../lib/cache.ts";
import type { DriverEvent } from "../../driver/service-interfaces.ts";

type Phase = "propose" | "prepare" | "commit" | "settle";

/** A phase that ended, or a proposal that became final, with its duration in ms. */
export type PhaseTiming = { readonly phase: Phase | "finality"; readonly milliseconds: number };

interface ViewTimes {
  entered?: number;
  /** Time when a valid proposal was known: when this validator made it or voted for it. */
  proposed?: number;
  notarized?: number;
}

const maxTracked = 256;

/** Returns a function that takes each event with its monotonic time, and returns the phases that it ended. */
export function createPhaseClock(): (event: DriverEvent, now: number) => readonly PhaseTiming[] {
  const views = createCache<number, ViewTimes>(maxTracked);
  const finals = createCache<number, number>(maxTracked);

  const timesOf = (view: number): ViewTimes => {
    const known = views.peek(view);
    if (known) return known;
    const times: ViewTimes = {};
    views.set(view, times);
    return times;
  };
  const propose = (view: number, now: number): readonly PhaseTiming[] => {
    const times = timesOf(view);
    if (times.proposed !== undefined) return [];
    times.proposed = now;
    return times.entered === undefined ? [] : [{ phase: "propose", milliseconds: now - times.entered }];
  };
  const finalized = (view: number, now: number): readonly PhaseTiming[] => {
    const { proposed, notarized } = timesOf(view);
    const timings: PhaseTiming[] = [];
    if (notarized !== undefined) timings.push({ phase: "commit", milliseconds: now - notarized });
    if (proposed !== undefined) timings.push({ phase: "finality", milliseconds: now - proposed });
    return timings;
  };

  return (event, now) => {
    switch (event.kind) {
      case "vote-cast":
        return event.vote === "notarize" ? propose(event.view, now) : [];
      case "block-final":
        finals.set(event.height, now);
        return [];
      case "block-settled": {
        // One settlement covers every height up to its own.
        const timings = [...finals].reverse().filter(([height]) => height <= event.height);
        for (const [height] of timings) finals.delete(height);
        return timings.map(([, since]) => ({ phase: "settle", milliseconds: now - since }));
      }
      case "epoch":
        // Views count from 1 again.
        views.clear();
        return [];
      case "consensus":
        switch (event.event.kind) {
          case "entered-view":
            timesOf(event.event.view).entered ??= now;
            return [];
          case "proposed":
            return propose(event.event.view, now);
          case "notarized": {
            const times = timesOf(event.event.view);
            times.notarized ??= now;
            return times.proposed === undefined ? [] : [{ phase: "prepare", milliseconds: now - times.proposed }];
          }
          case "finalized":
            return finalized(event.event.view, now);
          default:
            return [];
        }
      default:
        return [];
    }
  };
}
