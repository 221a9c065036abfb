/** Collects a payment's retained XML as bytes. Joining or concatenating its pieces would allocate twice its size. */
import { maxPrivateContentBytes } from "../../protocol/codec/private-payload.ts";

/** Maximum XML retained per payment, in UTF-16 units: the limit of its private content. */
export const MAX_DETAILS = maxPrivateContentBytes;

/** Holds the parties of nearly every payment. */
const CHUNK_BYTES = 8 * 1024;

/** A chunk that no buffer is filling. */
let spare: Buffer | undefined;

/** This is a class because it takes one piece for each tag of a file. */
export class XmlBuffer {
  /** The newest pieces, in UTF-16LE up to `end`. */
  private chunk: Buffer | undefined;
  private end = 0;
  /** The text of earlier chunks, with the reserved slots in between. */
  private texts: string[] = [];
  /** Length of everything since the payment began, whether kept or not. */
  private length = 0;
  private readonly maxLength: number;

  /** With 0, it keeps nothing. */
  constructor(maxLength = MAX_DETAILS) {
    this.maxLength = maxLength;
  }

  /** Begins another payment. */
  begin(): void {
    this.drain();
    this.length = 0;
  }

  get isTooLong(): boolean {
    return this.length > this.maxLength;
  }

  /** A payment that is too long will be refused, so no more of it is kept. */
  push(piece: string): void {
    this.length += piece.length;
    if (this.isTooLong) return;
    if (this.end + 2 * piece.length > CHUNK_BYTES) return void this.texts.push(this.endChunk(), piece);
    const chunk = this.chunk ?? this.beginChunk();
    let { end } = this;
    for (let at = 0; at < piece.length; at++) {
      const unit = piece.charCodeAt(at);
      chunk[end++] = unit;
      chunk[end++] = unit >> 8;
    }
    this.end = end;
  }

  /** Reserves a slot for a piece that is known later. */
  reserve(): (piece: string) => void {
    const { texts } = this;
    const slot = texts.push(this.endChunk(), "") - 1;
    return (piece) => {
      this.length += piece.length;
      texts[slot] = piece;
    };
  }

  /** Returns everything since the last call. */
  drain(): string {
    const last = this.endChunk();
    if (this.texts.length === 0) return last;
    const xml = [...this.texts, last].join("");
    this.texts = [];
    return xml;
  }

  private beginChunk(): Buffer {
    this.chunk = spare ?? Buffer.alloc(CHUNK_BYTES);
    spare = undefined;
    return this.chunk;
  }

  private endChunk(): string {
    if (this.chunk === undefined) return "";
    const text = this.chunk.toString("utf16le", 0, this.end);
    spare = this.chunk;
    this.chunk = undefined;
    this.end = 0;
    return text;
  }
}
