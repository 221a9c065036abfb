/** The forms for a payment that waits. */
import type { OrderOf } from "../../actions/orders.ts";
import { describeFlow, messageOfType, priorityNames, referenceOf } from "../../actions/vocabulary.ts";
import type { Waiting } from "../api.ts";
import type { OrderForm } from "../dialog.ts";
import { type Facts, money } from "../parts.ts";
import { whyItWaits } from "../why-it-waits.ts";

type Move = Pick<OrderOf<"move">, "priority" | "place">;

const moves: Readonly<Record<string, readonly [string, Move]>> = {
  URGT: ["Change its priority to urgent", { priority: "URGT" }],
  first: ["Make it urgent, and put it first", { priority: "URGT", place: "front" }],
  front: ["To the front of its priority", { place: "front" }],
  end: ["To the end of its priority", { place: "end" }],
  HIGH: ["Change its priority to high", { priority: "HIGH" }],
  NORM: ["Change its priority to normal", { priority: "NORM" }],
};

const quote = (payment: Waiting) => ({ ...payment, type: messageOfType[payment.type] ?? payment.type });

const factsOf = (payment: Waiting): Facts => [
  ["Payment", `${money(payment.amount, payment.currency)} ${describeFlow(payment)}`],
  ["Reference", referenceOf(payment)],
  ["Priority", priorityNames[payment.priority ?? ""]],
  ["Why it waits", whyItWaits(payment, payment.currency)],
];

export function moveForm(payment: Waiting): OrderForm {
  // Only a queued payment has a place.
  const offered = Object.entries(moves).filter(
    ([, [, { priority, place }]]) => priority !== payment.priority && (!place || payment.place !== undefined),
  );
  const choices = Object.fromEntries(offered.map(([name, [label]]) => [name, label]));
  return {
    title: "Move a payment",
    intro: "If it comes first and the money suffices, it settles at once.",
    facts: factsOf(payment),
    fields: [{ name: "move", label: "Change", choices, isWide: true }],
    verb: "Move",
    complete: ({ move = "" }) => ({
      order: { kind: "move", payment: quote(payment), ...moves[move]?.[1] },
      summary: `Move ${referenceOf(payment)}, ${money(payment.amount, payment.currency)}`,
    }),
  };
}

export const cancelForm = (payment: Waiting): OrderForm => ({
  title: "Cancel a payment",
  intro: "If it settles first, the other bank is asked to return it instead.",
  facts: factsOf(payment),
  verb: "Cancel the payment",
  complete: () => ({
    order: { kind: "recall", payment: quote(payment), reason: "CUST" },
    summary: `Cancel ${referenceOf(payment)}, ${money(payment.amount, payment.currency)}`,
  }),
});

export const rejectForm = (payment: Waiting): OrderForm => ({
  title: "Reject an entry",
  intro: "It will not be paid. That is final.",
  facts: factsOf(payment),
  verb: "Reject the entry",
  complete: () => ({
    order: { kind: "reject", pendingId: payment.pendingId },
    summary: `Reject ${money(payment.amount, payment.currency)} ${describeFlow(payment)}`,
  }),
});
