/** Checks whether an institution, or its delegate, signed a message. The batch remembers the key that was found. */

import { recoverHybridKey, verifySignature } from "../../../../lib/keys/hybrid.ts";
import { type Batch, checkBatchInSteps } from "../../../../protocol/codec/batch.ts";
import { bytesEqual, concat, detach } from "../../../../protocol/codec/binary-reader-writer.ts";
import { type Decoded, refused } from "../../../../protocol/codec/decode-result.ts";
import {
  creditBundle,
  messageSignedBytes,
  type PaymentMessage,
  secondPartOf,
} from "../../../../protocol/codec/payment-message.ts";
import { sha256 } from "../../../../protocol/crypto/hash.ts";
import type { ChainView } from "../../chain/executed-state-view.ts";
import type { StoredBatch } from "./cache.ts";

/** The keys that failed to verify a message, so that execution does not try them again. */
const failedKeys = new WeakMap<PaymentMessage, readonly Uint8Array[]>();

const hybridSigners = new WeakMap<PaymentMessage, Uint8Array | undefined>();

/** Returns the key of a valid hybrid signature, which is verified only once. */
function hybridSignerOf(message: PaymentMessage, secondPart: Uint8Array): Uint8Array | undefined {
  const { bytes, header } = message;
  if (!hybridSigners.has(message))
    hybridSigners.set(
      message,
      recoverHybridKey(messageSignedBytes(bytes, sha256), concat(header.signature, secondPart)),
    );
  return hybridSigners.get(message);
}

export function isSignedBy(key: Uint8Array, message: PaymentMessage): boolean {
  const secondPart = secondPartOf(message);
  if (!secondPart) return verifySignature(key, messageSignedBytes(message.bytes, sha256), message.header.signature);
  const signer = hybridSignerOf(message, secondPart);
  return signer !== undefined && bytesEqual(signer, key);
}

/**
 * Checks a peer's batch, and refuses it if a hybrid signature is invalid under the keys that it carries. A message's
 * hash omits the second signature, so a member could otherwise damage that, and have a genuine message's hash rejected.
 */
export function* checkPeerBatch(bytes: Uint8Array): Generator<void, Decoded<Batch>> {
  // A batch stays in memory for long, and the frame that brought it has its private payloads, ten times as large.
  const checked = yield* checkBatchInSteps(detach(bytes), sha256);
  for (const message of checked.kind === "ok" ? checked.value.messages : []) {
    const secondPart = secondPartOf(message);
    if (!secondPart) continue;
    if (!hybridSignerOf(message, secondPart)) return refused("batch: an invalid hybrid signature");
    yield;
  }
  return checked;
}

/**
 * Returns whether message `i` is signed with a key that its institution has in the executed state at this block time,
 * or with the key that a bundle names. A check made when the batch arrived counts only for the key that it found,
 * because execution must give the same result on every member.
 */
export function isAuthentic(stored: StoredBatch, i: number, chain: ChainView, time: number): boolean {
  const message = stored.batch.messages[i];
  if (!message) return false;
  const { kind, institution, messageIdHash } = message.header;
  const keys = kind === creditBundle ? [messageIdHash] : chain.keysAt(institution, time);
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
