/** A gateway's webhooks: runs their senders, tells their state, and takes replays. */

import { join } from "node:path";
import type { Logger } from "pino";
import { anySignal } from "../../../lib/async/any-signal.ts";
import { createCondition } from "../../../lib/async/condition.ts";
import { sleep } from "../../../lib/async/sleep.ts";
import { defaultEntryBytes } from "../../../protocol/bank-settings.ts";
import type { Permit } from "../../chain/permit.ts";
import { type GatewayConfig, outsideZoneError } from "../../runtime/config.ts";
import { runAsInstitution } from "../../runtime/fair-cpu-scheduler.ts";
import { createLeaseClient } from "../../runtime/lease-client.ts";
import { isAheadOf, withoutLanes } from "../feed-cursor.ts";
import type { FeedSources } from "../feed-page.ts";
import { joinPlaces, type Places } from "../linked-cursor.ts";
import type { WebhookError } from "./error-schema.ts";
import type { Receiver } from "./event.ts";
import { WebhookLease } from "./lease.ts";
import { createPushSlots, type PushedFeed, type PushOptions, pushFeed } from "./push-feed.ts";
import { pushRequests, type RequestPushOptions } from "./push-requests.ts";
import { forgetStatus, hasEpoch, RecordFile, type Records, recordName, type WebhookRecord } from "./records.ts";
import { createSlots } from "./slots.ts";

/** A chain whose directory is known. `signal` aborts when it is no longer followed. */
interface PushedChain
  extends Pick<PushOptions, "scopeOf" | "recent" | "tracing" | "readFeed" | "seesChain" | "shard" | "log" | "signal"> {
  readonly name: string;
  readonly security: PushOptions["security"];
  readonly answersOf: (bic: string) => RequestPushOptions["onAnswer"];
}

interface WebhookOptions extends Pick<FeedSources, "metrics"> {
  readonly config: GatewayConfig;
  readonly institutions: ReadonlyMap<string, { readonly permit: () => Permit }>;
  /** Returns the hub and all shards, also those that this gateway cannot read. */
  readonly chainNames: () => readonly string[];
  /** Pushed beside those of the chain. */
  readonly nettingFeeds: readonly PushedFeed[];
  readonly log: Logger;
  readonly signal: AbortSignal;
}

const SAVE_INTERVAL_MS = 1_000;
/** How long a replay waits to be stored, and how often it looks, ms. */
const REPLAY_MS = { timeout: 10_000, interval: 100 };

export class Webhooks {
  private readonly options: WebhookOptions;
  private readonly banks: ReturnType<typeof banksOf>;
  private readonly feeds: readonly PushedFeed[];
  private readonly records: Records;
  /** One of these two keeps the records, unless no bank has a feed pushed. */
  private readonly lease: WebhookLease | undefined;
  private readonly file: RecordFile | undefined;
  /** By BIC. Every gateway posts undecided requests, so each knows of a failure. */
  private readonly requestErrors = new Map<string, WebhookError>();
  private readonly chains = new Map<string, PushedChain>();
  private readonly joined = createCondition();

  constructor(options: WebhookOptions) {
    const { config, metrics, log } = options;
    // One chain that is down must not stop the webhooks of the others.
    const seesChain = () => this.chains.keys().some((name) => this.sees(name));
    const seesAllChains = () => options.chainNames().every((name) => this.sees(name));
    const client = config.webhookLease && createLeaseClient(config.webhookLease);
    this.options = options;
    this.banks = banksOf(config);
    this.feeds = ["feed", "reports", ...options.nettingFeeds];
    this.file = client || !config.dataDir ? undefined : new RecordFile(join(config.dataDir, "webhook-cursors.json"));
    this.records = this.file?.records ?? new Map();
    this.lease = client && new WebhookLease({ client, records: this.records, seesChain, seesAllChains, metrics, log });
  }

  /** Pushes this chain's entries too, from now on. */
  add(chain: PushedChain): void {
    this.chains.set(chain.name, chain);
    this.joined.notify();
  }

  /** Runs until the gateway stops. */
  async run(): Promise<void> {
    const { file, lease } = this;
    const { signal } = this.options;
    if (this.banks.size === 0) return;
    signal.addEventListener("abort", this.joined.notify, { once: true });
    if (this.chains.size === 0) await this.joined.wait();
    if (signal.aborted) return;
    await file?.load();
    async function saveRepeatedly(): Promise<void> {
      for (; file && !signal.aborted; await sleep(SAVE_INTERVAL_MS, signal)) await file.save();
    }
    await Promise.all([
      ...this.banks.keys().map((bic) => this.ask(bic)),
      lease ? lease.run((until) => this.push(until), signal) : this.push(signal),
      saveRepeatedly(),
    ]);
    await file?.save();
  }

  /** Returns the schema `WebhookStatus`; undefined if the bank has no webhook. */
  statusOf(bic: string) {
    const bank = this.banks.get(bic);
    if (bank === undefined) return undefined;
    const feeds = this.feeds.map((name) => describeFeed(name, this.recordsOf(bic, name), this.lease?.isHeld ?? true));
    return {
      maxEntryBytes: bank.maxEntryBytes,
      feeds: bank.url ? feeds : [],
      lastRequestError: this.requestErrors.get(bic),
    };
  }

  /** Moves a webhook to a valid cursor. After "unconfirmed" that may still happen. */
  async replay(bic: string, name: PushedFeed, places: Places): Promise<"stored" | "unconfirmed" | "not-pushed"> {
    const { log, signal } = this.options;
    if (!this.banks.get(bic)?.url || !this.feeds.includes(name)) return "not-pushed";
    const { records } = this;
    const acknowledged = placesOf(this.recordsOf(bic, name));
    const written = Array.from(places, ([chain, cursor]) => {
      const key = recordName(bic, name, chain);
      const before = records.get(key);
      const epoch = Math.max(Date.now(), (before?.epoch ?? 0) + 1);
      const skip =
        before && isAheadOf(cursor, before.cursor)
          ? describeSkip(before, places.size > 1 ? ` in ${chain}` : "")
          : undefined;
      if (skip) log.warn({ institution: bic, feed: name }, skip.reason);
      const record = { cursor, epoch, revision: 0, lastError: skip ?? before?.lastError };
      records.set(key, record);
      return { key, record };
    });
    const cursors = { cursor: joinPlaces(places), before: joinPlaces(acknowledged) };
    log.info({ institution: bic, feed: name, ...cursors }, "a webhook is replayed");
    const end = performance.now() + REPLAY_MS.timeout;
    for (; !signal.aborted && performance.now() < end; await sleep(REPLAY_MS.interval, signal))
      if (written.every(({ key, record }) => hasEpoch((this.lease ?? this.file)!.stored, key, record))) return "stored";
    return "unconfirmed";
  }

  private sees(name: string): boolean {
    const chain = this.chains.get(name);
    return chain !== undefined && !chain.signal.aborted && chain.seesChain();
  }

  private recordsOf(bic: string, name: PushedFeed): ChainRecords {
    return this.options.chainNames().map((chain) => [chain, this.records.get(recordName(bic, name, chain))]);
  }

  /** Runs the work on every chain, also on those that are added later, until the signal aborts. */
  private async onEachChain(until: AbortSignal, work: (chain: PushedChain) => Promise<unknown>): Promise<void> {
    const started = new WeakSet<PushedChain>();
    const running: Promise<unknown>[] = [];
    until.addEventListener("abort", this.joined.notify, { once: true });
    while (!until.aborted) {
      const joined = this.joined.wait();
      for (const chain of this.chains.values().filter((each) => !started.has(each))) {
        started.add(chain);
        running.push(work({ ...chain, signal: anySignal(until, chain.signal) }));
      }
      await Promise.race([joined, Promise.all(running).then(() => joined)]);
    }
    await Promise.all(running);
  }

  private receiverAt(url: string, bank: Omit<Receiver, "url" | "refusal">): Receiver {
    const { permit } = this.options.institutions.get(bank.bic)!;
    // The rest of a URL may hold a secret. A bank has at most two hosts.
    const server = { kind: "webhook-server", party: bank.bic, name: new URL(url).host } as const;
    const onAnswer = (socket: object) => this.options.metrics.sightings.noteServer(server, socket, Date.now());
    return { ...bank, url, onAnswer, refusal: () => permit().pushingRefusal(url) };
  }

  private push(until: AbortSignal) {
    const { records, feeds } = this;
    const { metrics } = this.options;
    const receivers = [...this.banks.values()].flatMap(({ url, ...bank }) => (url ? this.receiverAt(url, bank) : []));
    const pushOne = (receiver: PushOptions["receiver"], name: PushedFeed) => {
      const places = () => placesOf(this.recordsOf(receiver.bic, name));
      const feed = {
        receiver,
        name,
        records,
        metrics,
        places,
        isStarted: () => places().size > 0,
        withSlot: createPushSlots(),
      };
      const own = [...records.keys()].filter((key) => `${key}/`.startsWith(`${receiver.bic}/${name}/`));
      // What an earlier sender knew says nothing of a chain that this one cannot read.
      for (const key of own) forgetStatus(records, key);
      return this.onEachChain(anySignal(until), async (chain) => {
        await runAsInstitution(`${receiver.bic} feeds`, () => pushFeed({ ...chain, ...feed }));
        if (!until.aborted) forgetStatus(records, recordName(receiver.bic, name, chain.name));
      });
    };
    return Promise.all(receivers.flatMap((receiver) => feeds.map((name) => pushOne(receiver, name))));
  }

  private async ask(bic: string): Promise<void> {
    const { requestsUrl: url, maxOpenRequests, ...bank } = this.banks.get(bic)!;
    if (url === undefined) return;
    const withSlot = createSlots<number>(maxOpenRequests);
    await this.onEachChain(anySignal(this.options.signal), (chain) =>
      runAsInstitution(`${bic} requests`, () =>
        pushRequests({
          ...chain,
          metrics: this.options.metrics,
          receiver: this.receiverAt(url, bank),
          withSlot,
          isSender: () => this.lease?.isHeldHere ?? true,
          onAnswer: chain.answersOf(bic),
          onError: (error) => this.requestErrors.set(bic, error),
        }),
      ),
    );
  }
}

/** One feed's record in each chain. */
type ChainRecords = readonly (readonly [chain: string, record: WebhookRecord | undefined])[];

/** The lanes of several chains may be too many for one cursor. Without them it only repeats entries. */
function placesOf(records: ChainRecords): Places {
  const shorten = records.length > 1 ? withoutLanes : (cursor: string) => cursor;
  return new Map(records.flatMap(([chain, record]) => (record ? [[chain, shorten(record.cursor)] as const] : [])));
}

/** Returns the settings of the banks whose webhooks this gateway may call, by BIC. */
function banksOf(config: GatewayConfig) {
  const banks = config.institutions.flatMap(({ bic, zone, maxEntryBytes = defaultEntryBytes, webhook }) =>
    webhook && !outsideZoneError(config, zone) ? { bic, maxEntryBytes, ...webhook } : [],
  );
  return new Map(banks.map((bank) => [bank.bic, bank]));
}

/** The record may be some seconds old, so the entries may have been acknowledged after all. */
const describeSkip = ({ cursor }: WebhookRecord, where: string): WebhookError => ({
  time: new Date().toISOString(),
  reason: `a replay may have skipped entries${where}: to get them, replay from ${withoutLanes(cursor)}${where}`,
});

/** The backlog is that of all chains, and unknown if that of one is. */
function describeFeed(name: PushedFeed, records: ChainRecords, hasSender: boolean) {
  const places = placesOf(records);
  const errors = records.flatMap(([, record]) => record?.lastError ?? []);
  const known = {
    feed: name,
    cursor: places.size > 0 ? joinPlaces(places) : undefined,
    lastError: errors.sort((a, b) => a.time.localeCompare(b.time)).at(-1),
  };
  const all = records.flatMap(([, record]) => record?.status ?? []);
  if (hasSender && places.size === 0) return { ...known, state: "stopped" };
  if (!hasSender || all.length < records.length) return { ...known, state: "unknown" };
  const isFailing = all.some((status) => status.isFailing);
  const backlog = {
    entries: all.reduce((sum, { entries }) => sum + entries, 0),
    blocks: all.reduce((sum, { blocks }) => sum + blocks, 0),
    since: all.map(({ since }) => since).sort()[0],
  };
  if (all.some((status) => status.isStopped)) return { ...known, state: "stopped", backlog };
  if (isFailing) return { ...known, state: "failing", backlog };
  return { ...known, state: backlog.entries + backlog.blocks > 0 ? "behind" : "current", backlog };
}
