/** An account's statement of one day, reconciled. */
import { formatCount, formatMoney } from "../../../console/page/format.ts";
import type { Check } from "../../statement/checks.ts";
import type { Reconciled } from "../../statement/fetch.ts";
import type { Entry } from "../../statement/reader.ts";
import { readAccounts, readStatement } from "../api.ts";
import { panel, type Visit } from "../panel.ts";
import {
  badge,
  dateAndTime,
  element,
  empty,
  filter,
  group,
  type Level,
  link,
  note,
  table,
  twoLines,
} from "../parts.ts";
import { nameOf } from "./accounts.ts";

const pageSize = 50;

const results: Readonly<Record<Check["result"], readonly [Level, string]>> = {
  ok: ["good", "checked"],
  failed: ["bad", "differs"],
  unknown: ["warn", "unknown"],
};

function renderSums({ opening, credits, debits, closing, checks }: Reconciled, isOpen: boolean) {
  const sums = {
    "Opening balance": opening,
    "+ Credits": credits,
    "− Debits": debits,
    [isOpen ? "= Balance so far" : "= Closing balance"]: closing,
  };
  const tiles = Object.entries(sums).map(([name, amount]) =>
    element("div", { class: "tile" }, element("dt", {}, name), element("dd", { class: "value" }, formatMoney(amount))),
  );
  const lines = checks.map(({ result, text }) => element("li", {}, badge(...results[result]), " ", text));
  return [element("dl", { class: "sums" }, ...tiles), element("ul", { class: "checks" }, ...lines)];
}

const entryTable = (entries: readonly Entry[]) =>
  table<Entry>(
    "Entries of the statement",
    [
      { title: "No.", cell: ({ number }) => number },
      { title: "Settled", cell: ({ time }) => time && dateAndTime(time) },
      {
        title: "Reference",
        kind: "text",
        cell: ({ booking, reference = booking, bank, remark }) =>
          twoLines(bank ? link("payments", { reference: booking }, reference) : reference, remark),
      },
      { title: "Other side", kind: "text", cell: ({ bank, party }) => twoLines(bank, party) },
      { title: "Debit", kind: "number", cell: ({ amount }) => amount.startsWith("-") && formatMoney(amount.slice(1)) },
      { title: "Credit", kind: "number", cell: ({ amount }) => !amount.startsWith("-") && formatMoney(amount) },
      { title: "Balance", kind: "number", cell: ({ balance }) => formatMoney(balance) },
    ],
    entries,
  );

export async function statementScreen(visit: Visit) {
  const { accounts } = await readAccounts();
  const names = accounts.map(nameOf);
  const { of = names[0] ?? "", date, skip } = Object.fromEntries(visit.query);
  const { currency, name: account, businessDate } = accounts[names.indexOf(of)] ?? {};
  const isOpen = !date || date === businessDate;
  const offset = Number(skip) || 0;

  function render(statement: Reconciled) {
    const { number, until, count, entries } = statement;
    const state = isOpen ? `still open, with the bookings up to ${dateAndTime(until)}` : "closed";
    const page = (label: string, at: number) => link("statement", { of, date, skip: at }, label);
    const shown = `Entries ${formatCount(offset + 1)} to ${formatCount(offset + entries.length)} of ${formatCount(count)}`;
    const pages = group(
      offset > 0 && page("Previous page", Math.max(0, offset - pageSize)),
      offset + pageSize < count && page("Next page", offset + pageSize),
    );
    return [
      element("h3", {}, `${of}, statement ${number} of ${statement.date} `, element("span", { class: "note" }, state)),
      ...renderSums(statement, isOpen),
      entries.length === 0 ? empty("Nothing was booked.") : entryTable(entries),
      entries.length > 0 && element("div", { class: "pager" }, note(shown), pages),
    ];
  }

  return [
    panel(visit, {
      title: "Statement",
      controls: filter("statement", "Reconcile", [
        { name: "of", label: "Account", value: of, choices: Object.fromEntries(names.map((name) => [name, name])) },
        { name: "date", label: "Business date", value: date ?? businessDate, input: { type: "date" } },
      ]),
      isLive: false,
      load: () => readStatement({ currency, account, date: isOpen ? "" : date, offset, limit: pageSize }),
      render,
    }),
  ];
}
