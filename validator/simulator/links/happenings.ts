/** Names what has really happened among linked chains, so that a search can count the worlds that had it. */
import { homeOf } from "../../../protocol/ledger/state/links/homes.ts";
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import { readBooks } from "../checkers/links.ts";
import { banks, isTradeAccount, ownerOf } from "../parties.ts";
import type { Network } from "./network.ts";

/** The chains must be at rest. */
export function listHappenings({ world, stateOf }: Network): string[] {
  const { here } = world.scenario.links!;
  const { institutions } = stateOf(hubName);
  const { entries } = readBooks(world.history());
  const transfers = entries.filter((entry) => entry.kind === "transfer");
  const resends = [...Map.groupBy(transfers, ({ transfer }) => transfer.id).values()].filter(
    (copies) => copies.length > 1,
  );
  const restored = entries.filter((entry) => entry.kind === "restore").map(({ chain }) => chain);
  const holdings = world.recorder.facts.flatMap((fact) => (fact.kind === "holdings" ? fact.holdings : []));
  const hasMoved = banks.some((bank) => institutions[bank]!.moves);
  const facts = {
    "a move": hasMoved,
    "an overdraft": holdings.some(({ account, balance, pays }) => pays && balance < 0 && isTradeAccount(account)),
    "a debt beyond a cap": holdings.some(({ balance, cap, pays }) => pays && balance < -cap),
    "a restore of the hub": restored.includes(hubName),
    "a restore of a shard": restored.some((chain) => chain !== hubName),
    "a restore of the validators": restored.includes(here),
    "a resend": resends.length > 0,
    "a resend across a link": resends
      .flat()
      .some(({ chain, transfer }) => homeOf(institutions[ownerOf(transfer.creditor!)]!) !== chain),
    "a resend from a new home": resends.some((copies) => copies[0]!.chain !== copies.at(-1)!.chain),
    "a move, a restore and a resend": hasMoved && resends.length > 0,
  };
  return Object.entries(facts).flatMap(([what, isSo]) => (isSo ? what : []));
}
