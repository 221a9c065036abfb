/** The chaincode's functions. They depend only on arguments, world state and the members' terms, and read no clock. */

import { hash } from "node:crypto";
import { fromBinary } from "@bufbuild/protobuf";
import type { Booking } from "../../../protocol/ledger/bookings.ts";
import { maxRangeBytes } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import { GetBlockRangeResponseSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { ExportedChain } from "../../chain.ts";
import { advance, type Movement, planRestore } from "../../cursor.ts";
import { afterReversals, isReversing, positionOf, unwind } from "../../journal.ts";
import { type BlockTotals, errorPrefixes, type FabricBooks, type FabricEntry, partBytes } from "./api.ts";

/** The part of fabric-shim's stub that is used. An absent key has an empty value. */
export interface Stub {
  getBufferArgs(): Buffer[];
  getTxID(): string;
  getCreator(): { readonly mspid: string };
  getState(key: string): Promise<Uint8Array>;
  putState(key: string, value: Uint8Array): Promise<void>;
  deleteState(key: string): Promise<void>;
  setEvent(name: string, payload: Uint8Array): void;
}

/** What the channel's members have agreed on. No transaction can change it. */
export interface Terms {
  readonly chain: ExportedChain;
  /** MSP ids whose clients may write. */
  readonly writers: readonly string[];
}

const maxParts = maxRangeBytes / partBytes + 1;
/** One transaction stops reversing at either, to stay within the peers' limits of time and size. */
const reversalLimits = { entries: 100, changes: 50_000 };

const refusal = (reason: string) => new Error(errorPrefixes.refused + reason);
const conflict = (reason: string) => new Error(errorPrefixes.conflict + reason);
const encode = (value: unknown) => Buffer.from(JSON.stringify(value));

async function read<T>(stub: Stub, key: string): Promise<T | undefined> {
  const value = await stub.getState(key);
  return value.length > 0 ? JSON.parse(Buffer.from(value).toString()) : undefined;
}

function integer(argument: Buffer, max: number): number {
  if (!/^\d{1,15}$/.test(String(argument)) || Number(argument) > max) throw refusal(`expected a number up to ${max}`);
  return Number(argument);
}

async function readEntry(stub: Stub, at: number): Promise<FabricEntry> {
  const entry = await read<FabricEntry>(stub, `entry/${at}`);
  if (!entry) throw refusal(`there is no entry ${at}`);
  return entry;
}

async function store(stub: Stub, event: string, books: FabricBooks): Promise<void> {
  await stub.putState("books", encode(books));
  stub.setEvent(
    event,
    encode({ chainId: books.cursor?.chainId, height: books.cursor?.height, entries: books.entries }),
  );
}

function totalsOf(bookings: readonly Booking[]): BlockTotals[] {
  return [...Map.groupBy(bookings, ({ height }) => height)].map(([height, ofBlock]) => {
    const sums = new Map<number, bigint>();
    for (const { debit, credit, amount } of ofBlock) {
      if (debit !== "outside") sums.set(debit, (sums.get(debit) ?? 0n) - BigInt(amount));
      if (credit !== "outside") sums.set(credit, (sums.get(credit) ?? 0n) + BigInt(amount));
    }
    const dates = Object.fromEntries(ofBlock.map(({ currency, date }) => [currency, date]));
    return {
      height,
      bookings: ofBlock.length,
      dates,
      changes: [...sums].map(([account, sum]) => [account, Number(sum)]),
    };
  });
}

async function append(stub: Stub, chain: ExportedChain, books: FabricBooks, bytes: Buffer): Promise<void> {
  if (isReversing(books)) throw refusal("the books are changing to a restored chain");
  const step = advance(books.cursor, fromBinary(GetBlockRangeResponseSchema, new Uint8Array(bytes)), chain);
  if (step.kind === "refused") throw refusal(`${step.reason} (the members approved chain ${chain.chainId})`);
  const items = totalsOf(step.bookings);
  let { top, entries } = books;
  if (items.length > 0) {
    const entry: FabricEntry = { chainId: chain.chainId, transaction: stub.getTxID(), previous: top, items };
    await stub.putState(`entry/${entries}`, encode(entry));
    top = { at: entries++, height: items.at(-1)!.height };
  }
  await store(stub, "Appended", {
    ...books,
    cursor: step.after,
    top,
    entries,
    bookings: books.bookings + step.bookings.length,
  });
}

async function takeStaged(stub: Stub, count: number, digest: string): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  for (let i = 0; i < count; i++) {
    parts.push(await stub.getState(`part/${i}`));
    await stub.deleteState(`part/${i}`);
  }
  const bytes = Buffer.concat(parts);
  if (hash("sha256", bytes) !== digest) throw conflict("another range has been staged");
  return bytes;
}

async function restore(stub: Stub, chain: ExportedChain, books: FabricBooks, chainId: string): Promise<void> {
  if (chainId !== chain.chainId)
    throw refusal(`the members have not approved this restore: their chain is ${chain.chainId}`);
  if (!books.cursor) throw refusal("the books are empty");
  const plan = planRestore(books.cursor, chain);
  if (plan.kind === "refused") throw refusal(plan.reason);
  let { top, entries, reversals } = books;
  const lost: Movement[] = [];
  const hasRoom = () => entries - books.entries < reversalLimits.entries && lost.length < reversalLimits.changes;
  while (top && top.height > plan.to.height && hasRoom()) {
    const entry = await readEntry(stub, top.at);
    const step = unwind(top, entry, plan.to.height);
    for (const { bookings, changes } of step.lost) {
      reversals += bookings;
      for (const [credit, amount] of changes) lost.push({ debit: "outside", credit, amount });
    }
    const items = step.lost.map(
      (block): BlockTotals => ({ ...block, changes: block.changes.map(([account, sum]) => [account, -sum]) }),
    );
    const reversal: FabricEntry = { chainId: entry.chainId, transaction: stub.getTxID(), reverses: top.at, items };
    await stub.putState(`entry/${entries++}`, encode(reversal));
    top = step.top;
  }
  await store(stub, "Reversed", { ...books, ...afterReversals(plan, lost, top), entries, reversals });
}

/** Runs one transaction and returns a query's answer. Rejects if the transaction must not be endorsed. */
export async function invoke(stub: Stub, { chain, writers }: Terms): Promise<Buffer> {
  const none = Buffer.alloc(0);
  const [called, first = none, second = none, third = none] = stub.getBufferArgs();
  const name = String(called);
  if (name === "Entry") return encode(await readEntry(stub, integer(first, Number.MAX_SAFE_INTEGER)));
  const books = (await read<FabricBooks>(stub, "books")) ?? { entries: 0, bookings: 0, reversals: 0 };
  if (name === "Books") return encode(books);
  if (!writers.includes(stub.getCreator().mspid)) throw refusal("the client's organization is not among the writers");
  if (String(first) !== positionOf(books.cursor)) throw conflict(`the cursor is at "${positionOf(books.cursor)}"`);
  if (Math.max(second.length, third.length) > partBytes) throw refusal(`an argument exceeds ${partBytes} bytes`);
  if (name === "Append") await append(stub, chain, books, second);
  else if (name === "Stage") await stub.putState(`part/${integer(second, maxParts - 1)}`, third);
  else if (name === "AppendStaged")
    await append(stub, chain, books, await takeStaged(stub, integer(second, maxParts), String(third)));
  else if (name === "Restore") await restore(stub, chain, books, String(second));
  else throw refusal("unknown function");
  return none;
}
