/** What a gateway records of a file: references, hashes and outcomes. No names, accounts or amounts. */
import { hash } from "node:crypto";
import { partName } from "../../protocol/codec/payment-message.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { agentName } from "../iso20022/field-validation.ts";
import type { PaymentReferences, RecordedReferences } from "../iso20022/payment-ids.ts";
import type { StatusReason, StatusReport } from "../iso20022/writers/pacs002-status.ts";
import type { MessageState } from "./message-state.ts";

/** A screening service's answer about one subject. `outage`: it gave no valid one. */
export interface ScreeningResult {
  readonly verdict: "clear" | "refuse" | "hold" | "outage";
  readonly listVersion?: string | undefined;
  readonly caseReference?: string | undefined;
  readonly reasonCode?: "RR04" | "MS03" | undefined;
}

export interface FilePayment extends RecordedReferences {
  readonly screening?: ScreeningResult | undefined;
  /** What could not be checked before signing. */
  readonly note?: string | undefined;
  /** ISO 4217 numeric code, which selects its calendar. */
  readonly currency?: number | undefined;
  /** yyyymmdd. */
  readonly valueDate?: number | undefined;
  /** Why this gateway refused it. In a message, that counts only if the receipt is `refused` too. */
  readonly refused?: StatusReason | undefined;
}

interface FileMessage {
  /** Hexadecimal. */
  readonly idHash: string;
  readonly hash: string;
  readonly count: number;
  /** See `MessageSummary`. */
  readonly fingerprint?: string | undefined;
  readonly expiry?: number | undefined;
}

/** Times are in ms since the Unix epoch. Optional fields are absent if the file was rebuilt from the chain. */
export interface FileRecord {
  /** Index of the sending institution. */
  readonly institution: number;
  readonly messageId: string;
  /** SHA-256 of the file's bytes, hexadecimal. */
  readonly digest: string;
  /** Digest of the payments, whatever their envelope. */
  readonly content?: string | undefined;
  /** E.g. `pacs.008.001.08`. */
  readonly version: string;
  readonly received: number;
  /** The newest block that the gateway had applied by then. */
  readonly receivedAfter?: number;
  readonly expiry: number;
  /** The latest settlement date, yyyymmdd; absent if none is known. */
  readonly lastDate?: number | undefined;
  /** For a file that was refused as a whole: the block that executed this gateway's refusal. */
  readonly refusedIn?: number | undefined;
  /** What its private items carry, if the first attempt was traced. */
  readonly traceparent?: string | undefined;
  readonly original: Omit<StatusReport["original"], "messageId">;
  readonly payments: readonly FilePayment[];
  /** In the record of one message: the number of payments in its file. */
  readonly total?: number;
  /** They hold all payments, in order. A file that was refused as a whole has none. */
  readonly messages: readonly FileMessage[];
}

/** A stored file. Only the store changes it. */
export interface FileState extends FileRecord {
  /** True once every message was accepted or refused, which fixes the answer to the sender. */
  answered: boolean;
  parts: MessageState[];
  /** True once one of its holds has ended unpaid. */
  hasUnpaidHold?: boolean;
  /** The files that it was committed with, once the store has cached them. */
  stored?: StoredRecord | undefined;
}

/** Files that were committed together. */
export interface StoredRecord {
  readonly id: number;
  readonly files: readonly FileState[];
}

/** One message of a stored file. */
export interface FilePart extends FileMessage, Pick<FileRecord, "institution" | "messageId"> {
  readonly file: FileState;
  readonly part: number;
}

/** Scopes the id of a file, message or payment to its institution. */
export const qualifiedName = (institution: number, name: string): string => `${institution}/${name}`;

/** Returns the id hash of a file's first message, hexadecimal. */
export const firstIdHashOf = (messageId: string): string => hash("sha256", partName(messageId, 1));

export const stateOf = ({ file, part }: FilePart): MessageState => file.parts[part]!;

export function partOf(file: FileState, part: number): FilePart {
  const { idHash, hash, count, fingerprint, expiry } = file.messages[part]!;
  return {
    file,
    institution: file.institution,
    messageId: file.messageId,
    part,
    idHash,
    hash,
    count,
    fingerprint,
    expiry,
  };
}

/** Returns the payments of one of a file's messages. */
export function paymentsOf({ payments, messages }: FileRecord, part: number): readonly FilePayment[] {
  if (messages.length === 1 && messages[0]!.count === payments.length) return payments;
  const from = messages.slice(0, part).reduce((sum, { count }) => sum + count, 0);
  return payments.slice(from, from + messages[part]!.count);
}

export const REFERENCES = ["uetr", "transactionId", "endToEndId", "instructionId"] as const;

/** References that a payment must all have. */
export interface PaymentQuery extends PaymentReferences {
  readonly messageId?: string | undefined;
}

export function matchesQuery(query: PaymentReferences, payment: PaymentReferences): boolean {
  if (REFERENCES.some((name) => query[name] !== undefined && query[name] !== payment[name])) return false;
  return query.debtorAgent === undefined || agentName(query.debtorAgent) === agentName(payment.debtorAgent ?? "");
}

const HELD = receiptCode("held");

/** Returns the first payments that the ledger has not made. Nearly all held ones settle within seconds. */
export function unpaidPayments({ payments, messages, parts, hasUnpaidHold }: FileState, max: number) {
  const unpaid: FilePayment[] = [];
  let part = 0;
  let position = 0;
  for (const payment of payments) {
    const state = parts[part];
    const code = state?.kind === "settled" ? (state.reasons[position] ?? 0) : undefined;
    const isUnpaid = code === HELD ? hasUnpaidHold : code !== 0;
    if (isUnpaid && unpaid.push(payment) === max) break;
    if (++position !== messages[part]?.count) continue;
    part += 1;
    position = 0;
  }
  return unpaid;
}

const ITEMS_PER_LINE = 256;

const PENDING: MessageState = { kind: "pending" };

/** Some payments and messages of a file. `isRest`: they follow those of the previous piece. */
type Piece = FileRecord & { readonly isRest?: boolean };

/** Encodes files as lines of JSON, each short enough to parse in one time slice. */
export function* encodeFiles(records: readonly FileRecord[]): Generator<string> {
  const pieces: Piece[] = [];
  let items = 0;
  for (const record of records)
    for (let at = 0; at === 0 || at < record.payments.length; at += ITEMS_PER_LINE) {
      pieces.push(record.payments.length > ITEMS_PER_LINE ? pieceOf(record, at) : record);
      items += 3 + pieces.at(-1)!.payments.length;
      if (items < ITEMS_PER_LINE) continue;
      yield JSON.stringify(pieces.splice(0));
      items = 0;
    }
  if (pieces.length > 0) yield JSON.stringify(pieces);
}

function pieceOf(record: FileRecord, at: number): Piece {
  const payments = record.payments.slice(at, at + ITEMS_PER_LINE);
  return { ...record, payments, messages: record.messages.slice(at, at + ITEMS_PER_LINE), isRest: at > 0 };
}

export const LINE_END = Buffer.from("\n");

export function* linesOf(bytes: Buffer): Generator<string> {
  for (let at = 0, end = bytes.indexOf(LINE_END); end >= 0; at = end + 1, end = bytes.indexOf(LINE_END, at))
    yield bytes.toString("utf8", at, end);
}

/** Decodes consecutive files, with all their messages pending. */
export function* decodeFiles(lines: Iterable<string>, receivedAfter = 0): Generator<void, readonly FileState[]> {
  const files: (FileState & { payments: FilePayment[]; messages: FileMessage[] })[] = [];
  for (const line of lines) {
    for (const piece of JSON.parse(line)) {
      const parts = new Array(piece.messages.length).fill(PENDING);
      if (piece.isRest) {
        files.at(-1)!.payments.push(...piece.payments);
        files.at(-1)!.messages.push(...piece.messages);
        files.at(-1)!.parts.push(...parts);
      } else files.push(Object.assign(piece, { receivedAfter, parts, answered: false, stored: undefined }));
    }
    yield;
  }
  return files;
}

const hasSameState = (file: FileState, other: FileState): boolean =>
  file.answered === other.answered &&
  file.hasUnpaidHold === other.hasUnpaidHold &&
  file.parts.length === 1 &&
  other.parts.length === 1 &&
  file.parts[0] === other.parts[0];

const encodeState = (state: MessageState) =>
  state.kind === "settled" ? { ...state, reasons: Buffer.from(state.reasons).toString("base64") } : state;

/** Writes runs of files with one state, which nearly all of a bundle share. */
export function encodeStates(files: readonly FileState[]): string {
  const runs: [count: number, ...state: unknown[]][] = [];
  files.forEach((file, at) => {
    if (at > 0 && hasSameState(file, files[at - 1]!)) runs.at(-1)![0] += 1;
    else runs.push([1, file.answered, file.hasUnpaidHold ?? false, file.parts.map(encodeState)]);
  });
  return JSON.stringify(runs);
}

export function restoreStates(files: readonly FileState[], text: string): void {
  const runs = JSON.parse(text, (name, value) => (name === "reasons" ? Buffer.from(value, "base64") : value));
  let at = 0;
  for (const [count, answered, hasUnpaidHold, parts] of runs)
    for (const end = at + count; at < end; at++)
      Object.assign(files[at]!, { answered, hasUnpaidHold, parts: [...parts] });
}
