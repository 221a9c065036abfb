/** Reads messages of final blocks as they were signed, with their private payloads. */
import { createCache } from "../../../lib/cache.ts";
import { bytesEqual, toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { creditBundle, type PaymentMessage } from "../../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, hasPrivatePayload, type PrivateItem } from "../../../protocol/codec/private-payload.ts";
import type { Height } from "../../../protocol/consensus/types.ts";
import type { Store } from "../../storage/types.ts";
import type { BatchStore } from "../mempool/batches/store.ts";

export interface MessageWithPayload {
  readonly signed: PaymentMessage;
  /** Time of its block, ms since the Unix epoch. */
  readonly time: number;
  /** Undefined if this validator does not have it. */
  readonly content: Uint8Array | undefined;
  /** Items of a bundle, one for each entry; empty for other messages. */
  readonly items: readonly PrivateItem[];
}

export interface MessageReader {
  /**
   * Returns the signed message with this hash from the block at this height. `position`: that of one of its payments
   * among the block's outcomes, which saves reading the batches before it.
   */
  readSigned(height: Height, hash: Uint8Array, position?: number): Promise<PaymentMessage | undefined>;
  /** Like `readSigned`, with the message's private payload. */
  readWithPayload(height: Height, hash: Uint8Array, position: number): Promise<MessageWithPayload | undefined>;
}

/** Bytes of cached bundles. Their entries are requested one by one, and by each bank that is catching up. */
const maxCachedBytes = 16 * 2 ** 20;

/** An item's views take about this many bytes of the heap. */
const bytesPerItem = 256;

/** Each bundle counts as at least this size, so that only a few hundred stay. Small ones are quickly read again. */
const minBundleBytes = 32 * 1024;

const sizeOf = ({ signed, content, items }: MessageWithPayload): number =>
  Math.max(
    minBundleBytes,
    signed.bytes.buffer.byteLength + (content?.buffer.byteLength ?? 0) + bytesPerItem * items.length,
  );

export function createMessageReader(store: Store, batches: BatchStore): MessageReader {
  const bundles = createCache<string, MessageWithPayload>(maxCachedBytes, sizeOf);

  async function readSigned(height: Height, hash: Uint8Array, position = 0) {
    const final = await store.finalBlock(height);
    let end = 0;
    for (const { digest, payments } of final?.block.body.batches ?? []) {
      end += payments;
      // Repeated messages have no outcome, so the message may come later than its position, but never earlier.
      if (end <= position) continue;
      const stored = await batches.load(digest, height);
      const at = stored?.batch.hashes.findIndex((other) => bytesEqual(other, hash)) ?? -1;
      const signed = stored?.batch.messages[at];
      if (final && signed) return { signed, time: final.block.header.time };
    }
    return undefined;
  }

  return {
    readSigned: async (height, hash, position) => (await readSigned(height, hash, position))?.signed,
    async readWithPayload(height, hash, position) {
      const name = toHex(hash);
      const known = bundles.peek(`${height} ${name}`);
      // A bundle without its payload is cached too, since each entry would read its block again. The payload may come.
      if (known?.content) return known;
      const message = known ?? (await readSigned(height, hash, position));
      if (!message) return undefined;
      const fallback = hasPrivatePayload(message.signed) ? undefined : new Uint8Array(0);
      const content = (await store.privatePayload(name, height)) ?? fallback;
      if (message.signed.header.kind !== creditBundle) return { ...message, content, items: [] };
      const decoded = content && decodePrivatePayload(content);
      const opened = { ...message, content, items: decoded?.kind === "ok" ? decoded.value : [] };
      bundles.set(`${height} ${name}`, opened);
      return opened;
    },
  };
}
