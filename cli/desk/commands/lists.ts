/** `swarm bank queue`, `recalls` and `reconcile` */
import type { z } from "zod";
import { askGateway } from "../../client/ask-gateway.ts";
import { type ExitCode, exitCodes } from "../../output/exit-codes.ts";
import { type Output, writeJson } from "../../output/output.ts";
import { groupThousands, table } from "../../output/terminal-formatting.ts";
import type { Desk } from "../actions/perform.ts";
import { describeOtherSide, plainText, priorityNames, referenceOf } from "../actions/vocabulary.ts";
import { fetchReconciled } from "../statement/fetch.ts";
import { queueSchema, recallsSchema } from "./json-output-schemas.ts";

interface Paging {
  readonly limit?: number;
  readonly after?: string;
}

interface Continued {
  readonly next?: string | undefined;
  readonly silentChains?: readonly string[] | undefined;
}

const maxPage = 100;
/** A page may be empty, so the number of rows alone would not end a list. */
const maxPages = 1_000;

/** Follows `next` until it has `limit` rows, and returns the last page with the rows of all. */
async function readList<Name extends string, Page extends Record<Name, unknown[]> & Continued>(
  desk: Desk,
  path: string,
  filter: Readonly<Record<string, string>>,
  [name, schema]: readonly [Name, z.ZodType<Page>],
  { limit = maxPage, after }: Paging,
): Promise<Page> {
  const rows: unknown[] = [];
  const silent = new Set<string>();
  for (let pages = 1, next = after; ; pages++) {
    const size = String(Math.max(1, Math.min(maxPage, limit - rows.length)));
    const query = new URLSearchParams({ ...filter, limit: size, ...(next && { after: next }) });
    const page = await askGateway(desk, "GET", `${path}?${query}`, schema);
    rows.push(...page[name]);
    for (const chain of page.silentChains ?? []) silent.add(chain);
    next = page.next;
    if (next === undefined || rows.length >= limit || pages === maxPages)
      return { ...page, [name]: rows, ...(silent.size > 0 && { silentChains: [...silent] }) };
  }
}

function printTable(output: Output, titles: readonly string[], rows: readonly (readonly string[])[]): void {
  const columns = titles.map((title) => ({ title, right: title === "amount" || title === "place" }));
  const cells = rows.map((row) => row.map(plainText));
  for (const line of table(columns, cells)) output.line(line);
}

export async function listQueue(desk: Desk, queue: string | undefined, paging: Paging, output: Output) {
  const list = await readList(desk, "/pending", queue ? { queue } : {}, ["payments", queueSchema], paging);
  const rows = list.payments.map((one) => [
    String(one.place ?? "–"),
    priorityNames[one.priority ?? ""] ?? "–",
    describeOtherSide(one, desk.bic),
    `${groupThousands(one.amount)} ${one.currency}`,
    referenceOf(one),
    one.pendingId,
    one.text,
  ]);
  if (output.json) writeJson(output, list);
  else if (rows.length === 0) output.line(queue ? `The ${queue} queue is empty.` : "No payment waits.");
  else printTable(output, ["place", "priority", "counterparty", "amount", "reference", "id", "why it waits"], rows);
  if (!output.json && list.next) output.line(`${list.total} wait in all. For more, add --after ${list.next}`);
  if (!output.json && list.silentChains)
    output.line(`Payments may be missing, since there is no answer from ${plainText(list.silentChains.join(", "))}.`);
  return exitCodes.ok;
}

export async function listRecalls(
  desk: Desk,
  options: Paging & { readonly direction?: string; readonly overdue?: boolean },
  output: Output,
) {
  const { direction, overdue } = options;
  const filter = { ...(direction && { direction }), ...(overdue && { state: "overdue" }) };
  const state = overdue ? "overdue" : "open";
  const list = await readList(desk, "/recalls", filter, ["recalls", recallsSchema], options);
  const rows = list.recalls.map((one) => [
    one.state,
    one.direction === "sent" ? `to ${one.to}` : `from ${one.from}`,
    one.reason ?? "–",
    `${groupThousands(one.amount)} ${one.currency}`,
    one.deadline,
    referenceOf(one),
    one.uetr ?? one.paymentId ?? "–",
  ]);
  if (output.json) writeJson(output, list);
  else if (rows.length === 0)
    output.line(list.note || list.next ? `No ${state} recall was found.` : `No recall is ${state}.`);
  else printTable(output, ["state", "recall", "reason", "amount", "answer by", "reference", "UETR"], rows);
  if (!output.json && list.note) output.line(`Note: ${list.note}.`);
  if (!output.json && list.next) output.line(`There may be older ones: add --after ${list.next}`);
  return exitCodes.ok;
}

export async function showReconciled(
  desk: Desk,
  currency: string,
  { account, date }: { readonly account?: string; readonly date?: string },
  output: Output,
): Promise<ExitCode> {
  const { entries: _, ...found } = await fetchReconciled(desk, { currency, account, date, offset: 0, limit: 0 });
  if (output.json) writeJson(output, found);
  else {
    output.line(`Statement ${found.number} of ${found.date}, up to ${found.until}`);
    const sums = [found.opening, found.credits, found.debits, found.closing].map(groupThousands);
    const columns = ["opening", "+ credits", "- debits", "= closing"].map((title) => ({ title, right: true }));
    for (const line of table(columns, [sums])) output.line(line);
    for (const { result, text } of found.checks) output.line(`${result.toUpperCase()}: ${text}`);
  }
  const results = found.checks.map(({ result }) => result);
  if (results.includes("failed")) return exitCodes.failed;
  return results.includes("unknown") ? exitCodes.inconclusive : exitCodes.ok;
}
