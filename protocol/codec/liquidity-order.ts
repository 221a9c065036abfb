/** The record with which a bank changes how its account's money may be used (docs/reference/formats.md, Liquidity order). */
import { viewOf } from "./binary-reader-writer.ts";
import type { PaymentRecord } from "./payment-message.ts";

/** In the order of their values in a record. */
export const liquiditySettings = ["urgentReservation", "instantReservation", "floor", "ceiling"] as const;
export type LiquiditySetting = (typeof liquiditySettings)[number];

/** Minor units. A setting that is absent stays as it is. */
export interface LiquidityChanges {
  /** 0 ends a reservation. */
  readonly urgentReservation?: number | undefined;
  readonly instantReservation?: number | undefined;
  /** These may be negative, and null removes them. */
  readonly floor?: number | null | undefined;
  readonly ceiling?: number | null | undefined;
}

export interface LiquidityOrder {
  readonly account: number;
  /** ISO 4217 numeric code. */
  readonly currency: number;
  /** When the bank gave the order, ms since the Unix epoch. This decides which of two orders is the newer. */
  readonly createdAt: number;
  readonly changes: LiquidityChanges;
}

const unchanged = -(2n ** 63n);
const removed = 2n ** 63n - 1n;

/** The four values take the place of a payment's two ids, and the time that of its amount. `valueDate`: yyyymmdd. */
export function liquidityOrderRecord(
  { account, currency, createdAt, changes }: LiquidityOrder,
  valueDate: number,
): Omit<PaymentRecord, "commitment"> {
  const values = new Uint8Array(32);
  for (const [i, setting] of liquiditySettings.entries()) {
    const value = changes[setting];
    viewOf(values).setBigInt64(8 * i, value === null ? removed : BigInt(value ?? unchanged), true);
  }
  const ids = { uetr: values.subarray(0, 16), reference: values.subarray(16) };
  return {
    type: "liquidity-order",
    debtor: account,
    creditor: account,
    amount: createdAt,
    currency,
    valueDate,
    ...ids,
  };
}

/** Returns undefined for a record that changes nothing, or has a value that its setting cannot take. */
export function readLiquidityOrder(record: PaymentRecord): LiquidityOrder | undefined {
  const { debtor: account, creditor, currency, amount: createdAt, uetr, reference = new Uint8Array(16) } = record;
  const changes: Partial<Record<LiquiditySetting, number | null>> = {};
  for (const [i, setting] of liquiditySettings.entries()) {
    const isReservation = i < 2;
    const value = viewOf(isReservation ? uetr : reference).getBigInt64(8 * (i % 2), true);
    if (value === unchanged) continue;
    if (value === removed && !isReservation) changes[setting] = null;
    else if (!Number.isSafeInteger(Number(value)) || (isReservation && value < 0n)) return undefined;
    else changes[setting] = Number(value);
  }
  if (account !== creditor || Object.keys(changes).length === 0) return undefined;
  return { account, currency, createdAt, changes: changes as LiquidityChanges };
}
