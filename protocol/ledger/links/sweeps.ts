/** Moves money between accounts and the running totals of links. Amounts are minor units. */
import { type Accounts, maxBalance } from "../state/accounts/accounts.ts";
import { currencyByNumber } from "../state/accounts/currencies.ts";
import { homeOf, nameOf } from "../state/links/homes.ts";
import type { Link, Links, Outbox } from "../state/links/state.ts";
import { decodeTotals, encodeTotals, unwrapTotal } from "../state/links/totals.ts";
import type { Sweep } from "../trees/chain-receipts.ts";
import type { LinkedState } from "./adoption.ts";

/** Books one block's sweeps against the outside, like funding. */
export class SweepBook {
  readonly issued: Record<string, number>;
  private readonly accounts: Accounts;
  private readonly nets = new Map<number, number>();

  constructor({ issued }: LinkedState, accounts: Accounts) {
    this.issued = { ...issued };
    this.accounts = accounts;
  }

  /** Credits an account, or debits it if the amount is negative. */
  book(account: number, currency: string, amount: number): void {
    this.accounts.columns.balance[account]! += amount;
    this.accounts.touch(account);
    this.issued[currency] = (this.issued[currency] ?? 0) + amount;
    this.nets.set(account, (this.nets.get(account) ?? 0) + amount);
  }

  /** Returns the most that the account and its currency can still hold. */
  roomOf(account: number, currency: string): number {
    return maxBalance - Math.max(0, this.accounts.columns.balance[account]!, this.issued[currency] ?? 0);
  }

  /** Returns the receipts, ascending. Money that only passed through an account has none. */
  get sweeps(): Sweep[] {
    return [...this.nets].filter(([, amount]) => amount !== 0).sort(([a], [b]) => a - b);
  }
}

const currencyAt = ({ columns }: Accounts, account: number) => currencyByNumber(columns.currency[account]!)!.code;

/**
 * Credits the amounts by which the peer's totals exceed what this chain has credited. A total below that is a restored
 * peer's, whose next sweeps make up the difference first. `isCapped`: the peer takes out no more than it was given.
 */
export function credit(book: SweepBook, accounts: Accounts, link: Link, outbox: Outbox, isCapped: boolean): Link {
  const count = outbox.accounts?.count ?? accounts.count;
  const totals = decodeTotals(outbox.totals);
  const received = decodeTotals(link.received, accounts.count);
  const given = { ...link.given };
  let withheld: true | undefined;
  for (let account = 0; account < Math.min(count, totals.length); account++) {
    if (totals[account] === received[account]) continue;
    const due = Number(unwrapTotal(totals[account]! - received[account]!));
    const currency = currencyAt(accounts, account);
    const allowed = isCapped ? (given[currency] ?? 0) + (link.credit[currency] ?? 0) : due;
    const amount = Math.min(due, allowed, book.roomOf(account, currency));
    if (amount < due) withheld = true;
    if (amount <= 0) continue;
    book.book(account, currency, amount);
    received[account]! += BigInt(amount);
    if (isCapped) given[currency] = (given[currency] ?? 0) - amount;
  }
  return { ...link, received: encodeTotals(received), given, withheld };
}

/**
 * Takes back, as far as it is free, what a shard has credited beyond a restored hub's totals to banks that have left.
 * No later sweep would make up that difference, and the hub sends the same money to their new homes.
 */
export function takeBack(book: SweepBook, accounts: Accounts, state: LinkedState, link: Link, outbox: Outbox): Link {
  const { institution, balance, held } = accounts.columns;
  const totals = decodeTotals(outbox.totals, accounts.count);
  const received = decodeTotals(link.received, accounts.count);
  for (let account = 0; account < accounts.count; account++) {
    if (totals[account] === received[account]) continue;
    if (homeOf(state.institutions[institution[account]!]!) === nameOf(state)) continue;
    const excess = Number(unwrapTotal(received[account]! - totals[account]!));
    const amount = Math.min(excess, balance[account]! - held[account]!);
    if (amount <= 0) continue;
    book.book(account, currencyAt(accounts, account), -amount);
    received[account]! -= BigInt(amount);
  }
  return { ...link, received: encodeTotals(received) };
}

/** Sweeps the free money of banks that pay elsewhere towards their homes: from a shard always through the hub. */
export function sweep(book: SweepBook, accounts: Accounts, state: LinkedState): Link[] {
  const { institution, balance, held } = accounts.columns;
  const { shard, all } = state.links;
  const byLink = new Map(all.map(({ name }) => [name, [] as number[]]));
  for (let account = 0; account < accounts.count; account++) {
    const home = homeOf(state.institutions[institution[account]!]!);
    if (home !== nameOf(state) && balance[account]! > held[account]!) byLink.get(shard ?? home)?.push(account);
  }
  return all.map((link) => {
    const funded = byLink.get(link.name)!;
    if (funded.length === 0) return link;
    const totals = decodeTotals(link.outbox.totals, accounts.count);
    const given = { ...link.given };
    for (const account of funded) {
      const currency = currencyAt(accounts, account);
      const amount = balance[account]! - held[account]!;
      book.book(account, currency, -amount);
      totals[account]! += BigInt(amount);
      if (!shard) given[currency] = Math.min(maxBalance, (given[currency] ?? 0) + amount);
    }
    return { ...link, given, outbox: { ...link.outbox, totals: encodeTotals(totals) } };
  });
}

/** Returns the banks that would get a debit cap twice by moving: an overdraft stays here, and the new home grants the cap. */
export function findDebtors({ caps }: Links, accounts: Accounts): Set<number> {
  const { institution, balance, debitCap } = accounts.columns;
  const debtors = new Set<number>();
  for (let account = 0; account < accounts.count; account++)
    if (balance[account]! < 0 && (caps?.[account] ?? debitCap[account]!) > 0) debtors.add(institution[account]!);
  return debtors;
}

/** Raises a link's credit to its banks' debit caps. It never falls by itself: an overdraft outlasts a move or a lower cap. */
export function coverDebitCaps({ links, institutions }: LinkedState, accounts: Accounts): Link[] {
  const { institution, debitCap } = accounts.columns;
  const caps = new Map(links.all.map(({ name }) => [name, {} as Record<string, number>]));
  for (let account = 0; account < accounts.count; account++) {
    const sums = debitCap[account]! > 0 && caps.get(homeOf(institutions[institution[account]!]!));
    const currency = currencyAt(accounts, account);
    if (sums) sums[currency] = Math.min(maxBalance, (sums[currency] ?? 0) + debitCap[account]!);
  }
  return links.all.map((link) => {
    const raised = Object.entries(caps.get(link.name)!).filter(([currency, sum]) => sum > (link.credit[currency] ?? 0));
    return raised.length > 0 ? { ...link, credit: { ...link.credit, ...Object.fromEntries(raised) } } : link;
  });
}
