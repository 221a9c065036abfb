/** A payment that a search has found, on any route. Returns, recalls and the desk all work from this. */

import type { PaymentRecord } from "../../protocol/codec/payment-message.ts";
import type { PendingPayment, WaitState } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { LookupScope } from "../chain/message-lookup.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { Delivered } from "../delivery/delivery-id.ts";
import type { EntryTerms } from "../delivery/entry-size.ts";
import type { Recipient } from "../iso20022/bank-profiles.ts";
import type { PrivateFields } from "../iso20022/private-fields.ts";
import type { IdChecker, IdempotencyScope } from "../outcomes/idempotency.ts";
import type { MessageReader } from "../outcomes/message-reader.ts";
import type { Outcome } from "../outcomes/status-report-builder.ts";

export type Side = "sent" | "received";

export interface KnownPayment extends Delivered {
  /** Index of the institution that sent it. */
  readonly sender: number;
  readonly record: PaymentRecord;
  /** Its newest receipt code, and the code that a bank gave with that. */
  readonly code: number;
  readonly reasonCode?: string | undefined;
  /** Of the block with that receipt; 0 without one. `time`: ms since the Unix epoch. */
  readonly height: number;
  readonly time?: number | undefined;
  /** The chain of that block. Absent: that of the scope which has found it. */
  readonly shard?: string | undefined;
  /** Orders a bank's payments of one height. Absent if an id of the ledger has found it. */
  readonly position?: number | undefined;
  /** Absent for a netted payment. */
  readonly messageIdHash?: Uint8Array | undefined;
  /** Present while it waits in the ledger, and if that is where it ended. */
  readonly pending?: PendingPayment | undefined;
  /** Where it stands while it waits, if that has been read. */
  readonly waitState?: WaitState | undefined;
  /** Hexadecimal. Present if a scan has found it by a pending receipt. */
  readonly pendingId?: string | undefined;
  /** Absent until they are fetched, and once they are erased. */
  readonly fields?: PrivateFields | undefined;
  /** For a netted payment, whose receipt code only says whether it is paid, open or unpaid. */
  readonly outcome?: Outcome | undefined;
}

/** Netted payments have the positions from here on, which no block reaches. */
export const NETTED_POSITION = 100_000_000;

/** Selects the payments that meet every given condition, newest first. */
export interface BooksQuery {
  /** One of these is its id, its MsgId or one of its references. */
  readonly texts?: readonly string[] | undefined;
  readonly side?: Side | undefined;
  /** BIC. */
  readonly counterparty?: string | undefined;
  /** Minor units, by ISO 4217 numeric code. */
  readonly amounts?: readonly (readonly [currency: number, amount: number])[] | undefined;
  /** The first and last height. From 0, it includes payments that have none. */
  readonly heights?: readonly [number, number] | undefined;
  /** The greatest position at the last height. */
  readonly lastPosition?: number | undefined;
  readonly limit: number;
}

export interface SearchableBooks extends IdChecker {
  /** Resolves with undefined while the books cannot answer. */
  search(query: BooksQuery): Promise<readonly KnownPayment[] | undefined>;
  /** Resolves with the greatest height whose payments may be gone; 0 if all are kept. */
  prunedHeight(): Promise<number | undefined>;
}

/** One bank's view. */
export interface SearchScope extends IdempotencyScope {
  readonly recent: RecentBlocks;
  /** Returns ms since the Unix epoch. */
  readonly now: () => number;
  readonly messages: MessageReader;
  readonly books: SearchableBooks | undefined;
  readonly terms: EntryTerms;
  readonly to: Recipient | undefined;
  /** Absent without links. */
  readonly linked?: LinkedScopes | undefined;
}

/** The same bank's view of other chains. Undefined stands for a chain that cannot be asked now. */
export interface LinkedScopes {
  named(name: string): SearchScope | undefined;
  all(): readonly (SearchScope | undefined)[];
  /** See `Chains.mayHavePaid`, for the chain of this scope. */
  mayHavePaid(institution: number): boolean;
  /** Returns the chains that have a bank's payments: its home, then all former ones. */
  homesOf(institution: number): readonly (SearchScope | undefined)[];
}

export const mayHavePaid = ({ linked }: SearchScope, institution: number) => linked?.mayHavePaid(institution) ?? true;

export const homesOf = (scope: SearchScope, institution: number) => scope.linked?.homesOf(institution) ?? [scope];

/** Returns the view of the chain that has the payment; undefined if that cannot be asked now. */
export const chainOf = (scope: SearchScope, { shard }: KnownPayment): SearchScope | undefined =>
  shard === undefined || shard === scope.directory.name ? scope : scope.linked?.named(shard);

/** Notes in a payment which chain has it. Any other answer stays as it is. */
export const foundOn = <Found extends KnownPayment | string | undefined>(scope: SearchScope, found: Found): Found =>
  typeof found === "object" && scope.linked ? { ...found, shard: scope.directory.name } : found;

export const ownerOf = ({ directory }: Pick<LookupScope, "directory">, account: number): number | undefined =>
  directory.accounts.get(account)?.institution;

/** A notice or a reorder moves nothing, whatever amount its record has. */
export const movesMoney = ({ type }: PaymentRecord): boolean => type !== "notice" && type !== "reorder";

/** Returns minor units. */
export const movedBy = (record: PaymentRecord): number => (movesMoney(record) ? record.amount : 0);

/** True for a transfer to another bank's account, which may be returned. */
export const isTransfer = ({ type = "customer-transfer" }: PaymentRecord): boolean =>
  type === "customer-transfer" || type === "institution-transfer";
