/** Executes a bank's orders on its account's reservations, floor and ceiling, and renews reservations each day. */
import { liquiditySettings, readLiquidityOrder } from "../../codec/liquidity-order.ts";
import type { PaymentRecord } from "../../codec/payment-message.ts";
import type { LiquidityTable, Reservation, Threshold } from "../state/liquidity.ts";
import { receiptCode } from "../state/receipt-codes.ts";
import type { Closing } from "../trees/chain-receipts.ts";
import type { ValidationInputs } from "./rules.ts";

/**
 * How far an order may be dated after its block, ms. It supersedes every order with an earlier date, so one that is
 * dated far ahead would lock its settings until then.
 */
export const maxOrderLeadMs = 60_000;

/** Executes all of the order or nothing, and returns its receipt code. It moves no money, so a suspended bank may give it. */
export function applyLiquidityOrder(
  { rules, liquidity }: { readonly rules: ValidationInputs; readonly liquidity: LiquidityTable },
  institution: number,
  record: PaymentRecord,
): number {
  const order = readLiquidityOrder(record);
  if (!order) return receiptCode("not-allowed");
  const { account, currency, createdAt: orderedAt, changes } = order;
  if (account >= rules.count) return receiptCode("unknown-debtor");
  if (rules.columns.institution[account] !== institution) return receiptCode("not-the-owner");
  if (rules.columns.currency[account] !== currency) return receiptCode("wrong-currency");
  if (orderedAt > rules.time + maxOrderLeadMs) return receiptCode("future-date");
  const row = liquidity.get(account);
  if (liquiditySettings.some((setting) => changes[setting] !== undefined && row[setting].orderedAt > orderedAt))
    return receiptCode("superseded");

  const reserve = (before: Reservation, amount: number | undefined): Reservation =>
    amount === undefined ? before : { amount, left: amount, orderedAt };
  // `notBefore` is kept, or a bank could get round the limit on notices by setting its floor again and again.
  const watch = (before: Threshold, amount: number | null | undefined): Threshold =>
    amount === undefined
      ? before
      : { ...(amount !== null && { amount }), orderedAt, isTold: false, notBefore: before.notBefore };
  liquidity.set({
    account,
    urgentReservation: reserve(row.urgentReservation, changes.urgentReservation),
    instantReservation: reserve(row.instantReservation, changes.instantReservation),
    floor: watch(row.floor, changes.floor),
    ceiling: watch(row.ceiling, changes.ceiling),
  });
  return receiptCode("applied");
}

/** Gives the accounts whose business day has closed their whole reservations again. Runs before the block's payments. */
export function renewReservations(liquidity: LiquidityTable, closings: readonly Closing[]): void {
  if (closings.length === 0) return;
  const closed = new Set(closings.flatMap(({ balances }) => balances.map(([account]) => account)));
  const whole = (reservation: Reservation) => ({ ...reservation, left: reservation.amount });
  for (const account of liquidity.listAccounts()) {
    if (!closed.has(account)) continue;
    const row = liquidity.get(account);
    const urgentReservation = whole(row.urgentReservation);
    liquidity.set({ ...row, urgentReservation, instantReservation: whole(row.instantReservation) });
  }
}
