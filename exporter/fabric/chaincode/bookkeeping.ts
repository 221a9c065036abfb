/** The transactions that change the books: appending a verified range, and reversing what a restore has undone. */

import { fromBinary } from "@bufbuild/protobuf";
import type { Booking } from "../../../protocol/ledger/bookings.ts";
import { GetBlockRangeResponseSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { ExportedChain } from "../../chain.ts";
import { advance, type Cursor, planRestore } from "../../cursor.ts";
import { afterReversals, isReversing, unwind } from "../../journal.ts";
import { accountNameOf, type BlockTotals, type FabricBooks, readCursor } from "./api.ts";
import { refusal } from "./errors.ts";
import { readAccounts, readEntry, type Stub, writeBooks, writeEntry } from "./world-state.ts";

/** A transaction stops reversing when it reaches either count, to stay within the peers' limits of time and size. */
const reversalLimits = { entries: 100, changes: 5_000 };

const cursorOf = (stub: Stub, books: FabricBooks) => readCursor(books, (page) => readAccounts(stub, page));

/** Returns minor units by account name. */
function netChanges(bookings: readonly Booking[], { accounts }: Cursor): Map<string, bigint> {
  const sums = new Map<number, bigint>();
  for (const { debit, credit, amount } of bookings) {
    if (debit !== "outside") sums.set(debit, (sums.get(debit) ?? 0n) - BigInt(amount));
    if (credit !== "outside") sums.set(credit, (sums.get(credit) ?? 0n) + BigInt(amount));
  }
  return new Map(sums.entries().map(([index, sum]) => [accountNameOf(accounts[index]!), sum]));
}

const totalsOf = (bookings: readonly Booking[], after: Cursor): BlockTotals[] =>
  Array.from(
    Map.groupBy(bookings, ({ height }) => height),
    ([height, ofBlock]) => ({
      height,
      bookings: ofBlock.length,
      dates: Object.fromEntries(ofBlock.map(({ currency, date }) => [currency, date])),
      changes: Object.fromEntries(Array.from(netChanges(ofBlock, after), ([name, sum]) => [name, Number(sum)])),
    }),
  );

/** Books a `GetBlockRangeResponse`. Rejects unless it proves the chain's next range. */
export async function append(stub: Stub, chain: ExportedChain, books: FabricBooks, bytes: Uint8Array): Promise<void> {
  const before = await cursorOf(stub, books);
  let { top, entries } = books;
  if (isReversing({ cursor: before, top })) throw refusal("the books are changing to a restored chain");
  const step = advance(before, fromBinary(GetBlockRangeResponseSchema, new Uint8Array(bytes)), chain);
  if (step.kind === "refused") throw refusal(`${step.reason} (the members approved chain ${chain.chainId})`);
  const { after, bookings } = step;
  const items = totalsOf(bookings, after);
  if (items.length > 0) {
    await writeEntry(stub, entries, { chainId: chain.chainId, transaction: stub.getTxID(), previous: top, items });
    top = { at: entries++, height: items.at(-1)!.height };
  }
  const counters = { top, entries, bookings: books.bookings + bookings.length, reversals: books.reversals };
  await writeBooks(stub, "Appended", { ...counters, before, after, changes: netChanges(bookings, after) });
}

const opposite = (block: BlockTotals): BlockTotals => ({
  ...block,
  changes: Object.fromEntries(Object.entries(block.changes).map(([name, change]) => [name, -change])),
});

/** Reverses some blocks above the restored height, and changes to the restored chain after the last of them. */
export async function restore(stub: Stub, chain: ExportedChain, books: FabricBooks, chainId: string): Promise<void> {
  if (chainId !== chain.chainId)
    throw refusal(`the members have not approved this restore: their chain is ${chain.chainId}`);
  const before = await cursorOf(stub, books);
  if (!before) throw refusal("the books are empty");
  const plan = planRestore(before, chain);
  if (plan.kind === "refused") throw refusal(plan.reason);
  let { top, entries, reversals } = books;
  const changes = new Map<string, bigint>();
  let written = 0;
  const hasRoom = () => entries - books.entries < reversalLimits.entries && written < reversalLimits.changes;
  while (top && top.height > plan.to.height && hasRoom()) {
    const entry = (await readEntry(stub, top.at))!;
    const step = unwind(top, entry, plan.to.height);
    const items = step.lost.map(opposite);
    for (const block of items) {
      reversals += block.bookings;
      for (const [name, change] of Object.entries(block.changes)) {
        changes.set(name, (changes.get(name) ?? 0n) + BigInt(change));
        written += 1;
      }
    }
    await writeEntry(stub, entries++, { chainId: entry.chainId, transaction: stub.getTxID(), reverses: top.at, items });
    top = step.top;
  }
  const after = afterReversals(plan, [], top).cursor;
  await writeBooks(stub, "Reversed", { top, entries, bookings: books.bookings, reversals, before, after, changes });
}
