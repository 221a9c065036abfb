/**
 * Executes an archive's blocks on a checkpoint, in a scratch volume. It writes to no store: whoever has any earlier
 * checkpoint and an archive arrives at the same state again.
 */

import { join } from "node:path";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { type Failure, failed, StoreError } from "../../protocol/checkpoint/errors.ts";
import type { RunOutcome } from "../../protocol/checkpoint/pod-termination-message.ts";
import { buildBatch } from "../../protocol/codec/batch.ts";
import { messageHash, type PaymentMessage } from "../../protocol/codec/payment-message.ts";
import type { Block } from "../../protocol/consensus/types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { SettlementLedger } from "../../protocol/ledger/block-execution.ts";
import type { FinalBlock } from "../../protocol/ledger/proofs/final-blocks.ts";
import { createChainView } from "../../validator/driver/chain/executed-state-view.ts";
import { prepareCrypto } from "../../validator/driver/chain/open-ledger.ts";
import { isAuthentic } from "../../validator/driver/mempool/batches/message-signatures.ts";
import { StorageFaultError } from "../../validator/storage/storage-errors.ts";
import type { Store } from "../../validator/storage/types.ts";
import { isStoreFault } from "../archiver/blobs.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { type ArchiveView, findArchiveViews, readArchivedHandovers, readRangesAbove } from "./archived-blocks.ts";
import { type RunOptions, toFailedOutcome } from "./backup-run.ts";
import { type ReachedState, trackCertifiedRoots } from "./certified-roots.ts";
import { withScratchVolume } from "./restore-rehearsal.ts";
import { listCheckpoints } from "./retention.ts";
import { type OpenedManifest, openManifest, verifyStoredCheckpoint } from "./verify.ts";

export interface ReplayOptions extends Pick<RunOptions, "config" | "store" | "signal"> {
  /** The destinations of the chain's archive; none if it has none. */
  readonly archives: readonly ObjectStore[];
  readonly onHeight?: (height: number, last: number) => void;
}

/** A ledger, and the volume that has its remembered ids. */
export interface ScratchState {
  readonly ledger: SettlementLedger;
  readonly volume: Store;
}

function withCheckpoint<T>(
  { config, store }: ReplayOptions,
  opened: OpenedManifest,
  work: (state: ScratchState) => Promise<T>,
): Promise<T | Failure> {
  return withScratchVolume(join(config.scratch, "restore"), async (volume) => {
    const verified = await verifyStoredCheckpoint(store, opened, volume);
    return verified.kind === "failed" ? verified : work({ ledger: verified.ledger, volume });
  });
}

/**
 * Returns a function that executes one archived block. The archive has neither the block's batches nor its repeated
 * messages. The state root depends on neither, so each message is executed in a batch of its own.
 */
function createBlockExecutor({ ledger, volume: { ids } }: ScratchState) {
  let time = 0;
  const view = createChainView(
    () => ledger,
    () => time,
  );
  return async (block: Block, messages: readonly PaymentMessage[] = []): Promise<void> => {
    ids.setWindow(ledger.state.duplicateWindow);
    if (ids.needsFlush) await ids.flush().then(ids.merge);
    await prepareCrypto(block);
    ({ time } = block.header);
    ledger.begin(block);
    for (const message of messages) {
      const batch = buildBatch(message.header.zone, [message], [messageHash(message.bytes, sha256)]);
      runToCompletion(ledger.apply(batch, (i) => isAuthentic({ batch, authenticUnder: [] }, i, view, time)));
    }
    ledger.end();
  };
}

/**
 * Executes the blocks up to `end`, or as many as are good. Returns the newest certified state, which may be below the
 * ledger's, and a sentence if something was wrong with the blocks above it. `isUnavailable`: the store failed a request.
 */
async function executeArchive(options: ReplayOptions, state: ScratchState, archive: ArchiveView, end: number) {
  const { ledger } = state;
  const execute = createBlockExecutor(state);
  const roots = trackCertifiedRoots(ledger);
  /** By the height of its root, the last header of each range: the only one whose certificate the archiver has checked. */
  const awaited = new Map<number, FinalBlock>();
  async function executeAll(): Promise<string | undefined> {
    let forgery: string | undefined;
    roots.offer(await readArchivedHandovers(archive));
    for await (const { last, blocks, messages } of readRangesAbove(archive, ledger.executed.height)) {
      options.signal.throwIfAborted();
      for (const final of blocks) {
        const { height, rootHeight } = final.block.header;
        // The headers after a range may pass the end while later ranges still have blocks below it.
        if (rootHeight > end && ledger.executed.height === end) return undefined;
        const mismatch = roots.compare(final);
        if (mismatch) return mismatch;
        if (height !== ledger.executed.height + 1 || height > Math.min(last, end)) continue;
        await execute(final.block, messages.get(height));
        roots.executed();
        const early = awaited.get(height);
        if (early) roots.compare(early);
        awaited.delete(height);
      }
      const { rootHeight } = blocks.at(-1)!.block.header;
      if (rootHeight > last) awaited.set(rootHeight, blocks.at(-1)!);
      const { certified, sawForgery } = roots.verify();
      if (certified.height === end) return undefined;
      // One validator can give the archiver such a certificate, and any later good one proves the same blocks.
      if (sawForgery) forgery = "a certificate in the archive is not signed by a quorum";
      options.onHeight?.(ledger.executed.height, end);
    }
    return forgery;
  }
  let isUnavailable = false;
  const fault = await executeAll().catch((error: Error) => {
    if (error instanceof StorageFaultError || options.signal.aborted) throw error;
    isUnavailable = error instanceof StoreError;
    // Forged blocks and catalogs can break any assumption of the code that reads them.
    return isStoreFault(error)
      ? error.message
      : `the archive's block ${ledger.executed.height + 1} cannot be executed: ${error.message}`;
  });
  return { kind: "executed", certified: roots.verify().certified, fault, isUnavailable } as const;
}

/** Opens the configured manifest, or else the store's newest that is not above `height`. */
async function openStart({ config, store }: ReplayOptions, height: number): Promise<OpenedManifest | Failure> {
  const { chainId, manifest, manifestDigest } = config;
  if (manifest === undefined) {
    let newest: OpenedManifest | undefined;
    for await (const each of listCheckpoints(store, chainId))
      if (each.kind === "checkpoint" && each.manifest.height <= height) newest = { ...each, kind: "opened" };
    return newest ?? failed("NotFound", `${store.name} has no checkpoint of this chain that is early enough`);
  }
  const named = await openManifest(store, manifest, { chainId, digest: manifestDigest });
  // Without versions, another run for the same height replaces the manifest by one that proves the same state.
  const isReplaced = named.kind === "failed" && named.reason === "Corrupted";
  const opened = isReplaced ? await openManifest(store, manifest, { chainId }) : named;
  if (opened.kind === "failed" || opened.manifest.height <= height) return opened;
  return failed("NotFound", `the checkpoint is of height ${opened.manifest.height}: name one up to height ${height}`);
}

/**
 * The command `replay`: finds the newest certified state that the archives lead to, up to the configured height. Fails
 * if there is none, or if one cannot be read and so may reach further than the others: neither a wrong prefix nor an
 * outage must undo the payments that an archive holds.
 */
export async function findRestorePoint(options: ReplayOptions): Promise<RunOutcome> {
  const { chainId, height } = options.config;
  const limit = height === 0 ? Number.POSITIVE_INFINITY : height;
  const opened = await openStart(options, limit);
  if (opened.kind === "failed") return toFailedOutcome(opened);
  const start = await withCheckpoint(options, opened, async ({ ledger }) => trackCertifiedRoots(ledger).verify());
  if ("kind" in start) return toFailedOutcome(start);
  const { views, problems, unavailable } = await findArchiveViews(options.archives, chainId);
  let best: ReachedState = start.certified;
  for (const view of views) {
    const end = Math.min(limit, view.head.height);
    if (end <= best.height) break;
    const result = await withCheckpoint(options, opened, (state) => executeArchive(options, state, view, end));
    if (result.kind === "failed") return toFailedOutcome(result);
    const { certified, fault, isUnavailable } = result;
    if (isUnavailable) unavailable.add(view.store);
    if (certified.height > best.height) best = certified;
    // A chosen height may be one whose root no header names. That is no fault of the archive.
    const isUncertified = end < limit && certified.height < end;
    const reason = fault ?? (isUncertified ? "no certificate in the archive proves a later state" : undefined);
    if (reason) problems.unshift(`the replay of ${view.store.name} stops after block ${certified.height}: ${reason}`);
  }
  if (options.archives.length > 0 && best.height < limit && (views.length === 0 || unavailable.size > 0)) {
    const choice = `To give up all blocks after ${best.height}, ask for that height (spec.restoreFrom.height)`;
    const reason = unavailable.size > 0 ? "StoreUnavailable" : "NotFound";
    return toFailedOutcome(failed(reason, `an archive cannot be read to its end. ${choice}. ${problems.join("; ")}`));
  }
  const archiveHeight = views[0]?.head.height ?? 0;
  if (views.length > 0 && archiveHeight < best.height)
    problems.push(`the archive ends at block ${archiveHeight}, before the checkpoint, and will not be continued`);
  const { root: stateRoot, ...position } = best;
  const heights = { checkpointHeight: opened.manifest.height, archiveHeight };
  return { reached: { chainId, ...position, stateRoot, ...heights, problems: problems.join("; ") } };
}

/**
 * Runs the work on the state that a restore's genesis names: the checkpoint's, or one that an archive leads to. Its
 * root is all the proof that this needs, because governance signs the genesis.
 */
export async function withRestoredState(
  options: ReplayOptions,
  { height, stateRoot }: { readonly height: number; readonly stateRoot: string },
  work: (state: ScratchState) => Promise<RunOutcome>,
): Promise<RunOutcome> {
  const opened = await openStart(options, height);
  if (opened.kind === "failed") return toFailedOutcome(opened);
  const isBelow = opened.manifest.height < height;
  const { views, problems } = await findArchiveViews(isBelow ? options.archives : [], options.config.chainId);
  const lacking = [`the checkpoint is of height ${opened.manifest.height}, and no archive reaches ${height}`];
  let failure = failed("Stale", [...lacking, ...problems].join("; "));
  for (const view of isBelow ? views.filter(({ head }) => head.height >= height) : [undefined]) {
    const result = await withCheckpoint(options, opened, async (state) => {
      const fault = view && (await executeArchive(options, state, view, height)).fault;
      const { executed } = state.ledger;
      // A fault above the wanted state does not matter.
      if (executed.height === height && executed.root === stateRoot)
        return { kind: "done", outcome: await work(state) } as const;
      if (fault) return failed("Corrupted", `the replay does not reach height ${height}: ${fault}`);
      const found = `the state is of height ${executed.height} and root ${executed.root}`;
      return failed("Forged", `${found}, not what the statement names`);
    });
    if (result.kind === "done") return result.outcome;
    failure = result;
  }
  return toFailedOutcome(failure);
}
