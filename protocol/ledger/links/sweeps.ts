/** Moves money and debts between accounts and the running totals of links. Amounts are minor units. */
import { type Accounts, maxBalance } from "../state/accounts/accounts.ts";
import { currencyByNumber } from "../state/accounts/currencies.ts";
import { homeOf, isLeaving, isMoving, nameOf, paysOn } from "../state/links/homes.ts";
import type { Link, Outbox } from "../state/links/state.ts";
import { decodeTotals, encodeTotals, unwrapTotal } from "../state/links/totals.ts";
import type { Sweep } from "../trees/chain-receipts.ts";
import type { LinkedState } from "./adoption.ts";
import { followsRestore } from "./recovery.ts";

/** Books one block's sweeps against the outside, like funding. */
export class SweepBook {
  readonly issued: Record<string, number>;
  readonly accounts: Accounts;
  private readonly nets = new Map<number, number>();

  constructor({ issued }: LinkedState, accounts: Accounts) {
    this.issued = { ...issued };
    this.accounts = accounts;
  }

  currencyOf = (account: number): string => currencyByNumber(this.accounts.columns.currency[account]!)!.code;

  /** Returns the balance without held money. */
  freeOf = (account: number): number => this.accounts.columns.balance[account]! - this.accounts.columns.held[account]!;

  /** Credits an account, or debits it if the amount is negative, as far as it and its currency have room. Returns that. */
  book(account: number, wanted: number): number {
    const { balance } = this.accounts.columns;
    const currency = this.currencyOf(account);
    const issued = this.issued[currency] ?? 0;
    const sign = Math.sign(wanted);
    const amount = sign * Math.min(sign * wanted, maxBalance - Math.max(0, sign * balance[account]!, sign * issued));
    if (amount === 0) return 0;
    balance[account]! += amount;
    this.accounts.touch(account);
    this.issued[currency] = issued + amount;
    this.nets.set(account, (this.nets.get(account) ?? 0) + amount);
    return amount;
  }

  /** Returns the receipts, ascending. Money that only passed through an account has none. */
  get sweeps(): Sweep[] {
    return [...this.nets].filter(([, amount]) => amount !== 0).sort(([a], [b]) => a - b);
  }
}

/** Returns a sum of amounts that the state can hold. */
const bounded = (sum: number) => Math.max(-maxBalance, Math.min(maxBalance, sum));

/** Returns the accounts whose total differs from what this chain has booked, each with the difference. */
function listDue(outbox: Outbox, received: BigInt64Array): Sweep[] {
  // A shard speaks only for the accounts that it has in common with the hub. A restore may have lost the others.
  const totals = decodeTotals(outbox.totals, received.length).fill(0n, outbox.accounts?.count ?? Infinity);
  const due: Sweep[] = [];
  for (let account = 0; account < received.length; account++)
    if (totals[account] !== received[account])
      due.push([account, Number(unwrapTotal(totals[account]! - received[account]!))]);
  return due;
}

/** Books the hub's totals at a shard, whether they rose or fell. `before`: the shard's state without this packet. */
export function followHub(book: SweepBook, before: LinkedState, state: LinkedState, outbox: Outbox): Link {
  const link = state.links.all[0]!;
  const received = decodeTotals(link.received, book.accounts.count);
  let withheld: true | undefined;
  for (const [account, due] of listDue(outbox, received)) {
    const bank = book.accounts.columns.institution[account]!;
    const paysIn = (chain: LinkedState) => bank < chain.institutions.length && paysOn(chain, chain.institutions[bank]!);
    // Without the whole directory, an index may name another account than the hub means.
    if (due > 0 && link.recovering) continue;
    // A restored hub's rise may be a debt that it has lost, and will get again once it has the bank's move.
    const hubMayLackMove = outbox.unsure || link.ahead?.[bank] !== undefined;
    if (due > 0 && hubMayLackMove && homeOf(state.institutions[bank]!) === link.name) continue;
    // Its fall may be money that it will get again. But a bank must not start in its new home without its debt.
    if (due < 0 && outbox.unsure && paysIn(before) && paysIn(state)) continue;
    const amount = book.book(account, due);
    received[account]! += BigInt(amount);
    if (amount !== due) withheld = true;
  }
  return { ...link, received: encodeTotals(received), withheld };
}

/**
 * Books a shard's totals at the hub, as far as governance has allowed: the shard may be lying. `link`: as it was before
 * this packet.
 */
export function followShard(book: SweepBook, state: LinkedState, link: Link, outbox: Outbox): Link {
  const { institution, debitCap } = book.accounts.columns;
  const received = decodeTotals(link.received, book.accounts.count);
  const given = { ...link.given };
  let withheld: true | undefined;
  function take(account: number, due: number, allowed: number): number {
    const amount = book.book(account, Math.sign(due) * Math.min(Math.abs(due), Math.max(0, allowed)));
    received[account]! += BigInt(amount);
    given[book.currencyOf(account)] = bounded((given[book.currencyOf(account)] ?? 0) - amount);
    if (amount !== due) withheld = true;
    return Math.abs(amount);
  }
  const dues = listDue(outbox, received);
  const mayCharge = (account: number) =>
    link.recovering || link.disputed?.[account] !== undefined || isLeaving(bankOf(account), link.name);
  const bankOf = (account: number) => state.institutions[institution[account]!]!;
  const charged = Object.fromEntries(Object.entries(link.charged ?? {}).filter(([account]) => mayCharge(+account)));
  const disputed: Record<string, number> = {};
  // Falls come first, because what they return to the shard may cover its rises.
  for (const [account, due] of dues.filter(([, amount]) => amount < 0)) {
    const bank = bankOf(account);
    // The first packet of a restored chain takes back what its lost blocks had sent.
    const undone = link.undoes ? everSent(received[account]!) : 0;
    // The shard could have had this money anyway, because the bank is its own until the move ends. The balance
    // includes the charges so far, which count against the overdraft instead.
    const repaid = isLeaving(bank, link.name) ? Math.max(0, book.freeOf(account) + (charged[account] ?? 0)) : 0;
    // A bank that has moved twice may have come back, and a restore may have lost the time that it was away.
    const wasAway = homeOf(bank) === link.name && (bank.moves ?? 0) > 2;
    const hasLeft = mayCharge(account) && (wasAway || bank.formerHomes?.some(({ name }) => name === link.name));
    const deepest = Math.max(debitCap[account]!, link.caps?.[account] ?? 0) + (link.debts?.[account] ?? 0);
    const overdraft = hasLeft ? Math.max(0, deepest - (charged[account] ?? 0)) : 0;
    const taken = take(account, due, undone + repaid + overdraft);
    if (taken > undone + repaid) charged[account] = bounded((charged[account] ?? 0) + taken - undone - repaid);
    if (taken < -due && mayCharge(account)) disputed[account] = institution[account]!;
  }
  const credit = { ...link.credit };
  // A debt that the hub has sent there is one bank's, and must not hold up the money of the shard's other banks.
  for (const [account, debt] of Object.entries(link.debts ?? {}))
    credit[book.currencyOf(+account)] = (credit[book.currencyOf(+account)] ?? 0) + debt;
  for (const [account, due] of dues.filter(([, amount]) => amount > 0)) {
    const currency = book.currencyOf(account);
    take(account, due, (given[currency] ?? 0) + (credit[currency] ?? 0));
  }
  const bounds = { given, charged: unlessEmpty(charged), disputed: unlessEmpty(disputed), undoes: undefined };
  return { ...link, ...bounds, received: encodeTotals(received), withheld };
}

/** A total that is slightly below zero has carried debts. One that is far below has wrapped around. */
const everSent = (total: bigint): number => (total < -maxBalance ? maxBalance : Math.max(0, Number(total)));

const unlessEmpty = <T extends object>(record: T) => (Object.keys(record).length > 0 ? record : undefined);

/** Returns whether the account of a bank that pays elsewhere keeps its free money, or its debt, for now. */
function isHeldBack({ links, institutions }: LinkedState, account: number, index: number, isDebt: boolean): boolean {
  // A shard with an old directory may take an arriving bank for a stranger, and the hub would refuse its debt.
  if (links.shard) return isDebt && links.all[0]!.recovering === true;
  const bank = institutions[index]!;
  if (!isMoving(bank)) return false;
  // A moving bank's debt stays at the hub, where money that comes later repays it.
  if (isDebt) return true;
  // Its money stays until the old home has reported what it owes there, and that is booked. It goes on before the move
  // ends, so that a hub which is restored to then has given the new home what the bank has spent there.
  const old = links.all.find(({ name }) => isLeaving(bank, name));
  return old !== undefined && (old.departures?.[index]?.moves !== bank.moves || old.disputed?.[account] !== undefined);
}

/**
 * Sweeps the free money, overdrafts and debts of banks that pay elsewhere towards their homes: from a shard always through
 * the hub.
 */
export function sweep(book: SweepBook, state: LinkedState): Link[] {
  const { count, columns } = book.accounts;
  const { shard, all } = state.links;
  // Until a link has recovered, its ends may disagree on a bank's home, and what crossed it could go astray.
  const usable = all.filter((link) => shard || !followsRestore(state.links, link));
  const byLink = new Map(usable.map(({ name }) => [name, [] as number[]]));
  for (let account = 0; account < count; account++) {
    const index = columns.institution[account]!;
    const bank = state.institutions[index]!;
    const free = book.freeOf(account);
    if (free === 0 || homeOf(bank) === nameOf(state)) continue;
    if (!isHeldBack(state, account, index, free < 0)) byLink.get(shard ?? homeOf(bank))?.push(account);
  }
  return all.map((link) => {
    const swept = byLink.get(link.name);
    if (!swept?.length) return link;
    const totals = decodeTotals(link.outbox.totals, count);
    const [given, debts] = [{ ...link.given }, { ...link.debts }];
    for (const account of swept) {
      const amount = -book.book(account, -book.freeOf(account));
      totals[account]! += BigInt(amount);
      if (shard) continue;
      given[book.currencyOf(account)] = bounded((given[book.currencyOf(account)] ?? 0) + amount);
      const debt = bounded((debts[account] ?? 0) - amount);
      if (debt > 0) debts[account] = debt;
      else delete debts[account];
    }
    return { ...link, given, debts: unlessEmpty(debts), outbox: { ...link.outbox, totals: encodeTotals(totals) } };
  });
}

/**
 * Raises a link's credit and caps to its banks' debit caps. They never fall by themselves, because an overdraft outlasts a
 * lower cap.
 */
export function coverDebitCaps({ links, institutions }: LinkedState, accounts: Accounts): Link[] {
  const { institution, debitCap, currency: number } = accounts.columns;
  const capped = Array.from({ length: accounts.count }, (_, account) => account).filter((at) => debitCap[at]! > 0);
  const byHome = Map.groupBy(capped, (account) => homeOf(institutions[institution[account]!]!));
  return links.all.map((link) => {
    const sums: Record<string, number> = {};
    const caps: Record<string, number> = {};
    for (const account of byHome.get(link.name) ?? []) {
      const currency = currencyByNumber(number[account]!)!.code;
      sums[currency] = bounded((sums[currency] ?? 0) + debitCap[account]!);
      caps[account] = debitCap[account]!;
    }
    const raised = { credit: raise(link.credit, sums)!, caps: raise(link.caps, caps) };
    return raised.credit === link.credit && raised.caps === link.caps ? link : { ...link, ...raised };
  });
}

/** Returns the same object if no amount is higher. */
function raise(amounts: Record<string, number> | undefined, least: Record<string, number>) {
  const higher = Object.entries(least).filter(([key, amount]) => amount > (amounts?.[key] ?? 0));
  return higher.length > 0 ? { ...amounts, ...Object.fromEntries(higher) } : amounts;
}
