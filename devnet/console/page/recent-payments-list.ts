/** The newest payments, each with a button for its proof. */
import type { ConsolePayment } from "../data-source.ts";
import { byId, html } from "./dom.ts";
import { formatCount, formatMoney } from "./format.ts";

const maxRows = 12;

export interface PaymentsView {
  readonly show: (payment: ConsolePayment) => void;
}

/** `prove` is called with the UETR of the payment whose proof was requested. */
export function createPayments(prove: (uetr: string) => void): PaymentsView {
  const body = byId("payments", HTMLTableSectionElement);
  const empty = byId("no-payments", HTMLElement);
  const shown = new Set<string>();
  body.replaceChildren();
  return {
    show: (payment) => {
      const key = `${payment.uetr} ${payment.from} ${payment.height}`;
      if (shown.has(key)) return;
      shown.add(key);
      empty.hidden = true;
      body.prepend(renderRow(payment, prove));
      while (body.rows.length > maxRows) body.rows[body.rows.length - 1]?.remove();
      if (shown.size > 10_000) shown.clear();
    },
  };
}

function renderRow(payment: ConsolePayment, prove: (uetr: string) => void): HTMLTableRowElement {
  const status = payment.settled
    ? html("span", { class: "status settled" }, "settled")
    : html("span", { class: "status rejected" }, `rejected: ${payment.reason}`);
  const unit = html("span", { class: "unit" }, payment.currency);
  const cells = [
    html("th", { scope: "row" }, html("code", {}, payment.uetr)),
    html("td", {}, payment.from),
    html("td", {}, payment.to),
    html("td", { class: "number" }, `${formatMoney(payment.amount)} `, unit),
    html("td", {}, status),
    html("td", { class: "number" }, formatCount(payment.height)),
  ];
  const last = html("td", {});
  if (payment.settled) {
    const label = `Proof of ${payment.uetr}`;
    const button = html("button", { type: "button", class: "quiet", "aria-label": label }, "Proof");
    button.addEventListener("click", () => prove(payment.uetr));
    last.append(button);
  }
  return html("tr", {}, ...cells, last);
}
