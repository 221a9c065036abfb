/** A gateway's webhooks: runs their senders, tells their state, and takes replays. */
import { join } from "node:path";
import type { Logger } from "pino";
import { sleep } from "../../../lib/async/sleep.ts";
import { type GatewayConfig, outsideZoneError } from "../../runtime/config.ts";
import { runAsInstitution } from "../../runtime/fair-cpu-scheduler.ts";
import { createLeaseClient } from "../../runtime/lease-client.ts";
import type { ReadFeed } from "../feed.ts";
import { isAheadOf, withoutLanes } from "../feed-cursor.ts";
import type { FeedSources } from "../feed-page.ts";
import { WebhookLease } from "./lease.ts";
import { type PushedFeed, type PushOptions, pushFeed, recordKey } from "./push-feed.ts";
import { pushRequests, type RequestPushOptions } from "./push-requests.ts";
import { hasEpoch, RecordFile, type WebhookError, type WebhookRecord } from "./records.ts";

interface WebhookOptions extends Pick<FeedSources, "scopeOf" | "recent" | "metrics" | "tracing"> {
  readonly config: GatewayConfig;
  readonly readFeed: ReadFeed;
  readonly seesChain: PushOptions["seesChain"];
  /** Pushed beside those of the chain. */
  readonly offLedgerFeeds: readonly PushedFeed[];
  readonly log: Logger;
  readonly signal: AbortSignal;
}

const SAVE_INTERVAL_MS = 1_000;
/** How long a replay waits to be stored, and how often it looks, ms. */
const REPLAY_MS = { timeout: 10_000, interval: 100 };

export class Webhooks {
  private readonly options: WebhookOptions;
  private readonly banks: ReturnType<typeof banksOf>;
  /** The feeds that every gateway has, and one pushes. */
  private readonly sharedFeeds: readonly PushedFeed[];
  private readonly shared: RecordFile;
  /** Every gateway pushes the reports that only it has. */
  private readonly local: RecordFile;
  private readonly lease: WebhookLease | undefined;
  /** By BIC. Every gateway posts undecided requests, so each knows of a failure. */
  private readonly requestErrors = new Map<string, WebhookError>();

  constructor(options: WebhookOptions) {
    const { config, seesChain, metrics, log } = options;
    const client = config.webhookLease && createLeaseClient(config.webhookLease);
    this.options = options;
    this.banks = banksOf(config);
    this.sharedFeeds = ["feed", "chain-reports", ...options.offLedgerFeeds];
    this.shared = new RecordFile(join(config.dataDir, "webhook-cursors.json"));
    this.local = new RecordFile(join(config.dataDir, "local-webhook-cursors.json"));
    this.lease = client && new WebhookLease({ client, records: this.shared.records, seesChain, metrics, log });
  }

  /** Runs until the gateway stops. A webhook without a cursor gets the entries after `startHeight`. */
  async run(startHeight: number, answersOf: (bic: string) => RequestPushOptions["onAnswer"]): Promise<void> {
    const { shared, local, lease } = this;
    const { signal } = this.options;
    if (this.banks.size === 0) return;
    await Promise.all([shared.load(), local.load()]);
    const save = () => Promise.all([shared.save(), local.save()]);
    async function saveRepeatedly(): Promise<void> {
      for (; !signal.aborted; await sleep(SAVE_INTERVAL_MS, signal)) await save();
    }
    const pushShared = (until: AbortSignal) => this.push(this.sharedFeeds, shared, startHeight, until);
    await Promise.all([
      ...this.banks.keys().map((bic) => this.ask(bic, answersOf(bic))),
      lease ? lease.run(pushShared, signal) : pushShared(signal),
      this.push(["local-reports"], local, startHeight, signal),
      saveRepeatedly(),
    ]);
    await save();
  }

  /** Returns the schema `WebhookStatus`; undefined if the bank has no webhook. */
  statusOf(bic: string) {
    const bank = this.banks.get(bic);
    if (bank === undefined) return undefined;
    const describe = (name: PushedFeed, { records }: RecordFile, hasSender: boolean) =>
      describeFeed(name, records.get(recordKey(bic, name)), hasSender);
    const feeds = [
      ...this.sharedFeeds.map((name) => describe(name, this.shared, this.lease?.isHeld ?? true)),
      describe("local-reports", this.local, true),
    ];
    return {
      maxEntryBytes: bank.maxEntryBytes,
      feeds: bank.url ? feeds : [],
      lastRequestError: this.requestErrors.get(bic),
    };
  }

  /** Moves a webhook to a valid cursor. After "unconfirmed" that may still happen. */
  async replay(bic: string, name: PushedFeed, cursor: string): Promise<"stored" | "unconfirmed" | "not-pushed"> {
    const { log, signal } = this.options;
    if (!this.banks.get(bic)?.url || !this.sharedFeeds.includes(name)) return "not-pushed";
    const key = recordKey(bic, name);
    const before = this.shared.records.get(key);
    const epoch = Math.max(Date.now(), (before?.epoch ?? 0) + 1);
    const skip = before && isAheadOf(cursor, before.cursor) ? describeSkip(before) : undefined;
    if (skip) log.warn({ institution: bic, feed: name }, skip.reason);
    const record = { cursor, epoch, revision: 0, lastError: skip ?? before?.lastError };
    this.shared.records.set(key, record);
    log.info({ institution: bic, feed: name, cursor, before: before?.cursor }, "a webhook is replayed");
    const end = performance.now() + REPLAY_MS.timeout;
    for (; !signal.aborted && performance.now() < end; await sleep(REPLAY_MS.interval, signal))
      if (hasEpoch((this.lease ?? this.shared).stored, key, record)) return "stored";
    return "unconfirmed";
  }

  private push(names: readonly PushedFeed[], { records }: RecordFile, startHeight: number, until: AbortSignal) {
    const receivers = [...this.banks.values()].flatMap(({ url, ...bank }) => (url ? { ...bank, url } : []));
    const feeds = receivers.flatMap((receiver) => names.map((name) => ({ receiver, name, records, startHeight })));
    return Promise.all(
      feeds.map((feed) =>
        runAsInstitution(`${feed.receiver.bic} feeds`, () =>
          pushFeed({ ...this.options, ...feed, signal: AbortSignal.any([until]) }),
        ),
      ),
    );
  }

  private async ask(bic: string, onAnswer: RequestPushOptions["onAnswer"]): Promise<void> {
    const { requestsUrl: url, maxOpenRequests, ...bank } = this.banks.get(bic)!;
    if (url === undefined) return;
    await runAsInstitution(`${bic} requests`, () =>
      pushRequests({
        ...this.options,
        receiver: { ...bank, url },
        maxOpenRequests,
        isSender: () => this.lease?.isHeldHere ?? true,
        onAnswer,
        onError: (error) => this.requestErrors.set(bic, error),
        signal: AbortSignal.any([this.options.signal]),
      }),
    );
  }
}

/** Returns the settings of the banks whose webhooks this gateway may call, by BIC. */
function banksOf(config: GatewayConfig) {
  const banks = config.institutions.flatMap(({ bic, zone, maxEntryBytes, webhook }) =>
    webhook && !outsideZoneError(config, zone) ? { bic, maxEntryBytes, ...webhook } : [],
  );
  return new Map(banks.map((bank) => [bank.bic, bank]));
}

/** The record may be some seconds old, so the entries may have been acknowledged after all. */
const describeSkip = ({ cursor }: WebhookRecord): WebhookError => ({
  time: new Date().toISOString(),
  reason: `a replay may have skipped entries: to get them, replay from ${withoutLanes(cursor)}`,
});

function describeFeed(name: PushedFeed, record: WebhookRecord | undefined, hasSender: boolean) {
  const known = {
    feed: name === "chain-reports" ? "reports" : name,
    cursor: record?.cursor,
    lastError: record?.lastError,
  };
  if (!hasSender || record?.status === undefined) return { ...known, state: "unknown" };
  const { isFailing, ...backlog } = record.status;
  if (isFailing) return { ...known, state: "failing", backlog };
  return { ...known, state: backlog.entries + backlog.blocks > 0 ? "behind" : "current", backlog };
}
