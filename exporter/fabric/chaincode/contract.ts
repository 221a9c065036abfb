/** The chaincode's functions. They depend only on arguments, world state and the members' terms, and read no clock. */

import type { ExportedChain } from "../../chain.ts";
import { positionOf } from "../../journal.ts";
import { rangeKey } from "./api.ts";
import { append, restore } from "./bookkeeping.ts";
import { conflict, refusal, unknown } from "./errors.ts";
import { balanceOf, paymentOf, requireChain } from "./queries.ts";
import { encode, readAccounts, readBalance, readBooks, readEntry, type Stub } from "./world-state.ts";

/** What the channel's members have agreed on. No transaction can change it. */
export interface Terms {
  readonly chain: ExportedChain;
  /** MSP ids whose clients may write. */
  readonly writers: readonly string[];
}

/** Bounds what one call with a proof can cost. A usual proof has 4 kB, and 1 kB more for each seat and handover. */
export const maxArgumentBytes = 2 << 20;
const none = Buffer.alloc(0);

function integer(argument: Buffer): number {
  if (!/^\d{1,15}$/.test(String(argument))) throw refusal("expected a number");
  return Number(argument);
}

type Query = (stub: Stub, terms: Terms, argument: Buffer) => Promise<unknown>;

const queries = new Map<string, Query>(
  Object.entries<Query>({
    Balance: (stub, { chain }, account) => balanceOf(stub, chain, String(account)),
    Payment: (stub, { chain }, proof) => paymentOf(stub, chain, String(proof)),
    Books: readBooks,
    Accounts: (stub, _, page) => readAccounts(stub, integer(page)),
    async Balances(stub, { chain }, page) {
      await requireChain(stub, chain);
      const names = await readAccounts(stub, integer(page));
      return Object.fromEntries(await Array.fromAsync(names, async ([name]) => [name, await readBalance(stub, name)]));
    },
    async Entry(stub, _, at) {
      const entry = await readEntry(stub, integer(at));
      if (!entry) throw unknown(`there is no entry ${at} yet`);
      return entry;
    },
  }),
);

/** The functions that change the books. Their first argument is the position at which the caller expects the books. */
const writes = ["Append", "Restore"];

/** Runs one transaction and returns a query's answer. Rejects if the transaction must not be endorsed. */
export async function invoke(stub: Stub, terms: Terms): Promise<Buffer> {
  const [called, ...args] = stub.getBufferArgs();
  const [name, first = none, second = none] = [String(called), ...args] as const;
  if (args.some(({ length }) => length > maxArgumentBytes))
    throw refusal(`an argument exceeds ${maxArgumentBytes} bytes`);
  const query = queries.get(name);
  if (query) return encode(await query(stub, terms, first));
  if (!writes.includes(name)) throw refusal(`the functions are ${[...queries.keys(), ...writes].join(", ")}`);
  if (!terms.writers.includes(stub.getCreator().mspid))
    throw refusal("the client's organization is not among the writers");
  const books = await readBooks(stub);
  if (String(first) !== positionOf(books.cursor)) throw conflict(`the cursor is at "${positionOf(books.cursor)}"`);
  if (name === "Append") await append(stub, terms.chain, books, stub.getTransient().get(rangeKey) ?? none);
  else await restore(stub, terms.chain, books, String(second));
  return none;
}
