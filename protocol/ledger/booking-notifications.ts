/** Tells banks of the money that a block has put into their accounts, or taken out, without a payment of theirs. */
import type { GovernanceTransaction } from "../consensus/types.ts";
import { countBookings, executedActions } from "./bookings.ts";
import type { Accounts } from "./state/accounts/accounts.ts";
import type { ChainState } from "./state/chain-state.ts";
import { findAccount } from "./state/lookup.ts";
import type { Notification } from "./trees/notifications.ts";
import type { GovernanceReceipt } from "./trees/receipt-tree.ts";

interface GovernedBlock {
  /** The state after the block. */
  readonly state: ChainState;
  readonly accounts: Accounts;
  readonly transactions: readonly GovernanceTransaction[];
  readonly receipts: readonly GovernanceReceipt[];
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
