/** The recalls that are not finished. */
import type { Session } from "../../actions/session.ts";
import { describeCode, reasons, referenceOf } from "../../actions/vocabulary.ts";
import { type Recall, readRecalls } from "../api.ts";
import { loadForm, openForm } from "../dialog.ts";
import { deferForm, refuseForm, returnForm } from "../forms/follow-ups.ts";
import { panel, type Visit } from "../panel.ts";
import { badge, button, empty, group, link, money, notice, pager, table, twoLines } from "../parts.ts";
import { paymentLink } from "./labels.ts";

function actionsOf(session: Session, recall: Recall) {
  if (recall.direction === "sent") return undefined;
  const offer = (label: string, act: () => void) => button(label, act, { subject: referenceOf(recall) });
  const isOpen = recall.state !== "accepted";
  return group(
    offer(isOpen ? "Accept" : "Return", () => loadForm(session, () => returnForm(recall, recall.amount, true))),
    isOpen && offer("Refuse", () => openForm(session, refuseForm(recall))),
    isOpen && offer("Defer", () => openForm(session, deferForm(recall))),
  );
}

function turnOf({ direction, state, to }: Recall): string {
  const task = state === "accepted" ? "return the money" : "answer";
  return direction === "received" ? `You have to ${task}` : `${to} has to ${task}`;
}

const recallTable = (session: Session, recalls: readonly Recall[], caption = "Recalls that are not finished") =>
  table<Recall>(
    caption,
    [
      { title: "State", cell: ({ state }) => badge(state === "overdue" ? "bad" : "warn", state) },
      { title: "Payment", kind: "text", cell: paymentLink },
      {
        title: "Recalled by",
        cell: (one) => twoLines(one.direction === "sent" ? "your bank" : one.from, `on ${one.date}`),
      },
      { title: "Reason", kind: "text", cell: ({ reason }) => reason && describeCode(reasons.recall, reason) },
      { title: "Amount", kind: "number", cell: ({ amount, currency }) => money(amount, currency) },
      { title: "Next step", cell: (one) => twoLines(turnOf(one), `by ${one.deadline}`) },
      session.may.send && { title: "Actions", kind: "buttons", cell: (one) => actionsOf(session, one) },
    ],
    recalls,
  );

function render(session: Session, { recalls, next, note }: Awaited<ReturnType<typeof readRecalls>>) {
  const none = next || note ? "No open recall was found so far." : "No recall is open.";
  return [
    note && notice("warn", `This list may be incomplete: ${note}.`),
    recalls.length === 0 ? empty(none) : recallTable(session, recalls),
  ];
}

/** The other lists begin with the newest recalls, so the overdue ones are last there. This card is hidden without any. */
export function overdueWarning(visit: Visit) {
  async function load() {
    const page = await readRecalls({ state: "overdue", limit: 5 }).catch((error: unknown) => {
      card.hidden = false;
      throw error;
    });
    card.hidden = page.recalls.length === 0 && !page.next;
    return page;
  }
  const card: HTMLElement = panel(visit, {
    title: "Overdue recalls",
    aside: link("recalls", {}, "All open recalls"),
    // It reads past all younger recalls.
    isLive: false,
    load,
    render: ({ recalls, next }) => [
      recalls.length > 0 && recallTable(visit.session, recalls, "Recalls whose deadline has passed"),
      next && empty("There may be older ones."),
    ],
  });
  card.hidden = true;
  return card;
}

export const recallsPreview = (visit: Visit) =>
  panel(visit, {
    title: "Open recalls",
    aside: link("recalls", {}, "All open recalls"),
    load: () => readRecalls({ limit: 5 }),
    render: (page) => [...render(visit.session, page), page.next && empty("There may be older ones.")],
  });

export const recallsScreen = (visit: Visit) => [
  panel(visit, {
    title: "Open recalls",
    load: () => readRecalls({ limit: 25, after: visit.query.get("after") }),
    render: (page) => [...render(visit.session, page), pager("recalls", visit.query, page.next)],
  }),
];
