/** Executes the actions of links, and says which other actions a linked chain refuses. */

import { type ActionContext, type ActionResult, grant, refuse } from "../governance/action-result.ts";
import type { Accounts } from "../state/accounts/accounts.ts";
import type { ChainState, InstitutionState } from "../state/chain-state.ts";
import type { Action } from "../state/governance/action.ts";
import type { LinkAction, SetHome, SetLink } from "../state/governance/link-actions.ts";
import {
  firstHomeOf,
  homeOf,
  hubIdOf,
  isMoving,
  movesAfter,
  nameOf,
  recentHomeOf,
  withMoves,
} from "../state/links/homes.ts";
import { hubName } from "../state/links/peer.ts";
import {
  findLink,
  type Link,
  maxLinkedAccounts,
  maxLinkedInstitutions,
  maxLinkedParties,
  maxLinks,
  newLink,
  noLinks,
  openLinks,
  withLink,
} from "../state/links/state.ts";
import { findInstitution } from "../state/lookup.ts";
import { checkDirectory } from "./directory.ts";
import { checkMoveEnd } from "./move-end.ts";
import { takeMovedShares } from "./moved-shares.ts";
import { checkRecovered, chooseReport, lostMovesOf, type ReportedMove, recovered, recoveryWith } from "./recovery.ts";
import { isUnused, retireLink } from "./retirement.ts";
import { checkAdditions } from "./roster.ts";

export function applyLinkAction(state: ChainState, action: LinkAction, block: ActionContext): ActionResult {
  const { time } = block;
  if (action.kind === "retire-link") return retireLink(state, action, time);
  return action.kind === "set-link" ? setLink(state, action, block) : setHome(state, action, time);
}

/** An anchor from the future would be trusted for longer than the trusting period, ms. */
export const maxAnchorLeadMs = 300_000;

function setLink(
  state: ChainState,
  { name, peer: named, trusting, credit, assumeNothingLost }: SetLink,
  { time, isRestored }: ActionContext,
): ActionResult {
  const { links = noLinks } = state;
  if (links.shard && name !== links.shard) return refuse(`this shard has only the link ${links.shard}`);
  if (!named && !credit && !assumeNothingLost) return refuse("it needs peer, credit or assumeNothingLost");
  const known = findLink(links, name);
  const peer = named ?? (known?.retired ? undefined : known?.peer);
  if (!peer || (trusting && !known)) return refuse(`there is no open link ${name}`);
  if (peer.chainId === state.chainId) return refuse("a chain cannot be linked to itself");
  if (peer.time > time + maxAnchorLeadMs) return refuse("the anchor is dated in the future");
  const other = openLinks(links).find((link) => link.name !== name && link.peer.chainId === peer.chainId);
  if (other) return refuse(`that chain is linked as ${other.name}`);
  const old = known ?? newLink(name, peer);
  if (old.peer.chainId !== (trusting ?? peer.chainId))
    return refuse(`the link ${name} trusts chain ${old.peer.chainId}; only swarm link renew replaces a link's chain`);
  const isHub = !links.shard;
  // The restore may have lost this link, or its reopening.
  const mayHaveLost = isHub && isRestored && (!known || known.retired !== undefined);
  // A restored chain uses heights again, and keys that were trusted by mistake may have signed any height.
  const keepsKey = old.peer.members.some(({ blsKey }) => peer.members.some((member) => member.blsKey === blsKey));
  const isSameChain = old.peer.chainId === peer.chainId;
  const isKnown = isSameChain && keepsKey;
  const link: Link = {
    ...old,
    peer,
    retired: undefined,
    credit: { ...old.credit, ...credit },
    outbox: { ...old.outbox, to: peer.chainId },
    ...(!isKnown && { height: 0, departures: undefined }),
    // New keys alone are no restore, or a shard could take back all that it has paid by rotating them.
    ...(isHub && !isSameChain && { undoes: true }),
    ...(mayHaveLost && { unheard: true, lost: undefined }),
    ...(assumeNothingLost && { unheard: undefined, lost: undefined }),
    ...(isHub && assumeNothingLost ? recovered : (!isKnown || mayHaveLost) && recoveryWith(state)),
  };
  // The whole directory of another hub shows which moves it has lost.
  const next = withLink(isKnown ? links : { ...links, copy: undefined }, link);
  return next.all.length > maxLinks ? refuse(`a hub has at most ${maxLinks} links`) : grant({ ...state, links: next });
}

const isHome = ({ links }: ChainState, name: string) =>
  name === hubName || openLinks(links).some((link) => link.name === name);

function setHome(state: ChainState, { bics, home, moving }: SetHome, time: number): ActionResult {
  if (!isHome(state, home)) return refuse(`there is no link ${home}`);
  const institutions = [...state.institutions];
  for (const bic of bics) {
    const index = findInstitution(state, bic);
    const bank = institutions[index];
    if (!bank) return refuse(`${bic} is not on the chain`);
    const moved = moving ? beginMove(state, bank, index, home, time) : finishMove(state, bank, index, home, time);
    if (typeof moved === "string") return refuse(`${bic} ${moved}`);
    institutions[index] = { ...moved, moves: (moved.moves ?? 0) + 1 };
  }
  return grant(takeMovedShares(state, { ...state, institutions }));
}

function beginMove(state: ChainState, bank: InstitutionState, index: number, home: string, time: number) {
  const lost = lostMovesOf(state.links, index, bank);
  if (lost.length > 0) return repeatMove(state, bank, lost, home, time);
  const unsure = checkRecovered(state);
  if (unsure) return `cannot move, because ${unsure}`;
  const from = homeOf(bank);
  if (isMoving(bank)) return `is moving to ${from}: finish that move`;
  if (from === home) return `pays in ${home} already`;
  const recent = recentHomeOf(bank, state.duplicateWindow, time);
  if (recent) return `has left ${recent.name} too recently: it may move from ${new Date(recent.until).toISOString()}`;
  const movedBy = withMoves(bank.movedBy, [[hubIdOf(state), (bank.moves ?? 0) + 1]]);
  return { ...leave(bank, from, home, time), movedBy };
}

function leave(bank: InstitutionState, from: string, home: string, time: number): InstitutionState {
  const earlier = bank.formerHomes?.filter(({ name }) => name !== home && name !== from) ?? [];
  const formerHomes = [...earlier, { name: from, leftAt: time, height: 0 }];
  return { ...bank, home, firstHome: firstHomeOf(bank), formerHomes };
}

/** Takes the first step of a move that a restore has lost. Governors choose among the reports, because a shard may lie. */
function repeatMove(state: ChainState, bank: InstitutionState, lost: ReportedMove[], home: string, time: number) {
  const reports = lost.filter((each) => each.home === home && each.from !== home);
  if (reports.length === 0) return `has moved to ${lost[0]!.home}, as a shard reports: repeat that move first`;
  const move = chooseReport(state.links!, bank, reports);
  if (!move) {
    const { by, from } = reports[0]!;
    return `has left ${from}, as only ${by} reports: await the other shards, or give up one that lies with assumeNothingLost`;
  }
  if (!isHome(state, move.from)) return `has left ${move.from}, whose link has to be opened again`;
  const repeated = movesAfter(bank.movedBy, move.movedBy);
  if (!repeated) return `has made another move than ${move.by} reports: restore ${move.by} from before that`;
  // If several moves were lost, the hub's last home for the bank is a former one too.
  const before = homeOf(bank) === move.from ? bank : leave(bank, homeOf(bank), move.from, time);
  return { ...leave(before, move.from, home, time), moves: move.moves - 1, movedBy: withMoves(bank.movedBy, repeated) };
}

function finishMove(state: ChainState, bank: InstitutionState, index: number, home: string, time: number) {
  const { formerHomes = [] } = bank;
  const name = formerHomes.at(-1)?.name;
  if (!name || !isMoving(bank) || homeOf(bank) !== home) return `is not moving to ${home}`;
  const move = checkMoveEnd(state.links, bank, index);
  if (move.kind !== "departed") return move.reason;
  const { height, share: movedShare } = move.departure;
  return { ...bank, movedShare, formerHomes: formerHomes.with(-1, { name, leftAt: time, height }) };
}

/** What a shard copies from the hub, and the money that enters and leaves there. */
const actionsOfHub: ReadonlySet<Action["kind"]> = new Set([
  "add-institution",
  "set-lei",
  "set-second-reference",
  "rotate-institution",
  "delegate-institution",
  "grant-access",
  "revoke-access",
  "set-controls",
  "cancel-changes",
  "route-parties",
  "open-account",
  "fund",
  "withdraw",
  "relimit",
  "configure-account",
  "set-calendar",
  "set-duplicate-window",
  "set-governance",
  "set-home",
  "retire-link",
]);

/** Returns whether a shard has to take one of those actions itself. */
function isOwnException({ links }: ChainState, action: Action): boolean {
  // A checkpoint revives replaced governors, who alone could name the hub again. The hub's directory then prevails.
  if (action.kind === "set-governance") return links?.awaitsHub === true;
  if (action.kind !== "relimit") return false;
  // Only a bank's home counts its day's payments.
  const { kind, institution, currency, name, exemptToday, ...limits } = action;
  return Object.values(limits).every((limit) => limit === undefined);
}

/** Returns why links rule the action out; "" if they do not. It comes before the action changes an account. */
export function checkWithLinks(state: ChainState, action: Action): string {
  const added = action.kind === "admit-site" ? action.card.content.institutions : [];
  const bringsBanks = action.kind === "admit-site" && added.length + (action.accounts?.length ?? 0) > 0;
  if (state.links?.shard && (bringsBanks || actionsOfHub.has(action.kind)) && !isOwnException(state, action))
    return "banks, money and governors are governed at the hub; to stop a bank here, propose suspend-institution";
  for (const { home } of action.kind === "add-institution" ? [action.institution] : added)
    if (home && !isHome(state, home)) return `there is no link ${home}`;
  if (action.kind !== "withdraw" && action.kind !== "relimit") return "";
  if (action.kind === "withdraw" && state.links?.awaitsShards) return checkRecovered(state);
  const owner = state.institutions[findInstitution(state, action.institution)];
  // Its old home may still let it use the same debit cap.
  if (action.kind === "withdraw" && owner && isMoving(owner)) return `${owner.bic} is moving: finish that move first`;
  if (!owner || homeOf(owner) === nameOf(state)) return "";
  if (action.kind === "withdraw")
    return `${owner.bic} has its money in ${homeOf(owner)}: it has to pay an account whose home is the hub first`;
  return action.exemptToday ? `${owner.bic} pays in ${homeOf(owner)}: propose exemptToday there, and alone` : "";
}

/** Returns why the action would leave a funder outside the hub, where banks ask for funding; "" if it would not. */
export function checkFunderAtHub(state: ChainState, { count, columns }: Accounts, action: Action): string {
  const refusal = (bic: string | undefined) => (bic ? `${bic} cannot be a funder and pay outside the hub` : "");
  if (action.kind === "set-home" && action.home !== hubName) {
    const owners = [...columns.institution.subarray(0, count)].filter((_, account) => columns.funding[account] === 1);
    return refusal(action.bics.find((bic) => owners.includes(findInstitution(state, bic))));
  }
  const account =
    action.kind === "open-account" ? action.account : action.kind === "configure-account" ? action : undefined;
  const owner = account?.funding && state.institutions[findInstitution(state, account.institution)];
  return owner && homeOf(owner) !== hubName ? refusal(owner.bic) : "";
}

/**
 * Returns why a linked chain must not go from `state` to `next` by this action; "" if it may. The accounts that the
 * action opens are not in `accounts` yet. `time`: the block's, ms.
 */
export function checkLinkedResult(
  state: ChainState,
  next: ChainState,
  accounts: Accounts,
  action: Action,
  time: number,
): string {
  if (!next.links) return "";
  const opened =
    action.kind === "open-account" ? [action.account] : (action.kind === "admit-site" && action.accounts) || [];
  const excess = checkLinkedSize(next, accounts, opened.length);
  if (excess !== "" || next.links.shard) return excess;
  return (
    checkAdditions(state, next, accounts, opened) ||
    checkDirectory(state, next, opened) ||
    ("withSilentShards" in action && action.withSilentShards ? "" : checkShardsHear(state, next.governance.keys, time))
  );
}

/** A shard that has sent no packet for this long is out of reach, ms. A relayer carries one every 15 seconds. */
const silenceMs = 3_600_000;

/** Only a shard's own governors can renew or restore it, so their keys must outlive the news of their removal. */
function checkShardsHear({ links, governance, institutions }: ChainState, keys: readonly string[], time: number) {
  if (governance.keys.every((key) => keys.includes(key))) return "";
  const silent = openLinks(links).find((link) => time - link.time > silenceMs && !isUnused(link, institutions));
  return silent
    ? `${silent.name} is out of reach, and would need the removed keys; only withSilentShards overrides this`
    : "";
}

/** Returns the state in which a shard that has changed its own governors reads the hub's again, which then prevail. */
export function rereadGovernors(before: ChainState, state: ChainState): ChainState {
  const { links, governance } = state;
  const isChanged = governance.keys !== before.governance.keys || governance.threshold !== before.governance.threshold;
  return links?.shard && isChanged ? { ...state, links: { ...links, copy: undefined } } : state;
}

function checkLinkedSize({ institutions }: ChainState, accounts: Accounts, opened: number): string {
  if (institutions.length > maxLinkedInstitutions) return `a linked chain has at most ${maxLinkedInstitutions} banks`;
  if (accounts.count + opened > maxLinkedAccounts) return `a linked chain has at most ${maxLinkedAccounts} accounts`;
  const large = institutions.find(({ reachableParties = [] }) => reachableParties.length > maxLinkedParties);
  return large ? `on a linked chain, ${large.bic} reaches at most ${maxLinkedParties} parties` : "";
}
