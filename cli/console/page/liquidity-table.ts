/** Shows what each bank has, what is reserved or waits, and what it can still pay. */
import type { ConsoleAccount, ConsoleLiquidity } from "../data-source.ts";
import { byId, html, setText } from "./dom.ts";
import { formatCount, formatMoney } from "./format.ts";

export function showLiquidity(liquidity: ConsoleLiquidity | null): void {
  const note = liquidity ? `after block ${formatCount(liquidity.height)}` : "waiting for a validator's answer";
  setText(byId("liquidity-note", HTMLElement), note);
  const body = byId("accounts", HTMLElement);
  const rows = liquidity?.accounts.map(renderRow) ?? [];
  // Replacing equal rows would clear the user's selection every second.
  if (rows.map((row) => row.textContent).join("") !== body.textContent) body.replaceChildren(...rows);
}

function renderRow({ bic, currency, name, balance, held, queued, available, businessDate }: ConsoleAccount) {
  const cell = (amount: string, style = "") => html("td", { class: `number ${style}` }, formatMoney(amount));
  return html(
    "tr",
    {},
    html("th", { scope: "row" }, bic),
    html("td", {}, `${currency} ${name}`.trim()),
    cell(balance),
    ...[held, queued].map((amount) => cell(amount, Number(amount) === 0 ? "" : "status pending")),
    cell(available),
    html("td", { class: "number" }, businessDate),
  );
}
