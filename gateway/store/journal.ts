/**
 * An append-only journal of JSON lines in segment files, each line after its CRC-32. An append resolves once it is on
 * disk; concurrent appends share one sync. A position is a byte offset over all segments, so it survives restarts. A
 * torn last line is cut off at the next start; any other damage prevents the start.
 */
import { type FileHandle, open, readdir, readFile, rm, unlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { makeFolder, syncFolder } from "../../lib/fs/durable-files.ts";
import { yieldToEventLoop } from "../runtime/fair-cpu-scheduler.ts";

/** JSON without line breaks: a string, or pieces of UTF-8 when it is long. */
type Line = string | readonly Buffer[];

export interface JournalEntry {
  /** JSON in UTF-8. */
  readonly json: Buffer;
  /** Position of the line, and of the next one. */
  readonly position: number;
  readonly next: number;
}

export interface Journal {
  /** Lowest position still kept. */
  readonly start: number;
  /** Position after the last durable line. */
  readonly end: number;
  /** Positions at which the segments begin, oldest first. */
  readonly starts: readonly number[];
  /** Appends lines; resolves with the position of the first once they are durable. */
  append(lines: readonly Line[]): Promise<number>;
  /** Reads about `maxBytes` of lines from a position on; undefined when no line starts there. */
  read(from: number, maxBytes: number): Promise<readonly JournalEntry[] | undefined>;
  /** Resolves when `end` is above the position, or the signal aborts. */
  waitForAppend(above: number, signal: AbortSignal): Promise<void>;
  /** Drops whole segments that lie below the position. */
  dropBefore(position: number): Promise<void>;
  close(): Promise<void>;
}

/** Damage other than a torn last line; the message says where. */
export class JournalError extends Error {
  override readonly name = "JournalError";
}

/** Size at which a segment is followed by the next, unless a journal asks for smaller ones. */
export const SEGMENT_BYTES = 64 * 1024 * 1024;
/** Length of the line's prefix: eight hexadecimal digits of CRC-32 and a space. */
const PREFIX_BYTES = 9;
const READ_BYTES = 1024 * 1024;
/** Smaller writes are served to waiting readers from memory. */
const MAX_CACHED_BYTES = 1024 * 1024;

interface Segment {
  readonly start: number;
  readonly path: string;
  size: number;
}

/** Opens the journal in a folder, and creates the folder if needed. */
export async function openJournal(folder: string, segmentBytes: number = SEGMENT_BYTES): Promise<Journal> {
  // Feeds hold names and account numbers, so only this user may read them.
  await makeFolder(folder);
  const names = (await readdir(folder)).filter((name) => /^\d{16}\.journal$/.test(name)).sort();
  const segments: Segment[] = names.map((name) => ({
    start: Number(name.slice(0, 16)),
    path: join(folder, name),
    size: 0,
  }));
  if (segments.length === 0) segments.push(await createSegment(folder, 0));
  // A power cut may leave anything in that file.
  const synced = Number(await readFile(syncedFile(folder), "utf8").catch(() => "")) || 0;
  // A journal recreated in this folder must not inherit the old position.
  await rm(syncedFile(folder), { force: true });
  for (const [at, segment] of segments.entries()) await recoverSegment(segment, at === segments.length - 1, synced);
  for (const [at, segment] of segments.entries()) {
    const next = segments[at + 1];
    if (next !== undefined && next.start !== segment.start + segment.size)
      throw new JournalError(`${segment.path}: a segment is missing after it`);
  }
  return new SegmentedJournal(folder, segments, segmentBytes, await open(segments.at(-1)!.path, "a"));
}

/** Returns all lines from a position on. */
export async function* linesFrom(journal: Journal, from: number): AsyncGenerator<JournalEntry, void> {
  for (let at = from; at < journal.end; ) {
    const lines = await journal.read(at, READ_BYTES);
    if (!lines?.length) throw new JournalError(`no line begins at ${at}`);
    yield* lines;
    at = lines.at(-1)!.next;
  }
}

async function createSegment(folder: string, start: number): Promise<Segment> {
  const path = join(folder, `${String(start).padStart(16, "0")}.journal`);
  await (await open(path, "a")).close();
  await syncFolder(folder);
  return { start, path, size: 0 };
}

/** Finds the end of a segment. The last one is cut before a torn last line, and written again from `synced` on. */
async function recoverSegment(segment: Segment, last: boolean, synced: number): Promise<void> {
  const handle = await open(segment.path, "r");
  try {
    const { size } = await handle.stat();
    segment.size = size;
    if (!last) return;
    const good = await scanValidPrefix(handle, size);
    if (good.damaged) throw new JournalError(`${segment.path}: damaged at byte ${good.length}`);
    const from = Math.max(0, synced - segment.start);
    if (from < good.length || good.length < size) await rewriteRange(segment.path, from, good.length);
    segment.size = good.length;
  } finally {
    await handle.close();
  }
}

/**
 * Writes a part of the file again, in place, and cuts the file at its end. What was read may be only in the page cache:
 * a killed process had not synced it, or a sync failed, and then the next one succeeds without the lost pages.
 */
async function rewriteRange(path: string, from: number, end: number): Promise<void> {
  const handle = await open(path, "r+");
  try {
    for (let at = from; at < end; ) {
      const chunk = Buffer.alloc(Math.min(READ_BYTES, end - at));
      const { bytesRead } = await handle.read(chunk, 0, chunk.length, at);
      if (bytesRead === 0) throw new JournalError(`${path}: cut while it was read`);
      await handle.write(chunk, 0, bytesRead, at);
      at += bytesRead;
    }
    await handle.truncate(end);
    await handle.datasync();
  } finally {
    await handle.close();
  }
}

/** File with the position up to which the journal was synced when it was last closed. */
const syncedFile = (folder: string) => join(folder, ".synced");

/**
 * Returns the length of the valid lines, and whether a valid line follows an invalid one, so that more than the end is
 * damaged.
 */
async function scanValidPrefix(handle: FileHandle, size: number): Promise<{ length: number; damaged: boolean }> {
  let length = 0;
  let at = 0;
  let torn = false;
  let rest: Buffer = Buffer.alloc(0);
  while (at < size) {
    const chunk = Buffer.alloc(Math.min(READ_BYTES, size - at));
    const { bytesRead } = await handle.read(chunk, 0, chunk.length, at);
    if (bytesRead === 0) break;
    at += bytesRead;
    rest = Buffer.concat([rest, chunk.subarray(0, bytesRead)]);
    for (let end = rest.indexOf(10); end >= 0; end = rest.indexOf(10)) {
      const isValid = decodeLine(rest.subarray(0, end)) !== undefined;
      if (isValid && torn) return { length, damaged: true };
      if (isValid) length += end + 1;
      else torn = true;
      rest = rest.subarray(end + 1);
    }
  }
  return { length, damaged: false };
}

function encodeLine(line: Line): readonly Buffer[] {
  const json = typeof line === "string" ? [Buffer.from(line)] : line;
  const sum = json.reduce((value, piece) => crc32(piece, value), 0);
  return [Buffer.from(`${sum.toString(16).padStart(8, "0")} `), ...json, Buffer.from("\n")];
}

function decodeLine(line: Buffer): Buffer | undefined {
  if (line.length <= PREFIX_BYTES) return undefined;
  const json = line.subarray(PREFIX_BYTES);
  const sum = `${crc32(json).toString(16).padStart(8, "0")} `;
  return line.toString("latin1", 0, PREFIX_BYTES) === sum ? json : undefined;
}

interface PendingAppend {
  readonly bytes: readonly Buffer[];
  readonly resolve: (position: number) => void;
  readonly reject: (error: unknown) => void;
}

const sizeOf = (pieces: readonly Buffer[]) => pieces.reduce((sum, { length }) => sum + length, 0);

class SegmentedJournal implements Journal {
  private readonly folder: string;
  private readonly segments: Segment[];
  private readonly segmentBytes: number;
  private handle: FileHandle;
  private waiting: PendingAppend[] = [];
  private writing: Promise<void> | undefined;
  private failure: unknown;
  private readonly listeners = new Set<() => void>();
  /** The last write, kept in memory for the readers that waited for it. */
  private lastWrite: { readonly position: number; readonly bytes: Buffer } | undefined;

  constructor(folder: string, segments: Segment[], segmentBytes: number, handle: FileHandle) {
    this.folder = folder;
    this.segments = segments;
    this.segmentBytes = segmentBytes;
    this.handle = handle;
  }

  get start(): number {
    return this.segments[0]!.start;
  }

  get end(): number {
    const last = this.segments.at(-1)!;
    return last.start + last.size;
  }

  get starts(): readonly number[] {
    return this.segments.map(({ start }) => start);
  }

  append(lines: readonly Line[]): Promise<number> {
    // After a failed write the end of the file is unknown, so only a restart can continue.
    if (this.failure !== undefined) return Promise.reject(this.failure);
    if (lines.length === 0) return Promise.resolve(this.end);
    return new Promise((resolve, reject) => {
      this.waiting.push({ bytes: lines.flatMap(encodeLine), resolve, reject });
      this.writing ??= this.drain();
    });
  }

  private async drain(): Promise<void> {
    while (this.waiting.length > 0) {
      // Group commit: lines that arrive in this event loop iteration share the sync.
      await yieldToEventLoop();
      const group = this.waiting;
      this.waiting = [];
      try {
        let position = this.end;
        const pieces = group.flatMap(({ bytes }) => bytes);
        const size = sizeOf(pieces);
        const whole = size < MAX_CACHED_BYTES ? Buffer.concat(pieces, size) : undefined;
        // One call, however long the line: each further call would delay other lines by an event loop iteration.
        const { bytesWritten } = await this.handle.writev(whole === undefined ? pieces : [whole]);
        if (bytesWritten < size) throw new Error(`the disk took only ${bytesWritten} of ${size} bytes`);
        await this.handle.datasync();
        this.segments.at(-1)!.size += size;
        if (whole !== undefined && this.listeners.size > 0) this.cacheLastWrite(position, whole);
        if (this.segments.at(-1)!.size >= this.segmentBytes) await this.roll();
        for (const { bytes, resolve } of group) {
          resolve(position);
          position += sizeOf(bytes);
        }
        for (const listener of [...this.listeners]) listener();
      } catch (error) {
        this.failure = error;
        for (const { reject } of [...group, ...this.waiting]) reject(error);
        this.waiting = [];
      }
    }
    this.writing = undefined;
  }

  private cacheLastWrite(position: number, bytes: Buffer): void {
    const newest = { position, bytes };
    this.lastWrite = newest;
    setImmediate(() => {
      if (this.lastWrite === newest) this.lastWrite = undefined;
    });
  }

  private async roll(): Promise<void> {
    const segment = await createSegment(this.folder, this.end);
    await this.handle.close();
    this.handle = await open(segment.path, "a");
    this.segments.push(segment);
  }

  async read(from: number, maxBytes: number): Promise<readonly JournalEntry[] | undefined> {
    if (!Number.isSafeInteger(from) || from < this.start || from > this.end) return undefined;
    if (this.lastWrite?.position === from && this.lastWrite.bytes.length <= maxBytes)
      return splitLines(this.lastWrite.bytes, from);
    const entries: JournalEntry[] = [];
    let position = from;
    while (position < this.end && position - from < maxBytes) {
      const segment = this.segments.findLast(({ start }) => start <= position)!;
      const wanted = Math.max(0, maxBytes - (position - from));
      const read = await readLines(segment, position, wanted).catch((error: unknown) => {
        // The segment may have been dropped meanwhile.
        if (position >= this.start) throw error;
        return undefined;
      });
      if (read === undefined) return undefined;
      entries.push(...read);
      position = read.at(-1)?.next ?? segment.start + segment.size;
    }
    return entries;
  }

  waitForAppend(above: number, signal: AbortSignal): Promise<void> {
    if (this.end > above || signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const check = (): void => {
        if (this.end <= above && !signal.aborted) return;
        this.listeners.delete(check);
        signal.removeEventListener("abort", check);
        resolve();
      };
      this.listeners.add(check);
      signal.addEventListener("abort", check);
    });
  }

  async dropBefore(position: number): Promise<void> {
    while (this.segments.length > 1 && this.segments[1]!.start <= position) {
      const [dropped] = this.segments.splice(0, 1);
      await unlink(dropped!.path);
    }
  }

  async close(): Promise<void> {
    await this.writing;
    await this.handle.close();
    if (this.failure === undefined) await writeFile(syncedFile(this.folder), `${this.end}`);
  }
}

/** Reads lines of one segment from a position on: at least one, however long it is. */
async function readLines(
  segment: Segment,
  position: number,
  maxBytes: number,
): Promise<readonly JournalEntry[] | undefined> {
  const handle = await open(segment.path, "r");
  try {
    const offset = position - segment.start;
    if (offset > 0) {
      const before = Buffer.alloc(1);
      await handle.read(before, 0, 1, offset - 1);
      if (before[0] !== 10) return undefined;
    }
    const available = segment.size - offset;
    let size = Math.min(Math.max(maxBytes, 4096), available);
    for (;;) {
      const chunk = Buffer.allocUnsafeSlow(size);
      const { bytesRead } = await handle.read(chunk, 0, size, offset);
      const entries = splitLines(chunk.subarray(0, bytesRead), position);
      if (entries === undefined) throw new JournalError(`${segment.path}: damaged after byte ${offset}`);
      if (entries.length > 0 || size >= available) return entries;
      size = Math.min(size * 4, available);
    }
  } finally {
    await handle.close();
  }
}

function splitLines(bytes: Buffer, position: number): JournalEntry[] | undefined {
  const entries: JournalEntry[] = [];
  for (let at = 0, end = bytes.indexOf(10); end >= 0; at = end + 1, end = bytes.indexOf(10, at)) {
    const json = decodeLine(bytes.subarray(at, end));
    if (json === undefined) return undefined;
    entries.push({ json, position: position + at, next: position + end + 1 });
  }
  return entries;
}
