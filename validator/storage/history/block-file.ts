/**
 * A run of the history: final blocks of consecutive heights in one file, with an index of 16 bytes a block beside it.
 * `up` runs grow towards newer blocks, as the log drops them; `down` runs towards older ones, as peers send them. Index
 * entries are written after their blocks were synced, so a valid entry names a block that exists.
 */

import { crc32 } from "node:zlib";
import type { MayRead } from "../../../lib/async/read-ahead.ts";
import type { Disk } from "../disk-interface.ts";
import { readAt, withFile } from "../file-helpers.ts";

/** A final block with its finalization and outcome, each in its canonical bytes. */
export interface ArchivedBlock {
  readonly height: number;
  readonly block: Uint8Array;
  readonly finalization: Uint8Array;
  readonly outcome: Uint8Array;
}

/** A batch, named by its digest, or a sealed private payload, named by the hash of its message (hexadecimal). */
export interface Part {
  readonly name: string;
  readonly bytes: Uint8Array;
}

export interface Run {
  /** Path of both files, without their endings. */
  readonly path: string;
  readonly first: number;
  readonly step: 1 | -1;
  /** Number of durable blocks. */
  count: number;
  /** Size of both files. */
  bytes: number;
}

/** The part of a block's data that is read before its parts. */
export interface Head extends ArchivedBlock {
  readonly parts: ReadonlyMap<string, { readonly offset: number; readonly length: number; readonly checksum: number }>;
}

const magic = Buffer.from("VSHISTR1");
const entryBytes = 16;
const headBytes = 24;
const partBytes = 44;
/** Maximum entries made durable by one sync, which bounds how many can be torn at the end of an index. */
const entriesPerSync = 1_024;
const bytesPerSync = 4 << 20;
const bytesPerAppend = 1 << 20;

export const blocksSuffix = ".blocks";
export const indexSuffix = ".index";

export function lowestOf({ first, step, count }: Run): number {
  return step === 1 ? first : first - count + 1;
}

export function highestOf({ first, step, count }: Run): number {
  return step === 1 ? first + count - 1 : first;
}

export function covers(run: Run, height: number): boolean {
  const slot = (height - run.first) * run.step;
  return slot >= 0 && slot < run.count;
}

export interface RunWriter {
  readonly run: Run;
  /** Height of the next block to add. */
  readonly next: number;
  /** Size including what is not durable yet. */
  readonly bytes: number;
  /** Adds a block. Durable with a later sync, either automatic or the caller's. */
  add(block: ArchivedBlock, parts: AsyncIterable<Part>): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** Creates the files of a run. */
export async function beginRun(disk: Disk, directory: string, first: number, step: 1 | -1): Promise<RunWriter> {
  const name = `${directory}/${String(first).padStart(16, "0")}.${step === 1 ? "up" : "down"}`;
  // Distinguishes copies: an earlier run of this name may have failed early or contain a damaged block.
  let copy = 0;
  while (await disk.exists(`${name}.${copy}${blocksSuffix}`)) copy += 1;
  const path = `${name}.${copy}`;
  const blocks = await disk.open(path + blocksSuffix, { create: true });
  const index = await disk.open(path + indexSuffix, { create: true });
  await blocks.append([magic]);
  await disk.syncDirectory(directory);
  const run: Run = { path, first, step, count: 0, bytes: magic.length };
  let end = magic.length;
  let synced = end;
  let entries: Buffer[] = [];
  /** The bytes from `appended` to `end`. Each append waits for a thread, which takes long on a busy machine. */
  const unwritten: Uint8Array[] = [];
  let appended = end;

  async function append(): Promise<void> {
    appended = end;
    if (unwritten.length > 0) await blocks.append(unwritten.splice(0));
  }

  async function write(bytes: Uint8Array): Promise<void> {
    unwritten.push(bytes);
    end += bytes.length;
    if (end - appended >= bytesPerAppend) await append();
  }

  async function sync(): Promise<void> {
    if (entries.length === 0) return;
    await append();
    await blocks.sync();
    await index.append(entries);
    await index.sync();
    run.count += entries.length;
    run.bytes = end + run.count * entryBytes;
    synced = end;
    entries = [];
  }

  return {
    run,
    get next() {
      return first + step * (run.count + entries.length);
    },
    get bytes() {
      return end + (run.count + entries.length) * entryBytes;
    },
    async add(block, parts) {
      const rows: Uint8Array[] = [];
      for await (const { name, bytes } of parts) {
        rows.push(encodePart(name, end, bytes));
        await write(bytes);
      }
      const head = encodeHead(block, rows);
      const entry = encodeEntry(end, head, run.count + entries.length);
      await write(head);
      entries.push(entry);
      if (entries.length === entriesPerSync || end - synced >= bytesPerSync) await sync();
    },
    sync,
    async close() {
      await blocks.close();
      await index.close();
    },
  };
}

/** Opens an existing run; undefined if the files are none. Cuts off torn writes, which were never durable. */
export async function openRun(disk: Disk, directory: string, name: string): Promise<Run | undefined> {
  const [, digits, way] = /^([0-9]{16})\.(up|down)\.[0-9]+$/.exec(name) ?? [];
  const path = `${directory}/${name}`;
  if (digits === undefined || !(await disk.exists(path + blocksSuffix))) return undefined;
  return withFile(disk, path + indexSuffix, async (index) => {
    const size = await index.size();
    const from = Math.max(0, Math.floor(size / entryBytes) - entriesPerSync);
    const tail = Buffer.from(await index.read(from * entryBytes, size));
    let count = from;
    let end = magic.length;
    for (let entry = decodeEntry(tail, 0, count); entry; entry = decodeEntry(tail, count - from, count)) {
      end = entry.offset + entry.length;
      count += 1;
    }
    if (count * entryBytes < size) {
      await index.truncate(count * entryBytes);
      await index.sync();
    }
    if (count === 0) return undefined;
    return { path, first: Number(digits), step: way === "up" ? 1 : -1, count, bytes: end + count * entryBytes };
  });
}

/** Returns undefined if the bytes are damaged. */
export async function readHead(
  disk: Disk,
  run: Run,
  height: number,
  mayRead: MayRead,
): Promise<Head | "refused" | undefined> {
  const slot = (height - run.first) * run.step;
  const row = Buffer.from(await readAt(disk, run.path + indexSuffix, slot * entryBytes, entryBytes));
  const entry = decodeEntry(row, 0, slot);
  if (!entry) return undefined;
  if (!mayRead(entry.length)) return "refused";
  const bytes = Buffer.from(await readAt(disk, run.path + blocksSuffix, entry.offset, entry.length));
  if (bytes.length !== entry.length || crc32(bytes) !== entry.checksum) return undefined;
  const head = decodeHead(bytes);
  return head.height === height ? head : undefined;
}

/** Returns undefined if the block has no such part, or if its bytes are damaged. */
export async function readPart(disk: Disk, run: Run, head: Head, name: string): Promise<Uint8Array | undefined> {
  const part = head.parts.get(name);
  if (!part) return undefined;
  const bytes = await readAt(disk, run.path + blocksSuffix, part.offset, part.length);
  return bytes.length === part.length && crc32(bytes) === part.checksum ? bytes : undefined;
}

export async function removeRun(disk: Disk, { path }: Pick<Run, "path">): Promise<void> {
  for (const ending of [indexSuffix, blocksSuffix])
    if (await disk.exists(path + ending)) await disk.remove(path + ending);
}

/**
 * Encodes offset, length and checksum of a block's head, followed by a checksum of these that is seeded with the
 * entry's place in the run.
 */
function encodeEntry(offset: number, head: Uint8Array, slot: number): Buffer {
  const entry = Buffer.alloc(entryBytes);
  entry.writeUInt32LE(offset, 0);
  entry.writeUInt32LE(head.length, 4);
  entry.writeUInt32LE(crc32(head), 8);
  entry.writeUInt32LE(crc32(entry.subarray(0, 12), slot), 12);
  return entry;
}

function decodeEntry(bytes: Buffer, row: number, slot: number) {
  const entry = bytes.subarray(row * entryBytes, (row + 1) * entryBytes);
  if (entry.length < entryBytes || crc32(entry.subarray(0, 12), slot) !== entry.readUInt32LE(12)) return undefined;
  const offset = entry.readUInt32LE(0);
  // Zeros have a valid checksum at some places, but no block begins before the end of the file's magic number.
  if (offset < magic.length) return undefined;
  return { offset, length: entry.readUInt32LE(4), checksum: entry.readUInt32LE(8) };
}

function encodePart(name: string, offset: number, bytes: Uint8Array): Uint8Array {
  const row = Buffer.alloc(partBytes);
  row.write(name, 0, 32, "hex");
  row.writeUInt32LE(offset, 32);
  row.writeUInt32LE(bytes.length, 36);
  row.writeUInt32LE(crc32(bytes), 40);
  return row;
}

function encodeHead({ height, block, finalization, outcome }: ArchivedBlock, rows: readonly Uint8Array[]): Uint8Array {
  const head = Buffer.alloc(headBytes);
  head.writeBigUInt64LE(BigInt(height), 0);
  for (const [i, each] of [block, finalization, outcome, rows].entries()) head.writeUInt32LE(each.length, 8 + 4 * i);
  return Buffer.concat([head, block, finalization, outcome, ...rows]);
}

function decodeHead(bytes: Buffer): Head {
  let at = headBytes;
  const next = (field: number) => {
    const length = bytes.readUInt32LE(8 + 4 * field);
    at += length;
    return bytes.subarray(at - length, at);
  };
  const block = next(0);
  const finalization = next(1);
  const outcome = next(2);
  const parts = new Map<string, { offset: number; length: number; checksum: number }>();
  for (let row = at; row < bytes.length; row += partBytes) {
    const field = (offset: number) => bytes.readUInt32LE(row + offset);
    parts.set(bytes.toString("hex", row, row + 32), { offset: field(32), length: field(36), checksum: field(40) });
  }
  return { height: Number(bytes.readBigUInt64LE(0)), block, finalization, outcome, parts };
}
