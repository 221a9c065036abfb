/** The archiver: follows validators into an object store, and serves what is there (docs/operations/archive.md). */

import { hexToBytes } from "@noble/hashes/utils.js";
import { createSourceOrder } from "../../client/source-order.ts";
import { createMutex } from "../../lib/async/mutex.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { readTls, type TlsPems } from "../../lib/service/tls-files.ts";
import { followedChainOf } from "../../protocol/crypto/followed-chain.ts";
import type { Log } from "../../validator/rpc/monitoring/logging.ts";
import { mapConcurrently } from "../stores/object-store.ts";
import { type ArchiverConfig, type ArchiverSettings, archiverSchema, isWritten } from "./config.ts";
import { type Connections, renewConnections } from "./connections.ts";
import { chooseForReading, Destination, openArchiveStores, summarize, textOf } from "./destination.ts";
import { startArchiveServer } from "./server.ts";
import type { ArchiveSource } from "./sources.ts";
import { openTrailStore } from "./trail-store.ts";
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
const trimIntervalMs = 3_600_000;
/** Longest time between two looks at a destination that another archiver writes, ms. */
const followMs = 10_000;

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
  if (config.writes !== "both" && !config.second) throw new Error(`writes: "${config.writes}" needs \`second\``);
  const stores = await openArchiveStores(config, signal, log);
  const destinations = stores.map(
    (each, at) =>
      new Destination(each, { chain: () => chain, zone: config.zone, isWritten: isWritten(config, at), now, log }),
  );
  const written = destinations.filter((each) => each.isWritten);
  for (const each of destinations) each.other = destinations.find((other) => other !== each);
  const serving = () => chooseForReading(destinations);
  const height = () => Math.max(...destinations.map((each) => each.height));
  const trailContext = { config: () => config, chain: () => chain, serving, signal, log, now };
  const opening = [config, config.second].flatMap((each, at) =>
    each?.trails && isWritten(config, at)
      ? [
          openTrailStore(
            { trails: each.trails, destination: each.destination },
            destinations[at]!.onProblem,
            trailContext,
          ),
        ]
      : [],
  );
  const trailStores = await Promise.all(opening);
  const securityLogs = trailStores[0]?.store ?? written[0]!.stores.blobs.store;
  const zoneReaders = createZoneReaders(config.zone, now);
  const server = await startArchiveServer(config, { chain, serving, securityLogs, onRead: zoneReaders.add }, log);
  const slowLast = createSourceOrder();

  const connectionsOf = new Map<Destination, Connections>();
  const ownSources = () => connectionsOf.get(written[0]!)?.own() ?? [];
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
        .step({ config, sources: slowLast(sources), mainArchivers: connections.mainArchivers, otherSites })
        .finally(() => report(sources));
      log("archived", { height: height() });
    }
  }

  /** Validators learn at once that the other destination has failed, fallen behind or recovered. */
  async function followOther(destination: Destination): Promise<void> {
    const before = summarize(destinations).problem;
    await destination.follow().finally(async () => {
      if (summarize(destinations).problem !== before) await report(ownSources());
    });
  }

  // Separate loops, so that a backlog of blocks does not delay the trails, nor one destination the other.
  const loop = (work: () => Promise<void>, pause: () => Promise<unknown>) => startLoop(work, pause, signal, log);
  const loops = [
    ...destinations.map((each) =>
      each.isWritten
        ? loop(
            () => archiveBlocks(each),
            () => untilDue(each, config, signal),
          )
        : loop(
            () => followOther(each),
            () => sleep(Math.min(followMs, 1_000 * config.intervalSeconds), signal),
          ),
    ),
    ...trailStores.flatMap(({ file, trim }) => [
      loop(file, () => sleep(1_000, signal)),
      loop(trim, () => sleep(trimIntervalMs, signal)),
    ]),
  ];
  return {
    port: server.port,
    async sync() {
      await mapConcurrently(loops, ({ runNow }) => runNow());
      return height();
    },
    storeFaults: () =>
      [...destinations.map(({ storeFault }) => storeFault), ...trailStores.map(({ fault }) => fault())].filter(Boolean),
    async stop() {
      // The server files its last security lines, and the abort ends every call to a bucket.
      await server.close();
      if (zoneReaders.hasUnrecorded()) await report(ownSources(), lastReportMs);
      stopping.abort();
      await Promise.all(loops.map(({ ended }) => ended));
    },
  };
}

/** Waits for the interval, or until the other destination of this archiver is ahead. */
async function untilDue(destination: Destination, { intervalSeconds }: ArchiverConfig, signal: AbortSignal) {
  const { other } = destination;
  const intervalMs = 1_000 * intervalSeconds;
  if (!other?.isWritten) return sleep(intervalMs, signal);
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
