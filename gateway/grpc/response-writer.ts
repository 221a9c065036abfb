/**
 * Writes a response field by field. A generated message takes its XML only as bytes, which is one more copy of each
 * document, and the library's writer allocates for every field.
 */
import type { DescField } from "@bufbuild/protobuf";
import { WireType } from "@bufbuild/protobuf/wire";

/** A message's compression flag and length. */
export const PREFIX_BYTES = 5;
/** A response is cut after the result or entry that reaches this size. */
export const RESPONSE_BYTES = 512 * 1024;

/** Of a tag and a number together. */
const MAX_VARINT_BYTES = 13;
/** The length of a nested message nearly always takes this many. */
const USUAL_LENGTH_BYTES = 2;

export class ResponseWriter {
  private bytes: Buffer;
  private end = PREFIX_BYTES;

  /** `documents`: about how many it will hold. */
  constructor(documents = 0) {
    this.bytes = Buffer.allocUnsafe(Math.min(256 + 1_500 * documents, RESPONSE_BYTES + 16_384));
  }

  get isFull(): boolean {
    return this.end >= RESPONSE_BYTES;
  }

  /** Writes a field of an unsigned integer, an enum or a boolean. */
  number(field: DescField, value: number): void {
    this.head(field, WireType.Varint, value, 0);
  }

  /** Writes a field of a string or of bytes. */
  text(field: DescField, text: string | readonly Buffer[]): void {
    const length = typeof text === "string" ? Buffer.byteLength(text) : text.reduce(addLength, 0);
    this.head(field, WireType.LengthDelimited, length, length);
    if (typeof text === "string") this.end += this.bytes.write(text, this.end);
    else for (const chunk of text) this.end += chunk.copy(this.bytes, this.end);
  }

  /** Begins a field of a message. Returns the argument of `close`. */
  open(field: DescField): number {
    this.head(field, WireType.LengthDelimited, 128, 0);
    return this.end;
  }

  close(start: number): void {
    const length = this.end - start;
    const shift = Math.max(1, Math.ceil((32 - Math.clz32(length)) / 7)) - USUAL_LENGTH_BYTES;
    this.reserve(shift);
    if (shift !== 0) this.bytes.copyWithin(start + shift, start, this.end);
    this.end = start - USUAL_LENGTH_BYTES;
    this.varint(length);
    this.end += length;
  }

  /** Returns the response with its prefix. */
  finish(): Buffer {
    this.bytes.writeUInt32BE(this.end - PREFIX_BYTES, this.bytes.writeUInt8(0));
    return this.bytes.subarray(0, this.end);
  }

  private head({ number }: DescField, type: WireType, value: number, following: number): void {
    this.reserve(MAX_VARINT_BYTES + following);
    this.varint(8 * number + type);
    this.varint(value);
  }

  private varint(value: number): void {
    let rest = value;
    for (; rest > 127; rest = Math.floor(rest / 128)) this.bytes[this.end++] = 128 + (rest % 128);
    this.bytes[this.end++] = rest;
  }

  private reserve(count: number): void {
    if (this.end + count <= this.bytes.length) return;
    const { bytes } = this;
    this.bytes = Buffer.allocUnsafe(Math.max(2 * bytes.length, this.end + count + 1_024));
    bytes.copy(this.bytes, 0, 0, this.end);
  }
}

const addLength = (sum: number, { length }: Buffer): number => sum + length;
