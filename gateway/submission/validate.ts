/** Checks of a file before signing: is it a payment order, was it sent before, and which of its payments are valid? */
import { bytesEqual, toHex } from "../../protocol/codec/bytes.ts";
import type { Validator } from "../chain/client.ts";
import { type Directory, missingZone } from "../chain/directory.ts";
import { isSettled } from "../chain/message-lookup.ts";
import { buildMessages, fitsPrivateContent, type UnsignedMessage } from "../chain/messages.ts";
import type { InstitutionKey, Keys } from "../chain/signing.ts";
import { parseDateTime } from "../iso20022/fields.ts";
import type { CreditTransfer } from "../iso20022/message.ts";
import type { Parsed } from "../iso20022/parse.ts";
import { isUetr } from "../iso20022/uetr.ts";
import { type Checked, validateInTurns } from "../iso20022/validate.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { inTurns } from "../runtime/scheduler.ts";
import type { FileState } from "../store/file-states.ts";
import { isDone } from "../store/message-state.ts";
import type { FilePayment, FileRecord } from "../store/records.ts";
import type { Intake } from "../store/store.ts";
import type { Sheets } from "./bundles.ts";
import { NotKnownYet, withDuplicates } from "./duplicates.ts";
import { judged } from "./reconciliation.ts";
import {
  answerOf,
  decline,
  duplicate,
  type FileAnswer,
  IS_COPY,
  notTaken,
  reasonOfFinding,
  refuse,
  refusePayments,
} from "./responses.ts";
import type { FollowUp } from "./resubmission.ts";
import { reportOn } from "./status.ts";

/** A file as received. */
export interface ReceivedFile {
  readonly parsed: Parsed;
  /** SHA-256 of the file's bytes, hexadecimal. */
  readonly digest: string;
  /** All payments or none, which is possible only for a file that fits one message. */
  readonly atomic: boolean;
}

/** An institution that this gateway signs for. */
export interface Client {
  readonly bic: string;
  readonly keys: Keys;
  readonly zone: string | undefined;
}

export interface FileOptions {
  readonly validators: readonly Validator[];
  readonly directory: () => Directory | undefined;
  readonly intake: Intake;
  readonly metrics: Metrics;
  readonly sheets: Sheets;
  readonly followUp: FollowUp;
  /** Milliseconds. */
  readonly messageLifetime: number;
  readonly submitTimeout: number;
  readonly now: () => number;
}

/** An institution that the chain knows, and for which this gateway submits messages. */
export interface Sender {
  readonly options: FileOptions;
  readonly client: Client;
  readonly directory: Directory;
  readonly institution: number;
}

/** A payment order of such an institution. */
export interface Attempt extends Sender {
  readonly kind: "attempt";
  readonly messageId: string;
  readonly transfer: CreditTransfer;
  readonly file: ReceivedFile;
}

/** Returns the attempt, or the answer to a file that cannot become one. */
export function begin(options: FileOptions, client: Client, file: ReceivedFile): Attempt | FileAnswer {
  const directory = options.directory();
  const institution = directory?.institution(client.bic);
  if (directory === undefined) return { kind: "unavailable", reason: "the chain's directory is not known yet" };
  if (institution === undefined)
    return { kind: "unavailable", reason: "the institution is not in the chain's directory yet" };
  const order = orderIn(file.parsed, options.now());
  if (order.kind !== "order") return order;
  const { transfer } = order;
  const messageId = transfer.group.messageId ?? "";
  return { kind: "attempt", options, client, directory, institution, messageId, transfer, file };
}

/** Returns the payment order in a file, or the answer (dated `now`) to a file that holds none. */
export function orderIn(
  parsed: Parsed,
  now: number,
): { readonly kind: "order"; readonly transfer: CreditTransfer } | FileAnswer {
  if (parsed.kind === "other") return decline(now, parsed.references.get("MsgId"), notTaken(parsed.name));
  if (parsed.kind === "refused") return refuse(now, parsed.group, parsed.version, [parsed.finding]);
  const { transfer } = parsed;
  const { header, group } = transfer;
  if (header.copy === "COPY" || header.copy === "CODU") return decline(now, group.messageId, IS_COPY);
  return { kind: "order", transfer };
}

/** Identifies a file by its bytes and by its payments. */
export interface Told {
  readonly digest: string;
  readonly content: string | undefined;
}

export function toldBy({ file, transfer }: Attempt): Told {
  return { digest: file.digest, content: transfer.content };
}

/** True for the same bytes, or the same payments in another envelope, version, copy mark or creation time. */
export function isSame(first: Told, again: Told): boolean {
  return first.digest === again.digest || first.content === again.content;
}

/** A file with payments that may be signed. */
export interface Prepared {
  readonly kind: "prepared";
  readonly checked: Checked & { readonly kind: "checked" };
  /** ms since the Unix epoch. */
  readonly expiry: number;
  /** Record of an earlier attempt that got no answer. */
  readonly record: FileRecord | undefined;
  /** True when another gateway has settled the file, and its dates have passed since. */
  readonly isRepeated: boolean;
}

/** Checks a file against earlier attempts and against the rules. */
export async function prepare(attempt: Attempt): Promise<Prepared | FileAnswer> {
  const { options, client, directory, institution, messageId, transfer } = attempt;
  const before = await options.intake.find(institution, messageId);
  if (before !== undefined && !isSame(before, toldBy(attempt))) return duplicate(options.now(), transfer);
  // A part may have settled although the rest was never submitted.
  if (before !== undefined && (before.answered || isDone(before.parts))) return again(attempt, before);
  // Its messages would name no zone, and a record of them would refuse the file once the configuration is right.
  const misplaced = missingZone(directory, client.zone);
  if (misplaced !== undefined) return { kind: "unavailable", reason: misplaced };

  const record = before && (await options.intake.record(before));
  // Dates are judged as of the first attempt.
  const inTime = await check(attempt, record?.received ?? options.now());
  // A file that another gateway settled in time is not refused as late here.
  const late = isLate(inTime);
  const isRepeated =
    record === undefined &&
    late &&
    (await isSettled(options.validators, directory, institution, messageId, options.submitTimeout));
  const atAnyTime = late ? await check(attempt) : inTime;
  const checked = isRepeated || !late ? atAnyTime : await withDuplicates(attempt, inTime, atAnyTime).catch(notKnownYet);
  if (checked.kind === "unavailable") return checked;
  if (checked.kind === "refused") return refuse(options.now(), transfer.group, transfer.version, checked.findings);
  if (checked.payments.length === 0) return refusePayments(options.now(), transfer, checked.refused);
  const lifetime = Math.min(options.messageLifetime, Math.floor(directory.expiryWindow * 0.9));
  const expiry = record?.expiry ?? expiryOf(transfer, lifetime, options.now());
  return { kind: "prepared", checked, expiry, record, isRepeated };
}

/** Validates the file. Dates are checked against `now` (ms since the Unix epoch), or not at all without it. */
function check(attempt: Attempt, now?: number): Promise<Checked> {
  const { options, client, directory, institution, messageId, transfer } = attempt;
  const fits = (transaction: CreditTransfer["transactions"][number]): boolean =>
    fitsPrivateContent(transfer.version, messageId, transfer.group.paymentType, transaction);
  const toldAs = (transactionId: string, debtorAgent: string | undefined) =>
    options.intake.toldAs(institution, transactionId, debtorAgent);
  return inTurns(validateInTurns(transfer, client.bic, directory, fits, now, toldAs));
}

function notKnownYet(error: unknown): FileAnswer & { readonly kind: "unavailable" } {
  if (!(error instanceof NotKnownYet)) throw error;
  return { kind: "unavailable", reason: "whether it has settled in time is not known yet" };
}

/** Repeats the first answer to the letter. A file that expired before it was accepted is answered as expired. */
async function again(attempt: Attempt, before: FileState): Promise<FileAnswer> {
  const { options, messageId, transfer, file } = attempt;
  const state = await judged(options, before, options.now());
  if (state === undefined) return { kind: "unavailable", reason: "whether it has settled is not known yet" };
  const record = await options.intake.record(state);
  if (record === undefined) return { kind: "unavailable", reason: "the file's record is no longer kept" };
  if (before.digest !== file.digest && (await isCorrected(attempt, record))) return duplicate(options.now(), transfer);
  const moment = state.answered || state.parts.every(({ kind }) => kind === "settled") ? "accepted" : "now";
  return answerOf(messageId, await inTurns(reportOn(record, state, moment)), true);
}

/** True if the file was corrected: a payment that was refused at the first attempt is right as it is now. */
async function isCorrected(attempt: Attempt, { payments, received }: FileRecord): Promise<boolean> {
  if (payments.every(({ refused }) => refused === undefined)) return false;
  const checked = await check(attempt, received);
  return checked.kind === "checked" && checked.payments.some(({ index }) => payments[index]?.refused !== undefined);
}

function isLate(checked: Checked): boolean {
  const findings = checked.kind === "refused" ? checked.findings : checked.refused.map(({ finding }) => finding);
  return findings.some(({ code }) => code === "DT05" || code === "TM01");
}

/**
 * The lifetime counts from the file's creation time, so that a retry at another gateway makes the same messages. It
 * counts from now when the creation time is older than half a lifetime or too far in the future.
 */
function expiryOf({ group }: CreditTransfer, lifetime: number, now: number): number {
  const created = Date.parse(group.creationTime ?? "");
  const isRecent = created >= now - lifetime / 2 && created <= now + lifetime / 20;
  const deadline = group.expiry === undefined ? undefined : parseDateTime(group.expiry);
  return Math.min((isRecent ? created : now) + lifetime, deadline ?? Number.POSITIVE_INFINITY);
}

/** Returns the keys, the one registered on the chain first: the file may name the next one already, or an old one. */
export function keysOf({ client, directory, institution }: Sender): readonly InstitutionKey[] {
  const known = directory.institutions.get(institution)?.key;
  const isKnown = ({ signer }: InstitutionKey) => known !== undefined && bytesEqual(signer.publicKey, known);
  const keys = client.keys.all();
  return [...keys.filter(isKnown), ...keys.filter((key) => !isKnown(key))];
}

/** Makes the messages of a file: the same for the same file at every gateway of the institution. */
export function unsignedOf(
  { client: { zone }, directory, institution, messageId, transfer, file: { atomic } }: Attempt,
  { checked, expiry }: Prepared,
  { salts }: InstitutionKey,
): Generator<void, readonly UnsignedMessage[]> {
  return buildMessages(transfer, messageId, checked.payments, { institution, directory, zone, atomic, expiry, salts });
}

type Remembered = Pick<Attempt, "institution" | "messageId" | "transfer"> & {
  readonly options: Pick<FileOptions, "now">;
  readonly file: Pick<ReceivedFile, "digest">;
};

/** Returns the record of a file that the intake keeps. */
export function* recordOf(
  { options, institution, messageId, transfer, file }: Remembered,
  { checked, expiry }: Pick<Prepared, "checked" | "expiry">,
  messages: readonly (UnsignedMessage & { readonly hash: Uint8Array })[],
): Generator<void, FileRecord> {
  const { group, transactions, version } = transfer;
  const payments: FilePayment[] = [];
  // `checked` lists valid and refused payments separately, each in the order of the file.
  let fine = 0;
  let refused = 0;
  for (const [index, transaction] of transactions.entries()) {
    const finding = checked.refused[refused]?.index === index ? checked.refused[refused++]?.finding : undefined;
    const uetr = finding === undefined ? checked.payments[fine++]?.uetr : transaction.uetr;
    payments.push({
      instructionId: transaction.instructionId,
      endToEndId: transaction.endToEndId,
      transactionId: transaction.transactionId,
      debtorAgent: transaction.debtorAgent,
      uetr,
      // A payment without a UETR keeps the one that an earlier attempt gave it.
      uetrGiven: uetr !== undefined && isUetr(uetr),
      refused: finding && reasonOfFinding(finding),
    });
    yield;
  }
  const hashed: FileRecord["messages"][number][] = [];
  for (const { key, hash, count, paid, expiry } of messages) {
    hashed.push({ key: toHex(key), hash: toHex(hash), count, paid, expiry });
    yield;
  }
  return {
    institution,
    messageId,
    digest: file.digest,
    content: transfer.content,
    version,
    received: options.now(),
    expiry,
    original: {
      creationTime: group.creationTime,
      numberOfTransactions: group.numberOfTransactions,
      controlSum: group.controlSum,
    },
    payments,
    messages: hashed,
  };
}
