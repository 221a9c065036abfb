/**
 * Appends to the newest segment of the log and begins the next. Takes groups of records, and returns their places once
 * they are durable.
 */
import { createMutex } from "../../../lib/async/mutex.ts";
import { type BootMarker, writeBootMarker } from "../boot-marker.ts";
import { type Disk, DiskError, type DiskFile } from "../disk-interface.ts";
import { type StorageFault, StorageFaultError } from "../storage-errors.ts";
import {
  encodeGroup,
  encodeSegmentHeader,
  type Record,
  recordBytes,
  type SegmentHeader,
  segmentHeaderBytes,
} from "./framing.ts";
import { type ScannedLog, type Segment, segmentPath } from "./scan.ts";

export interface Location {
  readonly segment: number;
  /** Offset of the record's header. */
  readonly offset: number;
  /** Length of the payload. */
  readonly length: number;
}

export interface LogOptions {
  /** Path of the boot marker, beside the log's folder, so that it outlives the folder. */
  readonly markerPath: string;
  /** Size that a group must not exceed; the segment is closed before it would. */
  readonly segmentBytes: number;
  /** Free space needed to begin a segment, or to treat a failed disk as working again. */
  readonly minFreeBytes: number;
  readonly random: (bytes: number) => Uint8Array;
  /** Deletes what is less important than the log until `free` bytes are free. Returns how many are. */
  readonly reclaimSpace: (free: number) => Promise<number>;
  /** Called with the damage that a read or the scrubber finds. */
  readonly onCorrupt: (fault: StorageFault) => void;
}

interface OpenSegment {
  readonly segment: Segment;
  readonly file: DiskFile;
}

export function createLogWriter(disk: Disk, directory: string, options: LogOptions, state: ScannedLog) {
  const { segments } = state;
  let head: OpenSegment | undefined;
  /** True if the newest segment may end with bytes of a failed append, which must be cut off first. */
  let tailDirty = false;
  /** A segment that the boot marker may already name although switching to it failed. The next write must go there. */
  let prepared: OpenSegment | undefined;
  /** True after a failed sync, or damage. Nothing more is written to that file, because its pages cannot be trusted. */
  let untrusted = false;
  /** True if the next write must begin a segment even without records. */
  let isAbandoning = false;
  /** Number of a segment that takes no further groups although it has room. */
  let ended = -1;
  const markerMutex = createMutex();
  /** Updates the boot marker, one change at a time: new segments, pruning and checkpoints all change it. */
  function mark(change: Partial<BootMarker>): Promise<void> {
    return markerMutex(async () => {
      const marker = { ...state.marker, ...change };
      await writeBootMarker(disk, options.markerPath, marker);
      state.marker = marker;
    });
  }

  /** Begins the next segment. Nothing is written to it before the boot marker names it. */
  async function roll(): Promise<void> {
    if ((await options.reclaimSpace(options.minFreeBytes)) < options.minFreeBytes) {
      throw new DiskError("no-space", directory, "less than the reserve is free");
    }
    const number = state.newest + 1;
    prepared ??= await prepareSegment(disk, directory, createHeader(state, options, number));
    await mark({ newest: number });
    segments.set(number, prepared.segment);
    state.newest = number;
    head = prepared;
    prepared = undefined;
    tailDirty = false;
    untrusted = false;
    isAbandoning = false;
  }

  async function write(records: readonly Record[]): Promise<readonly Location[]> {
    if (records.length === 0 && !isAbandoning) return [];
    const lost = checkInPlace(head);
    if (lost) throw new StorageFaultError(lost);
    const bytes = records.reduce((sum, record) => sum + recordBytes(record), 0);
    const length = head?.segment.length ?? 0;
    const full = length > segmentHeaderBytes && length + bytes > options.segmentBytes;
    if (head === undefined || full || ended === state.newest || untrusted || prepared !== undefined) await roll();
    if (records.length === 0) return [];
    try {
      return await writeGroup(records);
    } catch (error) {
      // After a failed sync the kernel may mark dropped pages as clean, so the group goes to a new file.
      if (!untrusted) throw error;
      await roll();
      return await writeGroup(records);
    }
  }

  async function writeGroup(records: readonly Record[]): Promise<readonly Location[]> {
    const { segment, file } = head!;
    if (tailDirty) {
      await file.truncate(segment.length);
      tailDirty = false;
    }
    const group = encodeGroup(records, segment.header, state.sequence, segment.length);
    tailDirty = true;
    try {
      await file.append(group.chunks);
      await file.sync();
    } catch (error) {
      // A full volume wrote nothing. After any other failure the kernel's pages may differ from the disk.
      untrusted = !(error instanceof DiskError && error.kind === "no-space");
      throw error;
    }
    tailDirty = false;
    segment.length += group.bytes;
    state.sequence++;
    return records.map((record, i) => ({
      segment: segment.header.number,
      offset: group.offsets[i]!,
      length: record.payload.reduce((sum, piece) => sum + piece.length, 0),
    }));
  }

  function endSegment(): void {
    ended = state.newest;
  }

  function abandonSegment(): void {
    untrusted = true;
    isAbandoning = true;
  }

  return { roll, endSegment, abandonSegment, write, check: () => checkInPlace(head), mark };
}

function createHeader(state: ScannedLog, options: LogOptions, number: number): SegmentHeader {
  const salt = Buffer.from(options.random(4)).readUInt32LE(0);
  const previousLength = state.segments.get(state.newest)?.length ?? state.previousLength;
  return { number, boot: state.boot, salt, sequence: state.sequence, previousLength };
}

function checkInPlace(head: OpenSegment | undefined): StorageFault | undefined {
  if (head === undefined || head.file.inPlace()) return undefined;
  const message = "the open log was removed or replaced";
  return { kind: "missing", path: head.segment.path, offset: undefined, message };
}

/** Creates a segment that nothing names yet. */
async function prepareSegment(disk: Disk, directory: string, header: SegmentHeader): Promise<OpenSegment> {
  const path = segmentPath(directory, header.number);
  // An earlier failed attempt may have left the file. The marker does not name it yet.
  if (await disk.exists(path)) await disk.remove(path);
  const file = await disk.open(path, { create: true, durable: true });
  try {
    await file.append([encodeSegmentHeader(header)]);
    await file.sync();
    await disk.syncDirectory(directory);
  } catch (error) {
    await file.close();
    throw error;
  }
  return {
    file,
    segment: { path, header, length: segmentHeaderBytes, file: Promise.resolve(file), readers: 0, dropped: false },
  };
}
