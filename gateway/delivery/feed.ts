/** An institution's feeds. Nothing of them is stored: entries are written from the chain's bookings when they are read. */

import { createCache } from "../../lib/cache.ts";
import type { FeedName } from "./block-places.ts";
import { formatResume, type Resume, resumeAfter } from "./feed-cursor.ts";
import { createFeedMemory, createPageReader, type FeedSources } from "./feed-page.ts";
import { type FeedEvent, type Lane, LaneReader } from "./lanes.ts";

interface ReadOptions {
  /** Returns how long after their block requests are read. Those that have ended by then cost nothing. */
  readonly delayMs?: () => number;
  /** True if the reader itself keeps one sender's burst from delaying the others. */
  readonly queuesBySender?: boolean;
  /** Reads only this institution's entries, from a cursor without lanes. */
  readonly sender?: number;
  /** Lanes that the reader may open. */
  readonly maxLanes?: number;
}

/** Yields what follows a cursor, until a gap or until the signal aborts. It waits for sources that do not answer. */
export type ReadFeed = (
  institution: number,
  name: FeedName,
  after: Resume,
  signal: AbortSignal,
  options?: ReadOptions,
) => AsyncGenerator<FeedEvent>;

/** How long a lane goes on after its reader has left, ms, and how many of one bank do. */
const PARKED = { ms: 30_000, lanes: 32 };

/** Requests of one sender that another's may have to follow. A burst is written twice, so usual loads stay below it. */
const REQUESTS_PER_TURN = 256;

/** Reads the feeds that the chain has. `stopped` ends the lanes that have no reader. */
export function createFeedReader(sources: FeedSources, stopped: AbortSignal): ReadFeed {
  const { recent, metrics } = sources;
  /** The cursor up to which another one has no entry, so that a quiet bank's polls read each block once. */
  const searched = createCache<string, bigint>(2_000_000, (_, key) => 100 + key.length);
  const parked = new Map<string, { readonly lane: Lane; readonly timer: NodeJS.Timeout }>();
  const shared = { ...sources, ...createFeedMemory() };

  function take(key: string): Lane | undefined {
    const { lane, timer } = parked.get(key) ?? {};
    clearTimeout(timer);
    parked.delete(key);
    return lane;
  }

  function park(key: string, lane: Lane): void {
    const bank = key.slice(0, key.indexOf("/") + 1);
    const own = [...parked.keys().filter((each) => each.startsWith(bank))];
    take(own.length < PARKED.lanes || parked.has(key) ? key : own[0]!)?.close();
    lane.onEvent = undefined;
    if (stopped.aborted) lane.close();
    else parked.set(key, { lane, timer: setTimeout(() => take(key)?.close(), PARKED.ms) });
  }

  function unpark(key: string, cursor: bigint): Lane | undefined {
    const lane = take(key);
    return lane?.cursor === cursor ? lane : void lane?.close();
  }

  stopped.addEventListener("abort", () => {
    for (const key of parked.keys()) take(key)?.close();
  });

  return (institution, name, after, signal, { delayMs, queuesBySender, sender: only, maxLanes } = {}) => {
    const feed = `${institution}/${name}/${only ?? "all"}`;
    const readPage = createPageReader({ ...shared, institution, name, delayMs });
    let resume = after;
    const reader = new LaneReader(
      {
        recent,
        readPage: only === undefined ? readPage : (request) => readPage({ ...request, senders: only }),
        maxLanes,
        isUrgent: name === "requests",
        turnLength: name === "requests" && !queuesBySender ? REQUESTS_PER_TURN : undefined,
        onEntries(entries) {
          resume = resumeAfter(entries.at(-1)!);
          for (const [kind, { length }] of Map.groupBy(entries, (entry) => entry.kind))
            metrics.gateway_deliveries_total.inc({ kind }, length);
        },
        onSearched: (cursor) => void searched.set(`${feed}/${formatResume(resume)}`, cursor),
        park: (sender, lane) => park(`${feed}/${sender}`, lane),
        unpark: (sender, cursor) => unpark(`${feed}/${sender}`, cursor),
      },
      after,
      searched.get(`${feed}/${formatResume(after)}`),
    );
    return reader.read(signal);
  };
}
