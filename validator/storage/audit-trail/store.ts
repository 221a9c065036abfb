/**
 * Keeps the audit trail on the volume (docs/operations/audit.md). Records become durable in the same commits as the
 * validator's own log, so no vote waits for a second sync. The trail's files are written from them afterwards, off the
 * voting path. After a crash the log has whatever the files lack.
 */

import { createMutex } from "../../../lib/async/mutex.ts";
import type { WrappingKey } from "../../../lib/keys/wrapping.ts";
import {
  appendEntries,
  encodeHead,
  type Head,
  publishTrail,
  sizeOf,
  type TrailFile,
} from "../../../protocol/audit/trail/builder.ts";
import { countEntries, encodeEntryBundle } from "../../../protocol/audit/trail/entry-bundle.ts";
import {
  type AuditAction,
  type AuditRecord,
  createActionRecord,
  encodeRecord,
  timeOf,
} from "../../../protocol/audit/trail/record.ts";
import { type NoteSigner, verifierKey } from "../../../protocol/audit/trail/signed-checkpoint.ts";
import { tileWidth } from "../../../protocol/audit/trail/tiled-merkle-tree.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { digest, type TrailHead } from "../../../protocol/consensus/types.ts";
import type { Disk } from "../disk-interface.ts";
import { replaceFile } from "../file-helpers.ts";
import {
  type ArchiveCursor,
  type ExportedFile,
  exportEndedTrails,
  exportTrailFiles,
  writeArchiveCursor,
} from "./export.ts";
import {
  foldersOf,
  removeBundlesBelow,
  removeFolder,
  removeTrail,
  secretFileMode,
  sizeOfBundles,
  writeTrailFile,
} from "./files.ts";
import { type Archiver, createTrailReaders, type TrailReaders } from "./readers.ts";

export interface TrailOptions {
  /** Name of the trail: chain and seat. */
  readonly origin: string;
  readonly signer: NoteSigner;
  /**
   * HPKE public key (base64) to which the trail's first key is encrypted. Without one the first key stays beside the trail,
   * under `wrappingKey`. Another key than before begins another trail.
   */
  readonly auditorKey: string | undefined;
  readonly wrappingKey: WrappingKey;
  /** Wraps the key for the next seals. It must outlast rotations of `wrappingKey`. */
  readonly headKey: WrappingKey;
  /** Largest size of the trail on the volume. The oldest bundles go first. */
  readonly bytes: number;
  /** Returns whether there is an archiver. What it lacks is then kept up to `unarchivedQuotaFactor` times `bytes`. */
  readonly isArchived?: () => boolean;
  /** Returns ms since the Unix epoch. */
  readonly now: () => number;
  readonly random: (bytes: number) => Uint8Array;
}

export interface AuditTrail {
  /** Logs a record. Durable with the next commit of the log. */
  logRecord(record: AuditRecord): void;
  /** Returns the entries added since the last call, for the log: the number of the first, and a bundle. */
  drainPending(): { readonly first: number; readonly bundle: Uint8Array } | undefined;
  /** Adds entries that are durable in the log. Repeating them after a restart changes nothing. */
  onDurable(first: number, bundle: Uint8Array): void;
  /** Makes everything in the log durable in the trail's own files, and signs it. Rejects with the disk's error. */
  publish(): Promise<void>;
  /**
   * Returns the files that an archive lacks, trail by trail: the full files, then those that the last one, a signed
   * checkpoint, needs. `by`: the archivers for which this read counts. Rejects with the disk's error.
   */
  read(known: ArchiveCursor, by?: readonly Archiver[]): AsyncIterable<ExportedFile>;
  readonly readers: Omit<TrailReaders, "record">;
  /** The head signed and made durable last since the trail was opened, which the chain can anchor. */
  readonly head: TrailHead | undefined;
  readonly status: {
    /** Size of the trail's files. */
    readonly bytes: number;
    /** Bytes of the files that became full since the trail was opened. */
    readonly written: number;
    /** Approximate bytes of this trail that no archive has. */
    readonly unarchived: number;
    /** Whether an archive is expected, or has ever read the volume's trails. */
    readonly archiveSeen: boolean;
    /** Size from which records are dropped although no archive has them. */
    readonly limit: number;
    /** Number of entries dropped for space since the trail was opened. */
    readonly dropped: number;
  };
}

const unarchivedQuotaFactor = 2;

/** Maximum size of entries buffered while the log accepts nothing. Further records are only counted. */
const maxPendingBytes = 16 << 20;

/** Buffers entries that are not in the log yet. */
function createPendingBuffer(now: TrailOptions["now"]) {
  let entries: Uint8Array[] = [];
  let bytes = 0;
  let uncounted = 0;

  function logRecord(record: AuditRecord): void {
    if (bytes > maxPendingBytes) {
      uncounted += 1;
      return;
    }
    if (uncounted > 0) {
      const count = uncounted;
      uncounted = 0;
      logAction({ act: "records-missing", count, reason: "the volume took nothing" });
    }
    for (const entry of encodeRecord(record)) {
      entries.push(entry);
      bytes += entry.length;
    }
  }

  const logAction = (act: AuditAction) => logRecord(createActionRecord(now(), "", act));

  return {
    logRecord,
    logAction,
    get count() {
      return entries.length;
    },
    drain(): readonly Uint8Array[] {
      const taken = entries;
      entries = [];
      bytes = 0;
      return taken;
    },
  };
}

/** What other trails of the volume, and the archive, mean for a trail. */
export interface RetentionState {
  /** First bundle that the archive lacks; undefined if there is no archive. */
  readonly firstUnarchived: number | undefined;
  /** Undamaged earlier trails with the size of their files, the oldest first. */
  readonly earlier: readonly { readonly name: string; readonly bytes: number }[];
}

export function createTrail(
  disk: Disk,
  folder: string,
  { trail, given, lowest, bytes, firstUnarchived, earlier }: Head & RetentionState,
  { origin, signer, now, bytes: quota, isArchived, headKey }: TrailOptions,
): AuditTrail & { logAction(act: AuditAction): void } {
  const waiting = createPendingBuffer(now);
  const { logRecord, logAction } = waiting;
  let taken = given;
  /** Full files that are not written yet. */
  const unwritten: TrailFile[] = [];
  let writing: Promise<void> | undefined;
  /** Paths of the open tiles' files, as last published. */
  let published: readonly string[] = publishTrail(trail, origin, signer).open.map(({ path }) => path);
  /** Files that became full since then. Their partly filled versions are removed. */
  let full: string[] = [];
  /** Starts at 0, so that each process publishes once: the last one may have died between head and checkpoint. */
  let publishedGiven = 0;
  /** Bundles below `below` and the trail `ended` go once this is recorded, after `once` entries were given. */
  let pendingRemoval: { readonly below: number; readonly ended?: string; readonly once: number } | undefined;
  let dropped = 0;
  const readers = createTrailReaders(now);
  const limit = () => (isArchived?.() ? unarchivedQuotaFactor * quota : quota);
  let written = 0;
  const directory = folder.slice(0, folder.lastIndexOf("/"));
  const name = folder.slice(folder.lastIndexOf("/") + 1);
  let signed: TrailHead | undefined;

  function drainPending() {
    const first = taken;
    const entries = waiting.drain();
    taken += entries.length;
    return entries.length === 0 ? undefined : { first, bundle: encodeEntryBundle(entries) };
  }

  function onDurable(first: number, bundle: Uint8Array): void {
    // The first trail, and one after a damaged one, have no entry numbers yet.
    if (given === 0) given = first;
    const entries = bundle.subarray(countEntries(bundle, given - first).end);
    if (entries.length === 0) return;
    // The log dropped entries, or the validator ran without a trail. After a restart the result is the same.
    const count = first - given;
    const gap = { act: "records-missing", count, reason: "the log lost them" };
    if (count > 0) add(encodeEntryBundle(encodeRecord(createActionRecord(timeOf(entries.subarray(2)), "", gap))));
    add(entries);
    given = Math.max(given, first) + countEntries(entries).count;
    taken = Math.max(taken, given);
    if (unwritten.length > 0) write().catch(() => {});
  }

  function add(entries: Uint8Array): void {
    const grown = appendEntries(trail, entries);
    trail = grown.trail;
    unwritten.push(...grown.files);
  }

  /** Writes the full files. Files that fail stay queued for the next publication. */
  function write(): Promise<void> {
    writing ??= (async () => {
      for (let next = unwritten[0]; next; next = unwritten[0]) {
        await writeTrailFile(disk, folder, next);
        bytes += next.bytes.length;
        written += next.bytes.length;
        full.push(next.path);
        unwritten.shift();
      }
    })().finally(() => {
      writing = undefined;
    });
    return writing;
  }

  async function publishAll(): Promise<void> {
    while (unwritten.length > 0) await write();
    if (given === publishedGiven || sizeOf(trail) === 0) return;
    await applyRemoval();
    const head = { trail, given, lowest, bytes };
    const { open, checkpoint, size, root } = publishTrail(trail, origin, signer);
    const closed = [...full];
    for (const file of open) if (!published.includes(file.path)) await writeTrailFile(disk, folder, file);
    const paths = open.map(({ path }) => path);
    for (const path of foldersOf([...closed, ...paths])) await disk.syncDirectory(`${folder}/${path}`);
    await replaceFile(disk, `${folder}/head`, [encodeHead(head, headKey)], secretFileMode);
    await replaceFile(disk, `${folder}/checkpoint`, [checkpoint]);
    const former = published.filter((path) => !paths.includes(path));
    published = paths;
    publishedGiven = head.given;
    signed = { trail: Number(name), size, root: digest(toHex(root)) };
    for (const path of closed) await removeFolder(disk, `${folder}/${path}.p`);
    full = full.slice(closed.length);
    for (const path of former) if (await disk.exists(`${folder}/${path}`)) await disk.remove(`${folder}/${path}`);
    await removeBundlesBelow(disk, folder, lowest);
    enforceQuota();
  }

  /** Applies a removal that this publication records: the head changes with it, the files go afterwards. */
  async function applyRemoval(): Promise<void> {
    if (!pendingRemoval || given < pendingRemoval.once) return;
    const { below, ended } = pendingRemoval;
    if (ended !== undefined) await removeTrail(disk, `${directory}/${ended}`);
    earlier = earlier.filter((each) => each.name !== ended);
    // The bundles are counted first, because `bytes` changes during the wait.
    const gone = await sizeOfBundles(disk, folder, lowest, below);
    bytes -= gone;
    lowest = below;
    pendingRemoval = undefined;
  }

  /** Removes the oldest bundles in two steps: the trail records the removal, and publishes it before the files go. */
  function enforceQuota(): void {
    const kept = trail.bundles - lowest;
    if (pendingRemoval) return;
    const archived = (firstUnarchived ?? 0) - lowest;
    const maxBytes = archived > 0 ? quota : limit();
    const [oldest, ...later] = earlier;
    if (oldest && later.reduce((sum, each) => sum + each.bytes, bytes) > maxBytes) {
      logAction({ act: "trail-removed", trail: oldest.name });
      pendingRemoval = { below: lowest, ended: oldest.name, once: taken + waiting.count };
      return;
    }
    if (bytes <= maxBytes || kept < 2) return;
    // A tenth more than necessary is removed, so that one record covers many bundles.
    const count = Math.min(
      kept - 1,
      isArchived?.() && archived > 0 ? archived : kept,
      Math.ceil(((bytes - 0.9 * maxBytes) * kept) / bytes),
    );
    const below = lowest + count;
    logAction({ act: "trail-dropped", below, verifier: verifierKey(origin, signer.publicKey) });
    pendingRemoval = { below, once: taken + waiting.count };
    dropped += count * tileWidth;
  }

  async function* read(known: ArchiveCursor, by: readonly Archiver[] = []): AsyncGenerator<ExportedFile> {
    // A trail that was never published is begun again after a crash, which would contradict the archive.
    if (published.length === 0) await publishNext();
    yield* exportEndedTrails(disk, directory, known, name);
    if (published.length === 0) return;
    while (unwritten.length > 0) await write();
    const { bundles } = trail;
    const startedAt = now();
    const from = known.trail === name ? known.from : 0;
    await advanceCursor(from);
    yield* exportTrailFiles(disk, folder, { from, kept: lowest }, { bundles, ...publishTrail(trail, origin, signer) });
    // What was sent may not be durable yet. An archiver confirms it with its next call.
    if (!isArchived?.()) await advanceCursor(bundles);
    for (const archiver of by) readers.record(archiver, startedAt);
  }

  async function advanceCursor(from: number): Promise<void> {
    if (from === firstUnarchived) return;
    firstUnarchived = from;
    // A full disk must not keep the archive from reading.
    await writeArchiveCursor(disk, directory, { trail: name, from }).catch(() => {});
  }

  const publishMutex = createMutex();
  const publishNext = () => publishMutex(publishAll);
  return {
    logRecord,
    logAction,
    drainPending,
    onDurable,
    read,
    readers,
    publish: publishNext,
    get head() {
      return signed;
    },
    get status() {
      const lacking = trail.bundles - Math.max(lowest, firstUnarchived ?? 0);
      const unarchived = (bytes * lacking) / Math.max(1, trail.bundles - lowest);
      return {
        bytes,
        written,
        unarchived,
        archiveSeen: firstUnarchived !== undefined || limit() > quota,
        limit: limit(),
        dropped,
      };
    },
  };
}
