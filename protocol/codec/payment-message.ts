/**
 * Payment messages: a signed header and fixed-width records, which are read in place (docs/reference/formats.md). Nothing here
 * allocates memory for each payment.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Digest } from "../consensus/types.ts";
import {
  asUint8Array,
  bytesEqual,
  concat,
  copyWords,
  isZero,
  readU64,
  viewOf,
  writeU64,
} from "./binary-reader-writer.ts";
import { domain } from "./certificate.ts";
import { type Decoded, decoded, refused } from "./decode-result.ts";
import { flatHash } from "./flat-hash.ts";
import { chunksRoot, hashChunks, hashEntries, merkleRoot } from "./merkle.ts";
import {
  accountMask,
  currencyMask,
  type RecordTerms,
  readTerms,
  recordFlag,
  recordTypes,
  termsOffset,
  writeTerms,
} from "./record-types.ts";
import { secondPartLength } from "./signature.ts";

export const messageHeaderLength = 224;
export const recordLength = 80;
/** Number of 32-bit words in a record. */
export const wordsPerRecord = recordLength / 4;
export const maxMessagePayments = 8_000;
/** Bytes of a private payload's leaf that its record holds. */
export const commitmentLength = 24;
/** Records of one institution, which signed them. */
export const creditTransfer = 1;
/** Messages with one payment each, of many institutions, signed by their common delegate (`payment-bundle.ts`). */
export const creditBundle = 2;
/** Kinds of the messages that the ledger makes for a block's receipts (`ledger/trees/chain-receipts.ts`). No batch has them. */
export const resolutionsKind = 3;
export const closingsKind = 4;
export const sweepsKind = 5;
export const notificationsKind = 7;
/** Carries a linked chain's packet after one empty record (`link-packet.ts`). */
export const linkPacket = 6;
/** Length of a pending payment or its resolution in bytes (`pending-payment.ts`). */
export const resolutionLength = 192;
/** Length of a bundle entry in bytes: the payment's record and the other fields of its message. */
export const entryLength = 128;
/** Maximum entries of a bundle, which then takes half a megabyte. */
export const maxBundleEntries = 4_000;
/** Value in a bundle's header in place of an institution. */
export const multipleInstitutions = 0xffff_ffff;
/** Flag for executing all payments of the message or none. */
const atomicFlag = 1;
/** A fencing token has the 15 bits above that flag. */
export const maxFencingToken = 0x7fff;
const signedLength = 160;
/** Offset of the number of bytes that follow the records: the rest of a hybrid signature, or a packet. */
export const trailerLengthOffset = 92;
const magic = utf8ToBytes("VSM1");
const signedDomain = domain("payment-message");

/** Returns the sha256 of concatenated parts. Callers outside the cores may pass a native one, which is faster. */
export type Sha256 = (...parts: readonly Uint8Array[]) => Uint8Array;
export const pureSha256: Sha256 = (...parts) => sha256(parts.length === 1 ? parts[0]! : concat(...parts));

/** Header fields of a message. Byte fields are views into the message. */
export interface MessageHeader {
  readonly kind: number;
  readonly institution: number;
  readonly zone: number;
  readonly atomic: boolean;
  /** Names the bank's writer that reserved the payments' references (`isFenced`). Absent, or 0: none. */
  readonly fencingToken?: number | undefined;
  /** 32 bytes, from `messageIdHash()`. A bundle has no id, and has the public key of its signer in this place. */
  readonly messageIdHash: Uint8Array;
  readonly chainId: Uint8Array;
  /** Milliseconds since the Unix epoch. In a bundle this is the time of signing. */
  readonly expiry: number;
  readonly count: number;
  readonly recordsRoot: Uint8Array;
  readonly privateRoot: Uint8Array;
  readonly signature: Uint8Array;
}

/** A payment message as a view of its bytes, whose layout was checked. */
export interface PaymentMessage {
  readonly bytes: Uint8Array;
  readonly header: MessageHeader;
  /** The records, 80 bytes each, or a bundle's entries, 128 bytes each, as a view into the message. */
  readonly records: Uint8Array;
  /** Hashes of a bundle's entries, 32 bytes each, if checking the message has computed them (`entryHashesOf`). */
  readonly entryHashes?: Uint8Array;
}

/**
 * Returns the id that is unique within the message's institution. A bundle uses its hash; its entries have their own
 * ids.
 */
export const messageIdOf = ({ kind, messageIdHash }: MessageHeader, hash: Uint8Array): Uint8Array =>
  kind === creditBundle ? hash : messageIdHash;

/** Returns the number of bytes for one payment in `records`. */
export function strideOf(kind: number): number {
  if (kind === resolutionsKind) return resolutionLength;
  return kind === creditBundle ? entryLength : recordLength;
}

/** Returns a leaf for each payment: the hash of its record, bundle entry or resolution. */
export function recordLeaves(kind: number, records: Uint8Array): Uint8Array {
  if (kind !== resolutionsKind) return kind === creditBundle ? hashEntries(records) : hashChunks(recordChunks(records));
  const leaves = new Uint8Array((32 * records.length) / resolutionLength);
  for (let i = 0; 32 * i < leaves.length; i++)
    leaves.set(flatHash(records.subarray(resolutionLength * i, resolutionLength * (i + 1))), 32 * i);
  return leaves;
}

/** Memory for `recordChunks`: a chunk and a hash for each payment of the longest message. */
const scratch = new Uint8Array(96 * maxMessagePayments);

/**
 * Returns for each record the 64 bytes whose hash is its leaf: sha256 of its first 64 bytes, its reference, 16 zeros.
 * The hashing library takes only chunks of that size. The next call uses the same memory.
 */
function recordChunks(records: Uint8Array): Uint8Array {
  const count = records.length / recordLength;
  const memory = count <= maxMessagePayments ? scratch : new Uint8Array(96 * count);
  const chunks = memory.subarray(0, 64 * count);
  const from = viewOf(records);
  const to = viewOf(chunks);
  for (let i = 0; i < count; i++) copyWords(from, recordLength * i, to, 64 * i, 16);
  const heads = viewOf(hashChunks(chunks, memory.subarray(chunks.length)));
  chunks.fill(0);
  for (let i = 0; i < count; i++) {
    copyWords(heads, 32 * i, to, 64 * i, 8);
    copyWords(from, recordLength * i + recordOffset.reference, to, 64 * i + 32, 4);
  }
  return chunks;
}

/** Returns the hashes of a bundle's entries, 32 bytes each. */
export const entryHashesOf = ({ entryHashes, records }: Pick<PaymentMessage, "entryHashes" | "records">): Uint8Array =>
  entryHashes ?? recordLeaves(creditBundle, records);

/** One payment as a value, for gateways, tools and tests. Execution reads the bytes in place. */
export interface PaymentRecord extends RecordTerms {
  /** 16 bytes. */
  readonly uetr: Uint8Array;
  readonly debtor: number;
  readonly creditor: number;
  /** Minor units, a positive safe integer. */
  readonly amount: number;
  /** ISO 4217 numeric code. */
  readonly currency: number;
  /** Settlement date as yyyymmdd. */
  readonly valueDate: number;
  /** `commitmentLength` bytes. */
  readonly commitment: Uint8Array;
  /** The scheme's second reference, 16 bytes, which makes a duplicate as the UETR does. Absent, or zeros: none. */
  readonly reference?: Uint8Array | undefined;
}

/** Offsets inside a record. Accounts and amount share their words with the times (`termsOffset`). */
export const recordOffset = {
  uetr: 0,
  debtor: 16,
  creditor: 20,
  amount: 24,
  currency: 32,
  flags: termsOffset.flags,
  valueDate: 36,
  commitment: 40,
  reference: 64,
} as const;

/** Returns whether the record that begins at byte `start` has a second reference. */
export function hasReference(records: DataView, start: number): boolean {
  const at = start + recordOffset.reference;
  return (records.getInt32(at) | records.getInt32(at + 4) | records.getInt32(at + 8) | records.getInt32(at + 12)) !== 0;
}

/** Returns the credited account of the record that begins at byte `start`. */
export const creditorOf = (records: DataView, start: number): number =>
  records.getUint32(start + recordOffset.creditor, true) & accountMask;

/** Returns its debited account. */
export const debtorOf = (records: DataView, start: number): number =>
  records.getUint32(start + recordOffset.debtor, true) & accountMask;

/**
 * Returns the accounts whose owners may read that record's private item: the credited one and, in a liquidity transfer,
 * also the debited one, since a funder must read what it is asked to pay.
 */
export function readersOf(records: DataView, start: number): readonly number[] {
  const creditor = creditorOf(records, start);
  if (recordTypes[records.getUint8(start + termsOffset.flags) & recordFlag.type] !== "liquidity-transfer")
    return [creditor];
  return [creditor, debtorOf(records, start)];
}

/** Returns its amount in minor units; 0 if that is no safe integer. */
export function amountOf(records: DataView, start: number): number {
  const high = records.getUint32(start + recordOffset.amount + 4, true) & 0xff_ffff;
  return high > 0x1f_ffff ? 0 : high * 2 ** 32 + records.getUint32(start + recordOffset.amount, true);
}

const noReference = new Uint8Array(16);

/** Throws `RangeError` for a time outside `recordTimeRange`. */
export function writeRecord(target: Uint8Array, index: number, record: PaymentRecord): void {
  const start = index * recordLength;
  const view = viewOf(target);
  target.set(record.uetr, start + recordOffset.uetr);
  view.setUint32(start + recordOffset.debtor, Math.min(record.debtor, accountMask), true);
  view.setUint32(start + recordOffset.creditor, Math.min(record.creditor, accountMask), true);
  writeU64(view, start + recordOffset.amount, record.amount);
  view.setUint16(start + recordOffset.currency, Math.min(record.currency, currencyMask), true);
  writeTerms(view, start, record.valueDate, record);
  view.setUint32(start + recordOffset.valueDate, record.valueDate, true);
  target.set(record.commitment.subarray(0, commitmentLength), start + recordOffset.commitment);
  target.set(record.reference ?? noReference, start + recordOffset.reference);
}

export function readRecord(records: Uint8Array, index: number): PaymentRecord {
  const start = index * recordLength;
  const view = viewOf(records);
  const valueDate = view.getUint32(start + recordOffset.valueDate, true);
  return {
    uetr: records.slice(start, start + 16),
    debtor: debtorOf(view, start),
    creditor: creditorOf(view, start),
    amount: amountOf(view, start),
    currency: view.getUint16(start + recordOffset.currency, true) & currencyMask,
    valueDate,
    commitment: records.slice(start + recordOffset.commitment, start + recordOffset.commitment + commitmentLength),
    ...readTerms(view, start, valueDate),
    ...(hasReference(view, start) && {
      reference: records.slice(start + recordOffset.reference, start + recordLength),
    }),
  };
}

/** Header fields for `buildMessage`. */
export interface MessageFields {
  readonly kind: number;
  readonly institution: number;
  readonly zone: number;
  readonly atomic: boolean;
  readonly fencingToken?: number | undefined;
  readonly messageIdHash: Uint8Array;
  readonly chainId: Digest;
  readonly expiry: number;
  /** 32 bytes; zeros if there is no private payload. */
  readonly privateRoot: Uint8Array;
}

/** Builds a message from its fields and its records or entries. `sign` gets the 32 bytes to sign. */
export function buildMessage(
  fields: MessageFields,
  records: Uint8Array,
  sign: (bytes: Uint8Array) => Uint8Array,
): Uint8Array {
  const bytes = buildUnsigned(fields, records);
  return withSignature(bytes, sign(messageSignedBytes(bytes)));
}

/** Builds the message with zeros in place of its signature. */
export function buildUnsigned(fields: MessageFields, records: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(messageHeaderLength + records.length);
  const view = viewOf(bytes);
  bytes.set(magic, 0);
  view.setUint16(4, 1, true);
  view.setUint16(6, fields.kind, true);
  view.setUint32(8, fields.institution, true);
  view.setUint16(12, fields.zone, true);
  view.setUint16(14, (fields.atomic ? atomicFlag : 0) | ((fields.fencingToken ?? 0) << 1), true);
  bytes.set(fields.messageIdHash, 16);
  bytes.set(hexToBytes(fields.chainId), 48);
  writeU64(view, 80, fields.expiry);
  view.setUint32(88, records.length / strideOf(fields.kind), true);
  bytes.set(merkleRoot(recordLeaves(fields.kind, records)), 96);
  bytes.set(fields.privateRoot, 128);
  bytes.set(records, messageHeaderLength);
  return bytes;
}

/** Adds the signature over `messageSignedBytes` to an unsigned message: in place, unless it is a hybrid one. */
export function withSignature(message: Uint8Array, signature: Uint8Array): Uint8Array {
  const signed = signature.length > 64 ? concat(message, signature.subarray(64)) : message;
  signed.set(signature.subarray(0, 64), signedLength);
  viewOf(signed).setUint32(trailerLengthOffset, signed.length - message.length, true);
  return signed;
}

/** Returns what a hybrid signature has after its first 64 bytes; undefined for any other signature. */
export function secondPartOf({ bytes, header, records }: PaymentMessage): Uint8Array | undefined {
  const end = messageHeaderLength + records.length;
  return bytes.length > end && header.kind !== linkPacket ? bytes.subarray(end) : undefined;
}

/** Returns the length in bytes that the message header at `at` states. */
export function messageLengthAt(view: DataView, at: number): number {
  const records = view.getUint32(at + 88, true) * strideOf(view.getUint16(at + 6, true));
  return messageHeaderLength + records + view.getUint32(at + trailerLengthOffset, true);
}

/** Returns the records or entries of a message whose layout was checked, as a view. */
export const recordsOfMessage = (message: Uint8Array): Uint8Array =>
  message.subarray(messageHeaderLength, message.length - viewOf(message).getUint32(trailerLengthOffset, true));

/** Returns the 32 bytes that the institution signs. The signature's own length counts as zero. */
export function messageSignedBytes(message: Uint8Array, hash: Sha256 = pureSha256): Uint8Array {
  const signed = message.subarray(0, signedLength);
  if (viewOf(signed).getUint32(trailerLengthOffset, true) === 0) return hash(signedDomain, signed);
  return hash(signedDomain, new Uint8Array(signed).fill(0, trailerLengthOffset, trailerLengthOffset + 4));
}

/**
 * Returns the message's hash: sha256 of its header, which commits to the records. It is copied, because a native hash
 * may be a view of memory that it shares with others, and this one is kept for long.
 */
export function messageHash(message: Uint8Array, hash: Sha256 = pureSha256): Uint8Array {
  return new Uint8Array(hash(message.subarray(0, messageHeaderLength)));
}

/** Returns the MsgId, or `MsgId#n` for part n ≥ 2 of a split file. */
export const partName = (messageId: string, part: number): string => (part === 1 ? messageId : `${messageId}#${part}`);

/** Returns the sha256 of `partName`, by which the ledger remembers the message. */
export function messageIdHash(messageId: string, part = 1): Uint8Array {
  return pureSha256(Buffer.from(partName(messageId, part)));
}

/** Checks layout, reserved fields and the records' root, but not the signature. Reads in place. */
export function checkMessage(bytes: Uint8Array): Decoded<PaymentMessage> {
  const parsed = parseMessage(bytes);
  if (parsed.kind === "refused") return parsed;
  const { header, records } = parsed.value;
  const entryHashes = header.kind === creditBundle ? recordLeaves(creditBundle, records) : undefined;
  const root = entryHashes ? merkleRoot(entryHashes) : chunksRoot(recordChunks(records));
  if (!bytesEqual(root, header.recordsRoot)) return refused("message: recordsRoot does not match the records");
  if (header.kind === linkPacket && !isCanonicalPacket(parsed.value))
    return refused("message: its header does not fit its packet", "not-canonical");
  if (!entryHashes) return parsed;
  return hasReservedBits(records)
    ? refused("message: reserved bits set in an entry", "not-canonical")
    : decoded({ ...parsed.value, entryHashes });
}

/** Returns whether the id is the packet's hash, and all that a payment's reader could misread is empty. */
function isCanonicalPacket({ bytes, header, records }: PaymentMessage): boolean {
  const { messageIdHash, privateRoot, signature, count, zone, expiry } = header;
  const isEmpty = [records, privateRoot, signature].every(isZero) && count === 1 && zone === 0 && expiry === 0;
  return isEmpty && bytesEqual(messageIdHash, flatHash(bytes.subarray(messageHeaderLength + recordLength)));
}

/** Returns whether any bit above an entry's fencing token is set, in bytes 116 to 119. */
function hasReservedBits(entries: Uint8Array): boolean {
  const view = viewOf(entries);
  for (let at = 0; at < entries.length; at += entryLength)
    if (view.getUint32(at + 116, true) > maxFencingToken) return true;
  return false;
}

/** Reads a message inside a stored batch, whose records were checked before. */
export function parseMessage(source: Uint8Array): Decoded<PaymentMessage> {
  const bytes = asUint8Array(source);
  const header = parseHeader(bytes, bytes.length);
  if (header.kind === "refused") return header;
  return decoded({ bytes, header: header.value, records: recordsOfMessage(bytes) });
}

/** Reads the header from the first bytes of a message of `length` bytes, with the checks of `parseMessage`. */
export function parseHeader(bytes: Uint8Array, length: number): Decoded<MessageHeader> {
  if (bytes.length < messageHeaderLength || length < messageHeaderLength + recordLength)
    return refused("message: too short");
  const view = viewOf(bytes);
  if (!bytesEqual(bytes.subarray(0, 4), magic) || view.getUint16(4, true) !== 1)
    return refused("message: magic or version");
  const kind = view.getUint16(6, true);
  if (kind !== creditTransfer && kind !== creditBundle && kind !== linkPacket) return refused("message: unknown kind");
  const count = view.getUint32(88, true);
  if (count === 0 || count > (kind === creditBundle ? maxBundleEntries : maxMessagePayments))
    return refused("message: count of payments out of bounds", "too-large");
  const flags = view.getUint16(14, true);
  const secondLength = view.getUint32(trailerLengthOffset, true);
  if (kind !== linkPacket && secondLength !== 0 && secondLength !== secondPartLength)
    return refused("message: reserved bits set", "not-canonical");
  const missing = messageLengthAt(view, 0) - length;
  if (missing !== 0)
    return refused(
      `message: ${missing === secondLength ? "its second signature is missing" : "length does not match the count"}`,
    );
  const expiry = readU64(view, 80);
  if (expiry === undefined) return refused("message: expiry out of bounds");
  // Each entry of a bundle names its own institution.
  if (kind !== creditTransfer && (view.getUint32(8, true) !== multipleInstitutions || flags !== 0))
    return refused("message: a bundle's header names an institution or flags", "not-canonical");
  const header: MessageHeader = {
    kind,
    institution: view.getUint32(8, true),
    zone: view.getUint16(12, true),
    atomic: (flags & atomicFlag) !== 0,
    fencingToken: flags >> 1 || undefined,
    messageIdHash: bytes.subarray(16, 48),
    chainId: bytes.subarray(48, 80),
    expiry,
    count,
    recordsRoot: bytes.subarray(96, 128),
    privateRoot: bytes.subarray(128, 160),
    signature: bytes.subarray(160, 224),
  };
  return decoded(header);
}
