/**
 * Parses a document as a stream: bytes in, a typed message or the first fault out. Any namespace prefix is accepted, with
 * or without an envelope and a business application header. DTDs and entities other than XML's five are refused; size,
 * depth and count are bounded.
 *
 * All rules are in `Reader`. The fast tokenizer feeds it as far as it can, and then the general one takes over.
 */

import { type ParseLimits, type ParseResult, Reader } from "./message-from-xml-events.ts";
import { TextStream } from "./text-decoder.ts";
import { FastTokenizer } from "./tokenizers/fast.ts";
import { GeneralTokenizer } from "./tokenizers/general.ts";

const DEFAULT_LIMITS: ParseLimits = { maxBytes: 64 * 1024 * 1024, maxTransactions: 200_000 };

/** Bytes given to the parser at once: few, so that a fault stops it soon. */
const SLICE_BYTES = 16 * 1024;
/** Maximum UTF-16 units between two tags: the parser would keep them all in memory. */
const MAX_LENGTH_BETWEEN_TAGS = 64 * 1024;
/**
 * Within this many UTF-16 units, which hold a header and its signature, the general tokenizer starts the document again.
 * Later it goes on where the fast one stopped, so that a large file is neither kept nor read twice.
 */
const RESTART_LENGTH = 16 * 1024;

/** The tokenizer that a document is given to first. */
type FirstTokenizer = "fast" | "general";

export interface CreditTransferParser {
  /** Parses a chunk; false once the document is refused and the rest need not be read. */
  push(chunk: Uint8Array): boolean;
  end(): ParseResult;
}

class Parser implements CreditTransferParser {
  /** The tokenizers that have fed the reader. */
  readBy: FirstTokenizer | "both";
  private readonly limits: ParseLimits;
  private readonly bytes = new TextStream();
  private reader: Reader;
  private tokenizer: FastTokenizer | GeneralTokenizer;
  private size = 0;
  /** The texts that the fast tokenizer got; undefined once they are too long to start again. */
  private head: string[] | undefined = [];
  private headLength = 0;

  constructor(limits: ParseLimits, first: FirstTokenizer) {
    this.limits = limits;
    this.readBy = first;
    this.reader = new Reader(limits);
    this.tokenizer = first === "fast" ? new FastTokenizer(this.reader) : new GeneralTokenizer(this.reader);
  }

  push(chunk: Uint8Array): boolean {
    this.size += chunk.length;
    if (this.size > this.limits.maxBytes) this.refuse(`the file is larger than ${this.limits.maxBytes} bytes`);
    for (let at = 0; at < chunk.length && this.reader.open; at += SLICE_BYTES)
      this.feed(this.bytes.push(chunk.length <= SLICE_BYTES ? chunk : chunk.subarray(at, at + SLICE_BYTES)));
    return this.reader.open;
  }

  end(): ParseResult {
    if (this.reader.open) this.feed(this.bytes.end());
    if (this.tokenizer instanceof FastTokenizer && !this.tokenizer.isComplete) this.handOver();
    if (this.tokenizer instanceof GeneralTokenizer && this.reader.open) this.tokenizer.end();
    return this.reader.finish();
  }

  private feed(text: string | undefined): void {
    const { encoding } = this.bytes;
    if (text === undefined) return this.refuse(`the bytes are not valid ${encoding ?? "text"}`);
    if (text === "") return;
    if (encoding !== "utf-8") this.handOver();
    this.reader.lengthSinceTag += text.length;
    if (this.tokenizer instanceof GeneralTokenizer) this.tokenizer.write(text, encoding);
    else {
      this.keepInHead(text);
      if (!this.tokenizer.write(text)) this.handOver();
    }
    if (this.reader.lengthSinceTag > MAX_LENGTH_BETWEEN_TAGS)
      this.refuse(`something is longer than ${MAX_LENGTH_BETWEEN_TAGS} characters without an element`);
  }

  private keepInHead(text: string): void {
    if (this.headLength >= RESTART_LENGTH) this.head = undefined;
    this.head?.push(text);
    this.headLength += text.length;
  }

  /** Lets the general tokenizer catch up with the text so far, and read the rest. */
  private handOver(): void {
    const { tokenizer: fast, head } = this;
    if (!(fast instanceof FastTokenizer)) return;
    if (head !== undefined) {
      this.readBy = "general";
      this.reader = new Reader(this.limits);
      this.tokenizer = new GeneralTokenizer(this.reader);
      for (const text of head) if (this.reader.open) this.feed(text);
    } else if (this.reader.open) {
      this.readBy = "both";
      this.tokenizer = new GeneralTokenizer(this.reader, fast.context());
      this.tokenizer.write(fast.unread, this.bytes.encoding);
    }
  }

  private refuse(message: string): void {
    // What the fast tokenizer has left unread may hold an earlier fault.
    this.handOver();
    this.reader.refuse("FF01", "", message);
  }
}

/** With `general`, the fast tokenizer sees nothing of the document. The result is the same. */
export function createCreditTransferParser(
  limits: ParseLimits = DEFAULT_LIMITS,
  first: FirstTokenizer = "fast",
): CreditTransferParser & { readonly readBy: FirstTokenizer | "both" } {
  return new Parser(limits, first);
}

/** Parses a whole document held in memory. */
export function parseCreditTransfer(
  document: Uint8Array,
  limits: ParseLimits = DEFAULT_LIMITS,
  first: FirstTokenizer = "fast",
): ParseResult {
  const parser = new Parser(limits, first);
  parser.push(document);
  return parser.end();
}
