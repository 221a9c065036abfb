/** Shows the payments that screening has held, and lets the user decide them. */
import type { ConsoleDesk } from "../data-source.ts";
import { byId, html, setText } from "./dom.ts";
import { formatMoney } from "./format.ts";
import { withToken } from "./token.ts";

const pollMs = 3_000;

export async function followDesks(isConnected: () => boolean): Promise<never> {
  for (let shown = "[]"; ; await new Promise((resolve) => setTimeout(resolve, pollMs))) {
    if (document.hidden || !isConnected()) continue;
    const text = await fetch(withToken("/desks"))
      .then((response) => (response.ok ? response.text() : shown))
      .catch(() => shown);
    // Replacing equal rows would take the focus from their buttons.
    if (text !== shown) showDesks(JSON.parse(text));
    shown = text;
  }
}

function showDesks(desks: readonly ConsoleDesk[]): void {
  byId("desks", HTMLElement).hidden = desks.length === 0;
  byId("desk-notes", HTMLElement).replaceChildren(
    ...desks.map(({ bic, note }) => html("p", { class: "note" }, `${bic}: ${note}`)),
  );
  byId("holds", HTMLElement).replaceChildren(
    ...desks.flatMap(({ bic, holds }) => holds.map((hold) => renderRow(bic, hold))),
  );
}

function renderRow(bic: string, { id, uetr, to, amount, currency, verdict, deadline }: ConsoleDesk["holds"][number]) {
  const money = `${formatMoney(amount)} ${currency}`;
  function renderButton(label: string) {
    const button = html("button", { type: "button", class: "quiet", "aria-label": `${label} ${uetr}` }, label);
    button.addEventListener("click", async () => {
      if (!confirm(`${label} ${money} to ${to}? This is final.`)) return;
      const result = await fetch(withToken(`/desks/${bic}/${id}/${label.toLowerCase()}`), { method: "POST" })
        .then((response) => response.json())
        .catch(() => "No answer. Try again.");
      setText(byId("desk-result", HTMLElement), result);
    });
    return button;
  }
  const cell = (text: string) => html("td", {}, text);
  return html(
    "tr",
    {},
    cell(uetr),
    cell(bic),
    cell(to),
    html("td", { class: "number" }, money),
    cell(verdict),
    cell(`${deadline.slice(5, 16).replace("T", " ")} UTC`),
    html("td", {}, renderButton("Release"), " ", renderButton("Reject")),
  );
}
