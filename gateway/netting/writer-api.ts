/** What every gateway replica asks of a bank's netting writer. All values are plain JSON. Times: ms since the Unix epoch. */

import type { CreditTransfer } from "../iso20022/message-type.ts";
import type { PaymentIds } from "../iso20022/payment-ids.ts";
import type { ReportedPayment } from "../outcomes/message-content.ts";
import { StorageError } from "../runtime/storage-error.ts";
import type { BooksQuery } from "../search/known-payment.ts";

/** The writer cannot answer now. Like any `StorageError`, it becomes a 503 response. */
export class WriterUnavailable extends StorageError {}

export const MAX_NETTED_FILE_PAYMENTS = 10_000;

export interface NettedFile extends Pick<CreditTransfer, "content" | "version"> {
  readonly messageId: string;
  /** ms since the Unix epoch. */
  readonly received: number;
  readonly creationTime?: string | undefined;
  /** The latest settlement date, yyyymmdd; absent if none is known. */
  readonly lastDate?: number | undefined;
  /** Number of its payments. */
  readonly total: number;
}

/** A payment of a file. One that was refused has no `order`. */
export interface Offer {
  readonly references: ReportedPayment;
  /** `creditor`: a BIC. `amount`: minor units. `content`: see `encodeContent`. */
  readonly order?: { readonly creditor: string; readonly amount: number; readonly content: string };
}

export interface NettedPayment {
  /** `void`: accepted, but no head that covers it can settle any more. */
  readonly state: "refused" | "open" | "settled" | "void" | "received";
  /** `deliveryId`: the MsgId under which the bank got a received one. */
  readonly references: ReportedPayment & { readonly deliveryId?: string };
  /** Of its cycle's block; 0 without one. */
  readonly height: number;
  /** Of its last change. */
  readonly time: number;
  /** `GROUP/NUMBER`; absent until it has settled. */
  readonly cycle?: string | undefined;
}

export interface FoundNetted extends NettedPayment {
  /** See `KnownPayment`. */
  readonly position: number;
  /** Null for a received one. */
  readonly messageId: string | null;
  /** BIC; absent for one that was refused. */
  readonly counterparty: string | undefined;
  /** Minor units. */
  readonly amount: number;
  /** See `encodeContent`; absent if it cannot be read. */
  readonly content: string | undefined;
}

/** Some or all payments of a file, in its order. A received payment has no file. */
export interface NettedPayments {
  readonly file?: NettedFile | undefined;
  readonly payments: readonly NettedPayment[];
}

/** A report, or without a file a delivery. */
export interface NettedEntry extends NettedPayments {
  /** Decimal. */
  readonly cursor: string;
  /** BIC of the debtor's bank. */
  readonly sender: string;
  /** Of a delivery, by payment. `leaf` identifies it. `content` is empty if the debtor sent none that is valid. */
  readonly credits: readonly { readonly amount: number; readonly content: string; readonly leaf: string }[];
}

export type IdVerdict = "settled" | "pending" | "not-settled";

/** Ordinary payments carry `token`. From the block time `closesAt` on, no others of the bank settle. */
export interface WriterFence {
  readonly token: number;
  readonly closesAt: number;
}

export interface FoundFile extends NettedPayments {
  readonly fence: WriterFence;
  /** The writer lacks payments of the bank that it should still have, and that settled up to this time. Absent: none. */
  readonly skippedAt?: number | undefined;
}

/** Reserves the message id and the payment ids of an ordinary message or a refusal, which will carry this token. */
export interface Claim {
  readonly messageId: string;
  readonly until: number;
  readonly token: number;
}

export interface FileOffer {
  /** Of the fence that had closed when the ledger was asked. */
  readonly token: number;
  readonly group: string;
  readonly file: NettedFile;
  readonly offers: readonly Offer[];
  /** When the ledger was asked about the file's message id and payment ids. */
  readonly checkedAt: number;
  readonly isDryRun: boolean;
}

/** A claim outlasts its message by this much, ms: clocks differ, and a block executes after its time. */
export const CLAIM_MARGIN_MS = 60_000;

/** Each call may be repeated, and rejects with a `StorageError` if the answer is not known or not final. */
export interface WriterApi {
  /** Resolves once the payments are durable. `other-file`: the id is taken. `outsider`: the bank is not in the group. */
  accept(offer: FileOffer): Promise<NettedPayments | "other-file" | "outsider">;
  /** Returns whether a netted payment has these ids. With `claim`, durably reserves the free ones. */
  checkIds(request: { ids: readonly PaymentIds[]; claim?: Claim | undefined }): Promise<readonly IdVerdict[]>;
  findFile(request: { messageId: string }): Promise<FoundFile>;
  /** Finds one payment by its UETR, or else its second reference. Prefers one that was sent, and that pays. */
  findPayment(ids: PaymentIds): Promise<NettedPayments>;
  search(query: BooksQuery): Promise<readonly FoundNetted[]>;
  readFeed(request: { after: string }): Promise<{ entries: readonly NettedEntry[]; prunedUntil: string }>;
  /** Returns the proof's JSON for a reader who trusts that epoch's set; null if no such payment has settled. */
  prove(request: { uetr: string; fromEpoch: number }): Promise<string | null>;
}

export const WRITER_METHODS = ["accept", "checkIds", "findFile", "findPayment", "search", "readFeed", "prove"] as const;

/** Makes an API whose methods all go through one function. */
export const writerApiOf = (call: (method: keyof WriterApi, request: never) => Promise<unknown>): WriterApi =>
  Object.fromEntries(WRITER_METHODS.map((name) => [name, (request: never) => call(name, request)])) as never;
