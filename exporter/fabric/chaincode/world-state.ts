/**
 * The keys of the chaincode's state. Fabric keeps every written value for ever, and rejects a transaction if a key that
 * it has read has changed since. So what changes at different times has different keys, each written only then.
 *
 * | key | value | changes |
 * |---|---|---|
 * | `books` | the position, and the journal's counters | with each range |
 * | `account/NAME` | the balance | with that balance |
 * | `accounts/PAGE` | names in the ledger's order | when an account is opened |
 * | `validators` | the newest verified set | with each epoch |
 * | `chain` | the id of the chain that the balances are of | at a restore |
 * | `entry/N` | a journal entry | never |
 */

import type { ValidatorSet } from "../../../protocol/ledger/state/chain-state.ts";
import type { Cursor } from "../../cursor.ts";
import { accountNameOf, accountsPerPage, type FabricBooks, type FabricEntry, type ListedAccount } from "./api.ts";

/** The part of fabric-shim's stub that is used. An absent key has an empty value. */
export interface Stub {
  getBufferArgs(): Buffer[];
  getTransient(): Map<string, Uint8Array>;
  getTxID(): string;
  getCreator(): { readonly mspid: string };
  getState(key: string): Promise<Uint8Array>;
  putState(key: string, value: Uint8Array): Promise<void>;
  deleteState(key: string): Promise<void>;
  setEvent(name: string, payload: Uint8Array): void;
}

export const encode = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));

async function read<T>(stub: Stub, key: string): Promise<T | undefined> {
  const value = await stub.getState(key);
  return value.length > 0 ? JSON.parse(Buffer.from(value).toString()) : undefined;
}

export const readChainId = (stub: Stub) => read<string>(stub, "chain");
export const readValidators = (stub: Stub) =>
  read<{ readonly chainId: string; readonly set: ValidatorSet }>(stub, "validators");
/** Returns minor units; undefined if the books have no such account. */
export const readBalance = (stub: Stub, account: string) => read<number>(stub, `account/${account}`);
export const readAccounts = async (stub: Stub, page: number) =>
  (await read<readonly ListedAccount[]>(stub, `accounts/${page}`)) ?? [];
export const readEntry = (stub: Stub, at: number) => read<FabricEntry>(stub, `entry/${at}`);
export const writeEntry = (stub: Stub, at: number, entry: FabricEntry) => stub.putState(`entry/${at}`, encode(entry));

export async function readBooks(stub: Stub): Promise<FabricBooks> {
  const books = await read<FabricBooks>(stub, "books");
  if (!books?.cursor) return { accounts: 0, entries: 0, bookings: 0, reversals: 0 };
  const trusted = { ...books.cursor.trusted, set: (await readValidators(stub))!.set };
  return { ...books, cursor: { ...books.cursor, trusted } };
}

/** One transaction's effect. The cursors' balances are ignored. */
export interface Update extends Omit<FabricBooks, "cursor" | "accounts"> {
  readonly before: Cursor | undefined;
  readonly after: Cursor;
  /** Minor units by account name. */
  readonly changes: ReadonlyMap<string, bigint>;
}

/** Writes what has changed, and announces it with this event. */
export async function writeBooks(stub: Stub, event: string, { before, after, changes, ...counters }: Update) {
  const { accounts, trusted, ...position } = after;
  const { chainId, height } = position;
  const { set, ...trustedSince } = trusted;
  await writeBalances(stub, before?.accounts ?? [], accounts, changes);
  await writeNames(stub, before?.accounts.length ?? 0, accounts);
  const isNewChain = chainId !== before?.chainId;
  if (isNewChain) await stub.putState("chain", encode(chainId));
  if (isNewChain || !encode(set).equals(encode(before.trusted.set)))
    await stub.putState("validators", encode({ chainId, set }));
  const cursor = { ...position, trusted: trustedSince };
  await stub.putState("books", encode({ ...counters, cursor, accounts: accounts.length }));
  stub.setEvent(event, encode({ chainId, height, entries: counters.entries }));
}

type Accounts = Cursor["accounts"];

/** A range adds accounts at the end, and a restore takes them from there. */
async function writeBalances(stub: Stub, before: Accounts, after: Accounts, changes: Update["changes"]) {
  const opened = new Set(after.slice(before.length).map(accountNameOf));
  const undone = new Set(before.slice(after.length).map(accountNameOf));
  const write = (name: string, balance: bigint) => stub.putState(`account/${name}`, encode(Number(balance)));
  for (const name of opened) await write(name, changes.get(name) ?? 0n);
  for (const name of undone) await stub.deleteState(`account/${name}`);
  for (const [name, change] of changes)
    if (change !== 0n && !opened.has(name) && !undone.has(name))
      await write(name, BigInt((await readBalance(stub, name))!) + change);
}

async function writeNames(stub: Stub, countBefore: number, accounts: Accounts) {
  if (countBefore === accounts.length) return;
  const [kept, end] = [Math.min(countBefore, accounts.length), Math.max(countBefore, accounts.length)];
  for (let page = Math.floor(kept / accountsPerPage); page * accountsPerPage < end; page++) {
    const listed = accounts
      .slice(page * accountsPerPage, (page + 1) * accountsPerPage)
      .map((account): ListedAccount => [accountNameOf(account), account.openedAt]);
    await (listed.length > 0
      ? stub.putState(`accounts/${page}`, encode(listed))
      : stub.deleteState(`accounts/${page}`));
  }
}
