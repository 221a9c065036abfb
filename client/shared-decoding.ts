/** All validators stream the same blocks. Equal bytes are decoded once, and give the same object. */
import { hash } from "node:crypto";
import { type DescMessage, fromBinary, type Message, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { type Empty, EmptySchema } from "@bufbuild/protobuf/wkt";
import type { Transport } from "@connectrpc/connect";
import { createCache } from "../lib/cache.ts";

/** Encoded bytes of the messages that are kept: 10,000 outcomes. A validator that lags by more is decoded again. */
const CACHED_BYTES = 2 ** 20;

const encodedSizes = new WeakMap<Message, number>();

/** Returns the size of the buffer that a decoded message's fields keep alive, bytes; 0 for any other message. */
export const encodedSizeOf = (message: Message): number => encodedSizes.get(message) ?? 0;

/** Returns a function that wraps transports, whose streams then share decoded messages. These must not be modified. */
export function createSharedDecoding(): (transport: Transport) => Transport {
  const cache = createCache<string, Message>(CACHED_BYTES, (message) => encodedSizeOf(message) + 1_024);

  async function* decodeAll<Schema extends DescMessage>(
    schema: Schema,
    undecoded: AsyncIterable<Empty>,
    call: AbortController,
  ) {
    try {
      for await (const fields of undecoded) {
        const bytes = toBinary(EmptySchema, fields);
        const key = schema.typeName + hash("sha256", bytes, "base64");
        const message = cache.get(key) ?? fromBinary(schema, bytes, { readUnknownFields: false });
        encodedSizes.set(message, bytes.length);
        cache.set(key, message);
        yield message as MessageShape<Schema>;
      }
    } finally {
      // Leaving the loop does not end a call of Connect, so each malformed message would leak its stream.
      call.abort();
    }
  }

  return (transport) => ({
    ...transport,
    async stream(method, signal, ...rest) {
      const call = new AbortController();
      const either = signal ? AbortSignal.any([signal, call.signal]) : call.signal;
      // Connect does not expose a message's bytes, but `Empty` keeps them all as unknown fields.
      const response = await transport.stream({ ...method, output: EmptySchema }, either, ...rest);
      return { ...response, method, message: decodeAll(method.output, response.message, call) };
    },
  });
}
