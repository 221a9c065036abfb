/** Batches of payment messages, addressed by content (docs/reference/formats.md). */

import { utf8ToBytes } from "@noble/hashes/utils.js";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { type Digest, digest } from "../consensus/types.ts";
import { asUint8Array, bytesEqual, concat, toHex, viewOf } from "./binary-reader-writer.ts";
import { type Decoded, decoded, refused } from "./decode-result.ts";
import { flatHash } from "./flat-hash.ts";
import { merkleRoot } from "./merkle.ts";
import {
  checkMessage,
  maxMessagePayments,
  messageHash,
  messageHeaderLength,
  messageLengthAt,
  type PaymentMessage,
  parseMessage,
  pureSha256,
  type Sha256,
  secondPartOf,
} from "./payment-message.ts";

export const batchNonceLength = 8;
const nonceAt = 16;
export const batchHeaderLength = nonceAt + batchNonceLength;
export const maxBatchBytes = 640 * 1024;
/** Equal to the maximum for one message: 8,000 records alone take 640,000 bytes. */
export const maxBatchPayments = maxMessagePayments;
/** Maximum size of a batch's private payloads. With the batch they fit one network frame (`network/limits.ts`). */
export const maxBatchPrivateBytes = 7 * 1024 * 1024;
const magic = utf8ToBytes("VSB1");
const version = 1;

export interface Batch {
  readonly digest: Digest;
  readonly bytes: Uint8Array;
  /** Index of the zone on the chain, 0 for none. Equal for all messages of the batch. */
  readonly zone: number;
  readonly payments: number;
  /** Bytes of its messages' private payloads together, as the maker states them. */
  readonly privateBytes: number;
  readonly messages: readonly PaymentMessage[];
  /** messageHash of each message, 32 bytes. */
  readonly hashes: readonly Uint8Array[];
}

/**
 * Packs checked messages of one zone, whose hashes may be known. The caller must stay within `maxBatchBytes`.
 * `nonce`: `batchNonceLength` bytes that tell the batch from others with the same messages.
 */
export function buildBatch(
  zone: number,
  messages: readonly PaymentMessage[],
  hashes: readonly Uint8Array[] = messages.map(({ bytes }) => messageHash(bytes)),
  privateBytes = 0,
  nonce: Uint8Array = new Uint8Array(batchNonceLength),
): Batch {
  const payments = messages.reduce((sum, message) => sum + message.header.count, 0);
  const header = new Uint8Array(batchHeaderLength);
  const view = viewOf(header);
  header.set(magic, 0);
  view.setUint16(4, version, true);
  view.setUint16(6, zone, true);
  view.setUint32(8, messages.length, true);
  view.setUint32(12, privateBytes, true);
  header.set(nonce, nonceAt);
  const bytes = concat(header, ...messages.map((message) => message.bytes));
  return {
    digest: digestOf(header, messages, hashes, pureSha256),
    bytes,
    zone,
    payments,
    privateBytes,
    messages,
    hashes,
  };
}

/** Checks a batch from a peer: every layout, root and count, but no signatures. */
export function checkBatch(bytes: Uint8Array, hash: Sha256 = pureSha256): Decoded<Batch> {
  return runToCompletion(checkBatchInSteps(bytes, hash));
}

/** Like `checkBatch`, but yields after each message. */
export function checkBatchInSteps(bytes: Uint8Array, hash: Sha256): Generator<void, Decoded<Batch>> {
  return readBatch(bytes, checkMessage, hash);
}

/** Reads a batch that was checked before it was stored here. */
export function parseBatch(bytes: Uint8Array): Decoded<Batch> {
  return runToCompletion(parseBatchInSteps(bytes, pureSha256));
}

/** Like `parseBatch`, but yields after each message. */
export function parseBatchInSteps(bytes: Uint8Array, hash: Sha256): Generator<void, Decoded<Batch>> {
  return readBatch(bytes, parseMessage, hash);
}

function* readBatch(
  source: Uint8Array,
  read: (message: Uint8Array) => Decoded<PaymentMessage>,
  hash: Sha256,
): Generator<void, Decoded<Batch>> {
  const bytes = asUint8Array(source);
  if (bytes.length > maxBatchBytes) return refused("batch: too large", "too-large");
  if (bytes.length < batchHeaderLength) return refused("batch: too short");
  const view = viewOf(bytes);
  if (!bytesEqual(bytes.subarray(0, 4), magic) || view.getUint16(4, true) !== version)
    return refused("batch: magic or version");
  const zone = view.getUint16(6, true);
  const count = view.getUint32(8, true);
  const privateBytes = view.getUint32(12, true);
  if (privateBytes > maxBatchPrivateBytes) return refused("batch: too many private bytes", "too-large");
  const messages: PaymentMessage[] = [];
  const hashes: Uint8Array[] = [];
  let at = batchHeaderLength;
  let payments = 0;
  while (at < bytes.length) {
    if (messages.length === count || bytes.length - at < messageHeaderLength)
      return refused("batch: more than its messages");
    const size = messageLengthAt(view, at);
    const message = read(bytes.subarray(at, at + size));
    if (message.kind === "refused") return message;
    if (message.value.header.zone !== zone) return refused("batch: a message of another zone");
    messages.push(message.value);
    hashes.push(messageHash(message.value.bytes, hash));
    payments += message.value.header.count;
    at += size;
    yield;
  }
  if (count === 0 || messages.length !== count || payments > maxBatchPayments)
    return refused("batch: counts do not add up");
  return decoded({
    digest: digestOf(bytes.subarray(0, batchHeaderLength), messages, hashes, hash),
    bytes,
    zone,
    payments,
    privateBytes,
    messages,
    hashes,
  });
}

/** Covers second signatures, which are no part of a message's hash, so that one digest means the same bytes. */
function digestOf(
  header: Uint8Array,
  messages: readonly PaymentMessage[],
  hashes: readonly Uint8Array[],
  hash: Sha256,
): Digest {
  const secondParts = messages.map(secondPartOf).filter((part) => part !== undefined);
  return digest(toHex(hash(header, merkleRoot(concat(...hashes)), ...secondParts.map(flatHash))));
}
