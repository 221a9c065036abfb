/** Reads and writes fixed layouts: little-endian, bounded, without exceptions. */
import { hexToBytes } from "@noble/hashes/utils.js";
import { type Digest, digest, zeroDigest } from "../consensus/types.ts";

/** Appends fields to a growing buffer. */
export interface Writer {
  u8(value: number): void;
  u16(value: number): void;
  u32(value: number): void;
  /** A non-negative safe integer in 8 bytes. */
  u64(value: number): void;
  bytes(value: Uint8Array): void;
  digest(value: Digest): void;
  zeros(count: number): void;
  finish(): Uint8Array;
}

export function createWriter(capacity = 256): Writer {
  return new FieldWriter(capacity);
}

/** A class, because thousands of writers are made per second and each would need its own closures. */
class FieldWriter implements Writer {
  #buffer: Uint8Array;
  #view: DataView;
  #at = 0;

  constructor(capacity: number) {
    this.#buffer = new Uint8Array(capacity);
    this.#view = new DataView(this.#buffer.buffer);
  }

  #reserve(count: number): number {
    const start = this.#at;
    if (start + count > this.#buffer.length) {
      const grown = new Uint8Array(Math.max(2 * this.#buffer.length, start + count));
      grown.set(this.#buffer.subarray(0, start));
      this.#buffer = grown;
      this.#view = new DataView(grown.buffer);
    }
    this.#at += count;
    return start;
  }

  u8(value: number): void {
    const start = this.#reserve(1);
    this.#view.setUint8(start, value);
  }
  u16(value: number): void {
    const start = this.#reserve(2);
    this.#view.setUint16(start, value, true);
  }
  u32(value: number): void {
    const start = this.#reserve(4);
    this.#view.setUint32(start, value, true);
  }
  u64(value: number): void {
    const start = this.#reserve(8);
    writeU64(this.#view, start, value);
  }
  bytes(value: Uint8Array): void {
    const start = this.#reserve(value.length);
    this.#buffer.set(value, start);
  }
  digest(value: Digest): void {
    this.bytes(hexToBytes(value));
  }
  zeros(count: number): void {
    this.#reserve(count);
  }
  finish(): Uint8Array {
    // Large layouts are given their exact length as capacity, which saves a copy.
    return this.#at === this.#buffer.length ? this.#buffer : this.#buffer.slice(0, this.#at);
  }
}

/**
 * Reads fields in order. After a read beyond the end, or of a number that does not fit, `failed` stays true and further
 * reads return zeros.
 */
export interface Reader {
  readonly failed: boolean;
  readonly remaining: number;
  u8(): number;
  u16(): number;
  u32(): number;
  u64(): number;
  bytes(count: number): Uint8Array;
  digest(): Digest;
  /** Skips reserved bytes, which must be zero. */
  zeros(count: number): void;
}

export function createReader(source: Uint8Array): Reader {
  return new FieldReader(source);
}

class FieldReader implements Reader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;
  #failed = false;

  constructor(source: Uint8Array) {
    this.#bytes = asUint8Array(source);
    this.#view = viewOf(source);
  }

  get failed(): boolean {
    return this.#failed;
  }
  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  /** Returns where the next `count` bytes start, or -1 when fewer are left. */
  #advance(count: number): number {
    if (this.#failed || count > this.remaining) {
      this.#failed = true;
      return -1;
    }
    const start = this.#at;
    this.#at += count;
    return start;
  }

  u8(): number {
    const start = this.#advance(1);
    return start < 0 ? 0 : this.#view.getUint8(start);
  }
  u16(): number {
    const start = this.#advance(2);
    return start < 0 ? 0 : this.#view.getUint16(start, true);
  }
  u32(): number {
    const start = this.#advance(4);
    return start < 0 ? 0 : this.#view.getUint32(start, true);
  }
  u64(): number {
    const start = this.#advance(8);
    const value = start < 0 ? 0 : readU64(this.#view, start);
    if (value === undefined) this.#failed = true;
    return value ?? 0;
  }
  bytes(count: number): Uint8Array {
    const start = this.#advance(count);
    return start < 0 ? new Uint8Array(0) : this.#bytes.subarray(start, start + count);
  }
  digest(): Digest {
    const bytes = this.bytes(32);
    return this.#failed ? zeroDigest : digest(toHex(bytes));
  }
  zeros(count: number): void {
    if (!isZero(this.bytes(count))) this.#failed = true;
  }
}

export function isZero(bytes: Uint8Array): boolean {
  for (let i = 0; i < bytes.length; i++) if (bytes[i] !== 0) return false;
  return true;
}

/** Returns the same memory as a plain Uint8Array. `slice` of a Buffer returns a view where a copy is meant. */
export function asUint8Array(bytes: Uint8Array): Uint8Array {
  return bytes.constructor === Uint8Array ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Memory of a byte array besides its bytes. */
export const arrayOverheadBytes = 256;

/** Returns bytes that can be kept: a copy if they are a small part of a buffer, all of which they would keep alive. */
export function detach(bytes: Uint8Array): Uint8Array {
  if (2 * bytes.length + arrayOverheadBytes >= bytes.buffer.byteLength) return bytes;
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Writes a non-negative safe integer as u64. */
export function writeU64(view: DataView, offset: number, value: number): void {
  view.setUint32(offset, value >>> 0, true);
  view.setUint32(offset + 4, Math.floor(value / 0x1_0000_0000), true);
}

/** Returns a u64 as a number; undefined above 2^53 − 1. */
export function readU64(view: DataView, offset: number): number | undefined {
  const high = view.getUint32(offset + 4, true);
  return high > 0x1f_ffff ? undefined : high * 0x1_0000_0000 + view.getUint32(offset, true);
}

/**
 * Copies 32-bit words, a multiple of four. For a few dozen bytes this is several times faster than `set` with a
 * `subarray`, and optimized code allocates nothing for it.
 */
export function copyWords(from: DataView, start: number, to: DataView, at: number, words: number): void {
  for (let byte = 0; byte < 4 * words; byte += 16) {
    to.setBigInt64(at + byte, from.getBigInt64(start + byte, true), true);
    to.setBigInt64(at + byte + 8, from.getBigInt64(start + byte + 8, true), true);
  }
}

export function bytesEqual(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && matchesAt(a, 0, b, b.length);
}

/**
 * Returns whether `bytes` has the first `length` bytes of `part` at this offset. Allocates no view, as it runs per
 * record.
 */
export function matchesAt(bytes: Uint8Array, at: number, part: Uint8Array, length: number): boolean {
  for (let i = 0; i < length; i++) if (bytes[at + i] !== part[i]) return false;
  return true;
}

export function concat(...parts: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

/** Memory for the keys and hashes that `toHex` formats. */
const hexScratch = Buffer.alloc(64);

/** Returns lower-case hexadecimal. */
export function toHex(bytes: Uint8Array): string {
  // Buffer returns the string in one piece. Built digit by digit, each stored hash would take a thousand bytes.
  if (bytes.length > hexScratch.length)
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
  // V8 keeps a short array in its heap, and asking for its `buffer` would allocate one outside.
  hexScratch.set(bytes);
  return hexScratch.toString("hex", 0, bytes.length);
}
