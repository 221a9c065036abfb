/** The archiver: follows validators into an object store, and serves what is there (docs/operations/archive.md). */

import { Code, ConnectError } from "@connectrpc/connect";
import { hexToBytes } from "@noble/hashes/utils.js";
import { createSourceOrder, inTurn } from "../../client/source-order.ts";
import { createMutex } from "../../lib/async/mutex.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { readTls } from "../../lib/service/tls-files.ts";
import { type Failure, StoreError } from "../../protocol/checkpoint/errors.ts";
import { type FollowedChain, followedChainOf, timelessClock } from "../../protocol/crypto/followed-chain.ts";
import { openDirectoryStore } from "../checkpoint/directory-store.ts";
import { mapConcurrently, type ObjectStore } from "../checkpoint/object-store.ts";
import { archiveTrails } from "../checkpoint/trail-archive.ts";
import { retryLater } from "../rpc/errors.ts";
import type { Log } from "../rpc/monitoring/logging.ts";
import { ArchiveDamageError, type BlobReader, createBlobReader } from "./blobs.ts";
import { type ArchiverConfig, type ArchiverSettings, archiverSchema } from "./config.ts";
import { erasePersonalData, removeExpired } from "./expiry.ts";
import { headKey, loadHead } from "./head.ts";
import { openDataKeys } from "./personal-data.ts";
import type { RemoteSource } from "./remote-payloads.ts";
import { startArchiveServer } from "./server.ts";
import { type ArchiveSnapshot, checkTrust, openSnapshot } from "./snapshot.ts";
import { type ArchiveSource, connectSource } from "./sources.ts";
import { trimTrails } from "./trail-retention.ts";
import { extendArchive, type WriterContext } from "./writer.ts";

export interface Archiver {
  readonly port: number;
  /** Runs a round now, and returns the archived height. Rejects with the round's failure. */
  sync(): Promise<number>;
  stop(): Promise<void>;
}

/** Time for which a fault that did not stop a round is reported, ms. */
const problemMs = 3_600_000;
const retryMs = 5_000;
const maxRetryMs = 30_000;
const reportTimeoutMs = 10_000;
const trailIntervalMs = 60_000;
const trimIntervalMs = 3_600_000;
const trailTimeoutMs = 600_000;

const textOf = (error: unknown) => (error instanceof Error ? error.message : String(error));

/** Opens the destination with and without Object Lock, and the store of keys. */
export async function openArchiveStores({ destination, keys, trails }: ArchiverConfig, signal?: AbortSignal) {
  // The S3 client is large, so it is loaded only when needed.
  const open = async (where: typeof destination) =>
    where.directory === undefined
      ? (await import("../checkpoint/object-store-factory.ts")).openDestination({ destination: where }, signal)
      : openDirectoryStore(where.directory);
  const { s3 } = destination;
  return {
    blobs: createBlobReader(await open(destination)),
    unlocked: await open(s3 ? { s3: { ...s3, objectLock: undefined } } : destination),
    keys: openDataKeys(await open(keys)),
    trails: trails && (await open(trails)),
  };
}

/** Keeps the newest snapshot that follows from the anchor. */
function createSnapshots(blobs: BlobReader, chain: () => FollowedChain) {
  let snapshot: ArchiveSnapshot | undefined;
  let failure = retryLater(Code.Unavailable, "the archive has no block yet", retryMs);
  const loads = createMutex();
  async function load(): Promise<void> {
    const { chainId, anchor } = chain();
    const head = await loadHead(blobs.store, chainId);
    if (snapshot && (head?.sequence ?? -1) < snapshot.head.sequence)
      throw new ArchiveDamageError(headKey(chainId, snapshot.head.sequence), "is missing");
    const next = head && head.sequence !== snapshot?.head.sequence && (await openSnapshot(blobs, head));
    if (!next) return;
    const untrusted = checkTrust(next, anchor, timelessClock);
    if (untrusted === undefined) snapshot = next;
    else failure = retryLater(Code.Unavailable, `the archive's newest header is not trusted: ${untrusted}`, retryMs);
  }
  return {
    head: () => snapshot?.head,
    epoch: () => snapshot?.newest.header.epoch ?? 0,
    current(): ArchiveSnapshot {
      if (!snapshot) throw failure;
      return snapshot;
    },
    refresh: () =>
      loads(load).catch((error: unknown) => {
        failure = new ConnectError(
          textOf(error),
          error instanceof ArchiveDamageError ? Code.DataLoss : Code.Unavailable,
        );
        throw error;
      }),
  };
}

/** Runs `work` with connections to the configured validators. Their order is random, so that no one of them sets the pace. */
async function withSources(
  config: ArchiverConfig,
  signal: AbortSignal,
  work: (sources: ArchiveSource[], remote: RemoteSource[]) => Promise<unknown>,
): Promise<void> {
  const pems = config.tls && readTls(config.tls);
  const tls = () => {
    signal.throwIfAborted();
    return pems ?? {};
  };
  const own = inTurn(config.validators, Math.floor(Math.random() * config.validators.length));
  const sources = own.map(({ identity, url }) => connectSource(identity, url, tls));
  const { validators = [], sites = {} } = config.otherSites ?? {};
  const remote = validators.map(({ seat, url, site, zones }) => ({
    ...connectSource(seat, url, tls, sites[site] ?? {}),
    zones,
  }));
  const close = () => {
    for (const source of [...sources, ...remote]) source.close();
  };
  signal.addEventListener("abort", close);
  await work(sources, remote).finally(() => {
    signal.removeEventListener("abort", close);
    close();
  });
}

/** Returns a function that makes one commit, deletes what is due, and reports. It returns whether more is waiting. */
function createStep(snapshots: ReturnType<typeof createSnapshots>, recentProblem: () => string) {
  let progress: (Awaited<ReturnType<typeof erasePersonalData>> & { readonly height: number }) | undefined;
  return async (context: WriterContext): Promise<boolean> => {
    const { chain, config, blobs, keys, sources } = context;
    const failures: unknown[] = [];
    const note = (error: unknown) => void failures.push(error);
    const isBehind = await snapshots
      .refresh()
      .then(() => extendArchive(context))
      .catch(note);
    // Erasure does not wait for validators to answer.
    try {
      await snapshots.refresh();
      const head = snapshots.head();
      if (head) {
        progress = {
          ...(await erasePersonalData(blobs, keys, head, config.personalData.erasures)),
          height: head.height,
        };
        await removeExpired(blobs, chain.chainId, head);
      }
    } catch (error) {
      note(error);
    }
    const report = {
      ...(progress && { ...progress, height: BigInt(progress.height), dropUpTo: BigInt(progress.dropUpTo) }),
      chainId: hexToBytes(chain.chainId),
      zone: config.zone,
      zones: config.zones,
      time: BigInt(snapshots.head()?.time ?? 0),
      problem: failures.length > 0 ? textOf(failures[0]) : recentProblem(),
    };
    // A validator that misses a report keeps more than it has to, and its metrics show that.
    await Promise.allSettled(
      [...sources].map(({ admin }) => admin.reportArchive(report, { timeoutMs: reportTimeoutMs })),
    );
    if (failures.length > 0) throw failures[0];
    return isBehind === true;
  };
}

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
    try {
      await withSources(config, stopping, (trailSources) =>
        archiveTrails({ store, chainId, trailSources, onProblem: onUnread, signal }),
      );
      last = { epoch, at };
    } catch (error) {
      if (error instanceof StoreError && error.reason === "TrailRefused") onProblem(error.message);
      throw error;
    }
  };
}

/** Starts serving and archiving. A function as `settings` is called for each round. Rejects if they are invalid. */
export async function startArchiver(
  settings: ArchiverSettings | (() => unknown),
  log: Log = () => {},
): Promise<Archiver> {
  const readSettings = () => archiverSchema.parse(typeof settings === "function" ? settings() : settings);
  let config = readSettings();
  let chain = followedChainOf(config);
  const stopping = new AbortController();
  const { signal } = stopping;
  const { trails, blobs, unlocked, keys } = await openArchiveStores(config, signal);
  let problem = { message: "", until: 0 };
  const onProblem = (message: string) => {
    log("archive-failed", { error: message });
    problem = { message, until: performance.now() + problemMs };
  };
  const snapshots = createSnapshots(blobs, () => chain);
  const { current, refresh } = snapshots;
  const server = await startArchiveServer(config, { chain, keys, current, refresh, onProblem }, log);
  const step = createStep(snapshots, () => (performance.now() < problem.until ? problem.message : ""));
  const slowLast = createSourceOrder();

  async function archiveBlocks(): Promise<void> {
    for (let isBehind = true; isBehind && !signal.aborted; ) {
      config = readSettings();
      chain = followedChainOf(config);
      if (config.tls) server.renew(readTls(config.tls));
      await withSources(config, signal, async (sources, remote) => {
        const otherSites = config.otherSites && { ...config.otherSites, sources: slowLast(remote) };
        isBehind = await step({
          chain,
          config,
          blobs,
          unlocked,
          keys,
          sources: slowLast(sources),
          otherSites,
          onProblem,
        });
      });
      log("archived", { height: snapshots.head()?.height ?? 0 });
    }
  }

  const trailFiler = trails && createTrailFiler(trails, chain.chainId, signal, log, onProblem);
  const fileTrails = async () => trailFiler?.(config, snapshots.epoch());
  async function trimFiledTrails(): Promise<void> {
    const { validators, trailBytes } = config;
    if (!trails || trailBytes === undefined) return;
    for (const { identity } of validators)
      if (!signal.aborted) await trimTrails(trails, `audit/${chain.chainId}/${identity}`, trailBytes);
  }

  // Separate loops, so that a backlog of blocks does not delay the trails.
  const loops = [
    startLoop(archiveBlocks, () => 1_000 * config.intervalSeconds, signal, log),
    startLoop(fileTrails, () => 1_000, signal, log),
    startLoop(trimFiledTrails, () => trimIntervalMs, signal, log),
  ];
  return {
    port: server.port,
    async sync() {
      await mapConcurrently(loops, ({ runNow }) => runNow());
      return snapshots.head()?.height ?? 0;
    },
    async stop() {
      stopping.abort();
      await Promise.all([server.close(), ...loops.map(({ ended }) => ended)]);
    },
  };
}

/** Repeats `work` until the signal aborts, with a growing delay after failures. */
function startLoop(work: () => Promise<void>, intervalMs: () => number, signal: AbortSignal, log: Log) {
  const rounds = createMutex();
  const runNow = () => rounds(work);
  async function repeat(): Promise<void> {
    for (let failures = 0; !signal.aborted; ) {
      try {
        await runNow();
        failures = 0;
      } catch (error) {
        if (!signal.aborted) log("archive-failed", { error: textOf(error) });
        failures += 1;
      }
      await sleep(failures === 0 ? intervalMs() : Math.min(failures * retryMs, maxRetryMs), signal);
    }
  }
  return { runNow, ended: repeat() };
}
