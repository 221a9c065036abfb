/** Takes a shard out of its hub's family. The hub decides by its own books, so the shard may be gone already. */
import { type ActionResult, grant, refuse } from "../governance/action-result.ts";
import type { ChainState } from "../state/chain-state.ts";
import type { RetireLink } from "../state/governance/link-actions.ts";
import { type Home, homeOf, isMoving, recentHomeOf } from "../state/links/homes.ts";
import { findLink, type Link, type Links, withLink } from "../state/links/state.ts";
import { decodeTotals } from "../state/links/totals.ts";
import { recovered } from "./recovery.ts";

/** Returns whether no money has crossed the link, and no bank has had its home there. Any chain may then take it over. */
export const isUnused = ({ name, received, outbox }: Link, banks: readonly Home[]): boolean =>
  [received, outbox.totals].every((totals) => decodeTotals(totals).every((total) => total === 0n)) &&
  banks.every((bank) => homeOf(bank) !== name && !bank.formerHomes?.some((home) => home.name === name));

/** Returns whether a restored hub has yet to hear from the link's shard, or to repeat what that shard has reported. */
export const awaitsWord = (links: Links | undefined, { unheard, lost, recovering, ahead = {} }: Link): boolean =>
  Boolean(unheard || lost || (recovering && links?.awaitsShards) || Object.keys(ahead).length > 0);

/** `time`: the block's, ms. */
export function retireLink(state: ChainState, { name, assumeNothingLost }: RetireLink, time: number): ActionResult {
  const { links, institutions } = state;
  const link = findLink(links, name);
  if (!links || !link || link.retired) return refuse(`there is no link ${name}`);
  if (awaitsWord(links, link) && !assumeNothingLost)
    return refuse(`the hub was restored, and ${name} may have what it has lost; only assumeNothingLost overrides this`);
  const obstacle = checkBanksLeft(state, name, time) || checkMoneyLeft(link);
  if (obstacle !== "") return refuse(obstacle);
  if (isUnused(link, institutions)) {
    const all = links.all.filter((each) => each !== link);
    return grant({ ...state, links: all.length > 0 ? { ...links, all } : undefined });
  }
  const departures = institutions.flatMap(({ formerHomes = [] }) => formerHomes.filter((home) => home.name === name));
  const paidUntil = departures.reduce((latest, { leftAt }) => Math.max(latest, leftAt), 0);
  const retired = { ...link, ...recovered, retired: { paidUntil }, unheard: undefined, lost: undefined };
  return grant({ ...state, links: withLink(links, retired) });
}

function checkBanksLeft({ institutions, duplicateWindow }: ChainState, name: string, time: number): string {
  const resident = institutions.find(
    (bank) => homeOf(bank) === name || (isMoving(bank) && bank.formerHomes?.at(-1)?.name === name),
  );
  if (resident) return `${resident.bic} has not left ${name}`;
  const recent = institutions.map((bank) => recentHomeOf(bank, duplicateWindow, time));
  const until = recent.reduce((latest, home) => (home?.name === name ? Math.max(latest, home.until) : latest), 0);
  return until > 0 ? `${name} still knows duplicates: it may retire from ${new Date(until).toISOString()}` : "";
}

/**
 * Returns why the shard is not square with its hub; "" if it is. Payments keep the sum of a shard's balances, so that sum
 * is what the hub has given and not got back.
 */
export function checkMoneyLeft({ name, given, withheld, disputed = {} }: Link): string {
  if (withheld) return `the hub withholds money that ${name} has sent`;
  if (Object.keys(disputed).length > 0) return `the hub disputes a debt that ${name} reports`;
  const [currency, amount = 0] = Object.entries(given).find(([, sum]) => sum !== 0) ?? [];
  if (amount === 0) return "";
  return `${name} ${amount > 0 ? "still has" : "owes"} ${Math.abs(amount)} minor units of ${currency}`;
}

/**
 * Returns what the payments in retired shards have made of each account, in minor units modulo 2^64. With the other
 * chains' balances without their sweeps, it adds up to the bank's money.
 */
export function carriedFromRetired(links: Links | undefined, accounts: number): BigInt64Array {
  const carried = new BigInt64Array(accounts);
  for (const { retired, received, outbox } of links?.all ?? []) {
    if (!retired) continue;
    const [back, sent] = [decodeTotals(received, accounts), decodeTotals(outbox.totals, accounts)];
    for (let account = 0; account < accounts; account++) carried[account]! += back[account]! - sent[account]!;
  }
  return carried;
}
