/** The second pass over an account's history: writes a period's document piece by piece, however long it is. */
import { hash } from "node:crypto";
import { currencyOf } from "../../protocol/ledger/accounts/currencies.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { chainPrefix } from "../delivery/feed-cursor.ts";
import { readPrivateFields } from "../iso20022/private-fields.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import { writeStatementEntry, writeStatementFrame } from "../iso20022/writers/statement.ts";
import { StatementError } from "./account-history.ts";
import { type Detailed, withDetails } from "./payment-details.ts";
import type { AccountBooks, Period } from "./period.ts";
import { transactionCodeOf } from "./transaction-code.ts";

const NO_DETAILS = "References and parties are missing: they are erased, or their source did not answer.";

/** Yields lazy pieces of XML. Throws before the closing tags if a booking is missing, so a partial document is no XML. */
export async function* writePeriod(
  scope: LookupScope,
  { account, read }: AccountBooks,
  period: Period,
  hasDetails: boolean,
): AsyncGenerator<Iterable<string>> {
  const { directory } = scope;
  const ownerOf = (index: number) => directory.institutions.get(directory.accounts.get(index)?.institution ?? -1)?.bic;
  const { iban, currency: code } = directory.accounts.get(account)!;
  const currency = currencyOf(code)!;
  const owner = ownerOf(account)!;

  function* entriesOf(detailed: Detailed): Generator<string> {
    for (const [booking, content] of detailed) {
      const { height, index, date, debit, credit, amount, uetr, record, kind, cycle, returnReason } = booking;
      const cause = cycle ? `Netting cycle ${cycle}` : `Governance: ${kind}`;
      const [from, to] = [debit, credit].map((each) => ownerOf(Number(each)));
      const common = {
        date,
        uetr: uetr && uuidFromBytes(uetr),
        cycle,
        returnReason,
        agents: from && to ? ([from, to] as const) : undefined,
        fields: content instanceof Uint8Array ? readPrivateFields(content) : undefined,
        note: content === "missing" ? NO_DETAILS : record ? undefined : cause,
      };
      // A payment between two banks behind one account is both.
      for (const isCredit of [false, true].filter((side) => (side ? credit : debit) === account)) {
        const reference = `${height}-${index}${isCredit ? "C" : "D"}`;
        const code = transactionCodeOf(record, common, isCredit);
        const side = { reference, amount: BigInt(isCredit ? amount : -amount), code };
        yield writeStatementEntry({ ...common, ...side }, currency);
      }
    }
  }

  const id = hash("sha256", [chainPrefix(directory), period.name, account, period.first, period.last].join()).slice(
    0,
    32,
  );
  const [head, tail] = writeStatementFrame({
    ...period,
    id,
    currency,
    account: { iban, owner, id: `${owner}${code}${account}` },
  });
  yield [head];
  let left = period.bookings;
  for await (const { blocks } of left > 0 ? read(period.first) : []) {
    const bookings = blocks.flatMap((block) => (block.height <= period.last ? block.bookings : []));
    const groups = hasDetails ? withDetails(scope, bookings) : [bookings.map((booking) => [booking] as const)];
    for await (const detailed of groups) yield entriesOf(detailed);
    left -= bookings.length;
    if (left <= 0) break;
  }
  if (left !== 0) throw new StatementError(500, "the archive's bookings changed while the document was written");
  yield [tail];
}
