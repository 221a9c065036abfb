/** The money that moves without a payment. */
import { accountOf, bankOf } from "../parties.ts";
import { type Fact, grantedActions } from "../run-history-types.ts";

/** `amount`: minor units, negative for a debit. `isIssued`: it enters or leaves the ledger. */
export interface Booking {
  readonly height: number;
  readonly account: number;
  readonly amount: number;
  readonly isIssued: boolean;
}

/** Returns the bookings of all fundings, withdrawals and netting cycles. */
export function listGovernedBookings(facts: readonly Fact[]): readonly Booking[] {
  return grantedActions(facts).flatMap(({ height, action }): Booking[] => {
    if (action.kind === "settle-cycle")
      return action.positions.map(({ bic, net }) => ({ height, account: bankOf(bic), amount: net, isIssued: false }));
    if (action.kind !== "fund" && action.kind !== "withdraw") return [];
    const account = accountOf(action);
    return [{ height, account, amount: action.kind === "fund" ? action.amount : -action.amount, isIssued: true }];
  });
}

/** Returns those, and the bookings of links. */
export const listBookingsWithSweeps = (facts: readonly Fact[]): readonly Booking[] => [
  ...listGovernedBookings(facts),
  ...facts
    .filter((fact) => fact.kind === "swept")
    .flatMap(({ height, sweeps }) => sweeps.map(([account, amount]) => ({ height, account, amount, isIssued: true }))),
];
