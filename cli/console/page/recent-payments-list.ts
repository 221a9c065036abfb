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

/** `prove` is called with the UETR of the payment whose proof was requested. */
export function createPayments(prove: (uetr: string) => void): PaymentsView {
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

function renderRow(payment: ConsolePayment, prove: (uetr: string) => void): HTMLTableRowElement {
  const unit = html("span", { class: "unit" }, payment.currency);
  const cells = [
    html("th", { scope: "row" }, html("code", {}, payment.uetr)),
    html("td", {}, payment.type),
    html("td", {}, payment.from),
    html("td", {}, payment.to),
    html("td", { class: "number" }, `${formatMoney(payment.amount)} `, unit),
    html("td", {}, renderTimeline(payment)),
  ];
  const last = html("td", {});
  if (payment.timeline.at(-1)?.state === "settled") {
    const label = `Proof of ${payment.uetr}`;
    const button = html("button", { type: "button", class: "quiet", "aria-label": label }, "Proof");
    button.addEventListener("click", () => prove(payment.uetr));
    last.append(button);
  }
  return html("tr", { "data-id": payment.id }, ...cells, last);
}
