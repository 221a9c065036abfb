/** The forms that follow up a settled payment. */
import type { QuotedPayment } from "../../actions/orders.ts";
import { reasons, referenceOf } from "../../actions/vocabulary.ts";
import { readAccounts } from "../api.ts";
import type { OrderForm } from "../dialog.ts";
import { type Facts, money } from "../parts.ts";
import { amountField, dateField, reasonField } from "./fields.ts";

const factsOf = (payment: QuotedPayment): Facts => [
  ["Payment", `${money(payment.amount, payment.currency)} from ${payment.from} to ${payment.to}`],
  ["Reference", referenceOf(payment)],
  ["UETR", payment.uetr],
];

/** `left`: what has not been returned yet. With `isRecalled`, the return accepts a recall. */
export async function returnForm(payment: QuotedPayment, left: string, isRecalled = false): Promise<OrderForm> {
  const { currency, from } = payment;
  const account = (await readAccounts()).accounts.find((one) => one.currency === currency);
  if (!account) throw new Error(`You have no account in ${currency}.`);
  return {
    title: isRecalled ? "Accept a recall" : "Return a payment",
    intro: isRecalled && "Accepting it returns the money.",
    facts: factsOf(payment),
    fields: [amountField(currency, left), dateField(account), ...(isRecalled ? [] : [reasonField(reasons.return)])],
    verb: "Send return",
    movesMoney: true,
    complete: ({ amount = "", date = "", reason = "FOCR" }) => ({
      order: { kind: "return", payment, amount, date, reason },
      summary: `Return ${money(amount, currency)} to ${from}`,
    }),
  };
}

export const recallForm = (payment: QuotedPayment): OrderForm => ({
  title: "Recall a payment",
  intro: `${payment.to} decides whether it returns the money.`,
  facts: factsOf(payment),
  fields: [reasonField(reasons.recall)],
  verb: "Send recall",
  complete: ({ reason = "" }) => ({
    order: { kind: "recall", payment, reason },
    summary: `Recall ${referenceOf(payment)} from ${payment.to}`,
  }),
});

export const refuseForm = (payment: QuotedPayment): OrderForm => ({
  title: "Refuse a recall",
  intro: `The money stays with you, and ${payment.from} is told why.`,
  facts: factsOf(payment),
  fields: [reasonField(reasons.refusal)],
  verb: "Send refusal",
  complete: ({ reason = "" }) => ({
    order: { kind: "refuse-recall", payment, reason },
    summary: `Refuse the recall of ${referenceOf(payment)}`,
  }),
});

export const deferForm = (payment: QuotedPayment): OrderForm => ({
  title: "Defer a recall",
  intro: `${payment.from} is told that you are working on it. The deadline stays.`,
  facts: factsOf(payment),
  verb: "Send notice",
  complete: () => ({
    order: { kind: "defer-recall", payment },
    summary: `Defer the recall of ${referenceOf(payment)}`,
  }),
});

export const confirmForm = (payment: QuotedPayment): OrderForm => ({
  title: "Confirm a credit",
  intro: `${payment.from} is told that you have credited your customer. That cannot be taken back.`,
  facts: factsOf(payment),
  verb: "Send confirmation",
  complete: () => ({ order: { kind: "confirm", payment }, summary: `Confirm the credit of ${referenceOf(payment)}` }),
});
