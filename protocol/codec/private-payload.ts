/** Private payloads, which never enter a block. Messages commit to them by salted hashes (docs/reference/formats.md). */
import { asUint8Array, bytesEqual, concat, createReader, matchesAt } from "./binary-reader-writer.ts";
import { type Decoded, decoded, refused } from "./decode-result.ts";
import { merkleRoot } from "./merkle.ts";
import {
  commitmentLength,
  maxMessagePayments,
  type PaymentMessage,
  pureSha256,
  recordOffset,
  type Sha256,
  strideOf,
} from "./payment-message.ts";

const saltLength = 16;
/** What an item takes in a payload beside its content: its salt and its length. */
export const itemOverheadBytes = saltLength + 4;
/**
 * Maximum size of one payment's private content. The largest known use is SEPA's extended remittance: 999 times 280
 * characters, each with as much again for tags and multi-byte characters.
 */
export const maxPrivateContentBytes = 1024 * 1024;
/** Maximum size of a message's private payload. */
const maxPrivatePayloadBytes = 16 * 1024 * 1024;
/** Maximum messages or bundle entries whose payloads one call of `GetPrivate` asks for. */
export const maxPrivateQueries = 1_000;

/** Bytes hashed between two yields, about 20 µs. Checking the clock after each payment costs as much as its hash. */
const stepBytes = 8 * 1024;

/** Private payload of one payment. */
export interface PrivateItem {
  /** 16 random bytes. */
  readonly salt: Uint8Array;
  readonly content: Uint8Array;
}

export function privateLeaf({ salt, content }: PrivateItem, hash: Sha256 = pureSha256): Uint8Array {
  return hash(salt, content);
}

/** Returns the record's commitment: the first 24 bytes of the leaf. */
export function commitment(item: PrivateItem): Uint8Array {
  return privateLeaf(item).subarray(0, commitmentLength);
}

export function privateRoot(items: readonly PrivateItem[]): Uint8Array {
  return merkleRoot(concat(...items.map((item) => privateLeaf(item))));
}

export function encodePrivatePayload(items: readonly PrivateItem[]): Uint8Array {
  // Every byte is written below. Node's pool saves a single payment an allocation.
  const out = Buffer.allocUnsafe(items.reduce((sum, { content }) => sum + itemOverheadBytes + content.length, 4));
  let at = out.writeUInt32LE(items.length);
  for (const { salt, content } of items) {
    if (salt.length !== saltLength) throw new RangeError(`a salt has ${saltLength} bytes`);
    out.set(salt, at);
    at = out.writeUInt32LE(content.length, at + saltLength);
    out.set(content, at);
    at += content.length;
  }
  return asUint8Array(out);
}

export function decodePrivatePayload(bytes: Uint8Array): Decoded<readonly PrivateItem[]> {
  if (bytes.length > maxPrivatePayloadBytes) return refused("private payload: too large", "too-large");
  const input = createReader(bytes);
  const count = input.u32();
  if (count === 0 || count > maxMessagePayments) return refused("private payload: count out of bounds", "too-large");
  const items: PrivateItem[] = [];
  for (let i = 0; i < count && !input.failed; i++) {
    const salt = input.bytes(saltLength);
    const length = input.u32();
    if (length > maxPrivateContentBytes) return refused("private payload: an item is too large", "too-large");
    items.push({ salt, content: input.bytes(length) });
  }
  return input.failed || input.remaining > 0 ? refused("private payload: invalid layout") : decoded(items);
}

/** Returns whether the message has a private payload. */
export const hasPrivatePayload = ({ header }: Pick<PaymentMessage, "header">): boolean =>
  header.privateRoot.some((byte) => byte !== 0);

/** Returns whether the message commits to this payload, in its root and in each record. Yields between steps. */
export function* matchesMessage(
  message: PaymentMessage,
  items: readonly PrivateItem[],
  hash: Sha256 = pureSha256,
): Generator<void, boolean> {
  if (items.length !== message.header.count) return false;
  const leaves = new Uint8Array(32 * items.length);
  let hashed = 0;
  for (const [i, item] of items.entries()) {
    const leaf = privateLeaf(item, hash);
    const start = i * strideOf(message.header.kind) + recordOffset.commitment;
    if (!matchesAt(message.records, start, leaf, commitmentLength)) return false;
    leaves.set(leaf, 32 * i);
    hashed += item.content.length;
    if (hashed < stepBytes) continue;
    hashed = 0;
    yield;
  }
  return bytesEqual(merkleRoot(leaves), message.header.privateRoot);
}
