/** Takes an order from its form, over a last look, to its outcome. */
import { byId } from "../../console/page/dom.ts";
import type { Order, Outcome } from "../actions/orders.ts";
import type { Session } from "../actions/session.ts";
import { newStamp } from "../actions/vocabulary.ts";
import { forgetOrder, type Kept, keptOrders, sendOrder } from "./outbox.ts";
import { refreshPanels } from "./panel.ts";
import {
  button,
  type Content,
  element,
  type Facts,
  type Field,
  facts,
  field,
  group,
  type Level,
  link,
  note,
  notice,
  valuesOf,
} from "./parts.ts";

type Unstamped<Each = Order> = Each extends Order ? Omit<Each, "id" | "createdAt"> : never;

export interface OrderForm {
  readonly title: string;
  readonly intro?: string | false;
  readonly facts?: Facts;
  /** Shown on demand. */
  readonly foldedFacts?: Facts;
  readonly fields?: readonly Field[];
  /** Label of the button that sends it. */
  readonly verb: string;
  /** An order that moves money is shown once more before it is sent. */
  readonly movesMoney?: boolean;
  /** A field that was left empty has no value. */
  readonly complete: (values: Values) => { readonly order: Unstamped; readonly summary: string };
}

export type Values = Readonly<Record<string, string>>;

const dialog = byId("dialog", HTMLDialogElement);

function show(title: string, ...children: readonly Content[]): void {
  const heading = element("h2", { id: "dialog-title", tabindex: -1 }, title);
  dialog.replaceChildren(element("div", {}, heading, ...children));
  if (!dialog.open) dialog.showModal();
  // The focus never starts on a button, so a key that is held down sends nothing.
  (dialog.querySelector<HTMLElement>("input, select") ?? heading).focus();
}

const close = () => dialog.close();
addEventListener("hashchange", close);

export function openForm(session: Session, given: OrderForm): void {
  const { title, intro, fields = [], verb, movesMoney, complete } = given;
  const problem = element("div", { role: "alert" });
  const inputs = element("div", { class: "fields" }, ...fields.map((one) => field("order", one)));
  const next = button(movesMoney ? "Review" : verb, () => {}, { isMain: true });
  next.type = "submit";
  const form = element("form", {}, inputs, problem, group(button("Close", close), next));
  const folded =
    given.foldedFacts && element("details", {}, element("summary", {}, "All other fields"), facts(given.foldedFacts));
  const showForm = () => show(title, intro && element("p", {}, intro), given.facts && facts(given.facts), folded, form);

  function showFault(text: string): void {
    problem.replaceChildren(notice("bad", `Nothing was sent. ${text}`));
    showForm();
  }

  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const values = Object.fromEntries(Object.entries(valuesOf(form)).filter(([, value]) => value !== ""));
    const { order, summary } = complete(values);
    const kept = { order: { ...order, ...newStamp() }, summary };
    const send = () => void sendAndShow(session, kept, showFault);
    if (!movesMoney) return send();
    const entered = fields.map(
      ({ name, label, choices }) => [label, choices?.[values[name] ?? ""] ?? values[name]] as const,
    );
    show(
      "Check before you send",
      element("p", { class: "headline" }, summary),
      facts([...(given.facts ?? []), ...entered]),
      session.needsApproval && notice("plain", "It will wait until a second person approves it."),
      group(button("Back", showForm), button(verb, send, { isMain: true })),
    );
  });
  showForm();
}

const headings: Readonly<Record<Outcome["state"], readonly [string, Level]>> = {
  done: ["Done", "good"],
  waiting: ["Accepted, and waiting", "warn"],
  rejected: ["Rejected", "bad"],
  refused: ["Not accepted", "bad"],
  unknown: ["Outcome unknown", "warn"],
};

const adviceOnUnknown =
  "The order may have been executed, so do not enter it anew. Sending it again is safe: it is executed at most once.";

async function sendAndShow(session: Session, kept: Kept, showFault?: (text: string) => void): Promise<void> {
  const { order, summary } = kept;
  const waiting = element("p", {}, summary);
  show("Sending…", waiting, note(`Order ${order.id}`));
  const outcome = await sendOrder(session, kept);
  showUnresolved(session);
  refreshPanels();
  // The user has closed the dialog, and is filling in another order. An outcome must neither be lost nor replace that.
  if (dialog.open && !dialog.contains(waiting))
    await new Promise((resolve) => dialog.addEventListener("close", resolve, { once: true }));
  if (typeof outcome === "string") return showFault?.(outcome);
  const [title, level] = headings[outcome.state];
  const isUnknown = outcome.state === "unknown";
  show(
    title,
    element("p", {}, summary),
    notice(level, outcome.text, isUnknown && ` ${adviceOnUnknown}`),
    outcome.repeated && note("It had been sent before. Sending it again has changed nothing."),
    facts([
      ["Order", element("code", {}, order.id)],
      ["UETR", outcome.uetr && element("code", {}, outcome.uetr)],
    ]),
    group(
      button("Close", close, { isMain: !isUnknown }),
      isUnknown && button("Send again", () => void sendAndShow(session, kept), { isMain: true }),
    ),
  );
}

/** Shows the orders without an outcome above every screen. */
export function showUnresolved(session: Session): void {
  function render(kept: Kept) {
    const { id } = kept.order;
    function dismiss(): void {
      if (confirm(`Forget order ${id}? It may still have been executed.`)) forgetOrder(session, id);
      showUnresolved(session);
    }
    return notice(
      "warn",
      element("p", {}, element("strong", {}, "Outcome unknown: "), `${kept.summary} (order ${id}). ${adviceOnUnknown}`),
      group(
        button("Send again", () => void sendAndShow(session, kept), { subject: id }),
        button("Forget", dismiss, { subject: id }),
        session.may.read && link("payments", { reference: id }, "Look it up"),
      ),
    );
  }
  byId("unresolved", HTMLElement).replaceChildren(...keptOrders(session).map(render));
}

/** Opens a form that needs data first, or says why that cannot be read. */
export function loadForm(session: Session, load: () => Promise<OrderForm>): void {
  load().then(
    (form) => openForm(session, form),
    ({ message }: Error) => show("Not available", notice("bad", message), group(button("Close", close))),
  );
}
