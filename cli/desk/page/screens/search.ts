/** The search among the bank's own payments. */
import type { Session } from "../../actions/session.ts";
import { describeOtherSide } from "../../actions/vocabulary.ts";
import { type Payment, searchPayments } from "../api.ts";
import { decimal } from "../forms/fields.ts";
import { panel, type Visit } from "../panel.ts";
import { empty, type Field, filter, money, notice, pager, table, twoLines } from "../parts.ts";
import { whyItWaits } from "../why-it-waits.ts";
import { kindOf, paymentLink, statusBadge } from "./labels.ts";

const fields: readonly Field[] = [
  { name: "reference", label: "UETR, reference, name or account", isWide: true, input: { maxlength: 140 } },
  { name: "date", label: "Business date", input: { type: "date" } },
  { name: "counterparty", label: "Other bank" },
  { name: "amount", label: "Amount", input: decimal },
  { name: "direction", label: "Direction", choices: { "": "any", sent: "sent", received: "received" } },
  { name: "status", label: "Status", choices: { "": "any", ACSC: "settled", PDNG: "waiting", RJCT: "rejected" } },
];

/** The parties of other messages are banks, which the row names already. */
const otherCustomerOf = ({ type, from, debtor, creditor }: Payment, bank: string) =>
  type === "pacs.008" && (from === bank ? creditor : debtor);

const resultTable = ({ bic }: Session, payments: readonly Payment[]) =>
  table<Payment>(
    "Payments that were found",
    [
      { title: "Date", cell: ({ date }) => date ?? "–" },
      { title: "Payment", kind: "text", cell: (one) => twoLines(paymentLink(one), kindOf(one)) },
      {
        title: "Other bank",
        kind: "text",
        cell: (one) => twoLines(describeOtherSide(one, bic), otherCustomerOf(one, bic)),
      },
      {
        title: "Amount",
        kind: "number",
        cell: ({ amount, currency = "" }) => (amount ? money(amount, currency) : "–"),
      },
      { title: "Status", cell: ({ status, type }) => statusBadge(status, type) },
      {
        title: "Remark",
        kind: "text",
        cell: ({ reason, pending, currency = "" }) =>
          reason ? `${reason.message} (${reason.code})` : pending && whyItWaits(pending, currency),
      },
    ],
    payments,
  );

export function searchScreen(visit: Visit) {
  const { session, query } = visit;
  const filled = fields.map((one) => ({ ...one, value: query.get(one.name) ?? undefined }));
  return [
    panel(visit, {
      title: "Find a payment",
      controls: filter("payments", "Search", filled),
      isLive: false,
      load: () => searchPayments({ ...Object.fromEntries(query), limit: 25 }),
      render: ({ payments, next, note }) => [
        note && notice("warn", `This list may be incomplete: ${note}.`),
        payments.length > 0
          ? resultTable(session, payments)
          : empty(next ? "No payment was found so far. The next page searches further back." : "No payment was found."),
        pager("payments", query, next),
      ],
    }),
  ];
}
