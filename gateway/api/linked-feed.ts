/**
 * One feed over a hub and its shards. Each chain is read by itself, in its own order, and entries are passed on as
 * they are ready. A chain that is down or slow keeps its place in the cursor, and holds up no other.
 */
import { anySignal } from "../../lib/async/any-signal.ts";
import { createCondition } from "../../lib/async/condition.ts";
import type { FeedName } from "../delivery/block-places.ts";
import { formatCursor, MAX_LANES, parseCursor, placeOf, type Resume, resumeAfter } from "../delivery/feed-cursor.ts";
import type { FeedEvent } from "../delivery/lanes.ts";
import {
  expandOldest,
  joinPlaces,
  type Places,
  placeIn,
  type WriteCursor,
  withPlace,
} from "../delivery/linked-cursor.ts";
import type { Refusal } from "./authentication.ts";
import { checkCursorHeight } from "./cursor-height.ts";
import type { Exchange } from "./exchange.ts";
import type { GatewayContext } from "./handler-context.ts";

/** `delayed`: the chains that may have further entries, which are not waited for. */
export type CallerEvent = (FeedEvent & { readonly write: WriteCursor; readonly delayed?: readonly string[] }) | Refusal;

type Source = Pick<Exchange, "gateway" | "caller">;

/** How long chains keep a poll from ending: while it is empty, and after its first entry or request, ms. */
const LINGER_MS = { empty: 1_000, entry: 250, request: 20 };
/** How often a reader looks for chains that have come up, ms. */
const TICK_MS = 1_000;
const PARKED_MS = 10_000;

/** Reads one chain, an event ahead. */
class ChainReader {
  readonly chain: GatewayContext;
  /** The chain's own cursor, after the events that have been taken. */
  place: string;
  isCurrent = false;
  behind: NonNullable<Resume["behind"]> = [];
  event: FeedEvent | Refusal | { readonly kind: "failed"; readonly error: unknown } | undefined;
  onEvent: (() => void) | undefined;
  expiry: NodeJS.Timeout | undefined;
  private readonly stop = new AbortController();
  private readonly events: ReturnType<typeof readChain>;

  constructor(source: Source, name: FeedName, place: string, maxLanes: number) {
    this.chain = source.gateway;
    this.place = place;
    this.events = readChain(source, name, place, maxLanes, anySignal(this.stop.signal, this.chain.signal));
    this.advance();
  }

  advance(): void {
    const show = (event: ChainReader["event"]) => {
      this.event = event;
      this.onEvent?.();
    };
    this.event = undefined;
    this.events.next().then(
      ({ value }) => show(value ?? undefined),
      (error: unknown) => show({ kind: "failed", error }),
    );
  }

  close(): void {
    clearTimeout(this.expiry);
    this.onEvent = undefined;
    this.stop.abort();
    this.events.return(undefined).catch(() => {});
  }
}

async function* readChain(source: Source, name: FeedName, place: string, maxLanes: number, signal: AbortSignal) {
  const { gateway, caller } = source;
  const start = parseCursor(gateway.directory()!, place)!;
  if (start.kind === "gone") return void (yield start);
  const { height } = placeOf(start.cursor);
  const unreached = await checkCursorHeight(source, height);
  if (unreached?.status === 400) return void (yield unreached);
  await gateway.recent.waitFor(height, signal);
  yield* gateway.readFeed(caller.index, name, start, signal, { maxLanes });
}

/**
 * By chain, then by bank and feed: a reader that a poll has left behind, which the next poll takes up first. Otherwise
 * a chain that is always a little slower than another would never get its turn.
 */
const parked = new WeakMap<GatewayContext, Map<string, ChainReader>>();

function unpark(chain: GatewayContext, key: string, place?: string): ChainReader | undefined {
  const reader = parked.get(chain)?.get(key);
  parked.get(chain)?.delete(key);
  clearTimeout(reader?.expiry);
  // Blocks may have come since it was current.
  const isStale = reader?.event?.kind === "progress" && reader.event.isCurrent;
  return reader?.place === place && !isStale ? reader : void reader?.close();
}

function park(reader: ChainReader, key: string): void {
  const { chain } = reader;
  unpark(chain, key);
  parked.set(chain, (parked.get(chain) ?? new Map()).set(key, reader));
  reader.onEvent = undefined;
  reader.expiry = setTimeout(() => unpark(chain, key), PARKED_MS).unref();
}

export class LinkedFeed {
  private readonly source: Source;
  private readonly name: FeedName;
  private readonly key: string;
  private readonly places: Places;
  private readonly readers = new Map<string, ChainReader>();
  /** Readers that have an event, the longest waiting first. */
  private readonly due = new Set<ChainReader>();
  private readonly changed = createCondition();
  private names: readonly string[] = [];
  private hasEntries = false;
  private lingersUntil = performance.now() + LINGER_MS.empty;

  constructor(source: Source, name: FeedName, places: Places) {
    this.source = source;
    this.name = name;
    this.key = `${source.caller.index}/${name}`;
    this.places = expandOldest(places, source.gateway.chains.names());
  }

  /** Yields until the signal aborts. A refusal or a gap is the last event. An event's `write` holds until the next. */
  async *read(signal: AbortSignal): AsyncGenerator<CallerEvent> {
    const { readers, due, changed } = this;
    const ticker = setInterval(() => this.tick(), TICK_MS);
    signal.addEventListener("abort", changed.notify);
    try {
      this.openReaders();
      while (!signal.aborted) {
        const [reader] = due;
        if (reader) {
          if (yield* this.take(reader)) continue;
          return;
        }
        const wake = changed.wait();
        const lingerMs = readers.values().every(({ isCurrent }) => isCurrent)
          ? 0
          : this.lingersUntil - performance.now();
        const write = () => joinPlaces(this.places);
        yield {
          kind: "progress",
          cursor: 0n,
          ...this.lanes(),
          isCurrent: lingerMs <= 0,
          write,
          delayed: this.delayed(),
        };
        const timer = lingerMs > 0 ? setTimeout(changed.notify, lingerMs) : undefined;
        if (!signal.aborted) await wake;
        clearTimeout(timer);
      }
    } finally {
      clearInterval(ticker);
      signal.removeEventListener("abort", changed.notify);
      for (const reader of readers.values())
        if (reader.isCurrent && reader.event?.kind !== "entries") reader.close();
        else park(reader, this.key);
    }
  }

  /** Passes on a reader's event. Returns false if the feed ends with it. */
  private *take(reader: ChainReader): Generator<CallerEvent, boolean> {
    const { chain } = reader;
    const event = reader.event!;
    const format: WriteCursor = (resume) => (resume.cursor === 0n ? "0" : formatCursor(chain.directory()!, resume));
    const write: WriteCursor = (resume) => withPlace(this.places, chain.name, format(resume));
    this.due.delete(reader);
    reader.isCurrent = event.kind === "progress" && event.isCurrent;
    // A poll that has entries cannot tell of an obstacle, so the next one has to meet it first.
    let isKept = this.hasEntries && (event.kind === "gone" || event.kind === "refused");
    try {
      if (event.kind === "failed") throw event.error;
      if (event.kind === "gone") yield { ...event, detail: `${chain.name}: ${event.detail}`, write };
      if (event.kind === "refused") yield { ...event, reason: `${chain.name}: ${event.reason}` };
      if (event.kind === "gone" || event.kind === "refused") return false;
      if (event.kind === "entries") {
        const lingerMs = this.name === "requests" ? LINGER_MS.request : LINGER_MS.entry;
        this.lingersUntil = Math.min(this.lingersUntil, performance.now() + lingerMs);
        this.hasEntries = true;
        yield { ...event, write, delayed: this.delayed().filter((name) => name !== chain.name) };
      }
      const resume = event.kind === "entries" ? resumeAfter(event.entries.at(-1)!) : event;
      reader.place = format(resume);
      reader.behind = resume.behind ?? [];
      this.places.set(chain.name, reader.place);
      reader.advance();
      isKept = true;
      return true;
    } finally {
      // The consumer may have left in the middle of the entries.
      if (!isKept) this.drop(reader);
    }
  }

  private drop(reader: ChainReader): void {
    this.readers.delete(reader.chain.name);
    this.due.delete(reader);
    reader.close();
  }

  private openReaders(): void {
    const { gateway: hub, caller } = this.source;
    const followed = hub.chains.followed();
    this.names = hub.chains.names();
    // The chains share the lanes that one cursor may name.
    const maxLanes = Math.floor(MAX_LANES / this.names.length);
    for (const reader of this.readers.values()) if (reader.chain.signal.aborted) this.drop(reader);
    for (const chain of followed) {
      const isReadable = !chain.signal.aborted && chain.directory()?.institutions.has(caller.index);
      if (!isReadable || this.readers.has(chain.name) || !this.names.includes(chain.name)) continue;
      const place = placeIn(this.places, chain.directory()!);
      const reader =
        unpark(chain, this.key, place) ?? new ChainReader({ gateway: chain, caller }, this.name, place, maxLanes);
      this.readers.set(chain.name, reader);
      reader.onEvent = () => {
        if (reader.event) this.due.add(reader);
        this.changed.notify();
      };
      reader.onEvent();
    }
  }

  private tick(): void {
    for (const name of this.delayed())
      this.source.gateway.metrics.gateway_feed_delay_seconds_total.inc({ chain: name }, TICK_MS / 1000);
    this.openReaders();
    this.changed.notify();
  }

  private lanes() {
    const lanes = [...this.readers.values()].flatMap(({ behind }) => behind);
    return lanes.length > 0 ? { behind: lanes } : {};
  }

  private delayed(): readonly string[] {
    return this.names.filter((name) => {
      const reader = this.readers.get(name);
      return !reader?.isCurrent || reader.chain.notReady() !== undefined;
    });
  }
}
