/** One payment: its references, its timeline, and what can still be done about it. */
import { formatCount } from "../../../console/page/format.ts";
import type { Session } from "../../actions/session.ts";
import { describeCode, describeFlow, leftToReturn, reasons, unitsOf } from "../../actions/vocabulary.ts";
import { type Payment, type Report, readReport, searchPayments } from "../api.ts";
import { loadForm, openForm } from "../dialog.ts";
import { confirmForm, recallForm, returnForm } from "../forms/follow-ups.ts";
import { panel, type Visit } from "../panel.ts";
import { button, dateAndTime, element, empty, facts, group, type Level, link, money, note, notice } from "../parts.ts";
import { whyItWaits } from "../why-it-waits.ts";
import { kindOf, statusBadge } from "./labels.ts";

type Step = NonNullable<Report["timeline"]>[number];

const events: Readonly<Record<string, readonly [Level, string]>> = {
  received: ["plain", "Received by the ledger"],
  held: ["warn", "Held for the payee's bank"],
  queued: ["warn", "Queued"],
  scheduled: ["warn", "Scheduled"],
  "under-review": ["warn", "Put under review"],
  settled: ["good", "Settled"],
  delivered: ["good", "Delivered"],
  rejected: ["bad", "Rejected"],
  cancelled: ["plain", "Cancelled"],
  recall: ["warn", "Recalled"],
  answer: ["plain", "Recall answered"],
  return: ["plain", "Return"],
  "awaits-funder": ["warn", "Sent to the funder"],
  confirmation: ["plain", "Status from the payee's bank"],
  credited: ["good", "Credited to the customer"],
};

const codes: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  recall: reasons.recall,
  return: reasons.return,
  answer: { RJCR: "refused", PDCR: "deferred", CNCL: "accepted" },
};

function renderStep({ event, time, height, code, status, amount, currency = "" }: Step) {
  const [level, title] = events[event] ?? ["plain", event];
  const said = [
    amount && money(amount, currency),
    code && event !== "credited" && describeCode(codes[event] ?? {}, code),
  ].filter(Boolean);
  const when = [time && dateAndTime(time), height && `block ${formatCount(height)}`].filter(Boolean);
  return element(
    "li",
    { "data-level": level },
    element("strong", {}, title),
    said.length > 0 && `: ${said.join(", ")} `,
    event === "return" && status && statusBadge(status),
    note(when.join(" · ")),
  );
}

function actionsOf(session: Session, payment: Payment) {
  const { to, amount, currency, type, status, direction, followUps } = payment;
  const isTransfer = type === "pacs.008" || type === "pacs.009";
  if (status === "PDNG" && direction === "sent") return group(link("queue", { of: "all" }, "Manage it in the queue"));
  if (!session.may.send || !isTransfer || status !== "ACSC" || !to || !amount || !currency) return undefined;
  const quoted = { ...payment, to, amount, currency };
  const left = leftToReturn(amount, followUps);
  if (unitsOf(left) <= 0n) return undefined;
  if (direction === "sent") return group(button("Recall", () => openForm(session, recallForm(quoted))));
  const isConfirmed = followUps?.some(({ code }) => code === "ACCC");
  return group(
    button("Return", () => loadForm(session, () => returnForm(quoted, left))),
    session.may.confirm && !isConfirmed && button("Confirm credit", () => openForm(session, confirmForm(quoted))),
  );
}

function renderPayment(session: Session, payment: Payment, timeline: readonly Step[] | string) {
  const { amount, currency = "", reason, pending } = payment;
  const code = (text: string | undefined) => text && element("code", {}, text);
  const summary = element(
    "div",
    {},
    element(
      "p",
      { class: "figure" },
      amount && `${money(amount, currency)} `,
      statusBadge(payment.status, payment.type),
    ),
    element("p", {}, `${kindOf(payment)} ${describeFlow(payment)}`),
    reason && notice(payment.status === "RJCT" ? "bad" : "plain", `${reason.message} (${reason.code})`),
    pending && notice("warn", whyItWaits(pending, currency)),
    facts([
      ["Payer", payment.debtor],
      ["Payer's account", payment.debtorAccount],
      ["Payee", payment.creditor],
      ["Payee's account", payment.creditorAccount],
      ["What it is for", payment.remittance?.join(" / ")],
      ["UETR", code(payment.uetr)],
      ["Payment id", code(payment.paymentId)],
      ["End-to-end id", payment.endToEndId],
      ["Transaction id", payment.transactionId],
      ["Instruction id", payment.instructionId],
      ["Message", `${payment.type} ${payment.messageId ?? ""}`],
      ["Business date", payment.date],
      ["Entered by", payment.enteredBy],
    ]),
    actionsOf(session, payment),
  );
  const steps =
    typeof timeline === "string" ? empty(timeline) : element("ol", { class: "history" }, ...timeline.map(renderStep));
  return element("div", { class: "columns" }, summary, element("div", {}, element("h3", {}, "Timeline"), steps));
}

async function load(query: URLSearchParams) {
  const { id = "", type = "", from } = Object.fromEntries(query);
  const isTyped = ["pacs.008", "pacs.009", "camt.050"].includes(type);
  const [{ payments, next, note: gap }, report] = await Promise.all([
    searchPayments({ reference: id, type }),
    readReport(id, { type: isTyped ? type : "" }).catch(({ message }: Error) => message),
  ]);
  const payment = payments.find((one) => (one.paymentId ?? one.uetr) === id && one.from === from);
  if (payment === undefined && (next || gap))
    throw new Error(`This payment was not found so far: ${gap ?? "search for it with its business date"}.`);
  if (payment === undefined) throw new Error("This payment was not found among yours.");
  if (typeof report === "string") return { payment, timeline: `The timeline is not known. ${report}` };
  // Another bank may have used the same UETR, and the report is then about its payment.
  const isOther = report.from !== undefined ? report.from !== from : payment.direction !== "sent";
  return { payment, timeline: (!isOther && report.timeline) || "The timeline is not known." };
}

export const paymentScreen = (visit: Visit) => [
  panel(visit, {
    title: "Payment",
    load: () => load(visit.query),
    render: ({ payment, timeline }) => [renderPayment(visit.session, payment, timeline)],
  }),
];
