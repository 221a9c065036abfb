/**
 * Suspension and limits: one rule for every route. The ledger applies it to records and to the sums of cycles, and a
 * bank's gateway to the payments that the ledger never sees. Amounts: minor units.
 */
import type { AccountColumns } from "../state/accounts/accounts.ts";
import { receiptCode } from "../state/receipt-codes.ts";

const suspended = receiptCode("suspended");
const paymentLimit = receiptCode("payment-limit");
const dayLimit = receiptCode("day-limit");

export const noLimit = Number.POSITIVE_INFINITY;

/** Returns the receipt code that stops a payment, or 0. `isSuspended`: whether either of its banks is. */
export function checkControls(isSuspended: boolean, amount: number, perPayment: number, leftToday: number): number {
  if (isSuspended) return suspended;
  if (amount > perPayment) return paymentLimit;
  return amount > leftToday ? dayLimit : 0;
}

/** Returns what counts against an account's limit on a business day, in days since the Unix epoch. */
export const spentOn = (columns: AccountColumns, account: number, day: number): number =>
  columns.day[account] === day ? (columns.dayTotal[account] as number) : 0;

/** Counts an amount against the account's day limit, after starting its sums again if that day is new. */
export function countOn(columns: AccountColumns, account: number, day: number, amount: number): void {
  if (columns.day[account] !== day) {
    columns.day[account] = day;
    columns.dayTotal[account] = 0;
    columns.dayDelegated[account] = 0;
  }
  columns.dayTotal[account] = (columns.dayTotal[account] as number) + amount;
}
