/** The forms for a new payment. */
import type { OrderOf } from "../../actions/orders.ts";
import type { Session } from "../../actions/session.ts";
import { priorityNames } from "../../actions/vocabulary.ts";
import { readAccounts, readInstitutions } from "../api.ts";
import type { OrderForm } from "../dialog.ts";
import { type Field, money } from "../parts.ts";
import { amountField, choicesOf, referenceField, textField } from "./fields.ts";

const optional = { isOptional: true, hint: "Optional" };

const customers: readonly Field[] = [
  textField("debtor", "Payer's name", 140),
  textField("debtorAccount", "Payer's account or IBAN", 42, optional),
  textField("creditor", "Payee's name", 140),
  textField("creditorAccount", "Payee's account or IBAN", 42, optional),
];

export async function payForm({ bic }: Session, kind: "pay" | "pay-bank"): Promise<OrderForm> {
  const [{ accounts }, { institutions }] = await Promise.all([readAccounts(), readInstitutions()]);
  const main = accounts.filter(({ name }) => !name);
  const banks = institutions.map((one) => one.bic).filter((one) => one !== bic);
  return {
    title: kind === "pay" ? "Pay for a customer" : "Pay a bank",
    verb: "Send payment",
    movesMoney: true,
    fields: [
      { name: "to", label: "To bank", choices: { "": "Choose…", ...choicesOf(banks) } },
      { name: "priority", label: "Priority", choices: priorityNames, value: "NORM" },
      amountField(),
      { name: "currency", label: "Currency", choices: choicesOf(main.map(({ currency }) => currency)) },
      ...(kind === "pay" ? customers : []),
      referenceField,
      {
        name: "date",
        label: "Settlement date",
        isOptional: true,
        hint: "Default: the open business day",
        input: { type: "date" },
      },
      textField("remittance", "What it is for", 140, { ...optional, isWide: true }),
    ],
    complete(values) {
      const { to = "", amount = "", currency = "" } = values;
      const date = values["date"] ?? main.find((one) => one.currency === currency)?.businessDate;
      // The server checks each field.
      const order = { ...values, kind, date } as OrderOf<typeof kind>;
      return { order, summary: `Pay ${money(amount, currency)} to ${to} on ${date}` };
    },
  };
}
