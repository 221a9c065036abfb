/** Packs validated payments into numbered, signed messages with their private payloads. */
import { createHash } from "node:crypto";
import type { Signer } from "../../lib/keys/signer.ts";
import { merkleRoot } from "../../protocol/codec/merkle.ts";
import {
  buildUnsigned,
  creditTransfer,
  maxMessagePayments,
  messageHash,
  messageKey,
  messageSignedBytes,
  recordLength,
  recordOffset,
  setSignature,
  writeRecord,
} from "../../protocol/codec/payment-message.ts";
import {
  encodePrivatePayload,
  maxPrivateContentBytes,
  type PrivateItem,
  privateLeaf,
} from "../../protocol/codec/private-payload.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { endOfDate } from "../iso20022/field-validation.ts";
import type { CreditTransfer, Transaction, Version } from "../iso20022/pacs008-types.ts";
import type { Payment } from "../iso20022/pacs008-validation.ts";
import { writePrivateFields } from "../iso20022/private-fields.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import type { Salts } from "./institution-keys.ts";
import type { Directory } from "./participant-directory.ts";

/** One message of a file, not signed yet. */
export interface UnsignedMessage {
  /** SHA-256 of MsgId and part number: identifies the message within its institution. */
  readonly key: Uint8Array;
  readonly count: number;
  /** `paymentsDigest` of the message. */
  readonly paid: string;
  /** ms since the Unix epoch: later blocks do not settle the message. */
  readonly expiry: number;
  /** Canonical bytes, as submitted. */
  readonly message: Uint8Array;
  readonly privatePayload: Uint8Array;
}

export interface SignedMessage extends UnsignedMessage {
  /** Identifies the message in settlements: its hash, or its name as a bundle entry. */
  readonly hash: Uint8Array;
  /** The message as a bundle entry; the bundle is signed instead of the message. */
  readonly entry?: Uint8Array | undefined;
}

export interface BuildOptions {
  readonly institution: number;
  readonly directory: Directory;
  readonly zone: string | undefined;
  readonly atomic: boolean;
  /** ms since the Unix epoch. */
  readonly expiry: number;
  readonly salts: Salts;
}

/** Maximum private bytes per message: the message and its private payload reach the zone's members in one push. */
export const maxPrivateBytes = 2 * 1024 * 1024;

const utf8 = new TextEncoder();

/** True when a payment's private content fits the limit for one payment. */
export function fitsPrivateContent(
  version: Version,
  messageId: string,
  groupPaymentType: string,
  transaction: Transaction,
): boolean {
  const { paymentType, terms, parties } = transaction;
  // Shortcut: a UTF-16 unit takes at most three bytes, or two as an escaped quote, and the references are short.
  if (paymentType.length + groupPaymentType.length + terms.length + parties.length < maxPrivateContentBytes / 4)
    return true;
  const content = writePrivateFields(version, messageId, groupPaymentType, transaction, Number.MAX_SAFE_INTEGER);
  return utf8.encode(content).length <= maxPrivateContentBytes;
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
  const { version, group, transactions } = transfer;
  const contentOf = ({ transaction }: Payment, filePayments?: number) =>
    utf8.encode(writePrivateFields(version, messageId, group.paymentType, transaction, filePayments));
  function* endPart() {
    // Other gateways know the file only from the chain, and must not take a part for the whole.
    if (chunk.length < transactions.length) contents[0] = contentOf(chunk[0]!, transactions.length);
    messages.push(yield* buildPart(messageId, messages.length + 1, chunk, contents, options));
  }
  for (const payment of payments) {
    const content = contentOf(payment);
    // A message expires as a whole, so payments with different deadlines go into different messages.
    const hasOtherExpiry = !options.atomic && payment.expiry !== chunk[0]?.expiry;
    const isFull = chunk.length === maxMessagePayments || bytes + content.length > maxPrivateBytes;
    if (chunk.length > 0 && (isFull || hasOtherExpiry)) {
      yield* endPart();
      chunk = [];
      contents = [];
      bytes = 0;
    }
    chunk.push(payment);
    contents.push(content);
    bytes += content.length + 20;
    yield;
  }
  if (chunk.length > 0) yield* endPart();
  return messages;
}

function* buildPart(
  messageId: string,
  part: number,
  payments: readonly Payment[],
  contents: readonly Uint8Array[],
  options: BuildOptions,
): Generator<void, UnsignedMessage> {
  const key = messageKey(messageId, part);
  const salts = options.salts.for(options.institution, key, payments.length);
  const records = new Uint8Array(recordLength * payments.length);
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
      debtor: payment.debtorAccount,
      creditor: payment.creditorAccount,
      amount: Number(payment.amount),
      currency: payment.currency,
      purpose: 0,
      valueDate: payment.valueDate,
      commitment: leaf.subarray(0, 24),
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
    messageKey: key,
    chainId: Buffer.from(options.directory.chainId).toString("hex") as Digest,
    expiry: payments.reduce((first, { expiry = first }) => Math.min(first, expiry), latest),
    privateRoot: merkleRoot(leaves),
  };
  const message = buildUnsigned(fields, records);
  yield;
  const paid = paymentsDigest(records, items);
  const privatePayload = encodePrivatePayload(items);
  return { key, count: payments.length, paid, expiry: fields.expiry, message, privatePayload };
}

/**
 * Returns two digests, hexadecimal: of debtors, creditors, amounts and references, and of the creditors' accounts.
 * Dates and other private content are excluded, because they may differ in a retried file.
 */
export function paymentsDigest(records: Uint8Array, items: readonly Pick<PrivateItem, "content">[] = []): string {
  const digest = createHash("sha256");
  for (let at = 0; at < records.length; at += recordLength)
    digest.update(records.subarray(at, at + recordOffset.purpose));
  const payments = digest.digest("hex");
  // The references are hashed first, so that equal digests do not reveal payments to the same account.
  const accounts = createHash("sha256").update(payments);
  for (const { content } of items) {
    const xml = Buffer.from(content.buffer, content.byteOffset, content.length);
    const from = xml.indexOf("<CdtrAcct>");
    const account = xml.subarray(from, xml.indexOf("</CdtrAcct>", from));
    // Only its number, or the name that stands for it: a resent file may describe the account differently.
    if (from >= 0) accounts.update(account.subarray(0, Math.max(0, account.indexOf("</Id>"))));
  }
  return payments + accounts.digest("hex");
}

/** Signs all payments at once, because a device makes few signatures per second. Undefined if signing fails. */
export async function signMessage(unsigned: UnsignedMessage, { sign }: Signer): Promise<SignedMessage | undefined> {
  const { message } = unsigned;
  const signed = await sign(messageSignedBytes(message));
  if (signed.kind === "failed") return undefined;
  setSignature(message, signed.signature);
  return { ...unsigned, hash: messageHash(message) };
}

/** Returns a zone's index in messages: zones count from 1, and 0 means none. */
export function zoneIndex({ zone, directory }: Pick<BuildOptions, "zone" | "directory">): number {
  return zone === undefined ? 0 : directory.zones.indexOf(zone) + 1;
}
