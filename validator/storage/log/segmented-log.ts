/**
 * The segmented log: commits groups to the newest segment, reads records by location, and drops segments from the
 * oldest end. `framing.ts` defines the bytes, `record-codec.ts` the meaning of records.
 */
import type { Disk } from "../disk-interface.ts";
import type { ScrubList } from "../scrubber.ts";
import { asStorageFault, type StorageFault, type StorageFaultError } from "../storage-errors.ts";
import { type Record, recordBytes, type ScannedRecord } from "./framing.ts";
import { closeSegment, readAll } from "./reads.ts";
import { type ScannedLog, scanLog } from "./scan.ts";
import { scrubbedSegment } from "./verify.ts";
import { createLogWriter, type Location, type LogOptions } from "./writer.ts";

export interface Log {
  /** Number of this opening, from 1. */
  readonly boot: number;
  readonly lowest: number;
  readonly newest: number;
  /** Size of all segments. */
  readonly bytes: number;
  /**
   * Resolves when these records and everything buffered before them are durable. The payloads must not change until
   * then. `durable` is called just before.
   */
  commit(records: readonly Record[], durable: (locations: readonly Location[]) => void): Promise<void>;
  /** Adds records to the next commit. `durable` is called with their places. */
  buffer(records: readonly Record[], durable: (locations: readonly Location[]) => void): void;
  /** Returns the payload of a record. Throws a `corrupt` fault if it no longer matches its checksum. */
  read(location: Location, kind: number): Promise<Uint8Array>;
  /** Reads several records. Adjacent records of one segment take one read. */
  readAll(records: readonly { readonly location: Location; readonly kind: number }[]): Promise<readonly Uint8Array[]>;
  segmentLength(segment: number): number;
  /** Makes the next commit begin a new segment, so that the newest one can be dropped. */
  endSegment(): void;
  /** Removes the segments below this one, never the newest. */
  dropBelow(segment: number): Promise<void>;
  /** Height of the newest checkpoint that the boot marker demands. */
  readonly checkpoint: number;
  /** Makes later openings demand a checkpoint of at least this height. */
  requireCheckpoint(height: number): Promise<void>;
  readonly scrubList: ScrubList;
  /**
   * Passes damage anywhere on the volume on to `onCorrupt`. If it is in the newest segment, a new one records that segment's length first.
   * Otherwise the next start could take the damage for a torn write, and forget a ballot that was signed.
   */
  reportDamage(fault: StorageFault): Promise<void>;
  probe(): Promise<boolean>;
  check(): StorageFault | undefined;
  close(): Promise<void>;
}

interface Pending {
  readonly records: readonly Record[];
  readonly bytes: number;
  readonly durable: (locations: readonly Location[]) => void;
  readonly settle: { readonly resolve: () => void; readonly reject: (error: StorageFaultError) => void } | undefined;
}

/** Maximum size of one group, unless a single commit is larger. */
const maxGroupBytes = 8 << 20;
/**
 * Size from which records count as large. A group takes only one large commit, so that a vote waits for at most one
 * file on its way to the disk.
 */
const largeBytes = 1 << 20;
/** Buffered records above this size are committed without waiting for a caller. */
const maxBufferedBytes = 1 << 20;
/** Above this size of buffered records a failing disk ends the process. Peers have all of them. */
const maxBufferedBytesWhileFailing = 64 << 20;

const isLarge = ({ settle, bytes }: Pending) => settle !== undefined && bytes > largeBytes;

/** Takes the next group from the queue in order of arrival, except that large commits wait for their turn. */
function nextGroup(queue: readonly Pending[], tookLarge: boolean): { group: Pending[]; rest: Pending[] } {
  const large = tookLarge && !queue.every(isLarge) ? undefined : queue.find(isLarge);
  const group: Pending[] = [];
  const rest: Pending[] = [];
  let bytes = 0;
  for (const pending of queue) {
    const isTurn = !isLarge(pending) || pending === large;
    const fits = group.length === 0 || bytes + pending.bytes <= maxGroupBytes;
    (isTurn && fits ? group : rest).push(pending);
    if (isTurn) bytes += pending.bytes;
  }
  return { group, rest };
}

export type LogOpening =
  { readonly kind: "ok"; readonly log: Log } | { readonly kind: "fault"; readonly fault: StorageFault };

/** Reads the whole log, calling `visit` for each record in order, and begins a new segment with the next boot number. */
export async function openLog(
  disk: Disk,
  directory: string,
  options: LogOptions,
  visit: (record: ScannedRecord, segment: number) => void,
): Promise<LogOpening> {
  // The scan writes the newest segment again.
  await options.reclaimSpace(options.minFreeBytes);
  const scan = await scanLog(disk, directory, options.markerPath, visit);
  if (scan.kind === "fault") return scan;
  const log = createLog(disk, directory, options, scan.scanned);
  await log.begin();
  return { kind: "ok", log };
}

function createLog(
  disk: Disk,
  directory: string,
  options: LogOptions,
  state: ScannedLog,
): Log & { begin(): Promise<void> } {
  const { segments, boot } = state;
  const { roll, endSegment, abandonSegment, write, check, mark } = createLogWriter(disk, directory, options, state);
  let queue: Pending[] = [];
  let bufferedBytes = 0;
  let draining: Promise<void> | undefined;
  /** True if the newest group had a large commit. */
  let tookLarge = false;
  let failing = false;
  let closed = false;

  async function drain(): Promise<void> {
    // Waiting for one microtask lets callers of the same moment join the first group.
    await Promise.resolve();
    while (queue.some((pending) => pending.settle) || (bufferedBytes > maxBufferedBytes && !failing)) {
      const group = takeGroup();
      try {
        const locations = await write(group.flatMap((pending) => pending.records));
        failing = false;
        let at = 0;
        for (const pending of group) {
          pending.durable(locations.slice(at, at + pending.records.length));
          at += pending.records.length;
        }
        for (const pending of group) pending.settle?.resolve();
      } catch (error) {
        failing = true;
        const thrown = asStorageFault(error, directory);
        const kept = group.filter((pending) => pending.settle === undefined);
        queue = [...kept, ...queue];
        for (const pending of kept) bufferedBytes += pending.bytes;
        for (const pending of group) pending.settle?.reject(thrown);
      }
    }
    draining = undefined;
  }

  function takeGroup(): readonly Pending[] {
    const { group, rest } = nextGroup(queue, tookLarge);
    tookLarge = group.some(isLarge);
    queue = rest;
    for (const { settle, bytes } of group) if (settle === undefined) bufferedBytes -= bytes;
    return group;
  }

  function enqueue(pending: Pending): void {
    if (closed) throw new Error("the log is closed");
    // Nothing is dropped, because a restart needs every final block up to the newest in the log.
    if (pending.settle === undefined && failing && bufferedBytes > maxBufferedBytesWhileFailing)
      throw new Error(`${directory} has failed for so long that too much waits for it`);
    queue.push(pending);
    if (pending.settle === undefined) bufferedBytes += pending.bytes;
    if (pending.settle !== undefined || (bufferedBytes > maxBufferedBytes && !failing)) draining ??= drain();
  }

  function pendingOf(records: readonly Record[], durable: Pending["durable"], settle: Pending["settle"]): Pending {
    return { records, durable, settle, bytes: records.reduce((sum, record) => sum + recordBytes(record), 0) };
  }

  async function commit(records: readonly Record[], durable: Pending["durable"]): Promise<void> {
    if (records.length === 0 && queue.length === 0 && draining === undefined) return;
    await new Promise<void>((resolve, reject) => enqueue(pendingOf(records, durable, { resolve, reject })));
  }

  async function reportDamage(fault: StorageFault): Promise<void> {
    if (!closed && fault.path === segments.get(state.newest)?.path) {
      abandonSegment();
      // After a failure the next commit begins the segment.
      await new Promise<void>((resolve) => enqueue(pendingOf([], () => {}, { resolve, reject: () => resolve() })));
    }
    options.onCorrupt(fault);
  }

  const source = { disk, segments, reportDamage };

  return {
    boot,
    get lowest() {
      return state.lowest;
    },
    get newest() {
      return state.newest;
    },
    get bytes() {
      let sum = 0;
      for (const segment of segments.values()) sum += segment.length;
      return sum;
    },
    begin: roll,
    endSegment,
    commit,
    buffer: (records, durable) => enqueue(pendingOf(records, durable, undefined)),
    read: async (location, kind) => (await readAll(source, [{ location, kind }]))[0]!,
    readAll: (records) => readAll(source, records),
    scrubList: () => [...segments.values()].reverse().map(scrubbedSegment),
    reportDamage,
    segmentLength: (segment) => segments.get(segment)?.length ?? 0,
    dropBelow: async (number) => {
      const lowest = Math.min(number, state.newest);
      if (lowest <= state.lowest) return;
      try {
        await mark({ lowest });
        const from = state.lowest;
        state.lowest = lowest;
        for (let n = from; n < lowest; n++) {
          const segment = segments.get(n);
          if (segment === undefined) continue;
          segments.delete(n);
          segment.dropped = true;
          if (segment.readers === 0) await closeSegment(segment);
          await disk.remove(segment.path);
        }
      } catch (error) {
        throw asStorageFault(error, directory);
      }
    },
    get checkpoint() {
      return state.marker.checkpoint;
    },
    requireCheckpoint: (checkpoint) => mark({ checkpoint }),
    probe: async () => {
      if (check()) return false;
      const path = `${directory}/probe`;
      try {
        if ((await options.reclaimSpace(options.minFreeBytes)) < options.minFreeBytes) return false;
        await writeProbe(disk, path);
        failing = false;
        if (queue.length > 0) await commit([], () => {});
        return true;
      } catch (error) {
        asStorageFault(error, path);
        return false;
      }
    },
    check,
    close: async () => {
      if (closed) return;
      closed = true;
      // Buffered records become durable on a clean stop. A failing disk does not prevent the stop.
      while (draining !== undefined) await draining;
      if (queue.length > 0 && !failing) {
        const records = queue.splice(0).flatMap((pending) => pending.records);
        await write(records).catch((error: unknown) => asStorageFault(error, directory));
      }
      for (const segment of segments.values()) await closeSegment(segment);
    },
  };
}

async function writeProbe(disk: Disk, path: string): Promise<void> {
  const file = await disk.open(path, { create: true });
  try {
    await file.append([new Uint8Array(1 << 16).fill(1)]);
    await file.sync();
  } finally {
    await file.truncate(0);
    await file.close();
    await disk.remove(path);
  }
}
