/** The archiver: follows validators into an object store, and serves what is there (docs/operations/archive.md). */

import { isDeepStrictEqual } from "node:util";
import { hexToBytes } from "@noble/hashes/utils.js";
import { createSourceOrder } from "../../client/source-order.ts";
import { createMutex } from "../../lib/async/mutex.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { readTls, type TlsPems } from "../../lib/service/tls-files.ts";
import { type Failure, StoreError } from "../../protocol/checkpoint/errors.ts";
import { followedChainOf } from "../../protocol/crypto/followed-chain.ts";
import { demandedLock, strongestLock } from "../../protocol/ledger/state/institutions/locks.ts";
import type { Log } from "../../validator/rpc/monitoring/logging.ts";
import { archiveTrails } from "../checkpoint/trail-archive.ts";
import { withLeastLock } from "../stores/least-lock.ts";
import { mapConcurrently, type ObjectStore } from "../stores/object-store.ts";
import { type ArchiverConfig, type ArchiverSettings, archiverSchema } from "./config.ts";
import { type Connections, openConnections, renewConnections } from "./connections.ts";
import { fetchCurrentControls } from "./current-controls.ts";
import { chooseForReading, Destination, openArchiveStores, openStore, summarize, textOf } from "./destination.ts";
import { leastTrailBytes } from "./retention.ts";
import { startArchiveServer } from "./server.ts";
import type { ArchiveSource } from "./sources.ts";
import { trimTrails } from "./trail-retention.ts";
import { createZoneReaders } from "./zone-readers.ts";

export interface Archiver {
  readonly port: number;
  /** Runs a round now, and returns the archived height. Rejects with the round's failure. */
  sync(): Promise<number>;
  /** Says which stores the last rounds could not use, and why. */
  storeFaults(): readonly string[];
  stop(): Promise<void>;
}

/** How often a destination checks whether a round is due, ms. */
const pollMs = 250;
const retryMs = 5_000;
const maxRetryMs = 30_000;
const reportTimeoutMs = 10_000;
const lastReportMs = 2_000;
const trailIntervalMs = 60_000;
const trimIntervalMs = 3_600_000;
const trailTimeoutMs = 600_000;

/**
 * Returns a function that files the audit trails if that is due. Each pass stores partly filled files, so passes are
 * rare, except after a change of epoch: former members wait for one before they are removed.
 */
function createTrailFiler(
  store: ObjectStore,
  chainId: string,
  stopping: AbortSignal,
  log: Log,
  onProblem: (message: string) => void,
) {
  let last = { epoch: -1, at: 0 };
  return async (config: ArchiverConfig, epoch: number): Promise<void> => {
    const at = performance.now();
    if (epoch === last.epoch && at < last.at + trailIntervalMs) return;
    const signal = AbortSignal.any([stopping, AbortSignal.timeout(trailTimeoutMs)]);
    const onUnread = ({ message }: Failure) => log("archive-failed", { error: message });
    using connections = openConnections(config, config.tls && readTls(config.tls), stopping);
    try {
      await archiveTrails({ store, chainId, trailSources: connections.own(), onProblem: onUnread, signal });
      last = { epoch, at };
    } catch (error) {
      if (error instanceof StoreError && error.reason === "TrailRefused") onProblem(error.message);
      throw error;
    }
  };
}

/**
 * Starts serving and archiving. A function as `settings` is called for each round. Rejects if they are invalid. `now`
 * returns ms since the Unix epoch.
 */
export async function startArchiver(
  settings: ArchiverSettings | (() => unknown),
  log: Log = () => {},
  now: () => number = Date.now,
): Promise<Archiver> {
  const readSettings = () => archiverSchema.parse(typeof settings === "function" ? settings() : settings);
  let config = readSettings();
  let chain = followedChainOf(config);
  const stopping = new AbortController();
  const { signal } = stopping;
  const trails = config.trails && withLeastLock(await openStore(config.trails, signal), trailLock);
  const stores = await openArchiveStores(config, signal, log);
  const destinations = stores.map((each) => new Destination(each, { chain: () => chain, zone: config.zone, now, log }));
  for (const each of destinations) each.other = destinations.find((other) => other !== each);
  const serving = () => chooseForReading(destinations);
  const height = () => Math.max(...destinations.map((each) => each.height));
  const securityLogs = trails ?? stores[0]!.blobs.store;
  const zoneReaders = createZoneReaders(config.zone, now);
  const server = await startArchiveServer(config, { chain, serving, securityLogs, onRead: zoneReaders.add }, log);
  const slowLast = createSourceOrder();

  const connectionsOf = new Map<Destination, Connections>();
  let pems: TlsPems | undefined;

  /** Parsing a genesis document or a certificate costs as much as archiving hundreds of payments. */
  function followSettings(): void {
    const next = readSettings();
    if (next.genesis !== config.genesis || next.anchor !== config.anchor) chain = followedChainOf(next);
    config = next;
    const renewed = config.tls && readTls(config.tls, pems);
    if (renewed && renewed !== pems) server.renew(renewed);
    pems = renewed;
  }

  const report = (sources: readonly ArchiveSource[], timeoutMs = reportTimeoutMs) =>
    zoneReaders.report(async (readers) => {
      const { zone, zones } = config;
      const request = { ...summarize(destinations), chainId: hexToBytes(chain.chainId), zone, zones, readers };
      // A validator that misses a report keeps more than it has to, and its metrics show that.
      const results = await Promise.allSettled(sources.map(({ admin }) => admin.reportArchive(request, { timeoutMs })));
      return results.length > 0 && results.every(({ status }) => status === "fulfilled");
    });

  async function archiveBlocks(destination: Destination): Promise<void> {
    for (let isBehind = true; isBehind && !signal.aborted;) {
      followSettings();
      const connections = renewConnections(connectionsOf.get(destination), config, pems, signal);
      connectionsOf.set(destination, connections);
      const sources = connections.own();
      const otherSites = config.otherSites && { ...config.otherSites, sources: slowLast(connections.remote) };
      isBehind = await destination
        .step({ config, sources: slowLast(sources), otherSites })
        .finally(() => report(sources));
      log("archived", { height: height() });
    }
  }

  function trailLock() {
    const { institutions } = serving().snapshot?.directory ?? chain.genesis;
    const isInArchive = isDeepStrictEqual(config.trails, config.destination);
    return strongestLock([
      demandedLock(institutions, "backupLock"),
      isInArchive ? demandedLock(institutions, "lock") : null,
    ]);
  }
  const trailFiler = trails && createTrailFiler(trails, chain.chainId, signal, log, destinations[0]!.onProblem);
  let trailFault = "";
  async function fileTrails(): Promise<void> {
    try {
      await trailFiler?.(config, serving().snapshot?.newest.header.epoch ?? 0);
      trailFault = "";
    } catch (error) {
      // A refused trail is the fault of a validator.
      trailFault = error instanceof StoreError && error.reason !== "TrailRefused" ? error.message : "";
      throw error;
    }
  }
  async function trimFiledTrails(): Promise<void> {
    const { validators, trailBytes } = config;
    if (!trails || trailBytes === undefined) return;
    const destination = serving();
    await destination.refresh();
    if (!destination.snapshot) return;
    using connections = openConnections(config, config.tls && readTls(config.tls), signal);
    const current = await fetchCurrentControls(chain, connections.own(), destination.snapshot, now);
    if (current.kind === "withheld") return;
    const maxBytes = Math.max(trailBytes, leastTrailBytes(current.banks));
    if (!Number.isFinite(maxBytes)) return;
    for (const { identity } of validators)
      if (!signal.aborted) await trimTrails(trails, `audit/${chain.chainId}/${identity}`, maxBytes);
  }

  // Separate loops, so that a backlog of blocks does not delay the trails, nor one destination the other.
  const loops = [
    ...destinations.map((each) =>
      startLoop(
        () => archiveBlocks(each),
        () => untilDue(each, config, signal),
        signal,
        log,
      ),
    ),
    startLoop(fileTrails, () => sleep(1_000, signal), signal, log),
    startLoop(trimFiledTrails, () => sleep(trimIntervalMs, signal), signal, log),
  ];
  return {
    port: server.port,
    async sync() {
      await mapConcurrently(loops, ({ runNow }) => runNow());
      return height();
    },
    storeFaults: () => [...destinations.map(({ storeFault }) => storeFault), trailFault].filter(Boolean),
    async stop() {
      // The server files its last security lines, and the abort ends every call to a bucket.
      await server.close();
      if (zoneReaders.hasUnrecorded()) await report(connectionsOf.get(destinations[0]!)?.own() ?? [], lastReportMs);
      stopping.abort();
      await Promise.all(loops.map(({ ended }) => ended));
    },
  };
}

/** Waits for the interval, or until the other destination is ahead. */
async function untilDue(destination: Destination, { intervalSeconds }: ArchiverConfig, signal: AbortSignal) {
  const { other } = destination;
  const intervalMs = 1_000 * intervalSeconds;
  if (!other) return sleep(intervalMs, signal);
  const end = performance.now() + intervalMs;
  do await sleep(pollMs, signal);
  while (!signal.aborted && performance.now() < end && other.height <= destination.height);
}

/** Repeats `work` until the signal aborts, with a growing delay after failures. */
function startLoop(work: () => Promise<void>, pause: () => Promise<unknown>, signal: AbortSignal, log: Log) {
  const rounds = createMutex();
  const runNow = () => rounds(work);
  async function repeat(): Promise<void> {
    for (let failures = 0; !signal.aborted;) {
      try {
        await runNow();
        failures = 0;
      } catch (error) {
        if (!signal.aborted) log("archive-failed", { error: textOf(error) });
        failures += 1;
      }
      await (failures === 0 ? pause() : sleep(Math.min(failures * retryMs, maxRetryMs), signal));
    }
  }
  return { runNow, ended: repeat() };
}
