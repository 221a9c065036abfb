/**
 * Keeps part of an account's funds for urgent payments, and part for instant ones. Every route by which a bank moves
 * money out asks here. Amounts are minor units.
 */
import { priorities } from "../../codec/record-types.ts";
import type { AccountColumns } from "../state/accounts/accounts.ts";

/** What money is spent on. A payment can use the reservation for its own purpose, and what is not reserved. */
export type Purpose = "urgent" | "instant" | "other";

const urgentPriority = priorities.indexOf("URGT");

/** Returns the purpose of a payment that is not instant. `priority`: its position in `priorities`. */
export const purposeOfPriority = (priority: number): Purpose => (priority === urgentPriority ? "urgent" : "other");

/** An account's funds, and what remains of its reservations. Those may be more than the funds. */
export interface Reserves {
  /** The balance plus the debit cap, without held money. */
  readonly funds: number;
  readonly urgent: number;
  readonly instant: number;
}

/** Returns what remains of the reservation for instant payments. A hold takes its part only for as long as it lasts. */
export const instantReserve = (left: number, heldForPayments: number): number => Math.max(0, left - heldForPayments);

export function reservesOf(columns: AccountColumns, account: number): Reserves {
  return {
    funds: columns.balance[account]! - columns.held[account]! + columns.debitCap[account]!,
    urgent: columns.urgentLeft[account]!,
    instant: instantReserve(columns.instantLeft[account]!, columns.heldForPayments[account]!),
  };
}

/** Returns what a payment may spend. Funds that do not cover both reservations fill the urgent one first. */
export function availableFor({ funds, urgent, instant }: Reserves, purpose: Purpose): number {
  const forUrgent = Math.min(urgent, funds);
  const forInstant = Math.min(instant, funds - forUrgent);
  return funds - (purpose === "urgent" ? 0 : forUrgent) - (purpose === "instant" ? 0 : forInstant);
}

export const hasReservation = ({ urgentLeft, instantLeft }: AccountColumns, account: number): boolean =>
  urgentLeft[account] !== 0 || instantLeft[account] !== 0;

/** Returns whether an amount that the account's funds cover would take money that is reserved for another purpose. */
export const needsReserved = (columns: AccountColumns, account: number, amount: number, purpose: Purpose): boolean =>
  hasReservation(columns, account) && amount > availableFor(reservesOf(columns, account), purpose);

/** Takes a payment that settles from the reservation for its purpose, as far as that goes. */
export function useReservation(columns: AccountColumns, account: number, amount: number, purpose: Purpose): void {
  if (purpose === "other") return;
  const left = purpose === "urgent" ? columns.urgentLeft : columns.instantLeft;
  left[account] = Math.max(0, left[account]! - amount);
}

/**
 * Returns, for each payment of a queue, what must be left of the funds once it has settled together with the urgent
 * payments before it. Money that arrives in the same round fills the reservations first, so this asks for them in full.
 */
export function keptAfterEach(
  { urgent, instant }: Reserves,
  queue: readonly { readonly amount: number; readonly priority: number }[],
): bigint[] {
  let urgentLeft = BigInt(urgent);
  return queue.map(({ amount, priority }) => {
    if (priority !== urgentPriority) return BigInt(instant) + (urgentLeft > 0n ? urgentLeft : 0n);
    urgentLeft -= BigInt(amount);
    return urgentLeft >= 0n ? 0n : BigInt(instant);
  });
}
