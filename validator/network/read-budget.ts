/**
 * Delivers a peer's bytes to their reader within a budget, and yields to the event loop whenever it is spent. A flood
 * thus blocks other work for one budget at most. Nothing is dropped: the rest waits.
 */
import type { MessageStream, StreamMessageEvent } from "@libp2p/interface";

type Data = StreamMessageEvent["data"];

/** Says how messages follow each other in a stream. Each begins with a header. */
export interface WireFormat {
  /**
   * Returns the length of what follows the header, or undefined if the header has more than these `filled` bytes.
   * Throws if no honest peer sends it, which ends the stream.
   */
  readonly lengthOf: (header: Buffer, filled: number) => number | undefined;
  /** Returns the message's cost as a fraction of the budget. */
  readonly costOf: (length: number, header: Buffer) => number;
  /** True if the reader keeps the pieces of an unfinished message. Its work grows with the square of their number. */
  readonly joins: boolean;
}

/** Longest header of any format. */
const headerBytes = 12;
/** Smaller pieces of an unfinished message are joined. */
const pieceBytes = 4 * 1024;

/** Returns a function that takes the data of `source`. `deliver` gets all of it, in the same order. */
export function createBudgetedReader(
  source: Pick<MessageStream, "status" | "pause" | "resume" | "abort">,
  format: WireFormat,
  deliver: (data: Data) => void,
): (data: Data) => void {
  const follow = createCursor(format);
  const emit: (data: Data, isWhole: boolean) => void = format.joins ? coalescePieces(deliver) : deliver;
  const waiting: Data[] = [];
  /** Spent fraction of the budget. */
  let spent = 0;
  let isPaused = false;

  function consume(data: Data): void {
    let end = 0;
    let isWhole = false;
    for (const chunk of data instanceof Uint8Array ? [data] : data) {
      const followed = follow(chunk, spent);
      spent = followed.spent;
      end += followed.end;
      isWhole ||= followed.isWhole;
      if (spent >= 1) break;
    }
    if (end === data.byteLength) return emit(data, isWhole);
    waiting.unshift(sliceData(data, end));
    emit(sliceData(data, 0, end), isWhole);
  }

  function drain(): void {
    try {
      while (spent < 1) {
        const data = waiting.shift();
        if (data !== undefined) consume(data);
        else if (!isPaused) return;
        else {
          // What came meanwhile joins `waiting`.
          source.resume();
          isPaused = false;
        }
      }
      if (!isPaused) source.pause();
      isPaused = true;
      setImmediate(() => {
        spent = 0;
        if (source.status === "open") drain();
      });
    } catch (error) {
      // The message is invalid, or the stream has ended.
      source.abort(error as Error);
    }
  }

  return (data) => {
    waiting.push(data);
    if (!isPaused) drain();
  };
}

/**
 * Tracks a stream's message boundaries. The returned function reports where in the next chunk the budget runs out, how
 * much of it is spent then, and whether a message ends before.
 */
function createCursor({ lengthOf, costOf }: WireFormat) {
  const header = Buffer.alloc(headerBytes);
  let filled = 0;
  /** Bytes of the current message that are still to come. */
  let left = 0;
  return (chunk: Uint8Array, used: number) => {
    let end = 0;
    let spent = used;
    let isWhole = false;
    while (end < chunk.length && spent < 1) {
      if (left > 0) {
        const count = Math.min(left, chunk.length - end);
        end += count;
        left -= count;
      } else {
        header[filled++] = chunk[end++]!;
        const length = lengthOf(header, filled);
        if (length === undefined) continue;
        filled = 0;
        left = length;
        spent += costOf(length, header);
      }
      isWhole ||= left === 0;
    }
    return { end, spent, isWhole };
  };
}

/** Holds small pieces back until they are large enough, or complete a message. */
function coalescePieces(deliver: (data: Data) => void): (data: Data, isWhole: boolean) => void {
  let pieces: Uint8Array[] = [];
  let bytes = 0;
  return (data, isWhole) => {
    const piece = data.subarray();
    pieces.push(piece);
    bytes += piece.length;
    if (!isWhole && bytes < pieceBytes) return;
    const whole = pieces.length === 1 ? piece : Buffer.concat(pieces);
    pieces = [];
    bytes = 0;
    deliver(whole);
  };
}

function sliceData(data: Data, from: number, to = data.byteLength): Data {
  return data instanceof Uint8Array ? data.subarray(from, to) : data.sublist(from, to);
}
