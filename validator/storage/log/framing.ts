/**
 * Encodes and reads the bytes of the log (docs/internals/storage.md). A segment is a header and groups. A group is what
 * one commit made durable: a header, records, a trailer. Group N + 1 is written only after group N was synced, so only
 * the last group of the newest segment can be torn. A power cut loses whole sectors, which then read as zeros, or the
 * end of a file. The writer records how many sectors of a group are zero in its content, which distinguishes a torn
 * group from a flipped byte.
 */
import { crc32 } from "node:zlib";
import { placeSeed } from "../file-helpers.ts";

export const sectorBytes = 512;
export const segmentHeaderBytes = 64;
export const groupHeaderBytes = 32;
export const groupTrailerBytes = 8;
export const recordHeaderBytes = 16;

// No byte of a magic number is zero, so neither a lost sector nor a single flipped byte is mistaken for one.
const segmentMagic = Buffer.from("VSLOGSG1");
const groupMagic = Buffer.from("VSGROUP1");
const groupTrailer = Buffer.from("VSGREND1");

export interface SegmentHeader {
  /** Number of the segment. Segments count from 1 without gaps. */
  readonly number: number;
  /** Number of the opening that began this segment, from 1. */
  readonly boot: number;
  /** Seeds every checksum of the segment, so that a client cannot craft content that passes for a group. */
  readonly salt: number;
  /** Sequence number of the segment's first group. */
  readonly sequence: number;
  /** Length of the valid part of the previous segment. Bytes after it were never acknowledged. */
  readonly previousLength: number;
}

export interface Record {
  readonly kind: number;
  /** The payload in pieces, which are written one after the other without copying. */
  readonly payload: readonly Uint8Array[];
}

export interface ScannedRecord {
  readonly kind: number;
  /** Offset of the record's header in its segment. */
  readonly offset: number;
  /** A view of the segment's bytes. */
  readonly payload: Uint8Array;
}

export function encodeSegmentHeader(header: SegmentHeader): Uint8Array {
  const bytes = Buffer.alloc(segmentHeaderBytes);
  segmentMagic.copy(bytes, 0);
  bytes.writeUInt32LE(1, 8);
  bytes.writeUInt32LE(header.salt, 12);
  bytes.writeBigUInt64LE(BigInt(header.number), 16);
  bytes.writeBigUInt64LE(BigInt(header.boot), 24);
  bytes.writeBigUInt64LE(BigInt(header.sequence), 32);
  bytes.writeBigUInt64LE(BigInt(header.previousLength), 40);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, 60)), 60);
  return bytes;
}

export function decodeSegmentHeader(source: Uint8Array): SegmentHeader | undefined {
  if (source.length < segmentHeaderBytes) return undefined;
  const bytes = view(source);
  if (!bytes.subarray(0, 8).equals(segmentMagic) || bytes.readUInt32LE(8) !== 1) return undefined;
  if (crc32(bytes.subarray(0, 60)) !== bytes.readUInt32LE(60)) return undefined;
  return {
    number: Number(bytes.readBigUInt64LE(16)),
    boot: Number(bytes.readBigUInt64LE(24)),
    salt: bytes.readUInt32LE(12),
    sequence: Number(bytes.readBigUInt64LE(32)),
    previousLength: Number(bytes.readBigUInt64LE(40)),
  };
}

/** Returns the bytes that a record takes in a group. */
export function recordBytes(record: Record): number {
  return recordSpan(payloadBytes(record));
}

/** Returns the same from the length of the payload. */
export function recordSpan(payload: number): number {
  return recordHeaderBytes + aligned(payload);
}

/**
 * Length from which a piece of a payload is written from where it is. Shorter ones are copied into one buffer with all
 * headers, which takes less time than to hand many buffers to the system.
 */
const zeroCopyMinBytes = 4_096;

/** Returns the buffers of one group for a file that ends at `start`, and each record's offset. */
export function encodeGroup(
  records: readonly Record[],
  segment: Pick<SegmentHeader, "salt">,
  sequence: number,
  start: number,
): { readonly chunks: readonly Uint8Array[]; readonly offsets: readonly number[]; readonly bytes: number } {
  const chunks: Uint8Array[] = [];
  const offsets: number[] = [];
  const copied = Buffer.alloc(copiedBytes(records));
  /** The part of it that is filled and not among the chunks yet. */
  let from = 0;
  let to = groupHeaderBytes;
  let at = start + groupHeaderBytes;
  let zeros = 0;
  for (const record of records) {
    const length = payloadBytes(record);
    const head = copied.subarray(to, to + recordHeaderBytes);
    head.writeUInt32LE(length, 0);
    head[8] = record.kind;
    head.writeUInt32LE(recordChecksum(head, record.payload, placeSeed(segment.salt, at)), 4);
    to += recordHeaderBytes;
    offsets.push(at);
    at += recordHeaderBytes;
    zeros += countZeroSectors(record.payload, at);
    for (const piece of record.payload) {
      if (piece.length < zeroCopyMinBytes) {
        copied.set(piece, to);
        to += piece.length;
      } else {
        chunks.push(copied.subarray(from, to), piece);
        from = to;
      }
    }
    at += aligned(length);
    to += aligned(length) - length;
  }
  groupMagic.copy(copied, 0);
  copied.writeUInt32LE(at - start - groupHeaderBytes, 8);
  copied.writeUInt32LE(zeros, 12);
  copied.writeBigUInt64LE(BigInt(sequence), 16);
  copied.writeUInt32LE(records.length, 24);
  copied.writeUInt32LE(crc32(copied.subarray(0, 28), segment.salt), 28);
  groupTrailer.copy(copied, to);
  chunks.push(copied.subarray(from));
  return { chunks, offsets, bytes: at + groupTrailerBytes - start };
}

/** Returns the length of everything in a group but the long pieces of payloads. */
function copiedBytes(records: readonly Record[]): number {
  let sum = groupHeaderBytes + groupTrailerBytes;
  for (const record of records) {
    sum += recordBytes(record);
    for (const { length } of record.payload) if (length >= zeroCopyMinBytes) sum -= length;
  }
  return sum;
}

export type Scan =
  | { readonly kind: "whole"; readonly length: number; readonly sequence: number }
  /** Power was lost while the last group was written. Everything before `length` is whole. */
  | { readonly kind: "torn"; readonly length: number; readonly sequence: number }
  | { readonly kind: "damaged"; readonly offset: number; readonly message: string };

/** Reads a segment's groups in order up to `end`. Calls `visit` for a record only after its whole group proved good. */
export function scanGroups(source: Uint8Array, header: SegmentHeader, visit: (record: ScannedRecord) => void): Scan {
  const bytes = view(source);
  let at = segmentHeaderBytes;
  let sequence = header.sequence;
  while (at < bytes.length) {
    const group = readGroup(bytes, 0, at, header.salt, sequence);
    if (group.kind === "bad") {
      if (group.torn && !hasLaterGroup(bytes, at + 8, header.salt, sequence))
        return { kind: "torn", length: at, sequence };
      return { kind: "damaged", offset: group.offset, message: group.message };
    }
    for (const record of group.records) visit(record);
    at = group.end;
    sequence++;
  }
  return { kind: "whole", length: at, sequence };
}

export type GroupCheck =
  /** Where the first group that was not verified begins, its number, and how many bytes it needs at least. */
  | { readonly kind: "good"; readonly offset: number; readonly sequence: number; readonly nextGroupBytes: number }
  | { readonly kind: "damaged"; readonly offset: number; readonly message: string };

/** Verifies the whole groups in a slice of a segment. It begins at the offset `base`, with the group `first`. */
export function checkGroups(slice: Uint8Array, base: number, salt: number, first: number): GroupCheck {
  const bytes = view(slice);
  for (let at = 0, sequence = first; ; sequence++) {
    const group = readGroup(bytes, base, at, salt, sequence);
    if (group.kind === "good") at = group.end;
    else if (group.needs === undefined) return { kind: "damaged", offset: base + group.offset, message: group.message };
    else return { kind: "good", offset: base + at, sequence, nextGroupBytes: group.needs };
  }
}

type Group =
  | { readonly kind: "good"; readonly records: readonly ScannedRecord[]; readonly end: number }
  | {
      readonly kind: "bad";
      readonly torn: boolean;
      readonly offset: number;
      readonly message: string;
      /** If the bytes end within the group: how many it needs at least. */
      readonly needs?: number;
    };

/** `base`: the offset of the bytes in their segment. Other offsets count from there. */
function readGroup(bytes: Buffer, base: number, start: number, salt: number, sequence: number): Group {
  const body = start + groupHeaderBytes;
  const bad = (offset: number, torn: boolean, message: string): Group => ({ kind: "bad", torn, offset, message });
  const cut = (needs: number, message: string): Group => ({ kind: "bad", torn: true, offset: start, message, needs });
  if (body > bytes.length) return cut(groupHeaderBytes, "the group's header is cut");
  if (crc32(bytes.subarray(start, start + 28), salt) !== bytes.readUInt32LE(start + 28)) {
    return bad(start, countLostSectors(bytes, start, body) > 0, "the group's header does not match its checksum");
  }
  const length = bytes.readUInt32LE(start + 8);
  const expectedZeros = bytes.readUInt32LE(start + 12);
  const count = bytes.readUInt32LE(start + 24);
  const end = body + length + groupTrailerBytes;
  if (!bytes.subarray(start, start + 8).equals(groupMagic) || Number(bytes.readBigUInt64LE(start + 16)) !== sequence) {
    return bad(start, false, `this is not group ${sequence}`);
  }
  if (end > bytes.length) return cut(end - start, "the group is cut");

  const torn = () => countLostSectors(bytes, start, end) > expectedZeros;
  const records: ScannedRecord[] = [];
  let at = body;
  for (let i = 0; i < count; i++) {
    if (at + recordHeaderBytes > body + length) return bad(at, torn(), "a record lies outside its group");
    const size = bytes.readUInt32LE(at);
    if (at + recordHeaderBytes + size > body + length) return bad(at, torn(), "a record is longer than its group");
    const payload = bytes.subarray(at + recordHeaderBytes, at + recordHeaderBytes + size);
    const head = bytes.subarray(at, at + recordHeaderBytes);
    if (recordChecksum(head, [payload], placeSeed(salt, base + at)) !== head.readUInt32LE(4)) {
      return bad(at, torn(), "a record does not match its checksum");
    }
    const next = at + recordSpan(size);
    if (!isZero(bytes, at + recordHeaderBytes + size, next)) return bad(at, torn(), "a record's padding is not zero");
    records.push({ kind: head[8] ?? 0, offset: at, payload });
    at = next;
  }
  if (at !== body + length || !bytes.subarray(body + length, end).equals(groupTrailer)) {
    return bad(body + length, torn(), "the group's end is not where it should be");
  }
  return { kind: "good", records, end };
}

/** Checks one record that was read again at run time, given its header and payload as at `offset` of the file. */
export function checkRecord(source: Uint8Array, offset: number, salt: number, kind: number): Uint8Array | undefined {
  if (source.length < recordHeaderBytes) return undefined;
  const bytes = view(source);
  const payload = bytes.subarray(recordHeaderBytes, recordHeaderBytes + bytes.readUInt32LE(0));
  if (payload.length !== bytes.readUInt32LE(0) || bytes[8] !== kind) return undefined;
  return recordChecksum(bytes, [payload], placeSeed(salt, offset)) === bytes.readUInt32LE(4) ? payload : undefined;
}

function recordChecksum(head: Buffer, payload: readonly Uint8Array[], seed: number): number {
  let sum = crc32(head.subarray(8, 16), crc32(head.subarray(0, 4), seed));
  for (const piece of payload) sum = crc32(piece, sum);
  return sum;
}

function payloadBytes(record: Record): number {
  let sum = 0;
  for (const piece of record.payload) sum += piece.length;
  return sum;
}

/**
 * Counts the sectors that lie inside the payload, padding included, and hold only zeros. Other sectors hold part of a
 * header or trailer.
 */
function countZeroSectors(payload: readonly Uint8Array[], start: number): number {
  const last = payload.at(-1);
  if (last === undefined) return 0;
  // All pieces but the last are short prefixes that never fill a sector with zeros.
  const lastStart = start + payload.slice(0, -1).reduce((sum, piece) => sum + piece.length, 0);
  const end = start + aligned(lastStart - start + last.length);
  let zeros = 0;
  for (let at = Math.ceil(lastStart / sectorBytes) * sectorBytes; at + sectorBytes <= end; at += sectorBytes) {
    const from = at - lastStart;
    if (isZero(last, from, Math.min(from + sectorBytes, last.length))) zeros++;
  }
  return zeros;
}

/** Counts the sectors of [start, end), clipped to it, that hold only zeros. */
function countLostSectors(bytes: Uint8Array, start: number, end: number): number {
  let lost = 0;
  for (let at = start; at < end;) {
    const next = Math.min(end, (Math.floor(at / sectorBytes) + 1) * sectorBytes);
    if (isZero(bytes, at, next)) lost++;
    at = next;
  }
  return lost;
}

function isZero(bytes: Uint8Array, from: number, to: number): boolean {
  for (let i = from; i < to; i++) if (bytes[i] !== 0) return false;
  return true;
}

/** Returns whether a whole header of a later group follows, which proves that this group had been synced. */
function hasLaterGroup(bytes: Buffer, from: number, salt: number, sequence: number): boolean {
  for (let at = bytes.indexOf(groupMagic, from); at >= 0; at = bytes.indexOf(groupMagic, at + 8)) {
    if (at + groupHeaderBytes > bytes.length) return false;
    const good = crc32(bytes.subarray(at, at + 28), salt) === bytes.readUInt32LE(at + 28);
    if (good && Number(bytes.readBigUInt64LE(at + 16)) > sequence) return true;
  }
  return false;
}

function aligned(length: number): number {
  return Math.ceil(length / 8) * 8;
}

function view(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
