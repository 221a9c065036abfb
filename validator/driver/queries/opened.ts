/** Reads messages of final blocks as they were signed, with their private payloads. */
import { bytesEqual, toHex } from "../../../protocol/codec/bytes.ts";
import { creditSheet, type PaymentMessage } from "../../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, type PrivateItem } from "../../../protocol/codec/private-payload.ts";
import type { Height } from "../../../protocol/consensus/types.ts";
import type { Store } from "../../storage/types.ts";
import type { Batches } from "../mempool/batches.ts";
import { BoundedMap } from "../mempool/bounded-map.ts";

interface OpenedMessage {
  readonly signed: PaymentMessage;
  /** Undefined if this validator does not have it. */
  readonly content: Uint8Array | undefined;
  /** Items of a sheet, one for each row; empty for other messages. */
  readonly items: readonly PrivateItem[];
}

export interface Opened {
  /** Returns the signed message with this hash from the block at this height. */
  signed(height: Height, hash: Uint8Array): Promise<PaymentMessage | undefined>;
  /** Like `signed`, with the message's private payload. */
  open(height: Height, hash: Uint8Array): Promise<OpenedMessage | undefined>;
}

/** Sheets kept in memory, with up to 2 MiB of private payload each, because clients ask for their rows one by one. */
const sheetsOpen = 8;

export function createOpened(store: Store, batches: Batches): Opened {
  const sheets = new BoundedMap<string, OpenedMessage>(sheetsOpen);

  async function signed(height: Height, hash: Uint8Array): Promise<PaymentMessage | undefined> {
    const final = await store.finalBlock(height);
    for (const { digest } of final?.block.body.batches ?? []) {
      const stored = await batches.load(digest, height);
      const at = stored?.batch.hashes.findIndex((other) => bytesEqual(other, hash)) ?? -1;
      if (stored && at >= 0) return stored.batch.messages[at];
    }
    return undefined;
  }

  return {
    signed,
    async open(height, hash) {
      const name = toHex(hash);
      const known = sheets.get(name);
      if (known) return known;
      const message = await signed(height, hash);
      if (!message) return undefined;
      const content = (await store.privatePayload(name, height)) ?? nothingPrivate(message);
      if (message.header.kind !== creditSheet || !content) return { signed: message, content, items: [] };
      const decoded = decodePrivatePayload(content);
      const opened = { signed: message, content, items: decoded.kind === "ok" ? decoded.value : [] };
      sheets.set(name, opened);
      return opened;
    },
  };
}

/** Returns the empty payload if the message commits to none. */
function nothingPrivate({ header }: PaymentMessage): Uint8Array | undefined {
  return header.privateRoot.every((byte) => byte === 0) ? new Uint8Array(0) : undefined;
}
