/** The building blocks of the desk's screens. */
import { html } from "../../console/page/dom.ts";
import { formatMoney } from "../../console/page/format.ts";
import { plainText } from "../actions/vocabulary.ts";
import { type Query, queryOf } from "./api.ts";

export type Content = Node | string | false | undefined;
export type Level = "good" | "warn" | "bad" | "plain";

/** Like `html`, but leaves out absent children, and defuses text, since other banks write much of it. */
export const element = <Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: Parameters<typeof html>[1] = {},
  ...children: readonly Content[]
) => html(tag, attributes, ...children.flatMap((one) => (typeof one === "string" ? plainText(one) : one || [])));

export const money = (amount: string, currency: string): string => `${formatMoney(amount)} ${currency}`;

const timeFormat = new Intl.DateTimeFormat("sv", { dateStyle: "short", timeStyle: "medium" });

/** Returns an instant in the browser's zone, as `2027-01-08 14:03:22`. */
export const dateAndTime = (instant: string): string => timeFormat.format(new Date(instant));

export const note = (...children: readonly Content[]) => element("p", { class: "note" }, ...children);
export const empty = (text: string) => element("p", { class: "empty" }, text);
export const badge = (level: Level, text: string) => element("span", { class: "badge", "data-level": level }, text);
export const group = (...children: readonly Content[]) => element("div", { class: "actions" }, ...children);

export const notice = (level: Level, ...children: readonly Content[]) =>
  element("div", { class: "notice", "data-level": level }, ...children);

/** A cell's main text, with a quieter line below. */
export const twoLines = (main: Content, below: Content) => element("div", {}, main, below && note(below));

export const link = (screen: string, query: Query, ...children: readonly Content[]) =>
  element("a", { href: `#${screen}?${queryOf(query)}` }, ...children);

/** `subject` tells the buttons of different rows apart, for a screen reader and for keeping the focus. */
export function button(label: string, act: () => void, { subject = "", isMain = false } = {}): HTMLButtonElement {
  const name = subject ? plainText(`${label} ${subject}`) : undefined;
  const made = element("button", { type: "button", class: isMain ? undefined : "quiet", "aria-label": name }, label);
  // The second click of a double click must not press whatever has appeared under the pointer.
  made.addEventListener("click", (event) => (event.detail < 2 ? act() : event.preventDefault()));
  return made;
}

export type Facts = readonly (readonly [name: string, value: Content])[];

export const facts = (rows: Facts) =>
  element(
    "dl",
    { class: "details" },
    ...rows.map(([name, value]) => value && element("div", {}, element("dt", {}, name), element("dd", {}, value))),
  );

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => Content;
  /** `text` may wrap. */
  readonly kind?: "number" | "text" | "buttons";
}

export function table<Row>(label: string, given: readonly (Column<Row> | false)[], rows: readonly Row[]) {
  const columns = given.filter((column) => column !== false);
  const heads = columns.map(({ title, kind }) =>
    element(
      "th",
      { scope: "col", class: kind },
      kind === "buttons" ? element("span", { class: "hidden" }, title) : title,
    ),
  );
  const cellsOf = (row: Row) => columns.map(({ cell, kind }) => element("td", { class: kind }, cell(row)));
  const body = element("tbody", {}, ...rows.map((row) => element("tr", {}, ...cellsOf(row))));
  const whole = element("table", {}, element("thead", {}, element("tr", {}, ...heads)), body);
  // What scrolls must be reachable from the keyboard.
  return element("div", { class: "table", role: "group", tabindex: 0, "aria-label": label }, whole);
}

/** Links to the first and the next page of a list that the gateway pages by cursor. */
export function pager(screen: string, query: URLSearchParams, next: string | undefined, summary?: string) {
  const { after, ...others } = Object.fromEntries(query);
  if (!after && !next && !summary) return undefined;
  const links = [
    after && link(screen, others, "First page"),
    next && link(screen, { ...others, after: next }, "Next page"),
  ];
  return element("div", { class: "pager" }, note(summary), group(...links));
}

export interface Field {
  readonly name: string;
  readonly label: string;
  readonly value?: string | undefined;
  /** Labels by value. They make it a list to choose from. */
  readonly choices?: Readonly<Record<string, string>>;
  readonly hint?: string | undefined;
  readonly isOptional?: boolean;
  readonly isWide?: boolean;
  /** Attributes of its input, such as `type` and `pattern`. */
  readonly input?: Readonly<Record<string, string | number>>;
}

/** `form` keeps the ids of two forms apart. */
export function field(form: string, { name, label, value, choices, hint, isOptional, isWide, input }: Field) {
  const id = `${form}-${name}`;
  const common = { id, name, required: isOptional ? undefined : "", "aria-describedby": hint && `${id}-hint` };
  const options = Object.entries(choices ?? {}).map(([code, text]) =>
    element("option", { value: code, selected: code === value ? "" : undefined }, text),
  );
  return element(
    "div",
    { class: isWide ? "field wide" : "field" },
    element("label", { for: id }, label),
    choices
      ? element("select", common, ...options)
      : element("input", { ...common, value, autocomplete: "off", ...input }),
    hint && element("p", { class: "note", id: `${id}-hint` }, hint),
  );
}

export const valuesOf = (form: HTMLFormElement): Record<string, string> =>
  Object.fromEntries(Array.from(new FormData(form), ([name, value]) => [name, String(value).trim()]));

/** A form whose values become the parameters of a screen. */
export function filter(screen: string, verb: string, fields: readonly Field[]): HTMLFormElement {
  const inputs = fields.map((one) => field(screen, { ...one, isOptional: true }));
  const form = element("form", { class: "filter" }, ...inputs, element("button", {}, verb));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const hash = `#${screen}?${queryOf(valuesOf(form))}`;
    if (hash === location.hash) dispatchEvent(new HashChangeEvent("hashchange"));
    else location.hash = hash;
  });
  return form;
}
