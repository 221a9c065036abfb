/** The newest payments, each with its timeline and a button for its proof. */
import type { ConsolePayment } from "../data-source.ts";
import { byId, html } from "./dom.ts";
import { formatMoney } from "./format.ts";
import { renderTimeline } from "./payment-timeline.ts";

const maxRows = 12;

export interface PaymentsView {
  /** Adds the payment at the top, and removes its earlier row. */
  readonly show: (payment: ConsolePayment) => void;
}

/** `prove` is called with the UETR, or else the id, and the type of the payment whose proof was requested. */
export function createPayments(prove: (uetr: string, type: string) => void): PaymentsView {
  const body = byId("payments", HTMLTableSectionElement);
  const empty = byId("no-payments", HTMLElement);
  body.replaceChildren();
  return {
    show: (payment) => {
      empty.hidden = true;
      [...body.rows].find((row) => row.dataset["id"] === payment.id)?.remove();
      body.prepend(renderRow(payment, prove));
      while (body.rows.length > maxRows) body.rows[body.rows.length - 1]?.remove();
    },
  };
}

function renderRow(payment: ConsolePayment, prove: (uetr: string, type: string) => void): HTMLTableRowElement {
  const unit = html("span", { class: "unit" }, payment.currency);
  const cells = [
    html("th", { scope: "row" }, html("code", {}, payment.uetr ?? "–")),
    html("td", {}, payment.type),
    html("td", {}, payment.from),
    html("td", {}, payment.to),
    html("td", { class: "number" }, payment.amount ? `${formatMoney(payment.amount)} ` : "–", unit),
    html("td", {}, renderTimeline(payment)),
  ];
  const last = html("td", {});
  const handle = payment.paymentId ?? payment.uetr;
  if (handle && payment.timeline.some(({ state }) => state === "settled")) {
    const label = `Proof of ${handle}`;
    const button = html("button", { type: "button", class: "quiet", "aria-label": label }, "Proof");
    button.addEventListener("click", () => prove(handle, payment.type));
    last.append(button);
  }
  return html("tr", { "data-id": payment.id }, ...cells, last);
}
