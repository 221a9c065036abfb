/** The payments that wait, a page at a time, each with its reason. */
import { formatCount } from "../../../console/page/format.ts";
import type { Session } from "../../actions/session.ts";
import { describeOtherSide, messageOfType, priorityNames, referenceOf } from "../../actions/vocabulary.ts";
import { readAccounts, readWaiting, type Waiting } from "../api.ts";
import { openForm } from "../dialog.ts";
import { cancelForm, moveForm, rejectForm } from "../forms/waiting.ts";
import { panel, type Visit } from "../panel.ts";
import {
  badge,
  button,
  dateAndTime,
  element,
  empty,
  group,
  link,
  money,
  notice,
  pager,
  table,
  twoLines,
} from "../parts.ts";
import { whyItWaits } from "../why-it-waits.ts";
import { kindOf, paymentLink } from "./labels.ts";

const pageSize = 25;
const previewSize = 5;

function actionsOf(session: Session, payment: Waiting) {
  const { from, waitsFor, type } = payment;
  // Only the other bank ends what waits for it.
  if (from !== session.bic || waitsFor === "decision" || waitsFor === "funder") return undefined;
  const subject = referenceOf(payment);
  return group(
    type !== "liquidity-transfer" && button("Move", () => openForm(session, moveForm(payment)), { subject }),
    // What is under review is ended by rejecting it.
    waitsFor !== "review" && button("Cancel", () => openForm(session, cancelForm(payment)), { subject }),
    waitsFor === "review" && button("Reject", () => openForm(session, rejectForm(payment)), { subject }),
  );
}

function describeWait({ waitsFor, since, deadline }: Waiting): string {
  const end = deadline ? `; ${waitsFor === "date" ? "due" : "expires"} ${dateAndTime(deadline)}` : "";
  return `since ${dateAndTime(since)}${end}`;
}

const waitingTable = (session: Session, payments: readonly Waiting[]) =>
  table<Waiting>(
    "Waiting payments",
    [
      { title: "Place", cell: ({ place }) => (place ? formatCount(place) : "–") },
      {
        title: "Priority",
        cell: ({ priority = "", type }) =>
          priority &&
          type !== "liquidity-transfer" &&
          badge(priority === "NORM" ? "plain" : "warn", priorityNames[priority] ?? priority),
      },
      {
        title: "Payment",
        kind: "text",
        cell(one) {
          const type = messageOfType[one.type] ?? one.type;
          return twoLines(paymentLink({ ...one, type }), kindOf(one));
        },
      },
      { title: "Other bank", cell: (one) => describeOtherSide(one, session.bic) },
      { title: "Amount", kind: "number", cell: ({ amount, currency }) => money(amount, currency) },
      {
        title: "Why it waits",
        kind: "text",
        cell: (one) => twoLines(whyItWaits(one, one.currency), describeWait(one)),
      },
      session.may.send && { title: "Actions", kind: "buttons", cell: (one) => actionsOf(session, one) },
    ],
    payments,
  );

const mayBeIncomplete = (silentChains: readonly string[] | undefined) =>
  silentChains && notice("warn", `Payments may be missing, since there is no answer from ${silentChains.join(", ")}.`);

export const waitingPreview = (visit: Visit) =>
  panel(visit, {
    title: "Waiting payments",
    aside: link("queue", {}, "Open the queue"),
    load: () => readWaiting({ limit: previewSize }),
    render: ({ payments, total, silentChains }) => [
      mayBeIncomplete(silentChains),
      payments.length === 0 ? empty("No payment waits.") : waitingTable(visit.session, payments),
      total > payments.length && empty(`These are the oldest ${payments.length} of ${formatCount(total)}.`),
    ],
  });

/** Shows one currency's queue in its order, or with `all` whatever waits. By default it is the first that has any. */
export function queueScreen(visit: Visit) {
  const { session, query } = visit;
  async function load() {
    const accounts = (await readAccounts()).accounts.filter(({ name }) => !name);
    const chosen = query.get("of") ?? accounts.find(({ queuedPayments }) => queuedPayments > 0)?.currency ?? "all";
    const page = await readWaiting({
      queue: chosen === "all" ? "" : chosen,
      after: query.get("after"),
      limit: pageSize,
    });
    return { queues: accounts.map(({ currency, queuedPayments }) => ({ currency, queuedPayments })), chosen, ...page };
  }
  function render({ queues, chosen, payments, total, next, silentChains }: Awaited<ReturnType<typeof load>>) {
    function choice(of: string, label: string) {
      const made = link("queue", { of }, label);
      if (of === chosen) made.setAttribute("aria-current", "true");
      return made;
    }
    const choices = queues.map((one) =>
      choice(one.currency, `${one.currency} queue (${formatCount(one.queuedPayments)})`),
    );
    const order = chosen === "all" ? "oldest first" : "in the order of the queue";
    const here = new URLSearchParams({ ...Object.fromEntries(query), of: chosen });
    return [
      element("div", { class: "choices" }, ...choices, choice("all", "Everything that waits")),
      mayBeIncomplete(silentChains),
      payments.length === 0 ? empty("No payment waits here.") : waitingTable(session, payments),
      pager("queue", here, next, total > 0 ? `${formatCount(payments.length)} of ${formatCount(total)}, ${order}` : ""),
    ];
  }
  return [panel(visit, { title: "Queue", load, render })];
}
