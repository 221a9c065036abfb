/** What gateways, governors and the checker read from the states of linked chains. */

import { lostMovesOf } from "../../../protocol/ledger/links/recovery.ts";
import type { Accounts } from "../../../protocol/ledger/state/accounts/accounts.ts";
import type { ChainState } from "../../../protocol/ledger/state/chain-state.ts";
import {
  type Home,
  homeOf,
  isMoving,
  nameOf,
  paysOn,
  recentHomeOf,
} from "../../../protocol/ledger/state/links/homes.ts";
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import { waitsForHub } from "../../../protocol/ledger/state/links/timing.ts";
import type { Holding } from "./books.ts";

/** The honest shards. */
export const shardNames = ["p", "q"];
export const chainNames = [hubName, ...shardNames];

export type StateOf = (chain: string) => ChainState;

/** `time`: the chain's newest block's, ms. */
export const holdingsOn = (state: ChainState, { count, columns }: Accounts, time: number): Holding[] =>
  Array.from({ length: count }, (_, account) => ({
    chain: nameOf(state),
    account,
    balance: columns.balance[account]!,
    cap: columns.debitCap[account]!,
    pays: paysOn(state, state.institutions[columns.institution[account]!]!) && !waitsForHub(state.links, time),
  }));

/** The hub may be late or restored, so a gateway lets a bank's home add to what the hub says. */
export function placeOf(stateOf: StateOf, bank: number): Home {
  let place: Home = stateOf(hubName).institutions[bank] ?? {};
  for (;;) {
    const theirs = stateOf(homeOf(place)).institutions[bank];
    if ((theirs?.moves ?? 0) <= (place.moves ?? 0)) return place;
    place = theirs!;
  }
}

/**
 * Returns the chain to which a gateway sends a payment; undefined while the bank moves, or if its home or its recent
 * former home has settled it. `settledOn`: the chains that have. `time`: ms since the Unix epoch.
 */
export function route(stateOf: StateOf, bank: number, settledOn: readonly string[], time: number): string | undefined {
  const place = placeOf(stateOf, bank);
  const home = homeOf(place);
  const former = recentHomeOf(place, stateOf(home).duplicateWindow, time)?.name;
  return isMoving(place) || settledOn.some((chain) => chain === home || chain === former) ? undefined : home;
}

/** Returns the fields of the `set-home` that is due: it repeats a move that a restored hub has lost, or ends a move. */
export function dueStep(
  { institutions, links }: ChainState,
  bank: number,
): { home: string; moving?: true } | undefined {
  const row = institutions[bank]!;
  const [lost] = lostMovesOf(links, bank, row);
  if (lost) return { home: lost.home, moving: true };
  return isMoving(row) ? { home: homeOf(row) } : undefined;
}

/** Returns whether the bank is moving, or a shard knows of a later move than the hub. */
export function hasOpenMove(stateOf: StateOf, bank: number): boolean {
  const row = stateOf(hubName).institutions[bank]!;
  return isMoving(row) || shardNames.some((name) => (stateOf(name).institutions[bank]?.moves ?? 0) > (row.moves ?? 0));
}

/** Returns the accounts for which a shard reports a debt that the hub has not booked. */
export const listDisputed = ({ links }: ChainState): number[] =>
  links?.all.flatMap(({ name, disputed = {} }) =>
    shardNames.includes(name) ? Object.keys(disputed).map(Number) : [],
  ) ?? [];
