/** Assembles one gateway from its clients, feeds and followers, and closes them in order. */

import { statfs } from "node:fs/promises";
import type { Logger } from "pino";
import { ALL_INSTITUTIONS, followSettlements } from "../client/block-follower.ts";
import type { ValidatorList } from "../client/validator-pool.ts";
import { createKeyedMutex } from "../lib/async/keyed-mutex.ts";
import { sleep } from "../lib/async/sleep.ts";
import { claimDirectory } from "../lib/fs/data-format-version.ts";
import { createKeyring } from "../lib/keys/keyring.ts";
import { ExitError, exitCodes, UsageError } from "../lib/service/exit.ts";
import type { ReloadedField } from "../lib/service/reloaded-fields.ts";
import type { Spans } from "../lib/tracing/exporter.ts";
import type { SecondReference } from "../protocol/ledger/state/institutions/second-reference.ts";
import { hubName } from "../protocol/ledger/state/links/peer.ts";
import { receiptCode } from "../protocol/ledger/state/receipt-codes.ts";
import type { SettledBlock } from "../protocol/proto/validator/v1/validator_pb.js";
import { deadlinesOfBanks, forgetRevokedCallers } from "./api/deadlines.ts";
import { takeWebhookAnswer } from "./api/decision-handler.ts";
import { directoryAtHome, type GatewayContext, isCutOff } from "./api/handler-context.ts";
import { readSettledHeight } from "./chain/block-history.ts";
import { Chains, isUnavailable } from "./chain/chains.ts";
import { HeadWatch } from "./chain/head-watch.ts";
import { type Keys, watchKeyFile, watchOptionalKeyFile } from "./chain/institution-keys.ts";
import { HELD } from "./chain/message-outcome.ts";
import type { Directory } from "./chain/participant-directory.ts";
import { idProfileOf } from "./chain/participant-directory.ts";
import { watchDirectory } from "./chain/participant-directory-poller.ts";
import { followPermit } from "./chain/permit.ts";
import { RecentBlocks } from "./chain/recent-blocks.ts";
import { type Connections, connectValidators } from "./chain/validator-client.ts";
import { createFeedReader } from "./delivery/feed.ts";
import { Webhooks } from "./delivery/webhooks/service.ts";
import type { HistoryChain } from "./history/views.ts";
import { createRulebook } from "./iso20022/rulebook.ts";
import { closeFile, createNettingAccess } from "./netting/books.ts";
import { pushesNettingFeed, withNettingFeed } from "./netting/feed.ts";
import { Netting } from "./netting/netting.ts";
import { MessageReader } from "./outcomes/message-reader.ts";
import { SentMessages } from "./outcomes/sent-messages.ts";
import { RevocationLists } from "./revocation/lists.ts";
import type { GatewayConfig } from "./runtime/config.ts";
import { isNettingWriter } from "./runtime/config.ts";
import { loadVerifier } from "./runtime/header-certificates.ts";
import { createMetrics, type Metrics, metricTable } from "./runtime/metrics.ts";
import { openSecurityLog } from "./runtime/security-log.ts";
import { ScreeningService } from "./screening/service.ts";
import { watchScreening } from "./screening/watch.ts";
import { createDeepScanner } from "./search/deep-scan.ts";
import type { SubmissionOptions } from "./submission/attempt.ts";
import { type ClientInstitution, senderOf } from "./submission/attempt.ts";
import { Courier } from "./submission/courier.ts";
import { Decider } from "./submission/decisions.ts";
import { FundsWatch } from "./submission/funds-watch.ts";
import { createBundles } from "./submission/payment-bundler.ts";
import { createPipeline } from "./submission/pipeline.ts";
import { createTracing } from "./tracing/tracing.ts";

/** The hub's context, and the life of all chains. */
export interface Gateway extends GatewayContext {
  /** Applies a changed configuration: each chain's validators and archives, the shards, and the banks' addresses. */
  readonly useValidators: (config: ValidatorList & Partial<Pick<GatewayConfig, ReloadedField<"gateway">>>) => void;
  /**
   * Resolves when the validators of the hub are on a different chain than before, after a restore. The gateway then stops
   * serving: it must be closed, and opened again.
   */
  readonly outdated: Promise<void>;
  /** Rejects when following the hub has failed permanently, because of a bug. */
  readonly failed: Promise<never>;
  close(): Promise<void>;
}

/** Format of the data directory. Raised with every change of its files that another release would misread. */
const DATA_FORMAT = 8;
interface GatewayKeys {
  readonly institutions: ReadonlyMap<string, ClientInstitution>;
  readonly delegate: Keys | undefined;
  readonly close: () => void;
}

/** Reads the keys and starts to follow the chain. Throws `ExitError` for a bad key file, or data of another format. */
export async function openGateway(config: GatewayConfig, log: Logger, now = Date.now, spans?: Spans): Promise<Gateway> {
  const message = config.dataDir === undefined ? "" : await claimDirectory(config.dataDir, DATA_FORMAT, []);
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
  for (const bank of config.institutions) {
    const { bic, keyFile, zone, signedHeaders, screening: hook, webhook: _, ...settings } = bank;
    const watched = await watchKeyFile(keyFile, keyring, log);
    if (watched.kind === "invalid") {
      close();
      throw new UsageError(`keyFile of ${bic}: ${watched.message}`);
    }
    const verifySignature = signedHeaders && (await loadVerifier(signedHeaders, log.child({ bic }), now));
    const permit = followPermit(bic, bank, () => gateway.chains);
    const screening = hook && new ScreeningService(bic, hook, permit, metrics, log);
    const { keys } = watched;
    institutions.set(bic, {
      ...settings,
      bic,
      keys,
      permit,
      zone,
      rulebook,
      verifySignature,
      screening,
      get secondReference(): SecondReference {
        const directory = directoryAtHome(gateway, bic);
        return directory ? idProfileOf(directory, directory.institution(bic) ?? -1, now()).secondReference : "TxId";
      },
    });
  }
  // A missing or invalid delegate key stops no payments: each institution's own key signs them instead.
  if (config.delegateKeyFile) delegate = await watchOptionalKeyFile(config.delegateKeyFile, keyring, log);
  const gateway: Gateway = assembleGateway(config, log, { institutions, delegate, close }, metrics, now, spans);
  metrics.deadlines.set(
    "banks",
    deadlinesOfBanks(config, () => gateway.chains.directory()),
  );
  return gateway;
}

/** One chain, with what its background tasks share. */
interface Running extends GatewayContext, Pick<Connections, "archives" | "use"> {
  /** The gauges' label: "" for the hub. */
  readonly shard: string;
  /** See `Gateway.outdated`. */
  readonly replaced: Promise<void>;
  readonly tasks: readonly Promise<unknown>[];
  readonly head: HeadWatch;
  readonly courier: Courier;
  stop(): Promise<void>;
  readonly log: Logger;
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
  /** Shards that are still being closed. */
  const closing = new Map<string, Promise<unknown>>();
  const chains = new Chains<GatewayContext>(running);
  const outdated = Promise.withResolvers<void>();
  const failed = Promise.withResolvers<never>();
  // Avoids an unhandled rejection if the caller does not await it.
  failed.promise.catch(() => undefined);
  const findStore = () => running.get(hubName)?.archives.find(({ zone }) => zone === undefined)?.fileSecurityLog;
  const { security, close: closeSecurityLog } = openSecurityLog(log, metrics, findStore);
  let { elsewhere } = config;
  const servedBy = (bic: string) => elsewhere[bic];
  const common = { config, servedBy, keys, chains, metrics, security, now, spans };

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
      elsewhere = changed.elsewhere ?? elsewhere;
      if (changed.bankEndpoints) hub.revocationLists.endpoints = changed.bankEndpoints;
      if (changed.shards) useShards(changed.shards);
    },
    outdated: outdated.promise,
    failed: failed.promise,
    async close() {
      // It needs the connection to the archiver.
      await closeSecurityLog();
      await Promise.all([...closing.values(), ...running.values().map((chain) => chain.stop())]);
      keys.close();
    },
  });
}

type Reach = ValidatorList & Pick<GatewayConfig, "archives">;

/** What all chains of a gateway share. */
interface Common extends Pick<Running, "config" | "servedBy" | "chains" | "metrics" | "security" | "log" | "now"> {
  readonly keys: GatewayKeys;
  readonly spans: Spans | undefined;
}

/** `hub`: present for a shard. What a gateway has only once runs with the hub: webhooks, screening, netting and lists. */
function assembleChain(name: string, reach: Reach, common: Common, hub: Running | undefined): Running {
  const { config, servedBy, keys, chains, metrics, security, log, now, spans } = common;
  const { submitTimeoutMs: timeoutMs, validatorTls } = config;
  const { institutions } = keys;
  const recent = new RecentBlocks();
  const chain = (): Directory | undefined => watch.newest;
  const connections = connectValidators({ ...reach, validatorTls }, log, metrics, chain);
  const { validators, unlistedPower, archives, use, close: disconnect } = connections;
  const stop = new AbortController();
  const { signal } = stop;
  const chainTime = () => recent.time || now();
  const hooks = pollHooks(() => gateway, hub);
  const watch = watchDirectory({ ...hooks, validators, unlistedPower, chainTime, log, timeoutMs, signal });
  void watch.outdated.then(() => stop.abort());
  const directory = () => watch.served;
  const scopeOf = (institution: number) => ({ validators, archives, directory: watch.newest!, institution, timeoutMs });
  const shared = { scopeOf, recent, metrics, security, log, now, signal, config, institutions, servedBy };
  const writers: Netting = new Netting({
    ...shared,
    closeFile: (bic, file, token) => closeFile(senderOf(submission, institutions.get(bic)!), file, token),
  });
  const netting = createNettingAccess(writers, scopeOf);
  const tracing = spans && createTracing(spans, shared);
  const sent = new SentMessages();
  const messages = new MessageReader({ scopeOf, recent, sent });
  const head = new HeadWatch(recent);
  function notReady(): string | undefined {
    if (directory() === undefined) return "the gateway does not know the participants yet; try again";
    return watch.isReachable ? undefined : "too few validators answer to confirm an outcome";
  }
  const parts = {
    ...shared,
    name,
    chains,
    directory,
    notReady,
    messages,
    sent,
    netting,
    tracing,
    refreshDirectory: watch.refresh,
  };
  const decider = new Decider({ scopeOf, recent, metrics, now, signal, delegate: keys.delegate });
  const submission = createSubmission(parts, keys.delegate, decider);
  const feedSources = { ...parts, chainName: name };
  const readFeed = withNettingFeed(createFeedReader(feedSources, signal), writers, feedSources);
  const nettingFeeds = pushesNettingFeed(config) ? (["netting"] as const) : [];
  const whenReady = async (task: (running: Running) => Promise<unknown>): Promise<void> => {
    while (watch.newest === undefined && !signal.aborted) await sleep(10, signal);
    if (!signal.aborted) await task(gateway);
  };
  const webhooks = hub?.webhooks ?? new Webhooks({ ...shared, nettingFeeds, chainNames: () => chains.names() });
  const revocationLists =
    hub?.revocationLists ?? new RevocationLists({ ...shared, directory: () => chains.directory() });
  const once = hub ? [] : [webhooks.run(), revocationLists.run(), whenReady(() => writers.run()), watchDesks(parts)];
  const tasks = [
    watch.running,
    whenReady(followChain),
    whenReady(async () => addWebhooks(gateway, () => watch.isReachable)),
    ...once,
  ];
  const gateway: Running = {
    ...feedSources,
    validators,
    archives,
    shard: hub ? name : "",
    use,
    head,
    courier: submission.courier,
    directoryTime: () => watch.asOf,
    unansweredMs: watch.unansweredMs,
    files: createPipeline(submission),
    decider,
    readFeed,
    webhooks,
    revocationLists,
    proveNetted: (bic, uetr, fromEpoch) => writers.of(bic).prove({ uetr, fromEpoch }),
    lagging: () => head.lagging(),
    writerNotReady: () => writers.whyNotReady(),
    replaced: watch.outdated,
    unreachedKeys: () =>
      [...institutions.values(), { bic: "the delegate", keys: keys.delegate }].flatMap(({ bic, keys: own }) => {
        const why = own?.whyNone();
        return why === undefined ? [] : [`the key of ${bic}: ${why}`];
      }),
    withoutKey: () => [...institutions.values()].flatMap((each) => (each.keys.usable() ? [] : [each.bic])),
    tasks,
    async stop() {
      stop.abort();
      await Promise.allSettled(tasks);
      disconnect();
      metrics.gateway_settled_height.remove({ shard: gateway.shard });
    },
  };
  return gateway;
}

const pollHooks = (chain: () => Running, hub: Running | undefined) => ({
  decidesAccess: () => hub === undefined || isCutOff(hub),
  prepare: (found: Directory) => startAtHead(chain(), found),
  isCredible: (found: Directory) => chain().name === hubName || chain().chains.isFaithful(chain().name, found),
  onPoll: () => void measure(chain()),
});

type SubmissionParts = HistoryChain &
  Pick<Running, "config" | "sent" | "netting" | "metrics" | "tracing" | "signal" | "refreshDirectory">;

/** Creates what signs payments, submits them and waits for their blocks. */
function createSubmission(parts: SubmissionParts, delegate: Keys | undefined, decider: Decider): SubmissionOptions {
  const { submitTimeoutMs, messageLifetimeMs } = parts.config;
  const courier = new Courier(parts);
  const bundles = createBundles({ ...parts, keys: delegate, courier, submitTimeoutMs });
  const locks = { withLargeMessageLock: createKeyedMutex(), withFollowUpLock: createKeyedMutex() };
  const decide = decider.decide.bind(decider);
  return {
    ...parts,
    ...locks,
    submitTimeoutMs,
    messageLifetimeMs,
    courier,
    bundles,
    funds: new FundsWatch(parts),
    decide,
    scanDeeply: createDeepScanner(),
  };
}

function watchDesks(parts: Pick<Running, "chains" | "institutions" | "metrics" | "now" | "signal">) {
  const { chains } = parts;
  function scopeOf(institution: number) {
    const home = chains.homeOf(institution);
    return isUnavailable(home) ? undefined : home.scopeOf(institution);
  }
  return watchScreening({ ...parts, scopeOf, directory: () => chains.directory() });
}

/** Returns the newest settled height; undefined if too few validators answer. */
function readHead({ config, scopeOf }: Running, directory: Directory): Promise<number | undefined> {
  const [institution = 0] = config.institutions.flatMap(({ bic }) => directory.institution(bic) ?? []);
  return readSettledHeight({ ...scopeOf(institution), directory, timeoutMs: 2_000 });
}

/** No earlier block concerns a gateway that has just started. Returns false if this must be retried. */
async function startAtHead(gateway: Running, directory: Directory): Promise<boolean> {
  const { name, recent, head, log, now } = gateway;
  if (directory.name !== name) log.error(`the validators configured for ${name} are those of ${directory.name}`);
  const height = directory.name === name ? await readHead(gateway, directory) : undefined;
  if (height === undefined) return false;
  // Reading the newest block gives the chain's time, and shows that the streams work. A restored chain has
  // no block up to its backup's.
  recent.skipTo(Math.max(directory.restored?.height ?? 0, height - 1), now());
  head.note(height);
  return true;
}

async function measure(gateway: Running): Promise<void> {
  const { config, institutions, metrics, chains, head } = gateway;
  for (const { bic, keys } of institutions.values()) metrics.gateway_key_usable.set({ bic }, keys.usable() ? 1 : 0);
  metrics.gateway_settings_not_permitted.reset();
  for (const { bic, permit } of institutions.values())
    for (const { control } of permit().objections) metrics.gateway_settings_not_permitted.set({ bic, control }, 1);
  metrics.gateway_shard_usable.reset();
  for (const shard of chains.names().filter((name) => name !== hubName))
    metrics.gateway_shard_usable.set({ shard }, isUnavailable(chains.named(shard)) ? 0 : 1);
  const directory = gateway.directory();
  if (gateway.name === hubName && directory) forgetRevokedCallers(metrics, directory, Date.now());
  const height = directory && (await readHead(gateway, directory));
  if (height !== undefined) head.note(height);
  const volume = isNettingWriter(config) && (await statfs(config.dataDir!).catch(() => undefined));
  if (volume) metrics.gateway_volume_free_ratio.set(volume.bavail / volume.blocks);
}

async function followChain(gateway: Running): Promise<void> {
  const { validators, institutions, courier, recent, metrics, log, signal, shard } = gateway;
  for (const bic of institutions.keys())
    for (const result of metricTable.gateway_holds_total.labels.result)
      metrics.gateway_holds_total.inc({ bic, result }, 0);
  const directory = () => gateway.scopeOf(0).directory;
  const [only = ""] = institutions.size === 1 ? institutions.keys() : [];
  await followSettlements({
    validators,
    signal,
    directory,
    institution: directory().institution(only) ?? ALL_INSTITUTIONS,
    bics: [...institutions.keys()],
    height: recent.height,
    async onBlock(block) {
      countEndedHolds(gateway, block);
      recent.publish(block);
      metrics.gateway_settled_height.set({ shard }, recent.height);
    },
    onStream: (seat, open) => metrics.gateway_validator_streams.set({ shard, seat }, open ? 1 : 0),
    onWarning: (seat, reason) => log.warn({ seat, reason }, "settlements cannot be followed"),
    gapDeadlineMs: () => 0,
    awaitsBlocks: () => courier.isWaiting,
    onGap(first, last) {
      log.warn({ first, last }, "no validator keeps these blocks: files that wait are looked up by their ids");
      recent.skipTo(last, gateway.now());
    },
  });
}

function countEndedHolds({ metrics, directory, institutions }: Running, { resolutions }: SettledBlock): void {
  for (const { payment, code } of resolutions) {
    if (payment?.reason !== HELD) continue;
    const bic = directory()?.institutions.get(payment.receiver)?.bic ?? "";
    const result = code === 0 ? "settled" : code === receiptCode("timed-out") ? "timed-out" : "rejected";
    if (institutions.has(bic)) metrics.gateway_holds_total.inc({ bic, result });
  }
}

function addWebhooks(gateway: Running, seesChain: () => boolean): void {
  const { webhooks, institutions } = gateway;
  webhooks.add({
    ...gateway,
    seesChain,
    answersOf: (bic) => (index, requestId, body) =>
      takeWebhookAnswer({ gateway, caller: { institution: institutions.get(bic)!, index } }, requestId, body),
  });
}
