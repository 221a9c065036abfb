/** Pushes a feed to a webhook, at least once: each sender's entries one by one and in order, and senders side by side. */

import { setMaxListeners } from "node:events";
import { isDeepStrictEqual } from "node:util";
import type { Logger } from "pino";
import { anySignal } from "../../../lib/async/any-signal.ts";
import { backoffDelayMs } from "../../../lib/async/backoff.ts";
import { sleep } from "../../../lib/async/sleep.ts";
import { deadline } from "../../../lib/async/timeout-after-io.ts";
import { runCooperatively } from "../../runtime/fair-cpu-scheduler.ts";
import type { FeedName } from "../block-places.ts";
import type { ReadFeed } from "../feed.ts";
import {
  formatCursor,
  type Gone,
  heightAfter,
  lastCursorOfBlock,
  limitLanes,
  oldestOf,
  parseCursor,
} from "../feed-cursor.ts";
import type { FeedEntry } from "../feed-entry-builder.ts";
import type { FeedSources } from "../feed-page.ts";
import type { Places } from "../linked-cursor.ts";
import { Backlog, type SenderQueue } from "./backlog.ts";
import type { WebhookError } from "./error-schema.ts";
import { type Attempt, postEntry, type Receiver, type Refusals, type WrittenEntry } from "./event.ts";
import { type Records, recordName, type WebhookRecord } from "./records.ts";
import { createSlots } from "./slots.ts";

export type PushedFeed = Exclude<FeedName, "requests">;

export interface PushOptions extends Pick<FeedSources, "scopeOf" | "recent" | "metrics" | "tracing"> {
  readonly readFeed: ReadFeed;
  readonly security: Attempt["security"];
  /** False while too few validators answer, so that there may be blocks that this gateway lacks. */
  readonly seesChain: () => boolean;
  /** The chain's name; "" for the hub. */
  readonly shard: string;
  /** Returns the acknowledged places in all chains. */
  readonly places: () => Places;
  /** Of `createPushSlots`. All chains share them. */
  readonly withSlot: ReturnType<typeof createPushSlots>;
  readonly receiver: Receiver;
  readonly name: PushedFeed;
  readonly records: Records;
  /** Returns whether the feed has a cursor in any chain. */
  readonly isStarted: () => boolean;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

const BACKOFF = { initialMs: 500, maxMs: 60_000 };
const TICK_MS = 1_000;
const START_CHECK_MS = 100;
/** Time that open requests get when sending stops, so that a rollout repeats no entry. */
const GRACE_MS = 2_000;
/**
 * Keeps a backlog of many senders from reaching the receiver at once. First attempts and retries each get at most half
 * of the slots. A request that hangs gives its slot up and stays open, which each sender can do with only one.
 */
const SLOTS = { count: 16, maxHoldMs: 250 };

export const createPushSlots = () => createSlots<"first" | "retry">(SLOTS.count, SLOTS.maxHoldMs);

/** Runs until the signal aborts, and starts over at each replay. */
export async function pushFeed(options: PushOptions): Promise<void> {
  const { receiver, name, shard, records, scopeOf, isStarted, metrics, log, signal } = options;
  const { bic } = receiver;
  const key = recordName(bic, name, shard);
  const labels = { bic, feed: name, shard };
  // Only the bank knows what it has. Any place that a gateway chose could skip entries, or repeat years of them.
  if (!isStarted()) log.warn({ institution: bic, feed: name }, "a webhook has no cursor, and waits for a replay");
  for (; !signal.aborted; await sleep(records.has(key) ? TICK_MS : START_CHECK_MS, signal)) {
    const { directory } = scopeOf(0);
    // To a webhook that runs, a chain without a record is a new one, all of whose entries are due.
    if (!records.has(key) && isStarted())
      records.set(key, {
        cursor: formatCursor(directory, { cursor: lastCursorOfBlock(0) }),
        epoch: -Date.now(),
        revision: 0,
      });
    const record = records.get(key);
    const institution = directory.institution(bic);
    // A bank outside all netting groups misses nothing.
    const isNeeded = name !== "netting" || directory.nettingMembers.includes(bic);
    if (record === undefined) metrics.gateway_webhook_stopped.set(labels, Number(isNeeded));
    else if (institution !== undefined) await new Pusher(options, institution, record).run();
  }
  metrics.gateway_webhook_lag_blocks.remove(labels);
  metrics.gateway_webhook_backlog_entries.remove(labels);
  metrics.gateway_webhook_failing.remove(labels);
  metrics.gateway_webhook_stopped.remove(labels);
}

/** Pushes from one record's cursor, until the record has another epoch. */
class Pusher {
  private readonly options: PushOptions;
  private readonly institution: number;
  private readonly epoch: number;
  private readonly backlog: Backlog;
  private readonly replaced = new AbortController();
  private readonly signal: AbortSignal;
  private readonly senders = new Set<Promise<void>>();
  private readonly open = new Set<AbortController>();
  /** Number of entries whose last attempt has failed. */
  private failing = 0;
  /** True while nothing is read, because the chain does not permit the webhook. */
  private isRefused = false;
  private lastError: WebhookError | undefined;
  /** The block before which all was read. The cursor of a feed that the chain does not have stays at its last entry. */
  private currentAt = 0;
  /** The queues, or the backlog, whose next entries no source keeps. */
  private readonly gaps = new Set<object>();

  constructor(options: PushOptions, institution: number, { cursor, epoch, lastError }: WebhookRecord) {
    this.options = options;
    this.institution = institution;
    this.epoch = epoch;
    this.lastError = lastError;
    this.backlog = new Backlog(parseCursor(options.scopeOf(0).directory, cursor)!);
    this.signal = anySignal(options.signal, this.replaced.signal);
    setMaxListeners(0, this.signal);
  }

  async run(): Promise<void> {
    const ticker = setInterval(() => this.publish(), TICK_MS);
    this.publish();
    await this.repeat(() => this.read());
    clearInterval(ticker);
    const grace = setTimeout(() => {
      for (const request of this.open) request.abort();
    }, GRACE_MS);
    await Promise.all(this.senders);
    clearTimeout(grace);
  }

  /** Repeats the work until it returns true, or sending stops. */
  private async repeat(work: () => Promise<boolean>): Promise<void> {
    for (; !this.signal.aborted; await sleep(TICK_MS, this.signal)) {
      const refusal = this.options.receiver.refusal();
      if (refusal !== undefined && refusal !== this.lastError?.reason) this.noteError(refusal);
      this.isRefused = refusal !== undefined;
      if (this.isRefused) continue;
      try {
        if (await work()) return;
      } catch (error) {
        this.noteError("the gateway cannot read the feed", undefined, error);
      }
    }
  }

  private async read(): Promise<false> {
    const { readFeed, name, recent } = this.options;
    const { backlog } = this;
    for await (const event of readFeed(this.institution, name, backlog.read, this.signal)) {
      if (event.kind === "progress" && event.isCurrent && !event.behind) this.currentAt = recent.height + 1;
      if (event.kind === "gone" && backlog.read.behind) {
        // The gap may be in one sender's lane, and its queue waits there alone.
        for (const queue of backlog.queueLanes()) this.startDraining(queue);
        break;
      }
      if (event.kind === "gone") return this.stopAt(backlog, event);
      this.gaps.delete(backlog);
      if (event.kind === "entries") await runCooperatively(this.enqueue(event.entries));
      else backlog.read = event;
      this.publish();
    }
    return false;
  }

  private *enqueue(entries: readonly FeedEntry[]): Generator<void, void> {
    for (const entry of entries) {
      const queue = this.backlog.add(entry);
      if (queue) this.startDraining(queue);
      yield;
    }
  }

  private startDraining(queue: SenderQueue): void {
    const sending: Promise<void> = this.repeat(() => this.drain(queue)).then(() => void this.senders.delete(sending));
    this.senders.add(sending);
  }

  /** Returns false if the sender still has entries. */
  private async drain(queue: SenderQueue): Promise<boolean> {
    for (let hasMore = true; hasMore;) {
      if (queue.entries.length === 0 && !(await this.refill(queue))) return false;
      const [entry] = queue.entries;
      if (entry && !(await this.deliver(entry))) return false;
      hasMore = this.backlog.acknowledge(queue);
      this.publish();
    }
    return true;
  }

  /** Reads entries again for which the queue had no room. Returns false at a gap, or if sending stops. */
  private async refill(queue: SenderQueue): Promise<boolean> {
    const { readFeed, name } = this.options;
    const { backlog } = this;
    const { sender, loaded: cursor } = queue;
    function* load(entries: readonly FeedEntry[]): Generator<void, boolean> {
      for (const entry of entries) {
        if (!backlog.load(queue, entry)) return false;
        yield;
      }
      return true;
    }
    for await (const event of readFeed(this.institution, name, { cursor }, this.signal, { sender })) {
      if (event.kind === "gone") return this.stopAt(queue, event);
      this.gaps.delete(queue);
      const wantsMore =
        event.kind === "entries"
          ? await runCooperatively(load(event.entries))
          : backlog.passTo(queue, event.cursor) && queue.entries.length === 0;
      if (!wantsMore) return true;
    }
    return false;
  }

  /** Retries until the receiver acknowledges the entry; false if sending stops before. */
  private async deliver(entry: WrittenEntry): Promise<boolean> {
    const refusals = { count: 0 };
    if (await this.options.withSlot("first", () => this.attempt(entry, 0, refusals))) return true;
    this.failing += 1;
    try {
      for (let failures = 1; !this.signal.aborted; failures++) {
        this.publish();
        await sleep(backoffDelayMs(BACKOFF, failures), this.signal);
        if (await this.options.withSlot("retry", () => this.attempt(entry, failures, refusals))) return true;
      }
      return false;
    } finally {
      this.failing -= 1;
    }
  }

  private async attempt(entry: WrittenEntry, failures: number, refusals: Refusals): Promise<boolean> {
    if (this.signal.aborted) return false;
    const { receiver, name, scopeOf, metrics } = this.options;
    const { directory: chain, timeoutMs } = scopeOf(0);
    const fail = (reason: string, cause?: unknown) => {
      metrics.gateway_webhooks_total.inc({ result: "failed" });
      this.noteError(reason, entry, cause);
    };
    // The timeout grows, or a receiver that needs longer for a large entry would never get the next one.
    const timeout = deadline(Math.max(timeoutMs, backoffDelayMs(BACKOFF, failures + 1)));
    const request = new AbortController();
    this.open.add(request);
    const result = await postEntry(receiver, {
      chain,
      places: this.options.places(),
      security: this.options.security,
      feed: name,
      entry: { ...entry, resume: this.backlog.resumeWith(entry) },
      refusals,
      signal: anySignal(request.signal, timeout),
      onRefusal: fail,
    }).finally(() => this.open.delete(request));
    if (result.kind === "answered") metrics.gateway_webhooks_total.inc({ result: "delivered" });
    else if (!request.signal.aborted) fail(result.reason, result.cause);
    if (!request.signal.aborted) this.options.tracing?.deliveries.posted(receiver.bic, entry, result.kind);
    return result.kind === "answered";
  }

  /** A gap is retried for ever: new validators may still be fetching its blocks, and only the bank may skip it. */
  private stopAt(reader: object, gone: Gone): false {
    const from = formatCursor(this.options.scopeOf(0).directory, limitLanes(gone, 0));
    if (!this.gaps.has(reader)) this.noteError(`${gone.detail}. Replay from ${from}`);
    this.gaps.add(reader);
    return false;
  }

  private noteError(reason: string, entry?: FeedEntry, err?: unknown): void {
    const { receiver, name: feed, log } = this.options;
    const error = { reason, from: entry?.from, messageId: entry?.messageId };
    this.lastError = { time: new Date().toISOString(), ...error };
    log.warn({ institution: receiver.bic, feed, ...error, err }, "webhook delivery failed");
  }

  /** Updates the record and the metrics, or stops if a replay has replaced the record. */
  private publish(): void {
    const { receiver, name, shard, records, scopeOf, recent, metrics } = this.options;
    const key = recordName(receiver.bic, name, shard);
    const before = records.get(key)!;
    if (before.epoch !== this.epoch) return void this.replaced.abort();
    const resume = this.backlog.resume();
    const { entries, since } = this.backlog.measure();
    const firstDue = Math.max(entries > 0 ? 0 : this.currentAt, heightAfter(oldestOf(resume)));
    const status = {
      entries,
      blocks: Math.max(0, recent.height + 1 - firstDue),
      since,
      isFailing: this.failing > 0 || this.isRefused,
      isStopped: this.gaps.size > 0,
    };
    const isKnown = entries > 0 || this.options.seesChain();
    const cursor = formatCursor(scopeOf(0).directory, resume);
    const record = { ...before, cursor, status: isKnown ? status : undefined, lastError: this.lastError };
    if (!isDeepStrictEqual(record, before)) records.set(key, { ...record, revision: before.revision + 1 });
    const labels = { bic: receiver.bic, feed: name, shard };
    metrics.gateway_webhook_lag_blocks.set(labels, status.blocks);
    metrics.gateway_webhook_backlog_entries.set(labels, entries);
    metrics.gateway_webhook_failing.set(labels, this.failing);
    metrics.gateway_webhook_stopped.set(labels, Number(status.isStopped));
  }
}
