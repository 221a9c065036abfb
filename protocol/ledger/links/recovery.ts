/**
 * What linked chains tell each other after a restore, before the restored one pays again. A shard reports the moves that
 * its hub lacks, and the hub answers once it has them all. Otherwise a bank could pay in two homes.
 */
import type { ChainState } from "../state/chain-state.ts";
import {
  firstHomeOf,
  type Home,
  homeOf,
  isMoving,
  type MovedBy,
  movesAfter,
  nameOf,
  paysOn,
} from "../state/links/homes.ts";
import type { Link, Links, LostMove, LostMoves, Outbox } from "../state/links/state.ts";

/** Returns the moves with the bank's newest one if a shard's row for it is ahead of the hub's, and otherwise without. */
export function noteMove(ahead: LostMoves | undefined, index: number, own: Home | undefined, theirs: Home = {}) {
  if (!own?.moves || own.moves <= (theirs.moves ?? 0)) {
    if (ahead?.[index] === undefined) return ahead;
    const { [index]: _, ...others } = ahead;
    return others;
  }
  const moves = isMoving(own) ? own.moves : own.moves - 1;
  const from = own.formerHomes!.at(-1)!.name;
  return { ...ahead, [index]: { moves, movedBy: own.movedBy!, home: homeOf(own), from } };
}

/** Returns the fields of a link that names another chain than before, which may have lost anything. */
export function recoveryWith({ institutions, links }: ChainState): Partial<Link> {
  // A restored hub may lack whole banks, so each move counts as lost until the hub's directory has it.
  const ahead = links?.shard
    ? institutions.reduce<LostMoves | undefined>((moves, bank, index) => noteMove(moves, index, bank), undefined)
    : undefined;
  return { recovering: true, ahead, charged: undefined };
}

/** The fields of a link for which the hub no longer waits. */
export const recovered: Partial<Link> = { recovering: undefined, ahead: undefined };

/**
 * At the hub: returns whether a link recovers from a restore of either end. A new one only awaits its first report, unless
 * the hub was restored and may have had it before.
 */
export const followsRestore = ({ awaitsShards }: Links, { recovering, unheard, time }: Link): boolean =>
  recovering === true && (awaitsShards === true || unheard === true || time > 0);

/** Returns the moves that a shard has reported, by the bank's index, and whose first step the hub has yet to repeat. */
export const listLostMoves = ({ ahead = {} }: Pick<Link, "ahead">, banks: readonly Home[]): [number, LostMove][] =>
  Object.entries(ahead).flatMap(([index, move]) => (move.moves > (banks[+index]?.moves ?? 0) ? [[+index, move]] : []));

/** `by`: the shard that reports it. */
export type ReportedMove = LostMove & { readonly by: string };

/** Returns the lost moves of one bank, the newest first. */
export const lostMovesOf = (links: Links | undefined, index: number, bank: Home): ReportedMove[] =>
  (links?.all ?? [])
    .flatMap(({ name, ahead }) => (ahead?.[index] ? { ...ahead[index], by: name } : []))
    .filter(({ moves }) => moves > (bank.moves ?? 0))
    .sort((a, b) => b.moves - a.moves);

/**
 * Returns which of the reports that name one new home the hub believes; undefined if none. Governors vouch for that home
 * alone, and a shard that passed for the old one could take the bank's money.
 */
export function chooseReport({ all }: Links, bank: Home, reports: readonly ReportedMove[]) {
  const next = (bank.moves ?? 0) + (isMoving(bank) ? 2 : 1);
  const credible =
    reports.find(({ by, home }) => by === home || by === homeOf(bank)) ??
    reports.find(({ moves, from }) => moves === next && from === homeOf(bank));
  if (credible) return credible;
  // If several moves were lost, only the shards between the two ends may know of them.
  const haveAllAnswered = all.every(({ recovering, ahead }) => !recovering || ahead);
  return haveAllAnswered && reports.every(({ from }) => from === reports[0]!.from) ? reports.at(-1) : undefined;
}

/**
 * Returns whether the hub has all of a shard's moves of a bank, or may still repeat them because the `awaited` hubs have
 * ordered them. Any other move is undone for good: the bank may have resent what it paid after it.
 */
const isKept = (atShard: MovedBy | undefined, atHub: MovedBy | undefined, awaited: readonly string[] = []): boolean =>
  movesAfter(atShard, atHub) !== undefined ||
  (movesAfter(atHub, atShard)?.every(([hub]) => awaited.includes(hub)) ?? false);

/** At the hub: returns the former hubs whose lost moves it may still repeat; undefined once it waits no more. */
export const awaitedHubs = ({ links }: Pick<ChainState, "links">) => links?.awaitsShards && links.formerHubs;

const disagreement = (shard: string, bic = "a bank") =>
  `${shard} and the hub disagree on the homes of ${bic}: restore ${shard} from before they differ`;

/** At the hub: returns why it cannot take a shard's report; "" if it can. */
export function checkReport({ links, institutions }: ChainState, link: Link, { ahead = {} }: Outbox): string {
  const awaited = link.recovering && awaitedHubs({ links });
  const undone = Object.entries(ahead).find(
    ([index, { movedBy }]) => !isKept(movedBy, institutions[+index]?.movedBy, awaited),
  );
  return undone ? disagreement(link.name, institutions[+undone[0]]?.bic) : "";
}

/**
 * At a shard: returns why it cannot take the hub's row of the bank with this index; "" if it can. Once it had taken that
 * row, it could report nothing. `awaited`: as in the row's page.
 */
export function checkMoves(state: ChainState, index: number, theirs: Home, awaited?: readonly string[]): string {
  const own = state.institutions[index];
  if (!own) return "";
  // A second restore can make the hub forget that it had gone on without a move, and had let the bank pay here.
  const news = paysOn(state, own) ? movesAfter(own.movedBy, theirs.movedBy) : undefined;
  const isRevived = news?.some(([hub]) => state.links?.formerHubs?.includes(hub));
  const agrees = firstHomeOf(own) === firstHomeOf(theirs) && !isRevived && isKept(own.movedBy, theirs.movedBy, awaited);
  return agrees ? "" : disagreement(nameOf(state), own.bic);
}

/** At the hub: ends the recovery of each link whose shard is known not to be ahead, and its own with the last. */
export function endRecoveries<State extends ChainState & { readonly links: Links }>(state: State): State {
  const { links, institutions } = state;
  // The hub may have repeated another move with the same number, which it has from another shard.
  const hasAll = (moves: LostMoves) =>
    Object.entries(moves).every(([index, { movedBy }]) => movesAfter(movedBy, institutions[+index]?.movedBy));
  const all = links.all.map((link) => (link.ahead && hasAll(link.ahead) ? { ...link, ...recovered } : link));
  const awaitsShards = all.some(({ recovering }) => recovering) ? links.awaitsShards : undefined;
  return { ...state, links: { ...links, all, awaitsShards } };
}

/** Returns what a sweep tells the other end about recovery. The same outbox has the debts that go with it. */
export const reportRecovery = ({ shard, awaitsShards, formerHubs }: Links, { recovering, ahead = {} }: Link) =>
  shard
    ? { ahead: recovering ? undefined : ahead }
    : { heard: recovering || awaitsShards ? undefined : (true as const), unsure: awaitsShards, formerHubs };

/** Returns why a restored hub cannot yet tell where banks pay; "" if it can. */
export function checkRecovered({ links }: Pick<ChainState, "links">): string {
  if (!links?.awaitsShards) return "";
  const names = links.all.flatMap(({ name, recovering }) => (recovering ? name : [])).join(", ");
  return `the restored hub waits for ${names}: renew the links, and repeat the moves that it has lost`;
}
