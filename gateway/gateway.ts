/** Assembles one gateway from its clients, records, feeds and followers, and closes them in order. */

import { mkdir, statfs } from "node:fs/promises";
import { join } from "node:path";
import type { Logger } from "pino";
import { ALL_INSTITUTIONS, followSettlements } from "../client/block-follower.ts";
import type { ValidatorList } from "../client/validator-pool.ts";
import { createKeyedMutex } from "../lib/async/keyed-mutex.ts";
import { sleep } from "../lib/async/sleep.ts";
import { claimDirectory } from "../lib/fs/data-format-version.ts";
import { createKeyring } from "../lib/keys/keyring.ts";
import { ExitError, exitCodes, UsageError } from "../lib/service/exit.ts";
import type { Spans } from "../lib/tracing/exporter.ts";
import { toHex } from "../protocol/codec/binary-reader-writer.ts";
import type { SecondReference } from "../protocol/ledger/state/institutions/second-reference.ts";
import { hubName } from "../protocol/ledger/state/links/peer.ts";
import { takeWebhookAnswer } from "./api/decision-handler.ts";
import type { GatewayContext } from "./api/handler-context.ts";
import { readSettledHeight } from "./chain/block-history.ts";
import { Chains, isUnavailable } from "./chain/chains.ts";
import { type Keys, watchKeyFile, watchOptionalKeyFile } from "./chain/institution-keys.ts";
import type { Directory } from "./chain/participant-directory.ts";
import { watchDirectory } from "./chain/participant-directory-poller.ts";
import { RecentBlocks } from "./chain/recent-blocks.ts";
import { type Connections, connectValidators } from "./chain/validator-client.ts";
import { createFeedReader } from "./delivery/feed.ts";
import { Webhooks } from "./delivery/webhooks/service.ts";
import { createRulebook } from "./iso20022/rulebook.ts";
import { closeFile, createNettingAccess } from "./netting/books.ts";
import { pushesNettingFeed, withNettingFeed } from "./netting/feed.ts";
import { Netting } from "./netting/netting.ts";
import type { GatewayConfig } from "./runtime/config.ts";
import { loadVerifier, signingDeadline } from "./runtime/header-certificates.ts";
import { createMetrics, type Metrics, metricTable } from "./runtime/metrics.ts";
import { ScreeningService } from "./screening/service.ts";
import { watchScreening } from "./screening/watch.ts";
import { createDeepScanner } from "./search/deep-scan.ts";
import { Store } from "./store/idempotency-store.ts";
import { createOutbox } from "./store/outbox.ts";
import { openTables } from "./store/tables.ts";
import { applyBlock } from "./submission/apply-block.ts";
import { type ClientInstitution, otherHomesOf, senderOf } from "./submission/attempt.ts";
import { Decider } from "./submission/decisions.ts";
import { createBundles } from "./submission/payment-bundler.ts";
import { createPipeline } from "./submission/pipeline.ts";
import { createResubmitter } from "./submission/resubmission.ts";
import { createTracing } from "./tracing/tracing.ts";

/** The hub's context, and the life of all chains. */
export interface Gateway extends GatewayContext {
  /** Applies a changed configuration: each chain's validators and archives, and which shards are followed. */
  readonly useValidators: (config: ValidatorList & Partial<Pick<GatewayConfig, "archives" | "shards">>) => void;
  /**
   * Resolves when the validators of the hub are on a different chain than the records, after a restore. The gateway then stops
   * serving: it must be closed, and opens the right records next time.
   */
  readonly outdated: Promise<void>;
  /** Rejects when following the hub has failed permanently, because of a bug. */
  readonly failed: Promise<never>;
  close(): Promise<void>;
}

/** Format of the data directory. Raised with every change of its files that another release would misread. */
const DATA_FORMAT = 7;
/** How long a gateway with open files waits for blocks that validators may still be fetching, ms. */
const GAP_DEADLINE_MS = 600_000;
/** A shard that answers within this time was up when the gateway started, ms. */
const START_UP_MS = 10_000;

const claimDataDir = ({ dataDir }: GatewayConfig) => claimDirectory(dataDir, DATA_FORMAT, ["feeds"]);

interface GatewayKeys {
  readonly institutions: ReadonlyMap<string, ClientInstitution>;
  readonly delegate: Keys | undefined;
  readonly close: () => void;
}

/** Reads the keys and starts to follow the chain. Throws `ExitError` for a bad key file, or data of another format. */
export async function openGateway(config: GatewayConfig, log: Logger, now = Date.now, spans?: Spans): Promise<Gateway> {
  // `openStore` reports and retries a failing volume.
  const message = await claimDataDir(config).catch(() => "");
  if (message !== "") throw new ExitError(exitCodes.format, message);
  const institutions = new Map<string, ClientInstitution>();
  const metrics = createMetrics();
  const keyring = createKeyring();
  const rulebook = createRulebook(config.schemeReleases);
  let delegate: Keys | undefined;
  const close = () => {
    for (const each of [delegate, ...institutions.values().map(({ keys }) => keys), keyring]) each?.close();
    for (const { screening } of institutions.values()) screening?.close();
  };
  for (const { bic, keyFile, zone, signedHeaders, screening: hook, webhook: _, ...settings } of config.institutions) {
    const watched = await watchKeyFile(keyFile, keyring, log);
    if (watched.kind === "invalid") {
      close();
      throw new UsageError(`keyFile of ${bic}: ${watched.message}`);
    }
    const verifySignature = signedHeaders && (await loadVerifier(signedHeaders, log.child({ bic }), now));
    const screening = hook && new ScreeningService(bic, hook, metrics, log);
    const { keys } = watched;
    institutions.set(bic, {
      ...settings,
      bic,
      keys,
      zone,
      rulebook,
      verifySignature,
      screening,
      get secondReference(): SecondReference {
        const directory = gateway.chains.directory();
        return directory?.institutions.get(directory.institution(bic) ?? -1)?.secondReference ?? "TxId";
      },
    });
  }
  // A missing or invalid delegate key stops no payments: each institution's own key signs them instead.
  if (config.delegateKeyFile) delegate = await watchOptionalKeyFile(config.delegateKeyFile, keyring, log);
  const gateway: Gateway = assembleGateway(config, log, { institutions, delegate, close }, metrics, now, spans);
  const overdue = signingDeadline(config);
  if (Number.isFinite(overdue))
    gateway.metrics.gateway_tls_overdue_timestamp_seconds.set({ file: "signed-headers" }, overdue);
  return gateway;
}

/** One chain, with what its background tasks share. */
interface Running extends GatewayContext, Pick<Connections, "archives" | "use"> {
  /** The gauges' label: "" for the hub. */
  readonly shard: string;
  /** See `Gateway.outdated`. */
  readonly replaced: Promise<void>;
  readonly tasks: readonly Promise<unknown>[];
  stop(): Promise<void>;
  readonly log: Logger;
  readonly now: () => number;
  readonly submitTimeoutMs: number;
  /** See `applyBlock`. */
  includedUpTo: number;
}

function assembleGateway(
  config: GatewayConfig,
  log: Logger,
  keys: GatewayKeys,
  metrics: Metrics,
  now: () => number,
  spans: Spans | undefined,
): Gateway {
  const running = new Map<string, Running>();
  /** Shards whose stores are still locked. */
  const closing = new Map<string, Promise<unknown>>();
  const chains = new Chains<GatewayContext>(running);
  const outdated = Promise.withResolvers<void>();
  const failed = Promise.withResolvers<never>();
  // Avoids an unhandled rejection if the caller does not await it.
  failed.promise.catch(() => undefined);
  const common = { config, keys, chains, metrics, now, spans };

  function follow(name: string, reach: Reach, hub?: Running): Running {
    const chain = assembleChain(name, reach, { ...common, log: hub ? log.child({ shard: name }) : log }, hub);
    running.set(name, chain);
    // No shard can stop the others. The next `useValidators` follows it again.
    function leave(error?: unknown): void {
      if (running.get(name) !== chain) return;
      if (error) chain.log.error({ err: error }, "following the shard has failed");
      drop(chain);
    }
    void chain.replaced.then(hub ? () => leave() : outdated.resolve);
    const fail = hub ? leave : failed.reject;
    for (const task of chain.tasks) task.catch((error: unknown) => !chain.signal.aborted && fail(error));
    return chain;
  }
  function drop(chain: Running): void {
    running.delete(chain.name);
    const closed = chain.stop().catch(failed.reject);
    closing.set(
      chain.name,
      closed.then(() => closing.delete(chain.name)),
    );
  }
  function useShards(shards: GatewayConfig["shards"]): void {
    for (const chain of running.values())
      if (chain !== hub && !shards.some(({ name }) => name === chain.name)) drop(chain);
    for (const shard of shards)
      if (running.has(shard.name)) running.get(shard.name)!.use(shard);
      else if (!closing.has(shard.name)) follow(shard.name, shard, hub);
  }

  const hub = follow(hubName, config);
  useShards(config.shards);
  return Object.assign(hub, {
    useValidators(changed: Parameters<Gateway["useValidators"]>[0]) {
      hub.use(changed);
      if (changed.shards) useShards(changed.shards);
    },
    outdated: outdated.promise,
    failed: failed.promise,
    async close() {
      await Promise.all([...closing.values(), ...running.values().map((chain) => chain.stop())]);
      keys.close();
    },
  });
}

type Reach = ValidatorList & Pick<GatewayConfig, "archives">;

/** What all chains of a gateway share. */
interface Common extends Pick<Running, "config" | "chains" | "metrics" | "log" | "now"> {
  readonly keys: GatewayKeys;
  readonly spans: Spans | undefined;
}

/** `hub`: present for a shard. What a gateway has only once runs with the hub: webhooks, screening and netting. */
function assembleChain(name: string, reach: Reach, common: Common, hub: Running | undefined): Running {
  const { config, keys, chains, metrics, log, now, spans } = common;
  const { submitTimeoutMs: timeoutMs, validatorTls } = config;
  const { institutions } = keys;
  const store = new Store();
  const recent = new RecentBlocks();
  const chain = (): Directory | undefined => watch.newest;
  const connections = connectValidators({ ...reach, validatorTls }, log, metrics, chain);
  const { validators, unlistedPower, archives, use, close: disconnect } = connections;
  const stop = new AbortController();
  const { signal } = stop;
  const chainTime = () => recent.time || now();
  const hooks = pollHooks(() => gateway);
  const watch = watchDirectory({ ...hooks, validators, unlistedPower, chainTime, log, timeoutMs, signal });
  void watch.outdated.then(() => stop.abort());
  const directory = () => watch.served;
  const scopeOf = (institution: number) => ({ validators, archives, directory: watch.newest!, institution, timeoutMs });
  const shared = { scopeOf, recent, metrics, log, now, signal, config, institutions };
  const writers: Netting = new Netting({
    ...shared,
    closeFile: (bic, file, token) => closeFile(senderOf(submission, institutions.get(bic)!), file, token),
  });
  const netting = createNettingAccess(writers, scopeOf);
  const tracing = spans && createTracing(spans, shared);
  const parts = { ...shared, chains, validators, archives, directory, store, netting, tracing };
  const decider = new Decider({ scopeOf, recent, metrics, now, signal, delegate: keys.delegate });
  const submission = createSubmission(parts, keys, decider, watch.refresh, () => gateway.includedUpTo);
  const sentEntries = submission.resubmitter.entries;
  const feedSources = { ...parts, chainName: name, sentEntries, otherHomesOf: otherHomesOf.bind(null, submission) };
  const readFeed = withNettingFeed(createFeedReader(feedSources, signal), writers, feedSources);
  const nettingFeeds = pushesNettingFeed(config) ? (["netting"] as const) : [];
  const whenReady = async (task: (running: Running) => Promise<unknown>): Promise<void> => {
    while (watch.newest === undefined && !signal.aborted) await sleep(10, signal);
    if (!signal.aborted) await task(gateway);
  };
  const webhooks = hub?.webhooks ?? new Webhooks({ ...shared, nettingFeeds, chainNames: () => chains.names() });
  const once = hub ? [] : [webhooks.run(), whenReady(() => writers.run()), watchDesks(parts)];
  const tasks = [watch.running, whenReady(followChain), whenReady(webhooksOn(() => watch.isReachable)), ...once];
  const gateway: Running = {
    ...feedSources,
    name,
    shard: hub ? name : "",
    submission,
    submitTimeoutMs: timeoutMs,
    use,
    includedUpTo: 0,
    directoryTime: () => watch.asOf,
    files: createPipeline(submission, institutions),
    decider,
    readFeed,
    webhooks,
    proveNetted: (bic, uetr, fromEpoch) => writers.of(bic).prove({ uetr, fromEpoch }),
    notReady: () => {
      if (directory() === undefined)
        return store.failure ?? "the gateway does not know the participants yet; try again";
      return watch.isReachable ? undefined : "too few validators answer to confirm an outcome";
    },
    replaced: watch.outdated,
    withoutKey: () => [...institutions.values()].flatMap((each) => (each.keys.usable() ? [] : [each.bic])),
    tasks,
    async stop() {
      stop.abort();
      await Promise.allSettled(tasks);
      disconnect();
      metrics.gateway_settled_height.remove({ shard: gateway.shard });
      await store.close();
    },
  };
  return gateway;
}

const pollHooks = (chain: () => Running) => ({
  prepare: (found: Directory) => openStore(chain(), found),
  isCredible: (found: Directory) => chain().name === hubName || chain().chains.isFaithful(chain().name, found),
  onPoll: () => void measure(chain()),
});

type SubmissionParts = Pick<
  Running,
  | "config"
  | "chains"
  | "validators"
  | "archives"
  | "directory"
  | "store"
  | "recent"
  | "netting"
  | "metrics"
  | "tracing"
  | "now"
  | "signal"
>;

/** Creates what signs payments and submits them until they are in a block. */
function createSubmission(
  parts: SubmissionParts,
  keys: GatewayKeys,
  decider: Decider,
  refreshDirectory: () => void,
  includedUpTo: () => number,
) {
  const { directory, store, tracing, now } = parts;
  const { submitTimeoutMs, messageLifetimeMs } = parts.config;
  const { institutions } = keys;
  // No institution has this index, so these keys are independent of all salts.
  const outbox = createOutbox(store, (owner, hash) =>
    institutions
      .get(owner)
      ?.keys.all()
      .map(({ salts }) => salts.for(ALL_INSTITUTIONS, hash, 2)),
  );
  const resubmitter = createResubmitter({ ...parts, refreshDirectory, submitTimeoutMs, outbox, includedUpTo });
  const bundles = createBundles({ keys: keys.delegate, directory, store, resubmitter, tracing, now });
  const locks = { withLargeMessageLock: createKeyedMutex(), withFollowUpLock: createKeyedMutex() };
  const decide = decider.decide.bind(decider);
  const scanDeeply = createDeepScanner();
  const limits = { submitTimeoutMs, messageLifetimeMs };
  return { ...parts, ...locks, ...limits, bundles, resubmitter, decide, scanDeeply, refreshDirectory };
}

function watchDesks(parts: Pick<Running, "chains" | "institutions" | "metrics" | "now" | "signal">) {
  const { chains } = parts;
  function scopeOf(institution: number) {
    const home = chains.homeOf(institution);
    return isUnavailable(home) ? undefined : home.scopeOf(institution);
  }
  return watchScreening({ ...parts, scopeOf, directory: () => chains.directory() });
}

/** Opens the chain's store. Returns false if that must be retried: a restart would not free a full volume. */
async function openStore(
  { name, config, chains, scopeOf, store, recent, log, now }: Running,
  directory: Directory,
): Promise<boolean> {
  const [institution = 0] = config.institutions.flatMap(({ bic }) => directory.institution(bic) ?? []);
  const head = await readSettledHeight({ ...scopeOf(institution), directory, timeoutMs: 2_000 });
  if (head === undefined) return false;
  try {
    const refusal = await claimDataDir(config);
    if (refusal !== "") throw new Error(refusal);
    if (directory.name !== name)
      throw new Error(`the validators configured for ${name} are those of ${directory.name}`);
    // A folder each, since a store deletes its neighbours as those of chains before a restore.
    const folder = name === hubName ? config.dataDir : join(config.dataDir, "shards", name);
    await mkdir(folder, { recursive: true });
    const id = toHex(directory.chainId).slice(0, 16);
    await store.open(await openTables(folder, id, config.limits.storeBytes, chains.followed().length), head);
    store.failure = undefined;
  } catch (error) {
    const failure = `the store in ${config.dataDir} cannot be opened: ${error instanceof Error ? error.message : error}`;
    if (failure !== store.failure) log.error(failure);
    store.failure = failure;
    await store.close();
    return false;
  }
  recent.skipTo(store.height, now());
  return true;
}

async function measure({ config, institutions, metrics, chains, log }: Running): Promise<void> {
  const failure = chains.followed().find(({ store }) => store.failure)?.store.failure;
  for (const { bic, keys } of institutions.values()) metrics.gateway_key_usable.set({ bic }, keys.usable() ? 1 : 0);
  const [before] = (await metrics.gateway_store_writable.get()).values;
  if (failure && before?.value === 1) log.error({ reason: failure }, "files cannot be recorded");
  metrics.gateway_store_writable.set(failure ? 0 : 1);
  metrics.gateway_shard_usable.reset();
  for (const shard of chains.names().filter((name) => name !== hubName))
    metrics.gateway_shard_usable.set({ shard }, isUnavailable(chains.named(shard)) ? 0 : 1);
  const found = await statfs(config.dataDir).catch(() => undefined);
  if (found) metrics.gateway_volume_free_ratio.set(found.bavail / found.blocks);
}

async function followChain(gateway: Running): Promise<void> {
  const { validators, institutions, files, store, recent, metrics, log, signal, shard } = gateway;
  for (const bic of institutions.keys())
    for (const result of metricTable.gateway_holds_total.labels.result)
      metrics.gateway_holds_total.inc({ bic, result }, 0);
  await files.resume();
  const directory = () => gateway.scopeOf(0).directory;
  const [only = ""] = institutions.size === 1 ? institutions.keys() : [];
  const options = { ...gateway, files: () => files };
  let missedUpTo = 0;
  await followSettlements({
    validators,
    signal,
    directory,
    institution: directory().institution(only) ?? ALL_INSTITUTIONS,
    bics: [...institutions.keys()],
    height: store.height,
    async onBlock(block) {
      gateway.includedUpTo = await applyBlock(options, block, missedUpTo);
    },
    onStream: (seat, open) => metrics.gateway_validator_streams.set({ shard, seat }, open ? 1 : 0),
    onWarning: (seat, reason) => log.warn({ seat, reason }, "settlements cannot be followed"),
    gapDeadlineMs: () => (store.hasOpen() && store.height > 0 && gateway.archives.length === 0 ? GAP_DEADLINE_MS : 0),
    awaitsBlocks: () => store.hasOpen(),
    onGap(first, last) {
      log.warn({ first, last }, "no validator keeps these blocks: the outcomes of open files are looked up one by one");
      recent.skipTo(last, gateway.now());
      missedUpTo = last;
    },
  });
}

/** Returns the task that gives a chain to the webhooks. Call it when the gateway begins to follow the chain. */
function webhooksOn(seesChain: () => boolean) {
  const began = performance.now();
  return async (gateway: Running): Promise<void> => {
    const { name, shard, config, webhooks, store, institutions } = gateway;
    // A shard that was added or down may have entries from after a new webhook's start.
    const isPrompt = config.shards.some((one) => one.name === name) && performance.now() < began + START_UP_MS;
    webhooks.add({
      ...gateway,
      seesChain,
      startHeight: shard === "" || isPrompt ? store.height : undefined,
      answersOf: (bic) => (index, requestId, body) =>
        takeWebhookAnswer({ gateway, caller: { institution: institutions.get(bic)!, index } }, requestId, body),
    });
  };
}
