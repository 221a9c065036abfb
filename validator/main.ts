/**
 * Runs one validator process: reads its configuration, opens its volume, serves its ports, and runs its chain once it
 * has a genesis document. It is crash-only: anything unforeseen is logged and ends the process, and its record is
 * durable.
 */

import { randomBytes } from "node:crypto";
import { statSync, writeFileSync } from "node:fs";
import { totalmem } from "node:os";
import { setFlagsFromString } from "node:v8";
import { hexToBytes } from "@noble/hashes/utils.js";
import { ed25519Signer } from "../lib/keys/ed25519.ts";
import { mlDsaSigner } from "../lib/keys/ml-dsa.ts";
import { fromConfigFile, type Invocation } from "../lib/service/arguments.ts";
import { chainDeadlines } from "../lib/service/certificate-deadlines.ts";
import { readNamedFile, reloadMs } from "../lib/service/config.ts";
import { withDeadlines } from "../lib/service/deadlines.ts";
import { ExitError } from "../lib/service/exit.ts";
import { followLogLevel } from "../lib/service/log.ts";
import { serveProbes } from "../lib/service/probes.ts";
import { runService, type Service } from "../lib/service/run.ts";
import { followTls, type TlsPems } from "../lib/service/tls-files.ts";
import packageJson from "../package.json" with { type: "json" };
import { toHex } from "../protocol/codec/binary-reader-writer.ts";
import { blsSigner } from "../protocol/crypto/bls.ts";
import { signChallenge } from "../protocol/crypto/peer-key-challenge.ts";
import { memberSigners, type Signers } from "../protocol/crypto/quorum-certificate-verification.ts";
import type { RestorePoint } from "../protocol/ledger/state/genesis.ts";
import { provePeerKey } from "../protocol/ledger/state/membership/peer-proof.ts";
import { possessionOf } from "../protocol/seals/seal.ts";
import { createProcessTrail, type ProcessTrail } from "./audit-trail.ts";
import { exitCodes, type ValidatorConfig, validatorProgram } from "./config.ts";
import { createStateReceiver, type StateReceiver } from "./driver/catch-up/restored-state-receiver.ts";
import type { Chain } from "./driver/chain/open-ledger.ts";
import { startDriver } from "./driver/driver.ts";
import type { Network } from "./driver/io-interfaces.ts";
import type { Observer, ValidatorServices } from "./driver/service-interfaces.ts";
import { createSystemClock } from "./driver/system-clock.ts";
import { checkGenesis, isSameGenesis, type OwnSeat, readAnchor, readGenesis, saveGenesis } from "./genesis-file.ts";
import { peerName } from "./network/libp2p-peer-id.ts";
import { defaultNetworkLimits } from "./network/limits.ts";
import { createNetwork } from "./network/peer-network.ts";
import type { GenesisResult, Host } from "./rpc/host-process-interface.ts";
import { createCorruptionReport } from "./rpc/monitoring/corruption-report.ts";
import {
  createObservation,
  type Observation,
  observeBroadcasts,
  observeCapacity,
  observeStore,
} from "./rpc/monitoring/driver-event-observer.ts";
import { validatorProbes } from "./rpc/monitoring/health.ts";
import { createLog, type Log } from "./rpc/monitoring/logging.ts";
import { createMetrics, type Metrics } from "./rpc/monitoring/metrics.ts";
import { noTelemetry, startTelemetry, type Telemetry } from "./rpc/monitoring/payment-tracing.ts";
import { observeShares } from "./rpc/monitoring/share-metrics.ts";
import { observeArchive } from "./rpc/services/archive.ts";
import { startRpc } from "./rpc/start-services.ts";
import { lockVolume } from "./rpc/volume-lock.ts";
import { createNodeDisk } from "./storage/file-system-disk.ts";
import { type Identity, openIdentity } from "./storage/identity-key-store.ts";
import { suspectMarker } from "./storage/remembered-ids/file-tracker.ts";
import { scheduleScrubbing } from "./storage/scrubber.ts";
import type { StorageFault } from "./storage/storage-errors.ts";
import { openStore } from "./storage/store.ts";
import type { Store } from "./storage/types.ts";
import { checkVolumeFormat } from "./storage/volume-format.ts";
import { watchVolume } from "./storage/volume-loss-detector.ts";
import { openVolumeWrapping, reportLocked } from "./volume-wrapping.ts";

/** Parts that a program embedding this one may replace. */
export interface Composition {
  readonly config?: (config: ValidatorConfig) => ValidatorConfig;
  readonly network?: (network: Network, config: ValidatorConfig) => Network;
}

/** What the validator needs of its process. */
interface Runtime {
  readonly network: Composition["network"];
  /** Returns the configured peers as they are now. */
  readonly peers: () => ValidatorConfig["peers"];
  readonly crash: Service["crash"];
}

type Closer = () => Promise<void> | void;

/** Interval at which the volume is checked, ms. */
const volumeCheckMs = 1_000;

/** Starts the process and serves its ports. Pushes cleanup functions to `closers`, to be run in reverse order. */
async function run(config: ValidatorConfig, log: Log, closers: Closer[], runtime: Runtime): Promise<void> {
  const { dataDir } = config;
  const metrics = createMetrics(config.seat);
  metrics.set("validator_info", { region: config.region, version: packageJson.version }, 1);
  const telemetry = await startTelemetry(process.env, {
    instance: config.seat,
    version: packageJson.version,
    onFailure: (error) => log("export-failed", { error }),
  });
  closers.push(telemetry.close);

  const disk = await claimVolume(dataDir, log);
  const wrapping = await openVolumeWrapping(disk, config, log);
  const following = new AbortController();
  wrapping.follow(following.signal).catch(runtime.crash);
  closers.push(() => following.abort());
  const opening = await openIdentity(disk, dataDir, randomBytes, wrapping.keys());
  if (opening.kind === "fault") throw reportVolumeFault(log, opening.fault);
  const { identity } = opening;
  /** Why this identity signs nothing any more. The process keeps running to report it, so that it gets replaced. */
  let retired = "";
  const corruption = createCorruptionReport(log, metrics);
  const retire = (fault: StorageFault): void => {
    if (fault.kind === "corrupt") corruption.report(fault);
    const { exit } = reportVolumeFault(log, fault);
    if (exit !== exitCodes.volume) throw new ExitError(exit, fault.message);
    retired = fault.message;
    if (fault.kind === "outdated") metrics.set("signing_record_outdated", {}, 1);
  };
  if (opening.kind === "retired") retire(opening.fault);
  const signers = signersOf(identity);
  const own: OwnSeat = { seat: config.seat, blsKey: signers.bls.publicKey, peerKey: signers.peer.publicKey };

  const trail = createProcessTrail({
    seat: config.seat,
    release: packageJson.version,
    bytes: config.audit.bytes,
    auditorKey: config.audit.auditorKey,
    signer: signers.peer,
    metrics,
    log,
  });

  let observation: Observation | undefined;
  let services: ValidatorServices | undefined;
  const started = Promise.withResolvers<void>();
  /** Closes the chain, after the ports: until then it answers the calls that are under way. */
  const chainClosers: Closer[] = [];
  const start = async (chain: Chain): Promise<void> => {
    await startOn(chain);
    // Registered only now: otherwise the store could close while its blocks are being replayed.
    closers.splice(closers.indexOf(telemetry.close) + 1, 0, ...chainClosers);
    started.resolve();
  };
  let stateReceiver: StateReceiver | undefined;
  const startOn = async (chain: Chain): Promise<void> => {
    observation ??= createObservation({
      metrics,
      log,
      unreachableAfterMs: config.unreachableAfterMs,
      peers: chain.genesis.members.map(({ id }) => id).filter((id) => id !== config.seat),
      now: () => performance.now(),
    });
    if (retired !== "") return;
    const opened = await openStore(disk, dataDir, {
      wrapping: wrapping.keys(),
      historyBytes: config.historyBytes,
      isArchived: config.archived,
      paymentsPerDay: config.paymentsPerDay,
      memoryBytes: Math.min(totalmem(), process.constrainedMemory() || totalmem()),
      trail: trail.optionsFor(chain),
      onCorrupt: corruption.report,
    });
    if (opened.kind === "fault") return retire(opened.fault);
    const { restored, members } = chain.genesis;
    const isMember = members.some(({ blsKey }) => blsKey === toHex(own.blsKey));
    // A member that joins later fetches a peer's checkpoint instead.
    if (restored && isMember && !opened.store.recovered.checkpoint) {
      log("waiting-for-state", { restores: restored.chainId, height: restored.height });
      await receiveState(chain, restored, opened.store);
      return startOn(chain);
    }
    chainClosers.push(() => opened.store.close(), trail.begin(opened.store));
    services = await startChain({
      store: opened.store,
      config,
      chain,
      signers,
      peerSeed: identity.peerSecret,
      log,
      metrics,
      observation,
      telemetry,
      trail,
      closers: chainClosers,
      runtime,
    });
    const { epoch, finalizedHeight } = services.status();
    log("chain-started", { chainId: chain.chainId, epoch, height: finalizedHeight });
  };

  /** Resolves when the restored state is on the volume and the store is closed. */
  const receiveState = async (chain: Chain, recovery: RestorePoint, store: Store): Promise<void> => {
    const restoredState = Promise.withResolvers<void>();
    const inner = createStateReceiver(chain, recovery, store);
    let busy: Promise<unknown> = Promise.resolve();
    stateReceiver = {
      receivePart: (part) => {
        const result = busy.then(() => inner.receivePart(part));
        busy = result.catch(() => {});
        return result.then((outcome) => {
          if (outcome.kind === "restored") restoredState.resolve();
          return outcome;
        });
      },
    };
    await restoredState.promise;
    stateReceiver = undefined;
    await store.close();
  };

  // There is one document, whether it comes from the volume, a file or a call.
  let document = await readGenesis(disk, dataDir);
  let pendingGenesis: Promise<GenesisResult> | undefined;
  const acceptGenesis = async (offered: Uint8Array, anchor: string): Promise<GenesisResult> => {
    if (document && !isSameGenesis(document, offered))
      return { kind: "refused", reason: "the volume holds another genesis document" };
    const checked = checkGenesis(offered, own, anchor || (await readAnchor(disk, config)));
    if (checked.kind === "refused") return checked;
    const { chain } = checked;
    if (!document) {
      await saveGenesis(disk, dataDir, offered, anchor);
      document = offered;
      start(chain).catch(runtime.crash);
    }
    return { kind: "taken", chainId: hexToBytes(chain.chainId) };
  };

  const host: Host = {
    seat: config.seat,
    region: config.region,
    identity: publicIdentity(signers, config),
    retired: () => retired,
    isStorageCorrupt: corruption.isFound,
    services: () => services,
    started: started.promise,
    note: trail.note,
    readTrail: trail.read,
    wrappingKeyId: wrapping.keyId,
    answerChallenge: (challenge) => signChallenge(signers.peer, own.blsKey, challenge),
    phase: () => (stateReceiver ? "restoring" : document ? "starting" : "waiting"),
    provideState: async (part) => {
      if (!stateReceiver) return { kind: "refused", reason: "this validator does not wait for a state" };
      const result = await stateReceiver.receivePart(part);
      if (result.kind === "restored") log("state-restored", { height: result.height, root: result.root });
      return result;
    },
    // Calls are serialized, even after one that failed on a full disk, so that two different documents are never
    // stored.
    provideGenesis: (offered, anchor) => {
      pendingGenesis = Promise.allSettled([pendingGenesis]).then(() => acceptGenesis(offered, anchor));
      return pendingGenesis;
    },
  };
  const settlementLatency = () => observation?.settlementLatency() ?? { p50: 0, p99: 0 };
  const instruments = { metrics, log, telemetry, release: packageJson.version, settlementLatency };
  const ports = await startServers(config, host, instruments, closers);
  log("started", { version: packageJson.version, ...ports, p2pAddresses: config.p2p.listen.join(" ") });

  closers.push(watchReachability(() => observation?.tick() ?? config.unreachableAfterMs));

  const file = config.genesis === undefined ? undefined : readNamedFile(config.genesis, "genesis");
  const known = document ?? file;
  if (retired !== "") return;
  if (!known) return log("waiting-for-genesis", { blsKey: toHex(own.blsKey), peerKey: toHex(own.peerKey) });
  if (document && file && !isSameGenesis(document, file))
    throw reportInvalidGenesis(log, "the volume holds another genesis document than the file");
  const checked = checkGenesis(known, own, await readAnchor(disk, config));
  if (checked.kind === "refused") throw reportInvalidGenesis(log, checked.reason);
  if (!document) await saveGenesis(disk, dataDir, known);
  document = known;
  await start(checked.chain);
}

/** Calls `check` at once, and again after the ms that it returns. The result stops that. */
function watchReachability(check: () => number): Closer {
  let timer: NodeJS.Timeout;
  const run = () => {
    timer = setTimeout(run, check());
  };
  run();
  return () => clearTimeout(timer);
}

/** Throws an `ExitError` if another process has the volume, or its format is unknown. */
async function claimVolume(dataDir: string, log: Log) {
  const disk = createNodeDisk(dataDir);
  await disk.makeDirectory(dataDir);
  if (!(await lockVolume(statSync(dataDir)))) {
    log("volume-busy", { path: dataDir });
    throw new ExitError(exitCodes.busy, `${dataDir} is in use by another process`);
  }
  const formatError = await checkVolumeFormat(disk, dataDir);
  if (formatError !== "") {
    log("volume-format-unsupported", { path: dataDir, reason: formatError });
    throw new ExitError(exitCodes.format, formatError);
  }
  return disk;
}

const signersOf = ({ blsSecret, peerSecret, sealSecret }: Identity): Signers =>
  memberSigners(blsSigner(blsSecret), ed25519Signer(peerSecret), mlDsaSigner(sealSecret));

function publicIdentity(signers: Signers, { chainName, site, seat }: ValidatorConfig): Host["identity"] {
  const peerProof = chainName === undefined ? "" : provePeerKey(signers.peer, { chainName, site, seat });
  return {
    blsKey: signers.bls.publicKey,
    peerKey: signers.peer.publicKey,
    proofOfPossession: possessionOf(signers),
    peerProof: hexToBytes(peerProof),
  };
}

interface StartChainOptions {
  readonly config: ValidatorConfig;
  readonly chain: Chain;
  readonly store: Store;
  readonly signers: Signers;
  readonly peerSeed: Uint8Array;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly observation: Observation;
  readonly telemetry: Telemetry;
  readonly trail: ProcessTrail;
  readonly closers: Closer[];
  readonly runtime: Runtime;
}

/** Joins the network, and runs the driver with it and the volume's record. */
async function startChain(options: StartChainOptions): Promise<ValidatorServices> {
  const { store, config, chain, log, observation, telemetry, closers, runtime } = options;
  observeStore(options.metrics, store);
  observeCapacity(options.metrics, store.ids, config.paymentsPerDay);
  const clock = createSystemClock();
  closers.push(watchVolume(store, clock, volumeCheckMs, (fault) => runtime.crash(reportVolumeFault(log, fault))));
  const unreadable = ({ path, message }: StorageFault) => log("scrub-failed", { file: path, error: message });
  closers.push(scheduleScrubbing(store.scrub, clock, { unreadable, fatal: runtime.crash }));
  const network = await createNetwork({
    peerKeySeed: options.peerSeed,
    listen: config.p2p.listen,
    gossipOnly: config.p2p.gossip === "all",
    chainId: chain.chainId,
    limits: {
      unreachableAfterMs: config.unreachableAfterMs,
      // An idle peer can answer several pings before it counts as silent.
      pingIntervalMs: Math.min(defaultNetworkLimits.pingIntervalMs, Math.floor(config.unreachableAfterMs / 3)),
    },
  });
  closers.push(() => network.stop());
  observeBroadcasts(options.metrics, () => network.stats().gossip);

  const observers = [observation.observe, options.trail.observe];
  if (telemetry !== noTelemetry) observers.push(telemetry.observe);
  const observe: Observer = (event) => {
    for (const observer of observers) observer(event);
  };
  // Addresses belong to seats, so a seat with new keys keeps its address.
  let peers = runtime.peers();
  const driver = await startDriver({
    random: randomBytes,
    clock,
    network: runtime.network?.(network, config) ?? network,
    store,
    chain,
    signers: options.signers,
    peerName,
    addressesOf: (id) => peers.flatMap(({ seat, addresses }) => (seat === id ? addresses : [])),
    parameters: config.parameters,
    rehearseProtocol: config.rehearseProtocol,
    runsReference: true,
    observe,
    onFatal: runtime.crash,
    onMoved: () => process.exit(exitCodes.moved.code),
    // The restarted process keeps running to report that it is retired.
    onRetired: (fault) => runtime.crash(reportVolumeFault(log, fault)),
  });
  const reloading = setInterval(() => {
    const before = JSON.stringify(peers);
    peers = runtime.peers();
    if (JSON.stringify(peers) !== before) driver.redial();
  }, reloadMs);
  closers.push(
    () => driver.stop(),
    () => clearInterval(reloading),
  );
  observeArchive(options.metrics, store, driver.services.status);
  observeShares(options.metrics, driver.services.shares);
  options.metrics.beforeScrape(() => {
    const { age, gaps } = driver.services.seals!.status();
    options.metrics.set("seal_age_seconds", {}, age / 1_000);
    options.metrics.set("seal_gaps", {}, gaps);
    options.metrics.set("ledger_awaits_hub", {}, Number(driver.services.status().awaitsHub === true));
  });
  return driver.services;
}

interface Instruments {
  readonly metrics: Metrics;
  readonly log: Log;
  readonly telemetry: Telemetry;
  readonly release: string;
  readonly settlementLatency: () => { readonly p50: number; readonly p99: number };
}

/** Binds the ports of the services and of health checks. */
async function startServers(
  config: ValidatorConfig,
  host: Host,
  { metrics, log, telemetry, release, settlementLatency }: Instruments,
  closers: Closer[],
): Promise<{ readonly rpcPort: number; readonly metricsPort: number }> {
  const files = config.rpc.tls;
  const onRenewed = (pems: TlsPems) => {
    rpc.renew(pems);
    inUse = pems;
    log("certificate-renewed", {});
  };
  const onUnusable = (error: string) => log("certificate-unusable", { error });
  const followed = files && followTls(() => files, { onRenewed, onUnusable });
  const tls = followed?.first;
  let inUse = tls;
  const probes = validatorProbes(metrics, host);
  const deadlines = () =>
    inUse ? chainDeadlines({ kind: "swarm-certificate", party: "", name: "validator" }, inUse) : [];
  const health = await serveProbes(config.metrics, { ...probes, scrape: withDeadlines(metrics.scrape, deadlines) });
  closers.push(health.close);
  const rpc = await startRpc({ config: config.rpc, tls, host, metrics, log, telemetry, release, settlementLatency });
  closers.push(rpc.close);
  if (followed) closers.push(followed.watch());
  return { rpcPort: rpc.port, metricsPort: health.port };
}

/** Returns the exit for a storage fault: permanent, unless the disk is full or failing, or the volume is locked. */
function reportVolumeFault(log: Log, fault: StorageFault): ExitError {
  if (fault.kind === "locked") return reportLocked(log, fault.message);
  log("volume-fault", { fault: fault.kind, path: fault.path, offset: fault.offset ?? -1, error: fault.message });
  const isTransient = fault.kind === "no-space" || fault.kind === "input-output";
  return new ExitError(isTransient ? exitCodes.crashed : exitCodes.volume, fault.message);
}

function reportInvalidGenesis(log: Log, reason: string): ExitError {
  log("genesis-refused", { reason });
  return new ExitError(exitCodes.genesis, reason);
}

/** Marks a file that the error casts doubt on, so that the next start does not trust it. */
function markSuspectFile(error: unknown): void {
  const marker = suspectMarker(error);
  if (marker) writeFileSync(marker, "");
}

export function main({ config: adapt = (config) => config, network }: Composition = {}): void {
  // Otherwise V8 compiles a function only after 400 calls: 5 to 8 % more CPU time for the first 200 blocks under load.
  setFlagsFromString("--invocation-count-for-maglev=100");
  void runService<Invocation<ValidatorConfig>>({
    configure: fromConfigFile(validatorProgram),
    log: ({ config }) => ({ level: adapt(config).log.level, fields: { seat: config.seat } }),
    // Buffers count as growth, and a validator frees batches as fast as they come. With 100, full collections take a
    // tenth of a busy one's CPU time, for 25 MB less memory.
    maxHeapGrowthPercent: 200,
    onCrash: markSuspectFile,
    async run({ config, reload }, { log, stopping, crash }) {
      const closers: Closer[] = [];
      const peers = () => adapt(reload(log)).peers;
      followLogLevel(log, () => adapt(reload(log)).log.level);
      // Not awaited: a start may replay blocks or wait for a state, and a signal must end that too.
      run(adapt(config), createLog(log), closers, { network, peers, crash }).catch(crash);
      await stopping;
      // From the last to the first: the ports, then the driver, then the network and store under it.
      for (const close of closers.splice(0).reverse()) await close();
    },
  });
}

if (import.meta.main) main();
