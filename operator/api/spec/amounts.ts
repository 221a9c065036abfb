/** Amounts of money in a spec, in a currency's major unit, with the limits of what a chain can count. */
import { currencies, currencyOf } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { type CrdMeta, celText, text } from "./schema-field-builders.ts";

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

const amountsOfAccount = ["balance", "debitCap", "paymentLimit", "dayLimit"] as const;
type Amounts = Readonly<Partial<Record<(typeof amountsOfAccount)[number], string | undefined>>>;

/**
 * Finds the amounts of an account that its currency does not allow. An invalid amount or currency is reported
 * elsewhere.
 */
export function findInvalidAmounts(account: Amounts & { readonly currency: string }) {
  const fits = patternByDecimals[currencyOf(account.currency)?.digits ?? 2] ?? amountPattern;
  return amountsOfAccount
    .filter((field) => {
      const value = account[field];
      return value !== undefined && amountPattern.test(value) && !fits.test(value);
    })
    .map((field) => ({ field, message: invalidAmountMessage }));
}

/** CEL rules for the same limits, on an account. */
export const amountValidations: NonNullable<CrdMeta["x-kubernetes-validations"]> = amountsOfAccount.map((field) => {
  const matches = (digits: RegExp | undefined = amountPattern) => `self.${field}.matches(${celText(digits.source)})`;
  const isOf = (codes: readonly string[]) => `self.currency in [${codes.map(celText).join(", ")}]`;
  const fits = `${isOf(none)} ? ${matches(patternByDecimals[0])} : ${isOf(three)} ? ${matches(patternByDecimals[3])} : ${isOf(four)} ? ${matches(patternByDecimals[4])} : ${matches(patternByDecimals[2])}`;
  return {
    rule: `!has(self.${field}) || !${matches(amountPattern)} || (${fits})`,
    message: invalidAmountMessage,
    fieldPath: `.${field}`,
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
