/** Tells banks of the money that a block has put into their accounts, or taken out, from outside or through a funder. */
import type { PendingPayment, Resolution } from "../codec/pending-payment.ts";
import type { GovernanceTransaction } from "../consensus/types.ts";
import { countBookings, executedActions } from "./bookings.ts";
import { counterpartOf } from "./payments/funding.ts";
import type { Accounts } from "./state/accounts/accounts.ts";
import type { ChainState } from "./state/chain-state.ts";
import { findAccount } from "./state/lookup.ts";
import { receiptCode } from "./state/receipt-codes.ts";
import type { Notification } from "./trees/notifications.ts";
import type { GovernanceReceipt } from "./trees/receipt-tree.ts";

interface GovernedBlock {
  /** The state after the block. */
  readonly state: ChainState;
  readonly accounts: Accounts;
  readonly transactions: readonly GovernanceTransaction[];
  readonly receipts: readonly GovernanceReceipt[];
}

const awaitsFunder = receiptCode("awaits-funder");

/** Returns what a request means for one of its two accounts. */
function about({ columns }: Accounts, payment: PendingPayment, account: number) {
  const { amount, debtor } = payment.record;
  const institution = columns.institution[account]!;
  return { institution, account, amount: account === debtor ? -amount : amount, reference: "", payment };
}

/** Tells each funder of the requests that have begun to wait for it. */
export const notifyFunders = (accounts: Accounts, requests: readonly PendingPayment[]): Notification[] =>
  requests.map((payment) => {
    const account = counterpartOf(accounts.columns, { ...payment.record, sender: payment.sender });
    return { kind: "funding-request", ...about(accounts, payment, account) };
  });

/** Tells bank and funder of each request that has been booked. `first`: the bookings of the block's messages. */
export function notifyFunded(accounts: Accounts, resolutions: readonly Resolution[], first: number): Notification[] {
  const notifications: Notification[] = [];
  let bookingIndex = first;
  for (const { payment, code } of resolutions) {
    if (code !== 0) continue;
    if (payment.reason === awaitsFunder)
      for (const account of [payment.record.debtor, payment.record.creditor])
        notifications.push({ kind: "booking", ...about(accounts, payment, account), bookingIndex });
    bookingIndex += 1;
  }
  return notifications;
}

/** Returns a notification for each funding and withdrawal by governance. `first`: the bookings that precede them. */
export function notifyGoverned(block: GovernedBlock, first: number): Notification[] {
  const { state, accounts, transactions, receipts } = block;
  const governance = transactions.map(({ bytes }, at) => ({ transaction: bytes, granted: receipts[at]!.granted }));
  const notifications: Notification[] = [];
  let bookingIndex = first;
  for (const action of executedActions({ governance })) {
    if (action.kind === "fund" || action.kind === "withdraw") {
      const account = findAccount(state, accounts, action);
      const institution = accounts.columns.institution[account]!;
      const amount = action.kind === "fund" ? action.amount : 0 - action.amount;
      notifications.push({ kind: "booking", institution, account, amount, reference: action.reference, bookingIndex });
    }
    bookingIndex += countBookings(action);
  }
  return notifications;
}
