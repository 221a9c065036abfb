/**
 * The roster is which bank and which account each index stands for. Totals and payments name them by index alone, so
 * linked chains must agree on it. A restored hub has lost the end of it, and its shards tell it what that was.
 */
import type { Accounts } from "../state/accounts/accounts.ts";
import type { ChainState, InstitutionState } from "../state/chain-state.ts";
import { firstHomeOf } from "../state/links/homes.ts";
import {
  encodeJson,
  type Link,
  type Lost,
  maxLostRows,
  type Outbox,
  openLinks,
  type RosterSize,
} from "../state/links/state.ts";
import type { LinkedState } from "./adoption.ts";
import { type AccountRow, accountRowOf, hashOf, ownerOf } from "./directory.ts";

type Report = Required<Pick<Outbox, "accounts" | "banks" | "lost">>;

const tables = ["banks", "accounts"] as const;

const differing = (table: keyof RosterSize) => `the shard has other ${table} than the hub`;

/** Hashes of the roster's beginnings. They are kept, because rows are only added and never change their meaning. */
export class Roster {
  private readonly accounts: Accounts;
  private readonly hashes = new Map<string, string>();

  constructor(accounts: Accounts) {
    this.accounts = accounts;
  }

  size = ({ institutions }: ChainState): RosterSize => ({ banks: institutions.length, accounts: this.accounts.count });

  /** Returns what a shard says of its roster: the hashes of the part that its hub has too, and the rows after that. */
  report(state: LinkedState): Report {
    const own = this.size(state);
    const { banks, accounts } = state.links.shared ?? own;
    const lostAccounts = Math.min(own.accounts - accounts, maxLostRows);
    const lost = {
      size: own,
      first: { banks, accounts },
      banks: state.institutions.slice(banks, banks + maxLostRows).map(lostBank),
      accounts: Array.from({ length: lostAccounts }, (_, i) => this.nameAt(state, "accounts", accounts + i)),
    };
    return {
      banks: { count: banks, owners: this.hash(state, "banks", banks) },
      accounts: { count: accounts, owners: this.hash(state, "accounts", accounts) },
      lost: state.links.shared && lost,
    };
  }

  /** Returns why the hub cannot read the indexes in a shard's outbox; "" if it can. */
  check(state: ChainState, link: Link, outbox: Outbox): string {
    for (const table of tables) {
      const { count = 0, owners = this.hash(state, table, 0) } = outbox[table] ?? {};
      if (count > this.size(state)[table])
        return `the shard has ${table} that the hub has lost, and has to take a packet of the hub first`;
      if (owners !== this.hash(state, table, count)) return differing(table);
    }
    return outbox.lost ? this.checkLost(state, link, outbox.lost) : "";
  }

  /**
   * The hub must have each row that a shard reports as lost, or still wait for it. Otherwise a bank that has paid in that
   * shard can have another home, and resend there.
   */
  private checkLost(state: ChainState, link: Link, lost: Lost): string {
    for (const table of tables) {
      const count = this.size(state)[table];
      const end = awaitsRows(link) ? Math.min(count, lost.size[table]) : lost.size[table];
      for (let index = lost.first[table]; index < end; index++) {
        const hasRow = index < count;
        const fault =
          table === "banks"
            ? checkBank(lost, index, state.institutions[index])
            : checkAccount(lost, index, hasRow ? accountRowOf(state, this.accounts, index) : undefined);
        if (fault) return hasRow && fault !== notListed ? differing(table) : `${link.name} ${fault}`;
      }
    }
    return "";
  }

  /** Returns the part of a shard's roster that a hub of this size has too; undefined if that is all of it. */
  sharedWith(state: ChainState, hub: RosterSize | undefined): RosterSize | undefined {
    const own = this.size(state);
    if (!hub || (hub.banks >= own.banks && hub.accounts >= own.accounts)) return undefined;
    return { banks: Math.min(hub.banks, own.banks), accounts: Math.min(hub.accounts, own.accounts) };
  }

  private nameAt(state: ChainState, table: keyof RosterSize, index: number): string {
    return table === "banks" ? state.institutions[index]!.bic : ownerOf(accountRowOf(state, this.accounts, index));
  }

  private hash(state: ChainState, table: keyof RosterSize, count: number): string {
    return this.hashes.getOrInsertComputed(`${table} ${count}`, () =>
      hashOf(encodeJson(Array.from({ length: count }, (_, index) => this.nameAt(state, table, index)))),
    );
  }
}

/** The hub has to add a bank in its first home, and repeat its moves. */
const lostBank = (bank: InstitutionState): Lost["banks"][number] => ({ bic: bank.bic, home: firstHomeOf(bank) });

/** By the link's name, the packets that this block has taken. They reach the state only at its end. */
export type Served = ReadonlyMap<string, { readonly outbox: Outbox }>;

/** Returns why the hub cannot take a shard's lost banks beside those that it has from another; "" if it can. */
export function checkRivals({ links }: ChainState, { name, lost }: Outbox, served: Served): string {
  if (!lost) return "";
  function reportOf(link: Link): Lost | undefined {
    const packet = served.get(link.name);
    return packet ? hear(link, packet.outbox).lost : link.lost;
  }
  const rival = openLinks(links).find((other) => other.name !== name && contradicts(lost, reportOf(other)));
  return rival ? `${name} and ${rival.name} disagree on the lost banks: restore the one that was given up` : "";
}

/** Two reports differ if a former hub has gone on without one shard, and has then added a bank in another home. */
function contradicts({ first, banks }: Lost, other: Lost | undefined): boolean {
  if (!other) return false;
  return banks.some(({ bic, home }, i) => {
    const theirs = other.banks[first.banks + i - other.first.banks];
    return theirs !== undefined && (theirs.bic !== bic || theirs.home !== home);
  });
}

/** Only after a restore is a shard believed about lost rows, or it could keep new banks out. */
const awaitsRows = ({ unheard, lost }: Link): boolean => Boolean(unheard || lost);

/** Returns the hub's link after a packet. */
export const hear = (link: Link, { lost }: Outbox): Link =>
  awaitsRows(link) ? { ...link, unheard: undefined, lost } : link;

/**
 * Returns why a hub may not add rows to its roster; "" if it may. `next`: its state with the new banks. `opened`: the
 * new accounts, which `accounts` does not have yet.
 */
export function checkAdditions(
  state: ChainState,
  next: ChainState,
  accounts: Accounts,
  opened: readonly AccountRow[],
): string {
  const { length } = state.institutions;
  if (state.links?.shard || (next.institutions.length === length && opened.length === 0)) return "";
  for (const { name, unheard, lost } of openLinks(state.links)) {
    if (unheard) return `the hub was restored, and ${name} has not said yet which banks and accounts it has lost`;
    if (!lost) continue;
    const faults = [
      ...next.institutions.slice(length).map((bank, i) => checkBank(lost, length + i, bank)),
      ...opened.map((account, i) => checkAccount(lost, accounts.count + i, account)),
    ];
    const fault = faults.find((each) => each !== "");
    if (fault) return `${name} ${fault}`;
  }
  return "";
}

const notListed = "has more that the hub has lost, and names it in its next packet";

function checkBank({ size, first, banks }: Lost, index: number, bank: InstitutionState | undefined): string {
  if (index >= size.banks) return "";
  const due = banks[index - first.banks];
  if (!due) return notListed;
  const { bic, home } = due;
  return bic === bank?.bic && home === firstHomeOf(bank)
    ? ""
    : `has a bank that the hub has lost: add ${bic} in ${home} first`;
}

function checkAccount({ size, first, accounts }: Lost, index: number, account: AccountRow | undefined): string {
  if (index >= size.accounts) return "";
  const due = accounts[index - first.accounts];
  if (due === undefined) return notListed;
  return account && due === ownerOf(account) ? "" : `has an account that the hub has lost: open ${due.trim()} first`;
}
