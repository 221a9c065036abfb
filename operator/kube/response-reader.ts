/** Splits a response body into lines, or reads it as one string, within size limits. */

export type LineItem =
  | { readonly kind: "line"; readonly text: string }
  /** The stream ended properly; an unfinished last line is dropped. */
  | { readonly kind: "end" }
  | { readonly kind: "too-long" }
  | { readonly kind: "broken"; readonly message: string };

const newline = 0x0a;

/**
 * Yields the lines of a stream without their newlines. It splits bytes rather than text, because a chunk can end inside
 * a character. `onData` is called for every chunk, before its lines are yielded.
 */
export async function* readBoundedLines(
  chunks: AsyncIterable<Buffer>,
  maxBytes: number,
  onData: () => void,
): AsyncGenerator<LineItem, void, void> {
  let held: Buffer[] = [];
  let heldBytes = 0;
  try {
    for await (const chunk of chunks) {
      onData();
      let from = 0;
      for (let at = chunk.indexOf(newline); at >= 0; at = chunk.indexOf(newline, from)) {
        if (heldBytes + at - from > maxBytes) return yield { kind: "too-long" };
        const text = Buffer.concat([...held, chunk.subarray(from, at)]).toString("utf8");
        held = [];
        heldBytes = 0;
        from = at + 1;
        if (text !== "") yield { kind: "line", text };
      }
      held.push(chunk.subarray(from));
      heldBytes += chunk.length - from;
      if (heldBytes > maxBytes) return yield { kind: "too-long" };
    }
  } catch (error) {
    return yield { kind: "broken", message: error instanceof Error ? error.message : String(error) };
  }
  yield { kind: "end" };
}

export type BoundedText =
  | { readonly kind: "whole"; readonly text: string; readonly bytes: Uint8Array }
  | { readonly kind: "too-large" }
  | { readonly kind: "broken"; readonly message: string };

/** Reads a whole stream as text; stops reading when it exceeds `maxBytes`. */
export async function readBounded(chunks: AsyncIterable<Buffer>, maxBytes: number): Promise<BoundedText> {
  const held: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of chunks) {
      length += chunk.length;
      if (length > maxBytes) return { kind: "too-large" };
      held.push(chunk);
    }
  } catch (error) {
    return { kind: "broken", message: error instanceof Error ? error.message : String(error) };
  }
  const bytes = Buffer.concat(held);
  return { kind: "whole", text: bytes.toString("utf8"), bytes };
}
