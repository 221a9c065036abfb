/** The chaincode's functions. They depend only on arguments, world state and the members' terms, and read no clock. */

import { hash } from "node:crypto";
import { maxRangeBytes } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import type { ExportedChain } from "../../chain.ts";
import { positionOf } from "../../journal.ts";
import { type FabricBooks, partBytes } from "./api.ts";
import { append, restore } from "./bookkeeping.ts";
import { conflict, refusal, unknown } from "./errors.ts";
import { balanceOf, paymentOf, requireChain } from "./queries.ts";
import { encode, partKey, readAccounts, readBalance, readBooks, readEntry, type Stub } from "./world-state.ts";

/** What the channel's members have agreed on. No transaction can change it. */
export interface Terms {
  readonly chain: ExportedChain;
  /** MSP ids whose clients may write. */
  readonly writers: readonly string[];
}

const maxParts = maxRangeBytes / partBytes + 1;
const none = Buffer.alloc(0);

function integer(argument: Buffer, max = Number.MAX_SAFE_INTEGER): number {
  if (!/^\d{1,15}$/.test(String(argument)) || Number(argument) > max) throw refusal(`expected a number up to ${max}`);
  return Number(argument);
}

function requireWriter(stub: Stub, { writers }: Terms): void {
  if (!writers.includes(stub.getCreator().mspid)) throw refusal("the client's organization is not among the writers");
}

const readParts = (stub: Stub, count: Buffer) =>
  Array.fromAsync({ length: integer(count, maxParts) }, (_, at) => stub.getState(partKey(at)));

async function takeStaged(stub: Stub, count: Buffer, digest: string): Promise<Buffer> {
  const parts = await readParts(stub, count);
  const bytes = Buffer.concat(parts);
  if (hash("sha256", bytes) !== digest) throw conflict("this peer does not have the staged parts of that range");
  for (const at of parts.keys()) await stub.deleteState(partKey(at));
  return bytes;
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
    /** Answers with the SHA-256 of each of the first parts; "" for one that is not staged. */
    async Staged(stub, terms, count) {
      requireWriter(stub, terms);
      return (await readParts(stub, count)).map((part) => (part.length > 0 ? hash("sha256", part) : ""));
    },
  }),
);

/** Its arguments follow the position of the books for which it was made. */
type Write = (stub: Stub, chain: ExportedChain, books: FabricBooks, first: Buffer, second: Buffer) => Promise<void>;

const writes = new Map<string, Write>(
  Object.entries<Write>({
    Append: append,
    Stage: (stub, _chain, _books, at, part) => stub.putState(partKey(integer(at, maxParts - 1)), part),
    AppendStaged: async (stub, chain, books, count, digest) =>
      append(stub, chain, books, await takeStaged(stub, count, String(digest))),
    Restore: (stub, chain, books, chainId) => restore(stub, chain, books, String(chainId)),
  }),
);

/** Runs one transaction and returns a query's answer. Rejects if the transaction must not be endorsed. */
export async function invoke(stub: Stub, terms: Terms): Promise<Buffer> {
  const [called, ...args] = stub.getBufferArgs();
  const [first = none, second = none, third = none] = args;
  if (args.some(({ length }) => length > partBytes)) throw refusal(`an argument exceeds ${partBytes} bytes`);
  const query = queries.get(String(called));
  if (query) return encode(await query(stub, terms, first));
  const write = writes.get(String(called));
  if (!write) throw refusal(`the functions are ${[...queries.keys(), ...writes.keys()].join(", ")}`);
  requireWriter(stub, terms);
  const books = await readBooks(stub);
  if (String(first) !== positionOf(books.cursor)) throw conflict(`the cursor is at "${positionOf(books.cursor)}"`);
  await write(stub, terms.chain, books, second, third);
  return none;
}
