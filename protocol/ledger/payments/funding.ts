/**
 * The rules for funding requests (docs/integration/liquidity.md). A liquidity transfer between a bank's account and
 * another institution's funding account is a request, in either direction. The bank signs it, and only the funder's
 * decision moves the money.
 */

import type { PaymentRecord } from "../../codec/payment-message.ts";
import type { AccountColumns } from "../state/accounts/accounts.ts";
import type { PendingTable } from "../state/pending/table.ts";
import { receiptCode } from "../state/receipt-codes.ts";
import { dayMs } from "../state/remembered-ids/duplicate-window.ts";
import { checkControls, spentOn } from "./controls.ts";
import { availableFor, needsReserved, reservesOf } from "./reservations.ts";

/** How long a request waits for its funder, ms. It knows no calendar, because instant payments need money at night. */
export const maxRequestMs = dayMs;

/** Open requests of one bank. A funder's people read them all, so no bank may bury the others'. */
export const maxOpenRequests = 16;

/** Indexes of accounts that exist, and the institution that has signed the transfer. */
interface Transfer {
  readonly sender: number;
  readonly debtor: number;
  readonly creditor: number;
}

interface FundingInputs {
  readonly columns: AccountColumns;
  /** 1 for each suspended institution, by index. */
  readonly suspended: Uint8Array;
  readonly table: PendingTable;
  readonly paysHere: (institution: number) => boolean;
}

/** Returns whether a liquidity transfer names an account that is not its sender's. */
export const isRequest = ({ institution }: AccountColumns, { sender, debtor, creditor }: Transfer): boolean =>
  institution[debtor] !== sender || institution[creditor] !== sender;

/** Returns the other party's account: in a request, the funder's. */
export const counterpartOf = ({ institution }: AccountColumns, { sender, debtor, creditor }: Transfer): number =>
  institution[debtor] === sender ? creditor : debtor;

/** Returns the institution to which a record goes: the credited one or, in a funding, the debited funder. */
export function receiverOfRecord(
  ownerOf: (account: number) => number | undefined,
  sender: number,
  { type, debtor, creditor }: Pick<PaymentRecord, "type" | "debtor" | "creditor">,
): number | undefined {
  return ownerOf(type === "liquidity-transfer" && ownerOf(creditor) === sender ? debtor : creditor);
}

/** Returns the receipt code that rules a request out whatever its amount, or 0. It is asked again at the decision. */
export function checkFunder({ columns, suspended, paysHere }: FundingInputs, transfer: Transfer): number {
  const { sender, debtor, creditor } = transfer;
  const account = counterpartOf(columns, transfer);
  const funder = columns.institution[account] as number;
  if (columns.funding[account] !== 1) return receiptCode("not-allowed");
  // Linked chains each have a copy of the funder's limit, so only one of them may use it.
  if (account === debtor && (columns.institution[creditor] !== sender || !paysHere(funder)))
    return receiptCode("not-allowed");
  return suspended[sender] === 1 || suspended[funder] === 1 ? receiptCode("suspended") : 0;
}

/**
 * Returns `awaits-funder`, or a rejection. A funding reserves nothing, so that no bank can take the funder's room by
 * asking. A defunding takes money off the ledger, and so may not use the bank's debit cap.
 */
export function judgeRequest({ columns, table }: FundingInputs, transfer: Transfer, amount: number): number {
  const { sender, debtor } = transfer;
  if (table.requestsBy(sender) >= maxOpenRequests) return receiptCode("too-many-requests");
  if (columns.institution[debtor] !== sender) return receiptCode("awaits-funder");
  if (columns.balance[debtor]! - columns.held[debtor]! < amount) return receiptCode("insufficient-funds");
  return receiptCode(needsReserved(columns, debtor, amount, "other") ? "funds-reserved" : "awaits-funder");
}

/** Returns whether the funding account's debit cap, and its limits for a payment and for the business day `day`, allow the amount. */
export function isWithinLimits(columns: AccountColumns, account: number, amount: number, day: number): boolean {
  const leftToday = columns.perDayLimit[account]! - spentOn(columns, account, day);
  const isCovered = amount <= availableFor(reservesOf(columns, account), "other");
  return isCovered && checkControls(false, amount, columns.perPaymentLimit[account]!, leftToday) === 0;
}
