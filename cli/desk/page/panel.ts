/** A card that loads its own data, so that one slow or failed request leaves the rest of a screen usable. */
import { formatTime } from "../../console/page/format.ts";
import type { Session } from "../actions/session.ts";
import { type Content, element, empty, notice } from "./parts.ts";

export interface Visit {
  readonly session: Session;
  /** The screen's parameters, from the address. */
  readonly query: URLSearchParams;
  /** Aborts when the user leaves the screen. */
  readonly signal: AbortSignal;
}

interface Panel<Data> {
  readonly title: string;
  /** Stands beside the title. */
  readonly aside?: Content;
  /** Stands below the title, and is never replaced. */
  readonly controls?: Content;
  readonly load: () => Promise<Data>;
  readonly render: (data: Data) => readonly Content[];
  /** False for what is too costly to read every few seconds. */
  readonly isLive?: boolean;
}

const pollMs = 3_000;
const orders = new EventTarget();

/** Has every panel load its data again. */
export const refreshPanels = () => void orders.dispatchEvent(new Event("sent"));

const nameOf = (control: Element | null) => control?.getAttribute("aria-label") ?? control?.textContent;

function replaceKeepingFocus(body: HTMLElement, fresh: HTMLElement): void {
  const focused = body.contains(document.activeElement) && nameOf(document.activeElement);
  body.replaceChildren(...fresh.childNodes);
  const controls = body.querySelectorAll<HTMLElement>("a, button, [tabindex]");
  if (focused) [...controls].find((control) => nameOf(control) === focused)?.focus();
}

export function panel<Data>({ signal }: Visit, { title, aside, controls, load, render, isLive = true }: Panel<Data>) {
  const problem = element("div", { role: "alert" });
  const body = element("div", {}, empty("Loading…"));
  const head = element("div", { class: "card-head" }, element("h2", {}, title), aside);
  const card = element(
    "section",
    { class: "card", "aria-label": title, "aria-busy": "true" },
    head,
    controls,
    problem,
    body,
  );
  let loaded: { readonly at: number; readonly json: string } | undefined;
  let newest = 0;
  let isLoading = false;

  async function refresh(): Promise<void> {
    const mine = ++newest;
    isLoading = true;
    const result = await load().then(
      (data) => ({ data }),
      (error: Error) => error,
    );
    if (mine !== newest || signal.aborted) return;
    isLoading = false;
    card.removeAttribute("aria-busy");
    if (result instanceof Error) return showProblem(result);
    problem.replaceChildren();
    const json = JSON.stringify(result.data);
    // A button keeps the data that it was made with, so rows that look the same may still need to be replaced.
    if (json !== loaded?.json) replaceKeepingFocus(body, element("div", {}, ...render(result.data)));
    loaded = { at: Date.now(), json };
  }

  function showProblem({ message }: Error): void {
    const text = `${message} ${loaded ? `What you see is from ${formatTime(loaded.at)}.` : ""}`.trim();
    if (problem.textContent !== text) problem.replaceChildren(notice("bad", text));
    if (!loaded) body.replaceChildren();
  }

  const timer = setInterval(() => isLive && !isLoading && !document.hidden && void refresh(), pollMs);
  signal.addEventListener("abort", () => clearInterval(timer));
  orders.addEventListener("sent", refresh, { signal });
  void refresh();
  return card;
}
