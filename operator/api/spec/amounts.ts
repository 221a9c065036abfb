/** Amounts of money in a spec, in a currency's major unit, with the limits of what a chain can count. */
import { currencies, currencyOf } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { moneySettings } from "../../../protocol/ledger/state/accounts/settings.ts";
import { celText, text } from "./schema-field-builders.ts";

const amountPattern = /^[0-9]{1,15}(\.[0-9]{1,3})?$/;

/** An amount in any currency. */
export const amount = () =>
  text(amountPattern, 19, 'must be a quoted amount in the currency\'s major unit, such as "25000000.00"');

/**
 * Valid amounts by number of decimals of the currency. Trailing zeros are allowed, and 9 · 10^15 minor units are below
 * 2^53.
 */
const patternByDecimals: Readonly<Record<number, RegExp>> = {
  0: /^[0-9]{1,15}(\.0{1,3})?$/,
  2: /^[0-8]?[0-9]{1,13}(\.[0-9]{1,2}0?)?$/,
  3: /^[0-8]?[0-9]{1,12}(\.[0-9]{1,3})?$/,
  4: /^[0-8]?[0-9]{1,11}(\.[0-9]{1,3})?$/,
};
const codesOf = (wanted: number) => currencies.filter(({ digits }) => digits === wanted).map(({ code }) => code);
const none = codesOf(0);
const three = codesOf(3);
const four = codesOf(4);
const invalidAmountMessage =
  "The amount has more decimals than its currency (ISO 4217), or is above 9000000000000000 of the currency's smallest unit. Round or lower it.";

/** The fields of an account that are money. */
export const amountsOfAccount = ["balance", ...moneySettings] as const;

/**
 * Rules of an account: its currency must allow each of its amounts. A malformed amount or currency is reported at its
 * own field.
 */
export const amountRules = amountsOfAccount.map((field) => {
  const matches = (digits: RegExp | undefined = amountPattern) => `self.${field}.matches(${celText(digits.source)})`;
  const isOf = (codes: readonly string[]) => `self.currency in [${codes.map(celText).join(", ")}]`;
  const fits = `${isOf(none)} ? ${matches(patternByDecimals[0])} : ${isOf(three)} ? ${matches(patternByDecimals[3])} : ${isOf(four)} ? ${matches(patternByDecimals[4])} : ${matches(patternByDecimals[2])}`;
  return {
    field,
    cel: `!has(self.${field}) || !${matches(amountPattern)} || (${fits})`,
    message: invalidAmountMessage,
  };
});

/** Whether a chain can count the sum of these amounts of one currency. */
export function isSumRepresentable(currency: string, amounts: readonly string[]): boolean {
  const digits = currencyOf(currency)?.digits ?? 2;
  const total = amounts.reduce((sum, each) => sum + BigInt(minorUnits(each, digits) ?? 0), 0n);
  return total <= Number.MAX_SAFE_INTEGER;
}

/**
 * Converts an amount to minor units: "12.5" with two decimals is "1250". Undefined when it has more decimals than the
 * currency.
 */
export function minorUnits(amount: string, digits: number): string | undefined {
  const [whole = "0", fraction = ""] = amount.split(".");
  const kept = fraction.replace(/0+$/, "");
  if (kept.length > digits) return undefined;
  return (whole + kept.padEnd(digits, "0")).replace(/^0+(?=\d)/, "");
}
