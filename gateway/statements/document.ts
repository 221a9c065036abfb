/** The second pass over an account's history: writes a period's document piece by piece, however long it is. */

import { hash } from "node:crypto";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { chainPrefix } from "../delivery/feed-cursor.ts";
import { readPrivateFields } from "../iso20022/private-fields.ts";
import { writeStatementEntry, writeStatementFrame } from "../iso20022/statement/writer.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import { entryNumber, entryReference, governedMovement } from "../iso20022/writers/booking-references.ts";
import { StatementError } from "./account-history.ts";
import { type Detailed, withDetails } from "./payment-details.ts";
import { type AccountBooks, joinPeriods, type Period } from "./period.ts";
import { transactionCodeOf } from "./transaction-code.ts";

const NO_DETAILS = "References and parties are missing: they are erased, or their source did not answer.";

/** One chain's share of a document. */
export interface Part {
  readonly scope: LookupScope;
  readonly books: AccountBooks;
  readonly period: Period;
}

/** `chain`: its name. */
type Entry = { readonly chain: string; readonly detailed: Detailed[number] };

/**
 * Yields lazy pieces of XML. Throws before the closing tags if a booking is missing, so a partial document is no XML.
 * `parts`: the hub's comes first.
 */
export async function* writePeriod(parts: readonly Part[], hasDetails: boolean): AsyncGenerator<Iterable<string>> {
  const { directory } = parts[0]!.scope;
  const { account } = parts[0]!.books;
  const ownerOf = (index: number) => directory.institutions.get(directory.accounts.get(index)?.institution ?? -1)?.bic;
  const { iban, currency: code } = directory.accounts.get(account)!;
  const currency = currencyOf(code)!;
  const owner = ownerOf(account)!;

  function* entriesOf(entries: readonly Entry[]): Generator<string> {
    for (const { chain, detailed } of entries) {
      const [booking, content] = detailed;
      const { date, debit, credit, amount, uetr, record, kind, cycle, returnReason } = booking;
      const cause = cycle ? { note: `Netting cycle ${cycle}` } : governedMovement(kind, booking.reference);
      const [from, to] = [debit, credit].map((each) => ownerOf(Number(each)));
      const common = {
        date,
        time: booking.time,
        uetr: uetr && uuidFromBytes(uetr),
        cycle,
        returnReason,
        agents: from && to ? ([from, to] as const) : undefined,
        fields: content instanceof Uint8Array ? readPrivateFields(content) : undefined,
        ...(record ? { note: content === "missing" ? NO_DETAILS : undefined } : cause),
      };
      // A payment between two banks behind one account is both.
      for (const isCredit of [false, true].filter((side) => (side ? credit : debit) === account)) {
        const reference = entryReference(chain, booking, isCredit);
        const code = transactionCodeOf(record, common, isCredit);
        const number = entryNumber(chain, booking.number + Number(isCredit && debit === credit));
        const side = { number, reference, amount: BigInt(isCredit ? amount : -amount), code };
        yield writeStatementEntry({ ...common, ...side }, currency);
      }
    }
  }

  // A shard that is linked later must not change the id of an earlier day.
  const spans = parts
    .filter(({ period }, at) => at === 0 || period.bookings > 0)
    .map(({ scope, period }) => [chainPrefix(scope.directory), period.name, account, period.first, period.last]);
  const [head, tail] = writeStatementFrame({
    ...joinPeriods(parts.map(({ period }) => period)),
    id: hash("sha256", spans.join()).slice(0, 32),
    currency,
    account: { iban, owner, id: `${owner}${code}${account}` },
  });
  yield [head];
  for await (const entries of mergeByTime(parts.map((part) => readEntries(part, hasDetails)))) yield entriesOf(entries);
  yield [tail];
}

/** Yields runs of one chain's entries, oldest first. No run is empty. */
async function* readEntries({ scope, books, period }: Part, hasDetails: boolean): AsyncGenerator<Entry[], undefined> {
  const { name: chain } = scope.directory;
  let left = period.bookings;
  for await (const { blocks } of left > 0 ? books.read(period.first) : []) {
    const bookings = blocks.flatMap((block) => (block.height <= period.last ? block.bookings : []));
    const groups = hasDetails ? withDetails(scope, bookings) : [bookings.map((booking) => [booking] as const)];
    for await (const group of groups) if (group.length > 0) yield group.map((detailed) => ({ chain, detailed }));
    left -= bookings.length;
    if (left <= 0) break;
  }
  if (left !== 0) throw new StatementError(500, "the archive's bookings changed while the document was written");
}

/** Holds one run of each source at a time. */
async function* mergeByTime(sources: readonly AsyncGenerator<Entry[], undefined>[]): AsyncGenerator<readonly Entry[]> {
  const timeOf = ({ detailed: [booking] }: Entry) => booking.time;
  const runs = sources.map((): Entry[] => []);
  for (;;) {
    for (const [at, source] of sources.entries())
      if (runs[at]!.length === 0) runs[at] = (await source.next()).value ?? [];
    const open = runs.filter((run) => run.length > 0);
    if (open.length === 0) return;
    // No source has anything older left to read.
    const until = Math.min(...open.map((run) => timeOf(run.at(-1)!)));
    const due = open.flatMap((run) => run.splice(0, run.findLastIndex((entry) => timeOf(entry) <= until) + 1));
    yield due.sort((a, b) => timeOf(a) - timeOf(b));
  }
}
