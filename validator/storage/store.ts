/** Opens and manages a validator's volume: log, contents in memory, checkpoints, remembered ids, vault. */

import { randomBytes } from "node:crypto";
import { createMutex } from "../../lib/async/mutex.ts";
import { anySize, type MayRead } from "../../lib/async/read-ahead.ts";
import type { Vault } from "../../lib/keys/vault.ts";
import { publicWrappingKeys, type WrappingKeys } from "../../lib/keys/wrapping.ts";
import { encodeCertificate } from "../../protocol/codec/certificate.ts";
import { type Block, type Digest, type Height, height as toHeight } from "../../protocol/consensus/types.ts";
import { openTrail } from "./audit-trail/open.ts";
import type { AuditTrail, TrailOptions } from "./audit-trail/store.ts";
import { type CheckpointStore, openCheckpoints } from "./checkpoint-store.ts";
import type { Disk } from "./disk-interface.ts";
import { type ArchiveProgress, openArchiveProgress } from "./history/archive-progress.ts";
import { type History, openHistory } from "./history/block-store.ts";
import { type Handovers, openHandovers } from "./history/epoch-handover-store.ts";
import { openRetainedPayloads } from "./history/retained-payload-store.ts";
import { createSealFiles, type SealFiles } from "./history/seal-files.ts";
import { findOutdated, markOutdated, markVoting } from "./identity-key-store.ts";
import { keyFiles } from "./key-files.ts";
import { archiveSettledBlocks, compactLog } from "./log/compaction.ts";
import { createLogIndex, type LogIndex } from "./log/log-index.ts";
import { createPendingWrites } from "./log/pending-writes.ts";
import {
  batchPrefix,
  decodeRecord,
  encodeAuditEntries,
  encodeEntry,
  outcomePrefix,
  parseFirstAuditEntry,
  privatePrefix,
  readBlock,
  readCertificate,
  recordKind,
  writeBlock,
} from "./log/record-codec.ts";
import { segmentPath } from "./log/scan.ts";
import { type Log, openLog } from "./log/segmented-log.ts";
import { openVault } from "./private-payload-encryption.ts";
import {
  type DurableRememberedIds,
  openRememberedIds,
  type RememberedIdsOptions,
} from "./remembered-ids/remembered-ids.ts";
import { openReplayStarts } from "./replay-start-store.ts";
import { createScrubber, type Scrubber } from "./scrubber.ts";
import {
  asStorageFault,
  corruptionOf,
  rethrowAsFault,
  type StorageFault,
  StorageFaultError,
} from "./storage-errors.ts";
import type { ReplayStarts, Store } from "./types.ts";
import { reserveBytes } from "./volume-reserve.ts";

export interface StoreOptions extends Omit<RememberedIdsOptions, "random"> {
  /** Size at which a log segment is closed, bytes. Default 64 MiB. */
  readonly segmentBytes?: number;
  /** Space that must be free to begin a segment, bytes. Default twice a segment. */
  readonly minFreeBytes?: number;
  /** Number of blocks for which a batch in no final block is kept. Default 1024. */
  readonly batchGrace?: number;
  /** Largest size of settled blocks kept after the log dropped them, bytes. Default: half of what the log leaves. */
  readonly historyBytes?: number | undefined;
  /** True if history and audit trail are kept for an archiver even before its first report. */
  readonly isArchived?: boolean | undefined;
  /** Absent if no audit trail is kept. */
  readonly trail?: Omit<TrailOptions, "random" | "wrappingKey" | "headKey"> | undefined;
  /** They wrap the keys of private payloads and audit trails. Default: a key that protects nothing. */
  readonly wrapping?: WrappingKeys;
  /** Returns secret random bytes. The simulator draws them from its seed. Default: the system's. */
  readonly random?: (bytes: number) => Uint8Array;
}

const defaultSegmentBytes = 64 << 20;
/** Pruned blocks after which a segment is closed although it is not full. The index in memory has a row for each. */
const maxPrunedBlocks = 2_048;

export type StoreOpening =
  { readonly kind: "ok"; readonly store: Store } | { readonly kind: "fault"; readonly fault: StorageFault };

/**
 * Reads the whole volume and verifies its checksums, of old remembered ids only those of their index. A fault other than
 * `locked` means that the identity of this volume must not sign again.
 */
export async function openStore(disk: Disk, directory: string, options: StoreOptions = {}): Promise<StoreOpening> {
  try {
    return { kind: "ok", store: await open(disk, directory, options) };
  } catch (error) {
    return { kind: "fault", fault: asStorageFault(error, directory).fault };
  }
}

async function open(disk: Disk, directory: string, options: StoreOptions): Promise<Store> {
  const random = options.random ?? ((bytes: number) => randomBytes(bytes));
  const { segmentBytes = defaultSegmentBytes, wrapping = publicWrappingKeys } = options;
  const logDirectory = `${directory}/log`;
  const markerPath = `${directory}/boot`;
  for (const folder of ["log", "checkpoints", "ids", "retained", "replay"])
    await disk.makeDirectory(`${directory}/${folder}`);
  await disk.syncDirectory(directory);
  const outdated = await findOutdated(disk, directory);
  if (outdated) throw new StorageFaultError(outdated);

  const fresh = !(await disk.exists(markerPath)) && (await disk.list(logDirectory)).length === 0;
  const { vault, headKey } = await openVault(disk, directory, { fresh, random, wrapping });
  const minFreeBytes = options.minFreeBytes ?? 2 * segmentBytes;

  const archive = await openArchiveProgress(disk, `${directory}/archive.json`, options.isArchived === true);
  const history = await openHistory(disk, `${directory}/history`, { bytes: options.historyBytes, archive });
  const trail =
    options.trail &&
    (await openTrail(disk, `${directory}/audit`, {
      ...options.trail,
      wrappingKey: wrapping[0],
      headKey,
      random,
      isArchived: () => Number.isFinite(archive.height),
    }));
  const contents = createLogIndex();
  const { onCorrupt = () => {} } = options;
  const opening = await openLog(
    disk,
    logDirectory,
    { segmentBytes, minFreeBytes, random, markerPath, reclaimSpace: history.reclaimSpace, onCorrupt },
    (record, segment) => {
      const decoded = decodeRecord(record.kind, record.payload);
      if (decoded === undefined) {
        const path = segmentPath(logDirectory, segment);
        const message = "a record of an unknown shape";
        throw new StorageFaultError({ kind: "corrupt", path, offset: record.offset, message });
      }
      const audited = decoded.kind === "private" ? parseFirstAuditEntry(decoded.message) : undefined;
      if (audited !== undefined) return trail?.onDurable(audited, Buffer.from(record.payload.subarray(privatePrefix)));
      contents.add(decoded, { segment, offset: record.offset, length: record.payload.length });
    },
  );
  if (opening.kind === "fault") throw new StorageFaultError(opening.fault);
  contents.finishScan();
  if (await disk.exists(`${directory}/${keyFiles.bls}`)) await markVoting(disk, directory);

  const ids = await openRememberedIds(disk, `${directory}/ids`, { ...options, random });
  const checkpoints = await openCheckpoints(disk, `${directory}/checkpoints`, ids, opening.log, onCorrupt);
  const handovers = await openHandovers(disk, `${directory}/handovers`);
  // The process ended between saving a peer's checkpoint and calling its block final (`checkpoint-sync.ts`).
  const late = checkpoints.recovered && contents.lateFinal(checkpoints.recovered.height);
  if (late)
    await opening.log.commit([encodeEntry(late, contents.finalHeight)], ([place]) => contents.add(late, place!));
  return createStore({
    directory,
    log: opening.log,
    checkpoints,
    contents,
    history,
    ids,
    handovers,
    scrubber: createScrubber(
      disk,
      [opening.log.scrubList, checkpoints.scrubList, ids.scrubList],
      opening.log.reportDamage,
    ),
    seals: createSealFiles(disk, directory),
    markOutdated: (reason) => markOutdated(disk, directory, reason),
    vault,
    retained: await openRetainedPayloads(disk, `${directory}/retained`, vault),
    replayStarts: await openReplayStarts(disk, `${directory}/replay`),
    archive,
    trail,
    grace: options.batchGrace ?? 1024,
    minReserveBytes: minFreeBytes + 2 * segmentBytes,
  });
}

interface Parts {
  readonly directory: string;
  readonly log: Log;
  readonly checkpoints: CheckpointStore;
  readonly contents: LogIndex;
  readonly history: History;
  readonly ids: DurableRememberedIds;
  readonly handovers: Handovers;
  readonly scrubber: Scrubber;
  readonly seals: SealFiles;
  readonly markOutdated: Store["retire"];
  readonly vault: Vault;
  readonly retained: Store["retained"];
  readonly replayStarts: ReplayStarts;
  readonly archive: ArchiveProgress;
  readonly trail: AuditTrail | undefined;
  readonly grace: number;
  readonly minReserveBytes: number;
}

function spaceOf({ log, history, ids, minReserveBytes }: Parts): Store["space"] {
  const use = {
    historyCapacity: history.capacityBytes,
    logBytes: log.bytes,
    ids: ids.size,
    idCapacity: ids.capacity,
    minBytes: minReserveBytes,
  };
  return { log: log.bytes, left: history.capacityBytes - history.unarchivedBytes, reserve: reserveBytes(use) };
}

function createStore(parts: Parts): Store {
  const { directory, log, checkpoints, contents, history, ids, handovers, vault, trail } = parts;
  const pendingWrites = createPendingWrites(contents, vault, parts.grace);
  const pruneMutex = createMutex();
  /** The log's newest segment has no payloads of blocks up to this height. */
  let cleanUpTo = 0;

  /** Adds the trail's pending entries to the next commit, before its own records. */
  function bufferAuditEntries(): void {
    const audited = trail?.drainPending();
    if (!trail || !audited) return;
    const { first, bundle } = audited;
    log.buffer([encodeAuditEntries(first, bundle, contents.finalHeight)], () => trail.onDurable(first, bundle));
  }

  async function block(hash: Digest): Promise<Block | undefined> {
    const pending = pendingWrites.block(hash);
    if (pending) return pending;
    const location = contents.blockAt(hash);
    if (location === undefined) return undefined;
    return readBlock(await log.read(location, recordKind.block));
  }

  async function readArchivedBlock(at: Height, mayRead: MayRead): ReturnType<Store["finalBlock"]> {
    const kept = await history.block(at, mayRead);
    const block = kept && readBlock(kept.block);
    const finalization = kept && readCertificate(kept.finalization);
    return block && finalization && { block, finalization };
  }

  async function prune(belowHeight: Height, waiting: Iterable<Digest>): Promise<void> {
    // Blocks from the newest checkpoint on are needed, because a restart executes them again.
    const below = Math.min(belowHeight, checkpoints.lowestNeeded);
    await trail?.publish().catch(rethrowAsFault(directory));
    try {
      await archiveSettledBlocks(log, contents, history, below);
      await compactLog(log, contents, below, parts.grace, waiting);
    } catch (error) {
      // The log has reported it. It grows until the seat has a successor, and votes need not stop for that.
      if (corruptionOf(error)) return;
      throw error;
    }
    // Small blocks take hours to fill a segment, and none of them is dropped until it is closed.
    const oldest = toHeight(Math.max(0, below - maxPrunedBlocks));
    if (contents.finalAt(oldest)?.location.segment === log.newest) log.endSegment();
    if (parts.archive.dropUpTo <= cleanUpTo) return;
    // A quiet chain may take days to fill the segment with erased payloads.
    log.endSegment();
    cleanUpTo = Math.max(0, below - parts.grace - 1);
  }

  return {
    trail,
    recovered: { ...contents.recovered(), checkpoint: checkpoints.recovered },
    ids,
    seals: parts.seals,
    handovers: handovers.all,
    saveHandover: (epoch, bytes) => handovers.save(epoch, bytes).catch(rethrowAsFault(directory)),
    stageIds: () => ids.staged,
    retire: (reason) => parts.markOutdated(reason).catch(rethrowAsFault(directory)),
    persist: async (entries) => {
      bufferAuditEntries();
      const { records, onDurable, end } = pendingWrites.prepare(entries);
      try {
        await log.commit(records, onDurable);
      } finally {
        end();
      }
    },
    probe: () => log.probe(),
    checkVolume: () => log.check(),
    // A volume that is gone as a whole is not corrupt.
    scrub: async (pause) => (log.check() ? [] : parts.scrubber.round(pause)),
    keep: (entry) => {
      const { records, onDurable } = pendingWrites.prepare([entry]);
      if (records.length > 0) log.buffer(records, onDurable);
    },
    hasBatch: (digest) => contents.batchAt(digest) !== undefined,
    hasPrivate: (message) => contents.privateAt(message) !== undefined,
    batch: async (digest, of, mayRead = anySize) => {
      const location = contents.batchAt(digest);
      if (location === undefined) return of && history.part(of, digest, mayRead);
      if (!mayRead(location.length)) return undefined;
      return (await log.read(location, recordKind.batch)).subarray(batchPrefix);
    },
    privatePayload: async (message, of, mayRead = anySize) => {
      const location = contents.privateAt(message);
      if (location === undefined) {
        const kept = of && (await history.part(of, message, mayRead));
        return kept && vault.open(message, kept);
      }
      if (!mayRead(location.length)) return undefined;
      const sealed = (await log.read(location, recordKind.private)).subarray(privatePrefix);
      const content = vault.open(message, sealed);
      if (content !== undefined) return content;
      const path = segmentPath(`${directory}/log`, location.segment);
      const problem = "a private payload was not sealed here";
      throw new StorageFaultError({ kind: "corrupt", path, offset: location.offset, message: problem });
    },
    block,
    outcome: async (at, mayRead = anySize) => {
      const pending = pendingWrites.outcome(at);
      if (pending) return pending;
      const location = contents.outcomeAt(at);
      if (location === undefined) return (await history.block(at, mayRead))?.outcome;
      if (!mayRead(location.length)) return undefined;
      return (await log.read(location, recordKind.outcome)).subarray(outcomePrefix);
    },
    finalBlock: async (at, mayRead = anySize) => {
      const pending = pendingWrites.final(at);
      if (pending) {
        const held = await block(pending.hash);
        return held && { block: held, finalization: pending.finalization };
      }
      const final = contents.finalAt(at);
      if (final === undefined) return readArchivedBlock(at, mayRead);
      const record = decodeRecord(recordKind.final, await log.read(final.location, recordKind.final));
      const held = await block(final.hash);
      return record?.kind === "final" && held ? { block: held, finalization: record.finalization } : undefined;
    },
    get lowestHeight() {
      return contents.lowestHeight || pendingWrites.lowest;
    },
    get space() {
      return spaceOf(parts);
    },
    history,
    retained: parts.retained,
    replayStarts: parts.replayStarts,
    archive: parts.archive,
    reportArchive: (report) => parts.archive.record(report).finally(() => pruneMutex(history.trim)),
    backfill: ({ block: past, finalization, outcome, batches, privates }) => {
      async function* parts() {
        for (const { digest, bytes } of batches) yield { name: digest, bytes };
        for (const { message, content } of privates) yield { name: message, bytes: vault.seal(message, content) };
      }
      const bytes = { block: writeBlock(past), finalization: encodeCertificate(finalization), outcome };
      return history.add({ height: past.header.height, ...bytes }, parts(), -1);
    },
    saveCheckpoint: checkpoints.save,
    holdCheckpoint: checkpoints.hold,
    prune: (belowHeight, waiting = []) => pruneMutex(() => prune(belowHeight, waiting)),
    close: async () => {
      const writers = [checkpoints.idle(), parts.replayStarts.idle(), pruneMutex(async () => {})];
      await Promise.allSettled([...writers, parts.scrubber.close()]);
      bufferAuditEntries();
      if (trail)
        await log
          .commit([], () => {})
          .then(trail.publish)
          .catch(() => {});
      await log.close();
      await history.close();
      await ids.close();
    },
  };
}
