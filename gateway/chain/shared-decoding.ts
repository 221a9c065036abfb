/** All validators stream the same blocks. Equal bytes are decoded once, and give the same object. */
import { hash } from "node:crypto";
import { type DescMessage, fromBinary, type Message, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { type Empty, EmptySchema } from "@bufbuild/protobuf/wkt";
import type { Transport } from "@connectrpc/connect";
import { createCache } from "../../lib/cache.ts";

/** Encoded bytes of the messages that are kept: 10,000 outcomes. A validator that lags by more is decoded again. */
const CACHED_BYTES = 2 ** 20;

/** Returns a function that wraps transports, whose streams then share decoded messages. These must not be modified. */
export function createSharedDecoding(): (transport: Transport) => Transport {
  const cache = createCache<string, { readonly message: Message; readonly size: number }>(
    CACHED_BYTES,
    ({ size }) => size,
  );

  async function* decodeAll<Schema extends DescMessage>(
    schema: Schema,
    undecoded: AsyncIterable<Empty>,
    call: AbortController,
  ) {
    try {
      for await (const fields of undecoded) {
        const bytes = toBinary(EmptySchema, fields);
        const key = schema.typeName + hash("sha256", bytes, "base64");
        const message = cache.get(key)?.message ?? fromBinary(schema, bytes);
        cache.set(key, { message, size: bytes.length + 1_024 });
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
