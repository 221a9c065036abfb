/**
 * The order of a feed. It is that of the chain while payloads arrive promptly. Otherwise the senders that are waited for
 * continue in lanes of their own, so that each delays only itself. No entry of a lane passes the main one, which takes
 * its sender back once the lane has caught up. Cursors name the lanes that have been overtaken. In a feed with
 * deadlines, a sender with a burst of entries gets a lane too, which takes turns with the main one.
 */
import { createCondition } from "../../lib/async/condition.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import {
  cursorOf,
  type Gone,
  heightAfter,
  lastCursorOfBlock,
  MAX_LANES,
  type Resume,
  resumeAt,
} from "./feed-cursor.ts";
import type { FeedEntry } from "./feed-entry-builder.ts";

/**
 * `entries`: in the order of their senders' payments; emptied at the next event. `progress`: where a reader would continue now. `isCurrent`: it is
 * at the newest block, except for lanes that it need not wait for.
 */
export type FeedEvent =
  | { readonly kind: "entries"; readonly entries: FeedEntry[] }
  | Gone
  | ({ readonly kind: "progress"; readonly isCurrent: boolean } & Resume);

/** What reading some blocks yields. `late`: the next payments follow `cursor`, and their senders' payloads are overdue. */
export type PageEvent =
  | { readonly kind: "entries"; readonly entries: FeedEntry[] }
  | { readonly kind: "late"; readonly cursor: bigint; readonly senders: readonly number[] }
  | { readonly kind: "end" | "gap"; readonly first: number; readonly last: number };

export interface PageRequest {
  readonly after: bigint;
  /** The one sender whose entries are wanted, or those that are left out. Only the latter are ever `late`. */
  readonly senders: number | ReadonlySet<number>;
  readonly signal: AbortSignal;
}

/** Yields the entries of the next blocks. Its last event is no `entries`, unless the signal aborts. */
export type ReadPage = (request: PageRequest) => AsyncGenerator<PageEvent, void>;

/** How long lanes keep a poll from ending: while it is empty, and after its first entry, ms. */
const LINGER_MS = { empty: 1_000, filled: 50 };

/** Reads one page, event by event. */
export class Lane {
  /** All its entries up to here have been taken. */
  cursor: bigint;
  event: PageEvent | { readonly kind: "failed"; readonly error: unknown } | undefined;
  onEvent: (() => void) | undefined;
  private page: { readonly events: ReturnType<ReadPage>; readonly stop: AbortController } | undefined;

  constructor(cursor: bigint) {
    this.cursor = cursor;
  }

  get isIdle(): boolean {
    return this.page === undefined;
  }

  /** Number of entries that it has ready. */
  get waiting(): number {
    return this.event?.kind === "entries" ? this.event.entries.length : 0;
  }

  open(readPage: ReadPage, senders: PageRequest["senders"]): void {
    const stop = new AbortController();
    this.page = { events: readPage({ after: this.cursor, senders, signal: stop.signal }), stop };
    this.advance();
  }

  advance(): void {
    const { page } = this;
    const show = (event: Lane["event"]) => {
      if (this.page !== page) return;
      this.event = event;
      this.onEvent?.();
    };
    this.event = undefined;
    page?.events.next().then(
      ({ value }) => show(value ?? undefined),
      (error: unknown) => show({ kind: "failed", error }),
    );
  }

  close(): void {
    // Aborting makes an error with its stack, and a page that has ended has nothing to stop.
    if (this.event?.kind !== "end") {
      this.page?.stop.abort();
      this.page?.events.return().catch(() => {});
    }
    this.page = this.event = undefined;
  }

  passTo(cursor: bigint): void {
    if (cursor > this.cursor) this.cursor = cursor;
  }
}

export interface LaneSource {
  readonly recent: Pick<RecentBlocks, "height" | "onBlock">;
  readonly readPage: ReadPage;
  /** True if a poll must end, so that the next can start, although a lane may have the feed's very next entry. */
  readonly isUrgent: boolean;
  /** More entries of one sender at once are a burst, which comes in turns of this length. Default: no limit. */
  readonly turnLength?: number | undefined;
  /** Default: `MAX_LANES`. */
  readonly maxLanes?: number | undefined;
  readonly onEntries: (entries: readonly FeedEntry[]) => void;
  /** Is told that the client has all entries up to this cursor. */
  readonly onSearched: (cursor: bigint) => void;
  /** Keep a lane's fetch going between polls: each of them may be shorter than it. */
  readonly park: (sender: number, lane: Lane) => void;
  readonly unpark: (sender: number, cursor: bigint) => Lane | undefined;
}

export class LaneReader {
  private readonly source: LaneSource;
  private readonly maxLanes: number;
  private readonly main: Lane;
  /** By sender. */
  private readonly lanes = new Map<number, Lane>();
  private readonly changed = createCondition();
  /** The greatest cursor of an entry that the client has. */
  private newest: bigint;
  /** The lane whose entries the consumer has now. */
  private taken: Lane | undefined;
  /** True if the main lane has read a page since a burst last had its turn. */
  private isBurstsTurn = false;
  private hasEntries = false;
  private lingersUntil = performance.now() + LINGER_MS.empty;

  /** `searchedTo`: a later cursor, up to which the feed is known to have no entry. */
  constructor(source: LaneSource, { cursor, behind = [] }: Resume, searchedTo?: bigint) {
    this.source = source;
    this.maxLanes = source.maxLanes ?? MAX_LANES;
    this.newest = cursor;
    this.main = new Lane(searchedTo ?? cursor);
    this.main.onEvent = this.changed.notify;
    if (searchedTo === undefined) for (const [sender, at] of new Map(behind)) this.addLane(sender, at);
  }

  async *read(signal: AbortSignal): AsyncGenerator<FeedEvent> {
    const { recent, park } = this.source;
    const { main, lanes, changed } = this;
    const unsubscribe = recent.onBlock(changed.notify);
    let isCurrent = false;
    let timer: NodeJS.Timeout | undefined;
    signal.addEventListener("abort", changed.notify);
    try {
      while (!signal.aborted) {
        const event = this.takeEvent();
        if (event?.kind === "gone") return yield event;
        if (event?.kind === "entries") {
          yield event;
          // A suspended generator retains its last values, and a reader may wait for long.
          event.entries.length = 0;
          // Only now, because their bytes stay reserved until then.
          if (this.taken!.waiting === 0) this.taken!.advance();
          this.taken = undefined;
          continue;
        }
        const wake = changed.wait();
        const isAtHead = this.openPages();
        if (event && lanes.size === 0) this.source.onSearched(main.cursor);
        const lingerMs = lanes.size > 0 ? this.lingerMs() : 0;
        // A consumer that stops once it is current has to learn of a new block before that block's entries are ready.
        const isNews = event !== undefined || isAtHead || isCurrent;
        isCurrent = isAtHead && lingerMs <= 0;
        if (isNews) yield { kind: "progress", ...this.resumeAt(main.cursor), isCurrent };
        if (event && lanes.size > 0) continue;
        if (lingerMs > 0 && Number.isFinite(lingerMs)) timer = setTimeout(changed.notify, lingerMs);
        await wake;
        clearTimeout(timer);
      }
    } finally {
      signal.removeEventListener("abort", changed.notify);
      unsubscribe();
      main.close();
      for (const [sender, lane] of lanes) {
        // The next reader has to ask again after a failure or a gap.
        if (lane === this.taken || lane.event?.kind === "failed" || lane.event?.kind === "gap") lane.close();
        if (!lane.isIdle) park(sender, lane);
      }
    }
  }

  private addLane(sender: number, cursor: bigint): void {
    const lane = this.source.unpark(sender, cursor) ?? new Lane(cursor);
    lane.onEvent = this.changed.notify;
    this.lanes.set(sender, lane);
    const { recent, readPage } = this.source;
    if (lane.isIdle && heightAfter(cursor) <= recent.height) lane.open(readPage, sender);
  }

  /** Starts every lane that has blocks to read. Returns true if the main one has none. */
  private openPages(): boolean {
    const { recent, readPage } = this.source;
    const { main, lanes } = this;
    if (main.isIdle)
      for (const [sender, lane] of lanes) if (lane.isIdle && lane.cursor >= main.cursor) lanes.delete(sender);
    if (main.isIdle && heightAfter(main.cursor) <= recent.height) main.open(readPage, new Set(lanes.keys()));
    for (const [sender, lane] of lanes)
      if (lane.isIdle && lane.cursor < main.cursor && heightAfter(lane.cursor) <= recent.height)
        lane.open(readPage, sender);
    return main.isIdle;
  }

  /** Acts on the next event that is due; older entries come first. */
  private takeEvent(): Exclude<FeedEvent, { kind: "progress" }> | { readonly kind: "moved" } | undefined {
    const { main } = this;
    const lane = this.lanes.values().find((each) => this.isDue(each)) ?? main;
    const event = (lane === main && this.burstAsLate()) || lane.event;
    if (event === undefined) return undefined;
    if (event.kind === "failed") throw event.error;
    if (event.kind === "entries") return this.takeEntries(lane, this.takeTurn(lane, event.entries));
    if (event.kind === "end" && lane === main) this.isBurstsTurn = true;
    if (event.kind === "gap" && this.newest > 0n) return this.goneUpTo(event);
    if (event.kind === "late" && this.lanes.size + event.senders.length > this.maxLanes) lane.advance();
    else {
      lane.close();
      lane.passTo(event.kind === "late" ? event.cursor : lastCursorOfBlock(event.last));
      if (event.kind === "late") for (const sender of event.senders) this.addLane(sender, main.cursor);
    }
    return { kind: "moved" };
  }

  private isDue({ event, waiting }: Lane): boolean {
    if (event?.kind !== "entries") return event !== undefined;
    const { recent, turnLength = waiting } = this.source;
    const isAtHead = heightAfter(this.main.cursor) > recent.height;
    const hasTurn = waiting <= turnLength || isAtHead || this.isBurstsTurn;
    return hasTurn && cursorOf(event.entries.at(-1)!) <= this.main.cursor;
  }

  /** Returns the event that moves the senders with a burst out of the main lane, if its entries have any. */
  private burstAsLate(): PageEvent | undefined {
    const { event, waiting, cursor } = this.main;
    const { turnLength = waiting } = this.source;
    if (event?.kind !== "entries" || waiting <= turnLength) return undefined;
    const bySender = [...Map.groupBy(event.entries, ({ sender }) => sender)];
    const senders = bySender.flatMap(([sender, { length }]) => (length > turnLength ? sender : []));
    const hasLanes = senders.length > 0 && this.lanes.size + senders.length <= this.maxLanes;
    return hasLanes ? { kind: "late", cursor, senders } : undefined;
  }

  /** Returns the lane's entries or, if they are a burst, takes the first ones out. */
  private takeTurn(lane: Lane, entries: FeedEntry[]): FeedEntry[] {
    const { turnLength = entries.length } = this.source;
    if (lane === this.main || entries.length <= turnLength) return entries;
    this.isBurstsTurn = false;
    // The other senders' bursts come first next time, also in the cursor.
    const { sender } = entries[0]!;
    this.lanes.delete(sender);
    this.lanes.set(sender, lane);
    return entries.splice(0, turnLength);
  }

  private takeEntries(lane: Lane, entries: FeedEntry[]) {
    // Without lanes, an entry's own place is its cursor.
    for (const entry of this.lanes.size > 0 ? entries : entries.slice(-1)) {
      lane.cursor = cursorOf(entry);
      if (lane.cursor > this.newest) this.newest = lane.cursor;
      if (this.lanes.size > 0) entry.resume = this.resumeAt(this.newest);
    }
    this.lingersUntil = Math.min(this.lingersUntil, performance.now() + LINGER_MS.filled);
    this.source.onEntries(entries);
    this.taken = lane;
    this.hasEntries = true;
    return { kind: "entries", entries } as const;
  }

  private resumeAt(cursor: bigint, floor = 0n): Resume {
    return resumeAt(
      cursor,
      Array.from(this.lanes, ([sender, lane]) => [sender, lane.cursor > floor ? lane.cursor : floor]),
    );
  }

  private goneUpTo({ first, last }: PageEvent & { readonly kind: "end" | "gap" }): Gone {
    const detail = `blocks ${first} to ${last} are no longer kept: their payments are not in this feed`;
    const end = lastCursorOfBlock(last);
    if (end > this.newest) this.newest = end;
    return { kind: "gone", detail, ...this.resumeAt(this.newest, end) };
  }

  /** A client takes an empty page for "no entries", unless its cursor names a lane. */
  private lingerMs(): number {
    const isTold = this.hasEntries || this.source.isUrgent || this.resumeAt(this.newest).behind !== undefined;
    return isTold ? this.lingersUntil - performance.now() : Number.POSITIVE_INFINITY;
  }
}
