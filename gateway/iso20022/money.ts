/** Amounts of ISO 20022 as integers, never as floats. */
import { type Currency, currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { digitsOf } from "./schema/simple-type-validation.ts";

/** An amount in units of 10⁻⁵, the finest that ISO 20022 allows. */
export type Scaled = bigint;

const SCALE_DIGITS = 5;
const POWERS = [1n, 10n, 100n, 1_000n, 10_000n, 100_000n] as const;

/** Reads a decimal of XML Schema; undefined when it is malformed, negative or finer than 10⁻⁵. */
export function parseDecimal(text: string): Scaled | undefined {
  const digits = digitsOf(text);
  if (digits === undefined || digits.negative || digits.fraction.length > SCALE_DIGITS) return undefined;
  return BigInt(digits.whole + digits.fraction.padEnd(SCALE_DIGITS, "0"));
}

/** Converts an amount to the currency's minor units; undefined when it is finer than those. */
export function toMinorUnits(amount: Scaled, currency: Currency): bigint | undefined {
  const divisor = POWERS[SCALE_DIGITS - currency.digits]!;
  return amount % divisor === 0n ? amount / divisor : undefined;
}

/** Writes minor units as ISO 20022 does, e.g. `12345n` of EUR as `123.45`. Balances may be negative. */
export function formatMinorUnits(amount: bigint, digits: number): string {
  if (amount < 0n) return `-${formatMinorUnits(-amount, digits)}`;
  if (digits === 0) return amount.toString();
  const text = amount.toString().padStart(digits + 1, "0");
  return `${text.slice(0, -digits)}.${text.slice(-digits)}`;
}

/** True for an amount with more decimals than its currency has; false for an unknown currency. */
export function isFinerThan(amount: string, currency: string): boolean {
  const digits = currencyOf(currency)?.digits;
  const point = amount.indexOf(".");
  if (digits === undefined || point < 0 || amount.length - point - 1 <= digits) return false;
  return digitsOf(amount)!.fraction.length > digits;
}
