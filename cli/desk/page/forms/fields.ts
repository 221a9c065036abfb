/** Fields that several forms have. */
import { describeCode } from "../../actions/vocabulary.ts";
import type { Account } from "../api.ts";
import type { Field } from "../parts.ts";

export const decimal = {
  inputmode: "decimal",
  pattern: String.raw`\d{1,15}(\.\d{1,5})?`,
  title: "A number such as 1250.00, without commas",
};

export const amountField = (currency?: string, value?: string): Field => ({
  name: "amount",
  label: currency ? `Amount in ${currency}` : "Amount",
  value,
  input: decimal,
});

export const textField = (name: string, label: string, maxlength: number, more: Partial<Field> = {}): Field => ({
  name,
  label,
  input: { maxlength },
  ...more,
});

export const referenceField = textField("reference", "Your reference", 35, { isOptional: true, hint: "Optional" });

export const dateField = ({ businessDate }: Account): Field => ({
  name: "date",
  label: "Settlement date",
  value: businessDate,
  input: { type: "date", min: businessDate },
});

export const choicesOf = (values: readonly string[]) => Object.fromEntries(values.map((value) => [value, value]));

/** Nothing is chosen at first, so that the other bank never gets a reason by accident. */
export const reasonField = (words: Readonly<Record<string, string>>): Field => ({
  name: "reason",
  label: "Reason",
  isWide: true,
  choices: {
    "": "Choose…",
    ...Object.fromEntries(Object.keys(words).map((code) => [code, describeCode(words, code)])),
  },
});
