/** Packs validated payments into numbered, signed messages with their private payloads. */
import { hash } from "node:crypto";
import type { Signer } from "../../lib/keys/signer.ts";
import { hashEntries, merkleRoot } from "../../protocol/codec/merkle.ts";
import { recordToEntry } from "../../protocol/codec/payment-bundle.ts";
import {
  buildUnsigned,
  creditTransfer,
  entryLength,
  type MessageFields,
  maxMessagePayments,
  messageHash,
  messageSignedBytes,
  type PaymentRecord,
  partName,
  recordLength,
  withSignature,
  writeRecord,
} from "../../protocol/codec/payment-message.ts";
import {
  decodePrivatePayload,
  encodePrivatePayload,
  maxPrivateContentBytes,
  privateLeaf,
} from "../../protocol/codec/private-payload.ts";
import { accountMask } from "../../protocol/codec/record-types.ts";
import { digestOf, sha256 } from "../../protocol/crypto/hash.ts";
import { endOfDate } from "../iso20022/field-validation.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import { keysAt, referencesAt } from "../iso20022/message-type.ts";
import type { Transaction } from "../iso20022/pacs008/types.ts";
import type { Payment, RefusedPayment, ValidationResult } from "../iso20022/pacs008/validation.ts";
import type { KeyProfile, RecordedReferences } from "../iso20022/payment-keys.ts";
import { type FirstItemFields, writePrivateFields, writeRefusedFields } from "../iso20022/private-fields.ts";
import { reasonOfFinding } from "../iso20022/reason-codes.ts";
import { lastDateOf, statedExpiry } from "../iso20022/settlement-times.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import type { StatusReason } from "../iso20022/writers/pacs002-status.ts";
import type { Salts } from "./institution-keys.ts";
import type { Directory } from "./participant-directory.ts";

/** What a gateway records of one message of a file. */
export interface MessageSummary {
  /** SHA-256 of MsgId and part number: identifies the message within its institution. */
  readonly key: Uint8Array;
  readonly count: number;
  /** The `fileFingerprint` and, if the file is split, a digest of where. No verdict changes it. */
  readonly fingerprint: string;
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
  readonly isEntry: boolean;
}

interface HeaderOptions {
  readonly institution: number;
  readonly directory: Directory;
  readonly zone: string | undefined;
  readonly atomic: boolean;
  readonly fencingToken?: number | undefined;
  /** ms since the Unix epoch. */
  readonly expiry: number;
  readonly salts: Salts;
}

export interface BuildOptions extends HeaderOptions {
  readonly bank: KeyProfile;
}

/** Maximum private bytes per message: the message and its private payload reach the zone's members in one push. */
export const maxPrivateBytes = 2 * 1024 * 1024;

/** True when a payment's private content fits the limit for one payment. */
export function fitsPrivateContent(transfer: CreditTransfer, transaction: Transaction): boolean {
  const { paymentType, terms, parties } = transaction;
  // Shortcut: a UTF-16 unit takes at most three bytes, or two as an escaped quote, and all else is short.
  if (paymentType.length + terms.length + parties.length < maxPrivateContentBytes / 4) return true;
  const content = writePrivateFields(transfer, transaction, true, {
    filePayments: Number.MAX_SAFE_INTEGER,
    fingerprint: "0".repeat(64),
  });
  return Buffer.byteLength(content) <= maxPrivateContentBytes;
}

const FINGERPRINT_LENGTH = 16;

/** Identifies a file among those with its MsgId: by its payments, or by its bytes if they cannot be read. */
export const fileFingerprint = ({ content, digest = "" }: { content?: string | undefined; digest?: string }): string =>
  (content ?? digest).slice(0, FINGERPRINT_LENGTH);

export const isOfSameFile = (one: string, other: string): boolean =>
  one.slice(0, FINGERPRINT_LENGTH) === other.slice(0, FINGERPRINT_LENGTH);

type Checked = ValidationResult & { readonly kind: "checked" };

/** A transaction with its verdict and its private content. */
interface Judged {
  readonly payment: Payment | RefusedPayment;
  readonly content: Content;
}

/** A large file's contents wait as bytes, outside the heap. */
type Content = Uint8Array | string;

type UncommittedRecord = Omit<PaymentRecord, "commitment">;

/** Builds the messages of a file, with a record for every transaction. The same input gives the same bytes. */
export function* buildMessages(
  transfer: CreditTransfer,
  checked: Checked,
  options: BuildOptions,
): Generator<void, readonly UnsignedMessage[]> {
  const { group, transactions } = transfer;
  const parts = yield* cutFile(transfer, checked, options);
  const cut = parts.length > 1 ? hash("sha256", parts.map(({ length }) => length).join()) : "";
  const fingerprint = fileFingerprint(transfer) + cut.slice(0, FINGERPRINT_LENGTH);
  const lastDate = lastDateOf(group, transactions) ?? 0;
  const messages: UnsignedMessage[] = [];
  for (const part of parts) {
    if (messages.length > 0) yield;
    const contents = part.map(({ content }) => content);
    // Other gateways know the file only from the chain, and must not take a part for the whole.
    const filePayments = cut ? transactions.length : undefined;
    contents[0] = contentOf(transfer, options, part[0]!.payment, { fingerprint, filePayments });
    const valid = part.flatMap(({ payment }) => ("finding" in payment ? [] : payment));
    // The ledger sees only this part's dates, and must not forget it while another part is valid.
    const keep = valid.length === part.length && valid.every(({ valueDate }) => valueDate < lastDate);
    const recordAt = (at: number) => {
      const { payment } = part[at]!;
      if (!("finding" in payment)) return recordOf(payment, keep && at === 0);
      return refusedRecord(keysAt(options.bank, transfer, payment.index), transfer.type.recordType, lastDate);
    };
    const key = digestOf(partName(group.messageId ?? "", messages.length + 1));
    messages.push(yield* assemble({ key, fingerprint, expiry: expiryOf(valid, options) }, contents, recordAt, options));
  }
  return messages;
}

/** Cuts by the document alone, so that gateways with different verdicts put each payment into the same part. */
function* cutFile(transfer: CreditTransfer, { payments, refused }: Checked, options: BuildOptions) {
  // A first item is written once the cut is known.
  if (transfer.transactions.length === 1) return [[{ payment: payments[0] ?? refused[0]!, content: "" }]];
  const parts: Judged[][] = [];
  let bytes = 0;
  let valid = 0;
  let lastExpiry: number | undefined;
  for (const [index, transaction] of transfer.transactions.entries()) {
    const payment = payments[valid]?.index === index ? payments[valid++]! : refused[index - valid]!;
    const isRefused = "finding" in payment;
    const whole = Buffer.from(writePrivateFields(transfer, transaction, options.bank.profile !== undefined));
    const expiry = isRefused ? statedExpiry(transfer, transaction) : payment.expiry;
    // A message expires as a whole, so payments with different deadlines go into different messages.
    const hasOtherExpiry = !options.atomic && expiry !== lastExpiry;
    const isFull = parts.at(-1)?.length === maxMessagePayments || bytes + whole.length > maxPrivateBytes;
    if (index === 0 || isFull || hasOtherExpiry) {
      parts.push([]);
      bytes = 0;
    }
    parts.at(-1)!.push({ payment, content: isRefused ? Buffer.from(contentOf(transfer, options, payment)) : whole });
    bytes += whole.length + 20;
    lastExpiry = expiry;
    yield;
  }
  return parts;
}

function contentOf(
  transfer: CreditTransfer,
  { bank }: BuildOptions,
  payment: Judged["payment"],
  more?: FirstItemFields,
) {
  const withCreationTime = bank.profile !== undefined;
  if (!("finding" in payment)) return writePrivateFields(transfer, payment.transaction, withCreationTime, more);
  const { version, group } = transfer;
  const fields = {
    version,
    messageId: group.messageId ?? "",
    creationTime: withCreationTime ? group.creationTime : undefined,
    reason: reasonOfFinding(payment.finding),
    ...more,
  };
  return writeRefusedFields(referencesAt(transfer, payment.index, {}), fields);
}

function expiryOf(payments: readonly Payment[], { expiry: ofFile }: BuildOptions): number {
  // A payment that is refused for its date must not settle afterwards through an earlier attempt.
  const firstDate = payments.reduce((first, { valueDate }) => Math.min(first, valueDate), 9999_12_31);
  return payments.reduce(
    (first, { expiry = first }) => Math.min(first, expiry),
    Math.min(ofFile, endOfDate(firstDate)),
  );
}

const recordOf = (payment: Payment, keep: boolean): UncommittedRecord => ({
  uetr: uuidToBytes(payment.uetr),
  reference: payment.reference === undefined ? undefined : uuidToBytes(payment.reference),
  type: payment.type,
  instant: payment.instant,
  urgent: payment.urgent,
  review: payment.review,
  keep,
  notBefore: payment.notBefore,
  rejectAt: payment.rejectAt,
  debtor: payment.debtorAccount,
  creditor: payment.creditorAccount,
  amount: Number(payment.amount),
  currency: payment.currency,
  valueDate: payment.valueDate,
});

/** Names no account and no amount, so that the intended creditor cannot find it. */
const refusedRecord = (
  { uetr, reference }: RecordedReferences,
  type: PaymentRecord["type"],
  valueDate: number,
): UncommittedRecord => ({
  uetr: uetr === undefined ? new Uint8Array(16) : uuidToBytes(uetr),
  reference: reference === undefined ? undefined : uuidToBytes(reference),
  type,
  refused: true,
  debtor: accountMask,
  creditor: accountMask,
  amount: 0,
  currency: 0,
  valueDate,
});

/** The refusal of all payments of the message with this key. */
interface Refusal extends Pick<PaymentRecord, "type" | "valueDate" | "keep"> {
  readonly key: Uint8Array;
  readonly payments: readonly RecordedReferences[];
  readonly fields: Record<"version" | "messageId" | "fingerprint", string> &
    FirstItemFields & { reason: StatusReason; closed?: true };
}

/** Builds a message of one refused record. That of a single payment can be found by the payment's keys. */
export function buildRefusal(
  { key, type, valueDate, keep, payments, fields }: Refusal,
  options: HeaderOptions,
): Generator<void, UnsignedMessage> {
  const references = payments.length === 1 ? payments[0]! : {};
  const content = writeRefusedFields(references, { ...fields, standsFor: payments.length });
  const record = { ...refusedRecord(references, type, valueDate), keep };
  return assemble({ key, fingerprint: fields.fingerprint, expiry: options.expiry }, [content], () => record, options);
}

function* assemble(
  { key, fingerprint, expiry }: Omit<MessageSummary, "count">,
  contents: readonly Content[],
  recordAt: (at: number) => UncommittedRecord,
  options: HeaderOptions,
): Generator<void, UnsignedMessage> {
  const count = contents.length;
  const salts = options.salts.for(options.institution, key, count);
  // Every byte is written below. Node's pool saves a single payment an allocation.
  const records = Buffer.allocUnsafe(recordLength * count);
  const leaves = new Uint8Array(32 * count);
  const privatePayload = encodePrivatePayload(
    contents.map((content, at) => ({ salt: salts.subarray(16 * at, 16 * at + 16), content })),
  );
  const items = decodePrivatePayload(privatePayload);
  if (items.kind === "refused") throw new RangeError(items.error.reason);
  for (const [at, item] of items.value.entries()) {
    if (at > 0) yield;
    // Hashing the private content is most of the work here.
    const commitment = privateLeaf(item, sha256);
    leaves.set(commitment, 32 * at);
    writeRecord(records, at, Object.assign(recordAt(at), { commitment }));
  }
  const fields = {
    kind: creditTransfer,
    institution: options.institution,
    zone: zoneIndex(options),
    atomic: options.atomic,
    fencingToken: options.fencingToken,
    messageKey: key,
    chainId: options.directory.chainDigest,
    expiry,
  };
  return { key, count, fingerprint, expiry, fields, records, leaves, privatePayload };
}

/** Returns a message's canonical bytes, with zeros in place of its signature. */
export const encodeUnsigned = ({ fields, records, leaves }: UnsignedMessage): Uint8Array =>
  buildUnsigned({ ...fields, privateRoot: merkleRoot(leaves) }, records);

/** Gives a message the bytes and the hash under which it is submitted. */
function toSigned(unsigned: UnsignedMessage, message: Uint8Array, hash: Uint8Array): SignedMessage {
  const { key, count, fingerprint, expiry, leaves, privatePayload } = unsigned;
  return {
    key,
    count,
    fingerprint,
    expiry,
    leaves,
    privatePayload,
    message,
    hash,
    isEntry: message.length === entryLength,
  };
}

/** Makes a message of one payment an entry, which the signature of its bundle will cover. */
export function toEntry(unsigned: UnsignedMessage): SignedMessage {
  const entry = recordToEntry(unsigned.fields, unsigned.records, Buffer.allocUnsafe(entryLength).fill(0));
  return toSigned(unsigned, entry, hashEntries(entry, Buffer.allocUnsafe(32)));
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
