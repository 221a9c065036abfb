/** Checks whether an institution, or its delegate, signed a message. The batch remembers the key that was found. */

import { verifyEd25519 } from "../../../lib/keys/ed25519.ts";
import { bytesEqual } from "../../../protocol/codec/binary-reader-writer.ts";
import { creditBundle, messageSignedBytes, type PaymentMessage } from "../../../protocol/codec/payment-message.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import type { ChainView } from "../executed-state-view.ts";
import type { StoredBatch } from "./batch-cache.ts";

/** The keys that failed to verify a message, so that execution does not try them again. */
const failedKeys = new WeakMap<PaymentMessage, readonly Uint8Array[]>();

export function isSignedBy(key: Uint8Array, { bytes, header }: PaymentMessage): boolean {
  return verifyEd25519(key, messageSignedBytes(bytes, sha256), header.signature);
}

/**
 * Returns whether message `i` is signed with a key that its institution has in the executed state at this block time,
 * or with the key that a bundle names. A check made when the batch arrived counts only for the key that it found,
 * because execution must give the same result on every member.
 */
export function isAuthentic(stored: StoredBatch, i: number, chain: ChainView, time: number): boolean {
  const message = stored.batch.messages[i];
  if (!message) return false;
  const { kind, institution, messageKey } = message.header;
  const keys = kind === creditBundle ? [messageKey] : chain.keysAt(institution, time);
  const checked = stored.authenticUnder[i];
  if (checked && keys.some((key) => bytesEqual(checked, key))) return true;
  const alreadyTried = failedKeys.get(message) ?? [];
  const key = keys.find(
    (each) => !alreadyTried.some((before) => bytesEqual(before, each)) && isSignedBy(each, message),
  );
  if (key) stored.authenticUnder[i] = key;
  else failedKeys.set(message, keys);
  return key !== undefined;
}

/** Returns whether no key has verified message `i` although some were tried. Exact once the message was executed. */
export function isForged({ batch, authenticUnder }: StoredBatch, i: number): boolean {
  return authenticUnder[i] === undefined && failedKeys.has(batch.messages[i] as PaymentMessage);
}
