/** The name by which the ledger remembers a message. */
import { partName } from "../../protocol/codec/payment-message.ts";
import { digestOf } from "../../protocol/crypto/hash.ts";

/** Returns the same 32 bytes as the codec's `messageIdHash`, with native hashing: every document needs them. */
export const idHashOf = (messageId: string, part = 1): Uint8Array => digestOf(partName(messageId, part));
