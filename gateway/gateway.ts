/** Assembles one gateway from its clients, records, feeds and followers, and closes them in order. */
import { statfs } from "node:fs/promises";
import { join } from "node:path";
import type { Logger } from "pino";
import { sleep } from "../lib/async/sleep.ts";
import { claimDirectory } from "../lib/fs/data-format-version.ts";
import { createKeyring, type Keyring } from "../lib/keys/keyring.ts";
import { ALL_INSTITUTIONS, followSettlements } from "./chain/block-follower.ts";
import { type Keys, watchKeyFile } from "./chain/institution-keys.ts";
import { watchDirectory } from "./chain/participant-directory-poller.ts";
import { type Connections, connectValidators } from "./chain/validator-client.ts";
import { findNewInstitutions, startBackfill } from "./delivery/feed-backfill.ts";
import { completeDelayedMessages, createDispatcher, type DispatcherOptions } from "./delivery/feed-dispatcher.ts";
import { openFeeds, pushFeeds } from "./delivery/institution-feeds.ts";
import type { GatewayContext, Institution } from "./http/handler-context.ts";
import type { GatewayConfig } from "./runtime/config.ts";
import { runAsInstitution } from "./runtime/fair-cpu-scheduler.ts";
import { createMetrics, type Metrics } from "./runtime/metrics.ts";
import { type ChainFolders, openChainFolders } from "./store/chain-folders.ts";
import type { Store } from "./store/idempotency-store.ts";
import { openStore } from "./store/journal-store.ts";
import { runRetention } from "./store/old-chain-retention.ts";
import { createBundles } from "./submission/payment-bundler.ts";
import { createResubmitter } from "./submission/resubmission.ts";
import { createFileSubmitter, type FileSubmitter } from "./submission/submit.ts";

export interface Gateway extends GatewayContext {
  /** Replaces the gateway's validators after a membership change. */
  readonly useValidators: Connections["use"];
  /**
   * Resolves when the validators are on a different chain than the records, after a restore. The gateway then stops
   * serving: it must be closed, and opens the right records next time.
   */
  readonly outdated: Promise<void>;
  /** Rejects when following the chain has failed permanently, because of a bug or a full disk. */
  readonly failed: Promise<never>;
  close(): Promise<void>;
}

/** A gateway, or the reason why it cannot start. */
export type OpenResult =
  | { readonly kind: "ok"; readonly gateway: Gateway }
  | { readonly kind: "invalid"; readonly message: string };

const STREAM_RETRY_MS = 500;

/** Format of the data directory. Raised with every change of its files that another release would misread. */
const DATA_FORMAT = 1;

/** Reads keys and records, opens the feeds and starts to follow the chain. Data of another format is left untouched. */
export async function openGateway(baseConfig: GatewayConfig, log: Logger, now = Date.now): Promise<OpenResult> {
  const message = await claimDirectory(baseConfig.dataDir, DATA_FORMAT, ["chains.json", "served.json", "feeds"]);
  if (message !== "") return { kind: "invalid", message };
  const records = await openChainFolders(baseConfig.dataDir, now);
  const config = { ...baseConfig, dataDir: records.folder };
  const institutions = new Map<string, Institution>();
  const keyring = createKeyring();
  const bics = config.institutions.map(({ bic }) => bic);
  const newBics = await findNewInstitutions(config.dataDir, bics);
  for (const { bic, keyFile, zone, webhook, secondReference } of config.institutions) {
    const watched = await watchKeyFile(keyFile, keyring, log);
    if (watched.kind === "invalid") {
      closeKeys(institutions, keyring);
      return watched;
    }
    const feeds = await openFeeds(records, bic, config.limits.feedBytes);
    const isNew = newBics.includes(bic);
    institutions.set(bic, { ...feeds, bic, keys: watched.keys, zone, webhook, secondReference, isNew });
  }
  const delegateKeys = config.delegateKeyFile ? await watchKeyFile(config.delegateKeyFile, keyring, log) : undefined;
  // An invalid delegate key stops no payments: each institution's own key signs them instead.
  if (delegateKeys?.kind === "invalid")
    log.warn({ reason: delegateKeys.message }, "single payments are signed one by one");
  const delegate = delegateKeys?.kind === "ok" ? delegateKeys.keys : undefined;
  const store = await openStore(join(config.dataDir, "store"), config.limits.maxRetainedPayments);
  return { kind: "ok", gateway: assembleGateway(config, log, records, institutions, delegate, keyring, store, now) };
}

/** Rejects when one of the tasks fails before the signal aborts. */
function firstFailure(tasks: readonly Promise<unknown>[], signal: AbortSignal): Promise<never> {
  const failed = new Promise<never>((_, reject) => {
    for (const task of tasks) task.catch((error: unknown) => !signal.aborted && reject(error));
  });
  // Avoids an unhandled rejection if the caller does not await it.
  failed.catch(() => undefined);
  return failed;
}

function closeKeys(institutions: ReadonlyMap<string, Institution>, keyring: Keyring): void {
  for (const { keys } of institutions.values()) keys.close();
  keyring.close();
}

async function measureVolume(dataDir: string, { volumeFree }: Metrics): Promise<void> {
  const found = await statfs(dataDir).catch(() => undefined);
  if (found) volumeFree.set(found.bavail / found.blocks);
}

/** Options shared by all chain followers once the directory is known. */
function streamOptionsOf({ validators, institutions, directory, log }: Omit<DispatcherOptions, "pendingReports">) {
  const [only] = institutions.keys();
  return {
    validators,
    institution: institutions.size === 1 ? (directory()?.institution(only!) ?? ALL_INSTITUTIONS) : ALL_INSTITUTIONS,
    directory: () => directory()!,
    onWarning: (seat: string, message: string) => log.warn({ seat, reason: message }, "settlements cannot be followed"),
    retryMs: STREAM_RETRY_MS,
  };
}

function assembleGateway(
  config: GatewayConfig,
  log: Logger,
  records: ChainFolders,
  institutions: ReadonlyMap<string, Institution>,
  delegate: Keys | undefined,
  keyring: Keyring,
  store: Store,
  now: () => number,
): Gateway {
  const { dataDir, submitTimeoutMs, messageLifetimeMs } = config;
  const metrics = createMetrics();
  const { validators, use: useValidators, close: disconnect } = connectValidators(config, log, metrics);
  const stop = new AbortController();
  const { signal } = stop;
  const onPoll = () => {
    for (const { bic, keys } of institutions.values()) metrics.keyUsable.set({ bic }, keys.usable() ? 1 : 0);
    void measureVolume(dataDir, metrics);
  };
  const watch = watchDirectory({ validators, records, log, timeoutMs: submitTimeoutMs, signal, onPoll });
  void watch.outdated.then(() => stop.abort());
  const served = () => watch.served;

  const common = { validators, store, metrics, submitTimeoutMs, signal };
  const dispatchOptions = { ...common, institutions, directory: () => watch.newest, log, files: () => files };
  const streamOptions = () => streamOptionsOf(dispatchOptions);
  const { caughtUp, ...backfill } = startBackfill(dataDir, dispatchOptions, streamOptions);
  const dispatcher = createDispatcher({ ...dispatchOptions, ...backfill });
  const submitOptions = { ...common, directory: served, now };
  const resubmitter = createResubmitter({ ...submitOptions, dataDir, includedUpTo: dispatcher.includedUpTo });
  const bundles = createBundles({ keys: delegate, directory: served, resubmitter, now });
  const files: FileSubmitter = createFileSubmitter({ ...submitOptions, bundles, resubmitter, messageLifetimeMs });
  const followChain = async (): Promise<void> => {
    while (watch.newest === undefined && !signal.aborted) await sleep(50, signal);
    if (watch.newest === undefined) return;
    await files.resume(institutions);
    const retention = runRetention({ records, days: config.earlierChainDays, metrics, log, now, signal });
    await followSettlements({
      ...streamOptions(),
      height: store.height,
      onBlock: dispatcher.dispatchBlock,
      onStream: (seat, open) => metrics.streams.set({ seat }, open ? 1 : 0),
      async onGap(first, last) {
        log.error({ first, last }, "no validator keeps these blocks: their payments are in no feed");
        dispatcher.markGap();
        await records.recordGap(first, last);
      },
      signal,
    });
    await retention;
  };
  const pushed = [...institutions.values()].filter(({ webhook }) => webhook !== undefined);
  const webhooks = pushed.map((each) => runAsInstitution(each.bic, () => pushFeeds({ ...common, log, records }, each)));
  const delayed = completeDelayedMessages({ ...backfill, ...dispatchOptions });
  const running = [watch.running, followChain(), caughtUp, ...webhooks, ...delayed];

  return {
    config,
    metrics,
    files,
    store,
    validators,
    useValidators,
    institutions,
    directory: served,
    notReady: () => {
      if (served() === undefined) return "the gateway does not know the participants yet; try again";
      return watch.isReachable ? undefined : "too few validators answer to confirm an outcome";
    },
    records,
    outdated: watch.outdated,
    withoutKey: () => [...institutions.values()].flatMap(({ bic, keys }) => (keys.usable() ? [] : [bic])),
    failed: firstFailure([...running, dispatcher.failed], signal),
    async close() {
      stop.abort();
      await Promise.allSettled(running);
      await dispatcher.awaitIdle();
      disconnect();
      delegate?.close();
      closeKeys(institutions, keyring);
      for (const feeds of institutions.values()) await feeds.close();
      await store.close();
    },
  };
}
