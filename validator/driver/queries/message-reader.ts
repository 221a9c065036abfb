/** Reads messages of final blocks as they were signed, with their private payloads. */
import { createCache } from "../../../lib/cache.ts";
import { bytesEqual, toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { creditBundle, type PaymentMessage } from "../../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, hasPrivatePayload, type PrivateItem } from "../../../protocol/codec/private-payload.ts";
import type { Height } from "../../../protocol/consensus/types.ts";
import type { Store } from "../../storage/types.ts";
import type { BatchStore } from "../mempool/batch-store.ts";

interface MessageWithPayload {
  readonly signed: PaymentMessage;
  /** Undefined if this validator does not have it. */
  readonly content: Uint8Array | undefined;
  /** Items of a bundle, one for each entry; empty for other messages. */
  readonly items: readonly PrivateItem[];
}

export interface MessageReader {
  /** Returns the signed message with this hash from the block at this height. */
  readSigned(height: Height, hash: Uint8Array): Promise<PaymentMessage | undefined>;
  /** Like `readSigned`, with the message's private payload. */
  readWithPayload(height: Height, hash: Uint8Array): Promise<MessageWithPayload | undefined>;
}

/** Bundles cached, with up to 2 MiB of private payload each, because clients request their entries one by one. */
const maxCachedBundles = 8;

export function createMessageReader(store: Store, batches: BatchStore): MessageReader {
  const bundles = createCache<string, MessageWithPayload>(maxCachedBundles);

  async function readSigned(height: Height, hash: Uint8Array): Promise<PaymentMessage | undefined> {
    const final = await store.finalBlock(height);
    for (const { digest } of final?.block.body.batches ?? []) {
      const stored = await batches.load(digest, height);
      const at = stored?.batch.hashes.findIndex((other) => bytesEqual(other, hash)) ?? -1;
      if (stored && at >= 0) return stored.batch.messages[at];
    }
    return undefined;
  }

  return {
    readSigned,
    async readWithPayload(height, hash) {
      const name = toHex(hash);
      const known = bundles.peek(name);
      if (known) return known;
      const message = await readSigned(height, hash);
      if (!message) return undefined;
      const fallback = hasPrivatePayload(message) ? undefined : new Uint8Array(0);
      const content = (await store.privatePayload(name, height)) ?? fallback;
      if (message.header.kind !== creditBundle || !content) return { signed: message, content, items: [] };
      const decoded = decodePrivatePayload(content);
      const opened = { signed: message, content, items: decoded.kind === "ok" ? decoded.value : [] };
      bundles.set(name, opened);
      return opened;
    },
  };
}
