/** Packs validated payments into numbered, signed messages with their private payloads. */

import { hash } from "node:crypto";
import { andThen, mapSliced, type Work } from "../../lib/async/slices.ts";
import type { Signer } from "../../lib/keys/signer.ts";
import { traceparentLength } from "../../lib/tracing/traceparent.ts";
import { bytesEqual } from "../../protocol/codec/binary-reader-writer.ts";
import { decisionRecord } from "../../protocol/codec/decision-record.ts";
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
  recordLength,
  withSignature,
  writeRecord,
} from "../../protocol/codec/payment-message.ts";
import {
  encodePrivatePayload,
  itemOverheadBytes,
  maxPrivateContentBytes,
  type PrivateItem,
  privateLeaf,
} from "../../protocol/codec/private-payload.ts";
import { accountMask } from "../../protocol/codec/record-types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { Transaction } from "../iso20022/document.ts";
import { endOfDate } from "../iso20022/field-validation.ts";
import type { Payment, RefusedPayment, ValidationResult } from "../iso20022/file-validation.ts";
import { type CreditTransfer, idsAt, referencesAt } from "../iso20022/message-type.ts";
import type { IdProfile, RecordedReferences } from "../iso20022/payment-ids.ts";
import type { PrivateFields } from "../iso20022/private-fields.ts";
import {
  duties,
  type FirstItemFields,
  intendedIn,
  MAX_TRACED_PAYMENTS,
  recalledIn,
  writePrivateFields,
  writeRefusedFields,
} from "../iso20022/private-fields.ts";
import type { Finding } from "../iso20022/reason-codes.ts";
import { reasonOfFinding } from "../iso20022/reason-codes.ts";
import type { ScreeningResult } from "../iso20022/screening-result.ts";
import { lastDateOf, statedExpiry } from "../iso20022/settlement-times.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import { idHashOf } from "./id-hash.ts";
import type { Salts } from "./institution-keys.ts";
import type { Directory } from "./participant-directory.ts";

/** What identifies one message of a file. */
interface MessageSummary {
  /** SHA-256 of MsgId and part number: identifies the message within its institution. */
  readonly idHash: Uint8Array;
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
  readonly items: readonly PrivateItem[];
  /** The items' leaves, 32 bytes each. */
  readonly leaves: Uint8Array;
}

export interface SignedMessage {
  /** Canonical bytes. */
  readonly message: Uint8Array;
  /** Identifies the message in settlements. */
  readonly hash: Uint8Array;
  readonly privatePayload: Uint8Array;
}

/** A message of one payment as an entry, which the signature of its bundle will cover. */
export interface EntryMessage extends Omit<SignedMessage, "privatePayload"> {
  readonly item: PrivateItem;
  readonly leaf: Uint8Array;
}

interface HeaderOptions {
  readonly institution: number;
  readonly directory: Directory;
  readonly zone: string | undefined;
  readonly atomic: boolean;
  readonly fencingToken?: number | undefined;
  /** ms since the Unix epoch. */
  readonly expiry: number;
  /** Shortens every expiry, also one that a payment's deadline has fixed, ms. */
  readonly earlierByMs?: number | undefined;
  /** yyyymmdd. No refused record has an earlier date, since the ledger remembers its id by that. */
  readonly today: number;
  readonly salts: Salts;
}

export interface BuildOptions extends HeaderOptions {
  readonly bank: IdProfile;
  /** Changes private items, but neither the cut nor the fingerprint. */
  readonly traceparent?: string | undefined;
  /** The person who entered the file. Like the trace, it changes neither the cut nor the fingerprint. */
  readonly enteredBy?: string | undefined;
  readonly entererSince?: number | undefined;
  /** The screening service's answers, by position in the file. */
  readonly screened?: readonly (ScreeningResult | undefined)[] | undefined;
}

/** Maximum private bytes per message: the message and its private payload reach the zone's members in one push. */
export const maxPrivateBytes = 2 * 1024 * 1024;

/** True when a payment's private content fits the limit for one payment. */
export function fitsPrivateContent(transfer: CreditTransfer, transaction: Transaction): boolean {
  const { paymentType, terms, parties } = transaction;
  // Shortcut: a UTF-16 unit takes at most three bytes, or two as an escaped quote, and all else is short.
  if (paymentType.length + terms.length + parties.length < maxPrivateContentBytes / 4) return true;
  const most = Number.MAX_SAFE_INTEGER;
  const longest = {
    filePayments: most,
    fileParts: most,
    fileDate: most,
    fingerprint: "0".repeat(64),
    note: "0".repeat(105),
    enteredBy: "0".repeat(63),
    entererSince: Number.MAX_SAFE_INTEGER,
    heldFor: [...duties],
  };
  const content = writePrivateFields(transfer, transaction, true, longest, "0".repeat(traceparentLength));
  return Buffer.byteLength(content) <= maxPrivateContentBytes;
}

const FINGERPRINT_LENGTH = 16;

/** Identifies a file among those with its MsgId. */
export const fileFingerprint = ({ content }: { readonly content: string }): string =>
  content.slice(0, FINGERPRINT_LENGTH);

export const isOfSameFile = (one: string, other: string): boolean =>
  one.slice(0, FINGERPRINT_LENGTH) === other.slice(0, FINGERPRINT_LENGTH);

type Checked = ValidationResult & { readonly kind: "checked" };

/** A transaction with its verdict and its private content. */
interface Judged {
  readonly payment: Payment | RefusedPayment;
  /** A large file's contents wait as bytes, outside the heap. That of a part's first is written once the cut is known. */
  readonly content?: Uint8Array;
}

/** Builds the messages of a file, with a record for every transaction. The same input gives the same bytes. */
export function buildMessages(
  transfer: CreditTransfer,
  checked: Checked,
  options: BuildOptions,
): Work<readonly UnsignedMessage[]> {
  const lastDate = lastDateOf(transfer.group, transfer.transactions) ?? 0;
  if (transfer.transactions.length !== 1) return buildParts(transfer, checked, lastDate, options);
  const only = { payment: checked.payments[0] ?? checked.refused[0]! };
  const file = { fingerprint: fileFingerprint(transfer) };
  return andThen(buildPart(transfer, [only], 1, lastDate, file, options), (message) => [message]);
}

function* buildParts(transfer: CreditTransfer, checked: Checked, lastDate: number, options: BuildOptions) {
  const parts = yield* cutFile(transfer, checked, options);
  const cut = parts.length > 1 ? hash("sha256", parts.map(({ length }) => length).join()) : "";
  const fingerprint = fileFingerprint(transfer) + cut.slice(0, FINGERPRINT_LENGTH);
  // Other gateways know the file only from the chain, and must not take a part for the whole.
  const file = cut
    ? { fingerprint, filePayments: transfer.transactions.length, fileParts: parts.length }
    : { fingerprint };
  const messages: UnsignedMessage[] = [];
  for (const [at, part] of parts.entries()) {
    yield;
    messages.push(yield* buildPart(transfer, part, at + 1, lastDate, file, options));
  }
  return messages;
}

/** `lastDate`: the whole file's. */
function buildPart(
  transfer: CreditTransfer,
  part: readonly Judged[],
  number: number,
  lastDate: number,
  file: FirstItemFields & { readonly fingerprint: string },
  options: BuildOptions,
): Work<UnsignedMessage> {
  // The ledger sees only this part's dates, and must not forget it while another part is valid.
  const keep = part.every(({ payment }) => ("finding" in payment ? lastDate === 0 : payment.valueDate < lastDate));
  const idHash = idHashOf(transfer.group.messageId ?? "", number);
  const summary = { idHash, count: part.length, fingerprint: file.fingerprint, expiry: expiryOf(part, options) };
  const first =
    lastDate < options.today && part.some(({ payment }) => "finding" in payment)
      ? { ...file, fileDate: lastDate }
      : file;
  const contentAt = (at: number) =>
    at === 0 ? Buffer.from(contentOf(transfer, options, part[0]!.payment, first)) : part[at]!.content!;
  return assemble(summary, options, contentAt, (at, commitment) => {
    const { payment } = part[at]!;
    if ("decision" in payment && payment.decision) return { ...decisionRecord(payment.decision), commitment };
    if (!("finding" in payment)) return recordOf(payment, keep && at === 0, commitment);
    return {
      ...refusedRecord(
        mayRepeatNetted(payment, options) ? {} : idsAt(options.bank, transfer, payment.index),
        transfer.type.recordType,
        Math.max(lastDate, options.today),
      ),
      keep: keep && at === 0,
      commitment,
    };
  });
}

/** Cuts by the document alone, so that gateways with different verdicts put each payment into the same part. */
function* cutFile(transfer: CreditTransfer, { payments, refused }: Checked, options: BuildOptions) {
  const parts: Judged[][] = [];
  let bytes = 0;
  let valid = 0;
  let lastExpiry: number | undefined;
  for (const [index, transaction] of transfer.transactions.entries()) {
    const payment = payments[valid]?.index === index ? payments[valid++]! : refused[index - valid]!;
    const isRefused = "finding" in payment;
    const whole = Buffer.from(writePrivateFields(transfer, transaction, options.bank.profile !== undefined));
    const expiry = isRefused ? statedExpiry(options.bank, transfer, transaction) : payment.expiry;
    // A message expires as a whole, so payments with different deadlines go into different messages.
    const hasOtherExpiry = !options.atomic && expiry !== lastExpiry;
    const isFull = parts.at(-1)?.length === maxMessagePayments || bytes + whole.length > maxPrivateBytes;
    if (index === 0 || isFull || hasOtherExpiry) {
      parts.push([]);
      bytes = 0;
    }
    const isRewritten =
      isRefused || (payment.note ?? options.enteredBy) !== undefined || traceparentAt(options, index) !== undefined;
    parts.at(-1)!.push({ payment, content: isRewritten ? Buffer.from(contentOf(transfer, options, payment)) : whole });
    bytes += whole.length + itemOverheadBytes;
    lastExpiry = expiry;
    yield;
  }
  return parts;
}

/** The ids of a netted payment stay off the chain, also when its bank sends it again. Only members have a token. */
const mayRepeatNetted = ({ finding }: RefusedPayment, { fencingToken }: BuildOptions): boolean =>
  fencingToken !== undefined && finding.code === "DU03";

const traceparentAt = ({ traceparent }: BuildOptions, index: number) =>
  index < MAX_TRACED_PAYMENTS ? traceparent : undefined;

function contentOf(
  transfer: CreditTransfer,
  options: BuildOptions,
  payment: Judged["payment"],
  more?: FirstItemFields,
) {
  const withCreationTime = options.bank.profile !== undefined;
  const { enteredBy, entererSince } = options;
  if (!("finding" in payment)) {
    const { transaction, note, heldFor, index } = payment;
    const all = (note ?? enteredBy) === undefined ? more : { ...more, note, enteredBy, entererSince, heldFor };
    return writePrivateFields(transfer, transaction, withCreationTime, all, traceparentAt(options, index));
  }
  const { type, version, group, transactions } = transfer;
  const { verdict = "clear", listVersion, caseReference } = options.screened?.[payment.index] ?? {};
  const fields = {
    version,
    messageId: group.messageId ?? "",
    creationTime: withCreationTime ? group.creationTime : undefined,
    reason: reasonOfFinding(payment.finding),
    intended: intendedIn(transfer, payment.index),
    enteredBy,
    hiddenUetr: mayRepeatNetted(payment, options) ? idsAt(options.bank, transfer, payment.index).uetr : undefined,
    screening: verdict === "clear" ? undefined : { verdict, listVersion, caseReference },
    recalled: type.kind === "camt.056" ? recalledIn(group, transactions[payment.index]!) : undefined,
    ...more,
  };
  return writeRefusedFields(referencesAt(transfer, payment.index, {}), fields);
}

function expiryOf(part: readonly Judged[], { expiry: ofFile, earlierByMs = 0 }: BuildOptions): number {
  let first = ofFile;
  let firstDate = 9999_12_31;
  for (const { payment } of part) {
    if ("finding" in payment) continue;
    first = Math.min(first, payment.expiry ?? first);
    firstDate = Math.min(firstDate, payment.valueDate);
  }
  // A payment that is refused for its date must not settle afterwards through an earlier attempt.
  return Math.min(first, endOfDate(firstDate)) - earlierByMs;
}

const recordOf = (payment: Payment, keep: boolean, commitment: Uint8Array): PaymentRecord => ({
  commitment,
  uetr: uuidToBytes(payment.uetr),
  reference: payment.reference === undefined ? undefined : uuidToBytes(payment.reference),
  type: payment.type,
  instant: payment.instant,
  priority: payment.priority,
  review: payment.review,
  keep,
  notBefore: payment.notBefore,
  number: payment.number,
  codeIndex: payment.codeIndex,
  occurrence: payment.occurrence,
  rejectAt: payment.rejectAt,
  debtor: payment.debtorAccount,
  creditor: payment.creditorAccount,
  amount: Number(payment.amount),
  currency: payment.currency,
  valueDate: payment.valueDate,
});

/** Names no account and no amount, so that the intended creditor cannot find it. */
export const refusedRecord = (
  { uetr, reference }: RecordedReferences,
  type: PaymentRecord["type"],
  valueDate: number,
): Omit<PaymentRecord, "commitment"> => ({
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

/** A message of one refused record, which uses up a file's id. */
interface Refusal {
  readonly type?: PaymentRecord["type"];
  /** yyyymmdd, until whose close the id must be remembered. Undefined: for as long as any date is open. */
  readonly lastDate: number | undefined;
  /** Of the file's only payment, by which the record can then be found. */
  readonly references?: RecordedReferences | undefined;
  readonly fields: Pick<
    PrivateFields,
    "version" | "messageId" | "creationTime" | "findings" | "closed" | "intended" | "enteredBy"
  > & {
    readonly fingerprint: string;
  };
}

export function buildRefusal(
  { type, lastDate, references = {}, fields }: Refusal,
  options: HeaderOptions,
): Work<UnsignedMessage> {
  const content = Buffer.from(writeRefusedFields(references, { ...fields, fileDate: lastDate }));
  const record = {
    ...refusedRecord(references, type, Math.max(lastDate ?? 0, options.today)),
    keep: lastDate === undefined,
  };
  const idHash = idHashOf(fields.messageId);
  const summary = {
    idHash,
    count: 1,
    fingerprint: fields.fingerprint,
    expiry: options.expiry - (options.earlierByMs ?? 0),
  };
  return assemble(
    summary,
    options,
    () => content,
    (_, commitment) => ({ ...record, commitment }),
  );
}

/** Faults of a file that its refusal lists, so that they fit into one private item. */
const MAX_FINDINGS = 16;

/** Builds the one message that refuses a whole file, whatever its size. */
export function buildFileRefusal(
  transfer: CreditTransfer,
  findings: readonly Finding[],
  lastDate: number | undefined,
  options: BuildOptions,
): Work<UnsignedMessage> {
  const { type, version, group, transactions } = transfer;
  const fields = {
    version,
    messageId: group.messageId ?? "",
    creationTime: options.bank.profile === undefined ? undefined : group.creationTime,
    fingerprint: fileFingerprint(transfer),
    findings: findings.slice(0, MAX_FINDINGS).map(reasonOfFinding),
    intended: transactions.length === 1 ? intendedIn(transfer, 0) : undefined,
    enteredBy: options.enteredBy,
  };
  const references =
    transactions.length === 1 ? referencesAt(transfer, 0, idsAt(options.bank, transfer, 0)) : undefined;
  return buildRefusal({ type: type.recordType, lastDate, references, fields }, options);
}

function assemble(
  { idHash, count, fingerprint, expiry }: MessageSummary,
  options: HeaderOptions,
  contentAt: (at: number) => Uint8Array,
  recordAt: (at: number, commitment: Uint8Array) => PaymentRecord,
): Work<UnsignedMessage> {
  const { institution, atomic, fencingToken, directory } = options;
  const salts = options.salts.for(institution, idHash, count);
  // Every byte is written below. Node's pool saves a single payment these allocations.
  const records = Buffer.allocUnsafe(recordLength * count);
  const leaves = Buffer.allocUnsafe(32 * count);
  function itemAt(at: number): PrivateItem {
    const item = { salt: count === 1 ? salts : salts.subarray(16 * at, 16 * at + 16), content: contentAt(at) };
    // Hashing the private content is most of the work here.
    const leaf = privateLeaf(item, sha256);
    leaves.set(leaf, 32 * at);
    writeRecord(records, at, recordAt(at, leaf));
    return item;
  }
  const zone = zoneIndex(options);
  const chainId = directory.chainDigest;
  const fields = {
    kind: creditTransfer,
    institution,
    zone,
    atomic,
    fencingToken,
    messageIdHash: idHash,
    chainId,
    expiry,
  };
  return mapSliced(count, itemAt, (items) => ({ idHash, count, fingerprint, expiry, fields, records, items, leaves }));
}

/** Returns a message's canonical bytes, with zeros in place of its signature. */
export const encodeUnsigned = ({ fields, records, leaves }: UnsignedMessage): Uint8Array =>
  buildUnsigned({ ...fields, privateRoot: merkleRoot(leaves) }, records);

export function toEntry({ fields, records, items, leaves }: UnsignedMessage): EntryMessage {
  const message = recordToEntry(fields, records, Buffer.allocUnsafe(entryLength));
  return { message, hash: hashEntries(message, Buffer.allocUnsafe(32)), item: items[0]!, leaf: leaves };
}

/** Signs all payments at once, because a device makes few signatures per second. Undefined if signing fails. */
export async function signMessage(unsigned: UnsignedMessage, { sign }: Signer): Promise<SignedMessage | undefined> {
  const bytes = encodeUnsigned(unsigned);
  const signed = await sign(messageSignedBytes(bytes, sha256));
  if (signed.kind === "failed") return undefined;
  const message = withSignature(bytes, signed.signature);
  return { message, hash: messageHash(message, sha256), privatePayload: encodePrivatePayload(unsigned.items) };
}

/** Returns a zone's index in messages: zones count from 1, and 0 means none. */
export function zoneIndex({ zone, directory }: Pick<BuildOptions, "zone" | "directory">): number {
  return zone === undefined ? 0 : directory.zones.indexOf(zone) + 1;
}

/** Each run of payments with one deadline becomes a message, which the gateway signs and submits by itself. */
export const MAX_DEADLINE_RUNS = 8_000;

/** True if the id is that of one of the file's messages. */
export function* isOfFile(idHash: Uint8Array, messageId: string): Generator<void, boolean> {
  for (let part = 1; part <= MAX_DEADLINE_RUNS; part++) {
    if (bytesEqual(idHashOf(messageId, part), idHash)) return true;
    yield;
  }
  return false;
}
