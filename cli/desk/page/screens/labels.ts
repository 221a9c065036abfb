/** How the screens name a payment and its state. */
import { messageOfType, referenceOf } from "../../actions/vocabulary.ts";
import type { Payment } from "../api.ts";
import { badge, type Level, link } from "../parts.ts";

const typeNames: Readonly<Record<string, string>> = {
  "pacs.008": "Customer payment",
  "pacs.009": "Bank transfer",
  "pacs.004": "Return",
  "camt.050": "Liquidity transfer",
  "camt.056": "Recall",
  "camt.029": "Answer to a recall",
  "camt.007": "Change of priority",
  "pacs.002": "Confirmation",
};

/** `type`: a message, or the type of a pending payment. */
export function kindOf({ type, funding }: Pick<Payment, "type" | "funding">): string {
  if (funding) return funding === "fund" ? "Funding" : "Defunding";
  return typeNames[messageOfType[type] ?? type] ?? type;
}

const statuses: Readonly<Record<string, readonly [Level, string]>> = {
  ACSC: ["good", "settled"],
  ACSP: ["warn", "netted"],
  PDNG: ["warn", "waiting"],
  RJCT: ["bad", "rejected"],
  RCVD: ["plain", "delivered"],
  CNCL: ["plain", "cancelled"],
};

/** A change of priority has the status of a settled payment, but moves no money. */
export const statusBadge = (status: string, type?: string) =>
  type === "camt.007" && status === "ACSC" ? badge("plain", "done") : badge(...(statuses[status] ?? ["plain", status]));

type Named = Parameters<typeof referenceOf>[0] &
  Pick<Payment, "type" | "from"> &
  Partial<Pick<Payment, "uetr" | "paymentId">>;

/** A UETR is unique only for one sender and one type of message. */
export function paymentLink(payment: Named) {
  const { paymentId, uetr, type, from } = payment;
  const id = paymentId ?? uetr;
  const reference = referenceOf(payment);
  const label = reference === "–" ? (id ?? reference) : reference;
  return id ? link("payment", { id, type, from }, label) : link("payments", { reference }, label);
}
