/** Assembles one gateway from its clients, records, feeds and followers, and closes them in order. */
import { statfs } from "node:fs/promises";
import { join } from "node:path";
import type { Logger } from "pino";
import { pause } from "../lib/async/sleep.ts";
import { createKeyring, type Keyring } from "../lib/keys/keyring.ts";
import { type Connections, connectValidators, type Validator } from "./chain/client.ts";
import type { Directory } from "./chain/directory.ts";
import { watchDirectory } from "./chain/directory-watch.ts";
import { ALL_INSTITUTIONS, followSettlements } from "./chain/follower.ts";
import { followKeys, type Keys } from "./chain/signing.ts";
import { admitNewcomers, newcomersAmong } from "./delivery/backfill.ts";
import { createSettling, type SettlingOptions } from "./delivery/dispatcher.ts";
import { type InstitutionFeeds, openFeeds, pushFeeds } from "./delivery/institution-feeds.ts";
import type { GatewayConfig } from "./runtime/config.ts";
import { createMetrics, type Metrics } from "./runtime/metrics.ts";
import { workFor } from "./runtime/scheduler.ts";
import { openRecords, type Records } from "./store/chain-folders.ts";
import { openIntake } from "./store/journal-store.ts";
import { tidyEarlierChains } from "./store/retention.ts";
import type { Intake } from "./store/store.ts";
import { createSheets } from "./submission/bundles.ts";
import { createFollowUp } from "./submission/resubmission.ts";
import { createFiles, type Files } from "./submission/submit.ts";
import type { Client } from "./submission/validate.ts";

export interface Institution extends Client, InstitutionFeeds {
  readonly webhook: string | undefined;
  /** True if this gateway did not serve it before. */
  readonly isNew: boolean;
}

export interface Gateway {
  readonly config: GatewayConfig;
  readonly metrics: Metrics;
  readonly files: Files;
  readonly intake: Intake;
  readonly validators: readonly Validator[];
  /** Replaces the validators that the gateway talks to, after seats have changed hands. */
  readonly useValidators: Connections["use"];
  readonly institutions: ReadonlyMap<string, Institution>;
  readonly directory: () => Directory | undefined;
  /** Returns why the gateway cannot serve now; undefined when it can. */
  readonly notReady: () => string | undefined;
  /** BICs of institutions whose key cannot be used now: they get feeds and answers, but cannot send files. */
  readonly withoutKey: () => readonly string[];
  readonly records: Records;
  /**
   * Resolves when the validators are of another chain than the records, because theirs was restored. The gateway then
   * serves nobody: it has to be closed, and opens the right records next time.
   */
  readonly outdated: Promise<void>;
  /** Rejects when following the chain has failed for good, because of a bug or a full disk. */
  readonly failed: Promise<never>;
  close(): Promise<void>;
}

/** A gateway, or the reason why it cannot start. */
export type OpenResult =
  | { readonly kind: "ok"; readonly gateway: Gateway }
  | { readonly kind: "invalid"; readonly message: string };

const STREAM_RETRY = 500;

/** Reads keys and records, opens the feeds and starts to follow the chain. */
export async function openGateway(given: GatewayConfig, log: Logger, now = Date.now): Promise<OpenResult> {
  const records = await openRecords(given.dataDir, now);
  const config = { ...given, dataDir: records.folder };
  const institutions = new Map<string, Institution>();
  const keyring = createKeyring();
  const newcomers = await newcomersAmong(
    config.dataDir,
    config.institutions.map(({ bic }) => bic),
  );
  for (const { bic, keyFile, zone, webhook } of config.institutions) {
    const followed = await followKeys(keyFile, keyring, log);
    if (followed.kind === "invalid") {
      closeKeys(institutions, keyring);
      return followed;
    }
    const feeds = await openFeeds(records, bic, config.limits.feedBytes);
    institutions.set(bic, { ...feeds, bic, keys: followed.keys, zone, webhook, isNew: newcomers.includes(bic) });
  }
  const followed = config.delegateKeyFile ? await followKeys(config.delegateKeyFile, keyring, log) : undefined;
  // An invalid delegate key stops no payments: each institution's own key signs them instead.
  if (followed?.kind === "invalid") log.warn({ reason: followed.message }, "single payments are signed one by one");
  const delegate = followed?.kind === "ok" ? followed.keys : undefined;
  const intake = await openIntake(join(config.dataDir, "intake"), config.limits.maxRetainedPayments);
  return {
    kind: "ok",
    gateway: start(config, log, records, institutions, delegate, keyring, intake, now),
  };
}

/** Rejects when one of the tasks fails before the signal aborts. */
function failureOf(tasks: readonly Promise<unknown>[], signal: AbortSignal): Promise<never> {
  const failed = new Promise<never>((_, reject) => {
    for (const task of tasks) task.catch((error: unknown) => !signal.aborted && reject(error));
  });
  // If nobody awaits it, its rejection must not crash the process.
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

/** What all followers of the chain need once the directory is known. */
function streamsOf({ validators, institutions, directory, log }: Omit<SettlingOptions, "owed">) {
  const [only] = institutions.keys();
  return {
    validators,
    institution: institutions.size === 1 ? (directory()?.institution(only!) ?? ALL_INSTITUTIONS) : ALL_INSTITUTIONS,
    directory: () => directory()!,
    onWarning: (seat: string, message: string) => log.warn({ seat, reason: message }, "settlements cannot be followed"),
    retryMs: STREAM_RETRY,
  };
}

function start(
  config: GatewayConfig,
  log: Logger,
  records: Records,
  institutions: ReadonlyMap<string, Institution>,
  delegate: Keys | undefined,
  keyring: Keyring,
  intake: Intake,
  now: () => number,
): Gateway {
  const metrics = createMetrics();
  const { validators, use: useValidators, close: disconnect } = connectValidators(config, log, metrics);
  const stop = new AbortController();
  const { signal } = stop;
  const watch = watchDirectory({
    validators,
    records,
    log,
    timeoutMs: config.submitTimeout,
    signal,
    onLook() {
      for (const { bic, keys } of institutions.values()) metrics.keyUsable.set({ bic }, keys.usable() ? 1 : 0);
      void measureVolume(config.dataDir, metrics);
    },
  });
  void watch.outdated.then(() => stop.abort());
  const served = () => watch.served;

  const common = { validators, intake, metrics, submitTimeout: config.submitTimeout, signal };
  const followed = { ...common, institutions, directory: () => watch.newest, log, files: () => files };
  const { caughtUp, ...admitted } = admitNewcomers(config.dataDir, followed, () => streamsOf(followed));
  const settling = createSettling({ ...followed, ...admitted });
  const followUp = createFollowUp({
    ...common,
    dataDir: config.dataDir,
    directory: served,
    reached: settling.reached,
    now,
  });
  const files: Files = createFiles({
    ...common,
    sheets: createSheets({ keys: delegate, directory: served, followUp, now }),
    followUp,
    directory: served,
    messageLifetime: config.messageLifetime,
    now,
  });
  const follow = async (): Promise<void> => {
    while (watch.newest === undefined && !signal.aborted) await pause(50, signal);
    if (watch.newest === undefined) return;
    await files.resume(institutions);
    const tidying = tidyEarlierChains({ records, days: config.earlierChainDays, metrics, log, now, signal });
    await followSettlements({
      ...streamsOf(followed),
      height: intake.height,
      onBlock: settling.take,
      onStream: (seat, open) => metrics.streams.set({ seat }, open ? 1 : 0),
      async onGap(first, last) {
        log.error({ first, last }, "no validator keeps these blocks: their payments are in no feed");
        settling.missed();
        await records.leaveOut(first, last);
      },
      signal,
    });
    await tidying;
  };
  const webhooks = [...institutions.values()]
    .filter(({ webhook }) => webhook !== undefined)
    .map((institution) => workFor(institution.bic, () => pushFeeds({ ...followed, records }, institution)));
  const running = [watch.running, follow(), caughtUp, ...webhooks];
  const failed = failureOf([...running, settling.failed], signal);

  return {
    config,
    metrics,
    files,
    intake,
    validators,
    useValidators,
    institutions,
    directory: served,
    notReady: () => {
      if (served() === undefined) return "the gateway does not know the participants yet; try again";
      return watch.isReachable ? undefined : "too few validators answer to believe an outcome";
    },
    records,
    outdated: watch.outdated,
    withoutKey: () => [...institutions.values()].flatMap(({ bic, keys }) => (keys.usable() ? [] : [bic])),
    failed,
    async close() {
      stop.abort();
      await Promise.allSettled(running);
      await settling.ended();
      disconnect();
      delegate?.close();
      closeKeys(institutions, keyring);
      for (const feeds of institutions.values()) await feeds.close();
      await intake.close();
    },
  };
}
