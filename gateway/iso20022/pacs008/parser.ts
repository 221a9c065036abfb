/**
 * Parses a document as a stream: bytes in, a typed message or the first fault out. Any namespace prefix is accepted, with
 * or without an envelope and a business application header. DTDs and entities other than XML's five are refused; size,
 * depth and count are bounded.
 */

import { type ParseLimits, type ParseResult, Reader } from "../message-from-xml-events.ts";
import { TextStream } from "../text-decoder.ts";

const DEFAULT_LIMITS: ParseLimits = { maxBytes: 64 * 1024 * 1024, maxTransactions: 200_000 };

/** Bytes given to the parser at once: few, so that a fault stops it soon. */
const SLICE_BYTES = 16 * 1024;

export interface CreditTransferParser {
  /** Parses a chunk; false once the document is refused and the rest need not be read. */
  push(chunk: Uint8Array): boolean;
  end(): ParseResult;
}

export function createCreditTransferParser(limits: ParseLimits = DEFAULT_LIMITS): CreditTransferParser {
  const bytes = new TextStream();
  const reader = new Reader(limits);
  let size = 0;

  const feed = (text: string | undefined): void => {
    if (text === undefined) reader.refuse("FF01", "", `the bytes are not valid ${bytes.encoding ?? "text"}`);
    else if (text.length > 0) reader.write(text, bytes.encoding);
  };
  return {
    push(chunk) {
      size += chunk.length;
      if (size > limits.maxBytes) reader.refuse("FF01", "", `the file is larger than ${limits.maxBytes} bytes`);
      for (let at = 0; at < chunk.length && reader.open; at += SLICE_BYTES)
        feed(bytes.push(chunk.subarray(at, at + SLICE_BYTES)));
      return reader.open;
    },
    end() {
      if (reader.open) feed(bytes.end());
      return reader.finish();
    },
  };
}

/** Parses a whole document held in memory. */
export function parseCreditTransfer(document: Uint8Array, limits: ParseLimits = DEFAULT_LIMITS): ParseResult {
  const parser = createCreditTransferParser(limits);
  parser.push(document);
  return parser.end();
}
