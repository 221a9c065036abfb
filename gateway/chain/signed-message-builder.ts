/** Packs validated payments into numbered, signed messages with their private payloads. */
import { hash } from "node:crypto";
import type { Signer } from "../../lib/keys/signer.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { merkleRoot } from "../../protocol/codec/merkle.ts";
import {
  buildUnsigned,
  creditTransfer,
  type MessageFields,
  maxMessagePayments,
  messageHash,
  messageKey,
  messageSignedBytes,
  recordLength,
  recordOffset,
  withSignature,
  writeRecord,
} from "../../protocol/codec/payment-message.ts";
import {
  encodePrivatePayload,
  maxPrivateContentBytes,
  type PrivateItem,
  privateLeaf,
} from "../../protocol/codec/private-payload.ts";
import { accountMask, termsOffset } from "../../protocol/codec/record-types.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { endOfDate } from "../iso20022/field-validation.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import type { Transaction } from "../iso20022/pacs008/types.ts";
import type { Payment } from "../iso20022/pacs008/validation.ts";
import { writePrivateFields } from "../iso20022/private-fields.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import type { Salts } from "./institution-keys.ts";
import type { Directory } from "./participant-directory.ts";

/** What a gateway records of one message of a file. */
export interface MessageSummary {
  /** SHA-256 of MsgId and part number: identifies the message within its institution. */
  readonly key: Uint8Array;
  readonly count: number;
  /** `paymentsDigest` of the message. */
  readonly paid: string;
  /** ms since the Unix epoch: later blocks do not settle the message. */
  readonly expiry: number;
}

/** A message's parts. Its header and Merkle roots are built only if it is signed: a bundle entry needs neither. */
export interface UnsignedMessage extends MessageSummary {
  readonly fields: Omit<MessageFields, "privateRoot">;
  readonly records: Uint8Array;
  /** The private payload's leaves, 32 bytes each. */
  readonly leaves: Uint8Array;
  readonly privatePayload: Uint8Array;
}

export interface SignedMessage extends MessageSummary, Pick<UnsignedMessage, "leaves" | "privatePayload"> {
  /** Canonical bytes. Those of a bundle entry (`entryLength`) are signed as part of their bundle. */
  readonly message: Uint8Array;
  /** Identifies the message in settlements: its hash, or its name as a bundle entry. */
  readonly hash: Uint8Array;
}

export interface BuildOptions {
  readonly institution: number;
  readonly directory: Directory;
  readonly zone: string | undefined;
  readonly atomic: boolean;
  readonly fencingToken?: number | undefined;
  /** ms since the Unix epoch. */
  readonly expiry: number;
  readonly salts: Salts;
  /** See `PrivateFields.creationTime`. */
  readonly withCreationTime?: boolean;
}

/** Maximum private bytes per message: the message and its private payload reach the zone's members in one push. */
export const maxPrivateBytes = 2 * 1024 * 1024;

/** True when a payment's private content fits the limit for one payment. */
export function fitsPrivateContent(transfer: CreditTransfer, transaction: Transaction): boolean {
  const { paymentType, terms, parties } = transaction;
  // Shortcut: a UTF-16 unit takes at most three bytes, or two as an escaped quote, and all else is short.
  if (paymentType.length + terms.length + parties.length < maxPrivateContentBytes / 4) return true;
  const content = writePrivateFields(transfer, transaction, true, Number.MAX_SAFE_INTEGER);
  return Buffer.byteLength(content) <= maxPrivateContentBytes;
}

/** Builds the messages of a file, payment by payment. The same input gives the same bytes. */
export function* buildMessages(
  transfer: CreditTransfer,
  messageId: string,
  payments: readonly Payment[],
  options: BuildOptions,
): Generator<void, readonly UnsignedMessage[]> {
  const messages: UnsignedMessage[] = [];
  let chunk: Payment[] = [];
  let contents: Uint8Array[] = [];
  let bytes = 0;
  for (const payment of payments) {
    const content = contentOf(transfer, options, payment);
    // A message expires as a whole, so payments with different deadlines go into different messages.
    const hasOtherExpiry = !options.atomic && payment.expiry !== chunk[0]?.expiry;
    const isFull = chunk.length === maxMessagePayments || bytes + content.length > maxPrivateBytes;
    if (chunk.length > 0 && (isFull || hasOtherExpiry)) {
      messages.push(yield* buildPart(transfer, messageId, messages.length + 1, chunk, contents, options));
      chunk = [];
      contents = [];
      bytes = 0;
    }
    chunk.push(payment);
    contents.push(content);
    bytes += content.length + 20;
    yield;
  }
  if (chunk.length > 0)
    messages.push(yield* buildPart(transfer, messageId, messages.length + 1, chunk, contents, options));
  return messages;
}

function contentOf(
  transfer: CreditTransfer,
  { withCreationTime = false }: BuildOptions,
  payment: Payment,
  filePayments?: number,
) {
  return Buffer.from(writePrivateFields(transfer, payment.transaction, withCreationTime, filePayments));
}

function* buildPart(
  transfer: CreditTransfer,
  messageId: string,
  part: number,
  payments: readonly Payment[],
  contents: Uint8Array[],
  options: BuildOptions,
): Generator<void, UnsignedMessage> {
  const total = transfer.transactions.length;
  // Other gateways know the file only from the chain, and must not take a part for the whole.
  if (payments.length < total) contents[0] = contentOf(transfer, options, payments[0]!, total);
  const key = messageKey(messageId, part, sha256);
  const salts = options.salts.for(options.institution, key, payments.length);
  // Every byte is written below. Node's pool saves a single payment an allocation.
  const records = Buffer.allocUnsafe(recordLength * payments.length);
  const leaves = new Uint8Array(32 * payments.length);
  const items: PrivateItem[] = [];
  for (const [at, payment] of payments.entries()) {
    const item = { salt: salts.subarray(16 * at, 16 * at + 16), content: contents[at]! };
    // Hashing the private content is most of the work here.
    const leaf = privateLeaf(item, sha256);
    leaves.set(leaf, 32 * at);
    items.push(item);
    writeRecord(records, at, {
      uetr: uuidToBytes(payment.uetr),
      reference: payment.reference === undefined ? undefined : uuidToBytes(payment.reference),
      type: payment.type,
      instant: payment.instant,
      urgent: payment.urgent,
      review: payment.review,
      notBefore: payment.notBefore,
      rejectAt: payment.rejectAt,
      debtor: payment.debtorAccount,
      creditor: payment.creditorAccount,
      amount: Number(payment.amount),
      currency: payment.currency,
      valueDate: payment.valueDate,
      commitment: leaf,
    });
    yield;
  }
  // A payment that is refused for its date must not settle afterwards through an earlier attempt.
  const firstDate = payments.reduce((first, { valueDate }) => Math.min(first, valueDate), Number.POSITIVE_INFINITY);
  const latest = Math.min(options.expiry, endOfDate(firstDate));
  const fields = {
    kind: creditTransfer,
    institution: options.institution,
    zone: zoneIndex(options),
    atomic: options.atomic,
    fencingToken: options.fencingToken,
    messageKey: key,
    chainId: toHex(options.directory.chainId) as Digest,
    expiry: payments.reduce((first, { expiry = first }) => Math.min(first, expiry), latest),
  };
  const paid = paymentsDigest(records, items);
  const privatePayload = encodePrivatePayload(items);
  return { key, count: payments.length, paid, expiry: fields.expiry, fields, records, leaves, privatePayload };
}

/** A record up to its flags, without the times that share the words of its accounts and amount. */
const DIGESTED_BITS = Buffer.alloc(recordOffset.flags, 0xff);
DIGESTED_BITS.writeUInt32LE(accountMask, recordOffset.debtor);
DIGESTED_BITS.writeUInt32LE(accountMask, recordOffset.creditor);
DIGESTED_BITS[termsOffset.notBefore.low] = 0;

/**
 * Returns two digests, hexadecimal: of debtors, creditors, amounts and references, and of the creditors' accounts.
 * Dates and other private content are excluded, because they may differ in a retried file.
 */
export function paymentsDigest(records: Uint8Array, items: readonly Pick<PrivateItem, "content">[] = []): string {
  const heads = Buffer.allocUnsafe((records.length / recordLength) * DIGESTED_BITS.length);
  for (let at = 0, to = 0; at < records.length; at += recordLength)
    for (let i = 0; i < DIGESTED_BITS.length; i++) heads[to++] = records[at + i]! & DIGESTED_BITS[i]!;
  const payments = hash("sha256", heads);
  // The references are hashed first, so that equal digests do not reveal payments to the same account.
  let accounts = payments;
  for (const { content } of items) {
    const xml = Buffer.from(content.buffer, content.byteOffset, content.length);
    const from = xml.indexOf("<CdtrAcct>");
    const account = xml.subarray(from, xml.indexOf("</CdtrAcct>", from));
    // Only its number, or the name that stands for it: a resent file may describe the account differently.
    if (from >= 0) accounts += account.toString("latin1", 0, Math.max(0, account.indexOf("</Id>")));
  }
  return payments + hash("sha256", accounts);
}

/** Returns a message's canonical bytes, with zeros in place of its signature. */
export const encodeUnsigned = ({ fields, records, leaves }: UnsignedMessage): Uint8Array =>
  buildUnsigned({ ...fields, privateRoot: merkleRoot(leaves) }, records);

/** Gives a message the bytes and the hash under which it is submitted. */
export function toSigned(unsigned: UnsignedMessage, message: Uint8Array, hash: Uint8Array): SignedMessage {
  const { key, count, paid, expiry, leaves, privatePayload } = unsigned;
  return { key, count, paid, expiry, leaves, privatePayload, message, hash };
}

/** Signs all payments at once, because a device makes few signatures per second. Undefined if signing fails. */
export async function signMessage(unsigned: UnsignedMessage, { sign }: Signer): Promise<SignedMessage | undefined> {
  const bytes = encodeUnsigned(unsigned);
  const signed = await sign(messageSignedBytes(bytes, sha256));
  if (signed.kind === "failed") return undefined;
  const message = withSignature(bytes, signed.signature);
  return toSigned(unsigned, message, messageHash(message, sha256));
}

/** Returns a zone's index in messages: zones count from 1, and 0 means none. */
export function zoneIndex({ zone, directory }: Pick<BuildOptions, "zone" | "directory">): number {
  return zone === undefined ? 0 : directory.zones.indexOf(zone) + 1;
}
