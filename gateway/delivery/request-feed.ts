/**
 * The `requests` feed. It is in chain order while payloads arrive promptly. Otherwise each sender continues in its own
 * lane, so that one whose payloads are withheld delays only itself. Cursors name the place of each lane.
 */
import { createCondition } from "../../lib/async/condition.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { Placed } from "./block-places.ts";
import { type Behind, cursorOf, heightAfter, lastCursorOfBlock } from "./feed-cursor.ts";
import type { FeedEntry } from "./feed-entry-builder.ts";

/** How long the senders of a page wait for each other. */
const IN_ORDER_MS = 250;
/** How long lanes keep a poll from ending: while it is empty, and after its first entry. */
const LINGER_MS = { empty: 1_000, filled: 50 };

type Entries = readonly FeedEntry[];

interface RequestSource {
  readonly recent: RecentBlocks;
  /** Must abort when the reader leaves. */
  readonly signal: AbortSignal;
  readonly delayMs: (() => number) | undefined;
  /** Returns the messages with open holds from a height on, and the last height covered. */
  readonly readPage: (from: number) => Promise<{ readonly places: readonly Placed[]; readonly last: number }>;
  /** Yields their requests in order. `lane`: the sender whose memory budget is used. */
  readonly build: (places: readonly Placed[], lane?: number) => AsyncGenerator<Entries>;
}

export class RequestFeed {
  private readonly source: RequestSource;
  /** All requests up to here were yielded, except those of the senders in `behind`. */
  private cursor: bigint;
  private readonly behind: Map<number, bigint>;
  /** Messages that wait in each running lane, by sender. */
  private readonly lanes = new Map<number, Placed[]>();
  private readonly ready: Entries[] = [];
  private readonly changed = createCondition();
  private failure: { readonly error: unknown } | undefined;
  private lingersUntil = performance.now() + LINGER_MS.empty;

  constructor(source: RequestSource, cursor: bigint, behind: Behind = []) {
    this.source = source;
    this.cursor = cursor;
    this.behind = new Map(behind);
    source.signal.addEventListener("abort", this.changed.notify);
  }

  async *read() {
    const { recent, signal, readPage } = this.source;
    const oldest = () => [this.cursor, ...this.behind.values()].sort((a, b) => Number(a - b))[0]!;
    for (let [from, awaited] = [heightAfter(oldest()), 0]; !signal.aborted; ) {
      if (this.failure) throw this.failure.error;
      while (this.ready.length > 0) yield* this.emit(this.ready.shift()!);
      this.changed.notify();
      if (lastCursorOfBlock(from - 1) >= this.cursor)
        for (const sender of this.behind.keys()) if (!this.lanes.has(sender)) this.behind.delete(sender);
      const changed = this.changed.wait();
      const lingerMs = this.lanes.size > 0 ? this.lingersUntil - performance.now() : 0;
      yield { kind: "progress", cursor: oldest(), isCurrent: from > recent.height && lingerMs <= 0 } as const;
      if (signal.aborted) return;
      if (from <= recent.height) {
        const { places, last } = await readPage(from);
        yield* this.readInOrder(places);
        if (lastCursorOfBlock(last) > this.cursor) this.cursor = lastCursorOfBlock(last);
        from = last + 1;
        continue;
      }
      if (awaited < from) void recent.waitFor(from, signal).then(this.changed.notify);
      awaited = from;
      await (lingerMs > 0 ? within(changed, lingerMs) : changed);
    }
  }

  private async *readInOrder(places: readonly Placed[]) {
    const { build, delayMs } = this.source;
    const isBehind = ({ outcome }: Placed) => this.behind.has(outcome.institution);
    this.divert(places.filter(isBehind));
    const prompt = places.filter((one) => !isBehind(one) && this.isUnread(one));
    if (prompt.length === 0) return;
    const steps = build(prompt);
    const end = performance.now() + IN_ORDER_MS + (delayMs?.() ?? 0);
    try {
      for (;;) {
        const next = steps.next();
        const step = await within(next, end - performance.now());
        if (step === undefined) {
          // A fetch that is only slow still finishes before those of the lanes.
          next.then((late) => (late.done ? undefined : this.offer(late.value))).catch(this.fail);
          return this.divert(prompt);
        }
        if (step.done) return;
        yield* this.emit(step.value);
      }
    } finally {
      void steps.return(undefined);
    }
  }

  private divert(places: readonly Placed[]): void {
    const unread = places.filter((one) => this.isUnread(one));
    for (const [sender, own] of Map.groupBy(unread, ({ outcome }) => outcome.institution)) {
      const waiting = this.lanes.get(sender);
      if (waiting) waiting.push(...own);
      else this.runLane(sender, own).catch(this.fail);
    }
  }

  private async runLane(sender: number, waiting: Placed[]): Promise<void> {
    this.lanes.set(sender, waiting);
    while (waiting.length > 0) {
      if (this.source.signal.aborted) return;
      const read = this.placeOf(sender);
      const start = cursorOf(waiting[0]!) - 1n;
      this.behind.set(sender, read > start ? read : start);
      for await (const entries of this.source.build(waiting.splice(0), sender)) await this.offer(entries);
    }
    this.lanes.delete(sender);
    this.changed.notify();
  }

  /** Resolves once the reader has taken the entries, or has left. */
  private async offer(entries: Entries): Promise<void> {
    this.ready.push(entries);
    this.changed.notify();
    while (this.ready.includes(entries) && !this.source.signal.aborted) await this.changed.wait();
  }

  private *emit(built: Entries) {
    const entries: FeedEntry[] = [];
    for (const entry of built) {
      const at = cursorOf(entry);
      if (at <= this.placeOf(entry.sender)) continue;
      if (this.behind.has(entry.sender)) this.behind.set(entry.sender, at);
      else this.cursor = at;
      entries.push({ ...entry, resume: { cursor: this.cursor, behind: [...this.behind] } });
    }
    if (entries.length === 0) return;
    this.lingersUntil = Math.min(this.lingersUntil, performance.now() + LINGER_MS.filled);
    yield { kind: "entries", entries } as const;
  }

  private placeOf(sender: number): bigint {
    return this.behind.get(sender) ?? this.cursor;
  }

  private isUnread(place: Placed): boolean {
    return cursorOf(place) + BigInt(place.span - 1) > this.placeOf(place.outcome.institution);
  }

  private readonly fail = (error: unknown): void => {
    this.failure = { error };
    this.changed.notify();
  };
}

/** Resolves with undefined if the promise takes longer. */
function within<T>(promise: Promise<T>, ms: number): Promise<T | undefined> {
  const late = Promise.withResolvers<undefined>();
  const timer = setTimeout(() => late.resolve(undefined), Math.max(1, ms));
  return Promise.race([promise, late.promise]).finally(() => clearTimeout(timer));
}
