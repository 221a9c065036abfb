/** Reads a call's requests, within bounds on their size, their fields and the memory of all. */
import { constants, type ServerHttp2Stream } from "node:http2";
import { type DescMessage, fromBinary, type MessageShape } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { createCondition } from "../../lib/async/condition.ts";
import { scanFields } from "../../lib/net/protobuf-scan.ts";
import { MAX_MESSAGE_BYTES, SMALL_BYTES } from "../api/quotas.ts";
import { type Call, STALLED_MS } from "./call.ts";
import { PREFIX_BYTES } from "./response-writer.ts";

/** An empty document takes two bytes on the wire and a hundred times that in memory. */
const MAX_DOCUMENTS = 1_000;
const MAX_DOCUMENT_FIELDS = 16;

const malformed = () => new ConnectError("the message is truncated or malformed", Code.InvalidArgument);

type Pause = () => Promise<void> | undefined;

/**
 * Passes each request to `take`, which must keep none of its bytes: they count against the quota until it resolves.
 * `pause` delays a request that follows a silence, so that more are read with it.
 */
export async function readRequests<Schema extends DescMessage>(
  stream: ServerHttp2Stream,
  schema: Schema,
  call: Call,
  take: (request: MessageShape<Schema>) => Promise<void> | void,
  pause?: Pause,
): Promise<void> {
  const { exchange, pacer } = call;
  const { signal } = call.intake;
  const fill = createFiller(stream, signal, pause);
  const prefix = Buffer.alloc(PREFIX_BYTES);
  // A function of its own, so that no variable retains a message while the next is awaited.
  async function readBody(length: number): Promise<void> {
    const message = Buffer.allocUnsafe(PREFIX_BYTES + length);
    await fill(message, prefix.copy(message));
    if (!pacer.tryTake(2 + (length >> 16))) await pacer.take(2 + (length >> 16));
    const body = message.subarray(PREFIX_BYTES);
    const fields = countFields(schema, body);
    if (fields >= 16) await pacer.take(fields >> 4);
    await take(decode(schema, body));
  }
  while (await fill(prefix, 0)) {
    const length = prefix.readUInt32BE(1);
    if (prefix[0] !== 0) throw new ConnectError("messages must not be compressed", Code.Unimplemented);
    if (length > MAX_MESSAGE_BYTES)
      throw new ConnectError(
        `a message has at most ${MAX_MESSAGE_BYTES} bytes: send larger files over HTTP`,
        Code.ResourceExhausted,
      );
    const isLarge = length > SMALL_BYTES;
    while (isLarge && !exchange.takeMessage(length)) {
      signal.throwIfAborted();
      await exchange.quotas.released.wait();
    }
    await readBody(length);
    exchange.releaseMessage();
  }
}

/** Returns a function that fills a buffer from an offset; it resolves with false if the stream ends at offset 0. */
function createFiller(stream: ServerHttp2Stream, signal: AbortSignal, pause: Pause | undefined) {
  const changed = createCondition();
  stream.on("readable", changed.notify).on("end", changed.notify);
  signal.addEventListener("abort", changed.notify);
  let rest: Buffer | null = null;
  return async (target: Buffer, offset: number): Promise<boolean> => {
    let deadline: NodeJS.Timeout | undefined;
    try {
      for (let at = offset; at < target.length;) {
        signal.throwIfAborted();
        rest ??= stream.read();
        if (rest !== null) {
          const copied = rest.copy(target, at);
          at += copied;
          rest = copied < rest.length ? rest.subarray(copied) : null;
        } else if (stream.readableEnded) {
          if (at === 0) return false;
          throw malformed();
        } else {
          if (at > 0) deadline ??= setTimeout(() => stream.close(constants.NGHTTP2_CANCEL), STALLED_MS);
          await changed.wait();
          if (at === 0 && pause) await pause();
        }
      }
      return true;
    } finally {
      clearTimeout(deadline);
    }
  };
}

function decode<Schema extends DescMessage>(schema: Schema, body: Uint8Array): MessageShape<Schema> {
  try {
    return fromBinary(schema, body, { readUnknownFields: false });
  } catch (error) {
    throw ConnectError.from(error, Code.Internal);
  }
}

/** Counts the fields of a request and of its documents without decoding them; throws a `ConnectError` at the limits. */
function countFields(schema: DescMessage, message: Uint8Array): number {
  let total = 0;
  try {
    scanFields(schema, message, (_field, _bytes, index, parent) => {
      total++;
      if (index === (parent === schema ? MAX_DOCUMENTS : MAX_DOCUMENT_FIELDS))
        throw new ConnectError(
          `a message has at most ${MAX_DOCUMENTS} documents of ${MAX_DOCUMENT_FIELDS} fields`,
          Code.ResourceExhausted,
        );
    });
    return total;
  } catch (error) {
    throw error instanceof ConnectError ? error : malformed();
  }
}
