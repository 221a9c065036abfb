/** The banks' back offices: they read their feeds and statements into the books, and compare them. */
import assert from "node:assert/strict";
import { sleep } from "../../../lib/async/sleep.ts";
import { messageOf } from "../../../operator/kube/api-client.ts";
import { centsOf } from "../../../testkit/bank/own-books.ts";
import { banks } from "../../../testkit/swarm/three-banks.ts";
import type { Books } from "../record/books.ts";
import type { RunRecord } from "../record/run-record.ts";
import { accountNames, openingCents } from "../target/manifest.ts";
import type { Target } from "../target/target.ts";

const retryMs = 2_000;

export interface AuditOptions {
  readonly target: Target;
  readonly books: Books;
  readonly record: RunRecord;
  readonly feeds: readonly string[];
  /** Resolves with the open business day, YYYY-MM-DD. */
  readonly readDay: () => Promise<string>;
}

/** Books all that is new. One call at a time. Rejects on an answer that a bank could not use. */
export async function readBooks({ target, books, feeds, readDay }: AuditOptions): Promise<void> {
  const today = await readDay();
  for (const bic of banks) {
    const bank = target.bank(bic);
    for (const name of feeds)
      for (let isEnd = false; !isEnd;) {
        const page = await bank.get(`/institutions/${bic}/${name}?wait=0&from=${books.cursor(bic, name) ?? 0}`);
        books.bookFeed(bic, name, page);
        isEnd = page.entries.length === 0;
      }
    for (const account of accountNames) {
      const read = async (document: string, query: string, ...also: number[]) => {
        const path = `/accounts/EUR/${document}?details=false&${query}${account && `&account=${account}`}`;
        const response = await bank.send(path);
        assert([200, 204, ...also].includes(response.status), `${path} of ${bic}: ${response.status} ${response.body}`);
        return response;
      };
      const name = `camt.054 ${account}`;
      for (let isEnd = false; !isEnd;) {
        const { status, headers, body } = await read("notifications", `from=${books.cursor(bic, name) ?? 0}`);
        books.bookNotification(bic, account, body, String(headers["x-cursor"]));
        isEnd = status === 204;
      }
      for (const date of books.daysWithoutStatement(bic, account, today)) {
        // A gateway that is a block behind has not seen the close yet.
        const { status, body } = await read("statement", `date=${date}`, 409);
        if (status === 200) books.bookStatement(bic, account, date, body);
      }
    }
  }
}

/**
 * Compares the books while the banks send nothing. Feeds, the archive and netting cycles are a little behind, so a
 * difference becomes a finding only if it lasts for `patienceMs`. Returns false if `signal` aborts first.
 */
export async function audit(options: AuditOptions, patienceMs: number, signal: AbortSignal): Promise<boolean> {
  const { books, record } = options;
  for (let deadline: number | undefined; !signal.aborted; await sleep(retryMs, signal)) {
    const unread = await readBooks(options)
      .then(() => compareBalances(options))
      .catch((error) => [messageOf(error)]);
    const [differences, contradictions] = [[...unread, ...books.differences()], books.contradictions()];
    deadline ??= performance.now() + patienceMs;
    if (signal.aborted || (differences.length + contradictions.length > 0 && performance.now() < deadline)) continue;
    for (const text of differences) record.addFinding("books", text);
    for (const text of contradictions) record.addFinding("answers", text);
    return true;
  }
  return false;
}

async function compareBalances({ target, books }: AuditOptions): Promise<string[]> {
  const differences: string[] = [];
  for (const bic of banks) {
    const accounts: readonly { readonly name?: string; readonly balance: string }[] = await target.bank(bic).accounts();
    for (const account of accountNames) {
      const balance = centsOf(accounts.find(({ name = "" }) => name === account)?.balance ?? "none");
      const excess = balance - openingCents(bic, account) - books.change(bic, account);
      if (excess !== 0)
        differences.push(`the balance of ${bic} ${account || "EUR"} differs from its own books by ${excess} cents`);
    }
  }
  return differences;
}
