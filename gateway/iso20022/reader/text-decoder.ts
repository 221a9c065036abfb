/** Decodes an XML document as in XML 1.0 appendix F: by byte order mark, else UTF-16 by its zeros, else UTF-8. */
import { isUtf8 } from "node:buffer";

type Encoding = "utf-8" | "utf-16le" | "utf-16be";

const NOTHING = new Uint8Array(0);

/** Decodes chunk by chunk. Malformed sequences are refused, never replaced. The XML parser skips a byte order mark. */
export class TextStream {
  /** Encoding of the bytes, which an XML declaration must agree with; undefined until known. */
  encoding: Encoding | undefined;
  private decoder: InstanceType<typeof TextDecoder> | undefined;
  private head: Uint8Array = NOTHING;

  /** Decodes a chunk; undefined if the bytes are invalid in their encoding. */
  push(chunk: Uint8Array): string | undefined {
    if (this.encoding !== undefined) return this.decode(chunk, true);
    this.head = this.head.length === 0 ? chunk : Buffer.concat([this.head, chunk]);
    return this.head.length < 4 ? "" : this.decode(this.head, true);
  }

  /** Returns the rest; undefined when the document ends inside a character. */
  end(): string | undefined {
    if (this.encoding === undefined) return this.decode(this.head, false);
    return this.decoder === undefined ? "" : this.decode(NOTHING, false);
  }

  private decode(bytes: Uint8Array, stream: boolean): string | undefined {
    this.encoding ??= detectEncoding(bytes);
    // A decoder is costly to create, and has no state to keep until a chunk ends inside a character.
    if (this.decoder === undefined && this.encoding === "utf-8" && isUtf8(bytes))
      return (Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)).toString();
    this.decoder ??= new TextDecoder(this.encoding, { fatal: true, ignoreBOM: true });
    try {
      return this.decoder.decode(bytes, { stream });
    } catch {
      // A fatal TextDecoder throws a TypeError for malformed bytes.
      return undefined;
    }
  }
}

function detectEncoding(head: Uint8Array): Encoding {
  const a = head[0];
  const b = head[1];
  if (a === 0xff && b === 0xfe) return "utf-16le";
  if (a === 0xfe && b === 0xff) return "utf-16be";
  if (a === 0x3c && b === 0) return "utf-16le";
  if (a === 0 && b === 0x3c) return "utf-16be";
  return "utf-8";
}
