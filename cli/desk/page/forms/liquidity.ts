/** The forms that manage an account's liquidity. */
import { type Account, readInstitutions } from "../api.ts";
import type { OrderForm } from "../dialog.ts";
import { type Field, money } from "../parts.ts";
import { amountField, choicesOf, decimal, referenceField } from "./fields.ts";

export async function fundingForm(
  { currency, businessDate: date }: Account,
  kind: "fund" | "defund",
): Promise<OrderForm> {
  const { institutions } = await readInstitutions();
  const funders = institutions.filter(({ funds }) => funds?.includes(currency)).map(({ bic }) => bic);
  if (funders.length === 0) throw new Error(`Governance has named no funder of ${currency}.`);
  const [verb, way] = kind === "fund" ? ["Fund", "from"] : ["Defund", "to"];
  return {
    title: `${verb} the ${currency} account`,
    intro: `It is booked once the funder confirms.${kind === "defund" ? " Until then the money is held." : ""}`,
    fields: [amountField(currency), { name: "funder", label: "Funder", choices: choicesOf(funders) }, referenceField],
    verb: "Send request",
    movesMoney: true,
    complete: ({ amount = "", funder = "", reference }) => ({
      order: { kind, amount, currency, date, funder, reference },
      summary: `${verb} ${money(amount, currency)} ${way} ${funder}`,
    }),
  };
}

/** `others`: the bank's other accounts in the currency. */
export function transferForm({ currency, name, businessDate: date }: Account, others: readonly Account[]): OrderForm {
  const choices = Object.fromEntries(others.map((one) => [one.name ?? "", one.name ?? "main account"]));
  return {
    title: `Transfer from the ${currency} ${name ?? "main"} account`,
    fields: [amountField(currency), { name: "toAccount", label: "To", choices, isOptional: true }, referenceField],
    verb: "Send transfer",
    movesMoney: true,
    complete: ({ amount = "", toAccount, reference }) => ({
      order: { kind: "transfer", amount, currency, date, fromAccount: name, toAccount, reference },
      summary: `Move ${money(amount, currency)} to the ${toAccount ?? "main"} account`,
    }),
  };
}

const setting = (name: string, label: string, value: string | undefined, hint: string, input = decimal): Field => ({
  name,
  label,
  value,
  hint,
  input,
  isOptional: true,
});

export const reserveForm = ({ currency, reservations }: Account): OrderForm => ({
  title: `Reserve ${currency}`,
  intro:
    "Other payments cannot use what is reserved. Each business day starts with the full amounts. Send them unchanged to fill them again now.",
  fields: [
    setting("urgent", "For urgent payments", reservations.urgent.amount, "0 ends the reservation"),
    setting("instant", "For instant payments", reservations.instant.amount, "0 ends the reservation"),
  ],
  verb: "Reserve",
  complete({ urgent = "0", instant = "0" }) {
    const [isSameUrgent, isSameInstant] = [
      urgent === reservations.urgent.amount,
      instant === reservations.instant.amount,
    ];
    // Setting a reservation fills it again, so one that the user has left alone is sent only if both are.
    const isRefill = isSameUrgent && isSameInstant;
    return {
      order: {
        kind: "set-liquidity",
        currency,
        ...((isRefill || !isSameUrgent) && { urgentReservation: urgent }),
        ...((isRefill || !isSameInstant) && { instantReservation: instant }),
      },
      summary: `Reserve ${money(urgent, currency)} for urgent and ${money(instant, currency)} for instant payments`,
    };
  },
});

const signed = { ...decimal, pattern: `-?${decimal.pattern}` };

export const watchForm = ({ currency, name, floor, ceiling }: Account): OrderForm => ({
  title: `Floor and ceiling in ${currency}`,
  intro: "Your bank gets a notice when the balance falls below the floor, or rises above the ceiling.",
  fields: [
    setting("floor", "Floor", floor, "Empty for none", signed),
    setting("ceiling", "Ceiling", ceiling, "Empty for none", signed),
  ],
  verb: "Save",
  complete: ({ floor = null, ceiling = null }) => ({
    order: { kind: "set-liquidity", currency, account: name, floor, ceiling },
    summary: `Set the floor and ceiling in ${currency}`,
  }),
});
