/** What gateways, governors and the checker read from the states of linked chains. */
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
import type { Holding } from "./books.ts";

/** The honest shards. */
export const shardNames = ["p", "q"];
export const chainNames = [hubName, ...shardNames];

export type StateOf = (chain: string) => ChainState;

export const holdingsOn = (state: ChainState, { count, columns }: Accounts): Holding[] =>
  Array.from({ length: count }, (_, account) => ({
    chain: nameOf(state),
    account,
    balance: columns.balance[account]!,
    cap: columns.debitCap[account]!,
    pays: paysOn(state, state.institutions[columns.institution[account]!]!),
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

/** Returns the fields of the `set-home` that is due: it ends a move, or repeats one that a restored hub has lost. */
export function dueStep(stateOf: StateOf, bank: number): { home: string; moving?: true } | undefined {
  const atHub = stateOf(hubName).institutions[bank]!;
  if (isMoving(atHub)) return { home: homeOf(atHub) };
  const rows = shardNames.flatMap((name) => stateOf(name).institutions[bank] ?? []);
  const [newest] = rows.sort((a, b) => (b.moves ?? 0) - (a.moves ?? 0));
  return (newest?.moves ?? 0) > (atHub.moves ?? 0) ? { home: homeOf(newest!), moving: true } : undefined;
}
