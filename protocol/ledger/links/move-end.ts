/** When the hub takes the second step of a move. `swarm link move` asks the same question before it proposes that step. */
import { type Home, homeOf } from "../state/links/homes.ts";
import { hubName } from "../state/links/peer.ts";
import { type Departures, findLink, type Links } from "../state/links/state.ts";
import { checkRecovered, followsRestore } from "./recovery.ts";

/** `reason` continues a sentence that begins with the bank's BIC. */
type MoveEnd =
  | { readonly kind: "departed"; readonly departure: Departures[string] }
  | { readonly kind: "not-departed" | "recovering" | "disputed"; readonly reason: string };

/** Returns the departure of a moving bank, which has this index, or why its move cannot end yet. `links`: the hub's. */
export function checkMoveEnd(links: Links | undefined, bank: Home, index: number): MoveEnd {
  const home = homeOf(bank);
  const formerHomes = (bank.formerHomes ?? []).map(({ name }) => name);
  const from = formerHomes.at(-1) ?? hubName;
  const departure = (from === hubName ? links : findLink(links, from))?.departures?.[index];
  if (!links || !departure || departure.moves !== bank.moves)
    return { kind: "not-departed", reason: `may still pay in ${from}, which has not confirmed the move` };
  // The bank must start with all its debts. A silent shard may know one, and none crosses a link that recovers.
  const unsure = checkRecovered({ links });
  if (unsure) return { kind: "recovering", reason: `cannot start in ${home}, because ${unsure}` };
  const target = findLink(links, home);
  if (target && followsRestore(links, target))
    return { kind: "recovering", reason: `cannot start in ${home}, whose link still recovers from a restore` };
  const isDisputedIn = (name: string) => Object.values(findLink(links, name)?.disputed ?? {}).includes(index);
  const unpaid = [...formerHomes, home].find(isDisputedIn);
  if (!unpaid) return { kind: "departed", departure };
  const remedy = "fund it, or raise that cap until the move has ended";
  return { kind: "disputed", reason: `owes more in ${unpaid} than its debit cap allowed: ${remedy}` };
}
