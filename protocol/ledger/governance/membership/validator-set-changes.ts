/** Changes the validator set: at most F power moves, required regions keep their power, no key is used twice. */
import { type Header, type Member, power } from "../../../consensus/types.ts";
import { computeThresholds, isRotatable } from "../../../consensus/voting-power.ts";
import {
  type ChainState,
  type Learner,
  type LedgerSet,
  memberOf,
  type ProvesPossession,
  possessionHolds,
  sitesBySeat,
  type ValidatorSet,
} from "../../state/chain-state.ts";
import type { Action, ActionOf, Authority } from "../../state/governance/action.ts";
import { applySeatChanges, seatDocuments } from "../../state/governance/seat-changes.ts";
import { maxLearners, maxLearnersOfSeat, maxMembers } from "../../state/membership/seat-limits.ts";
import { powerIn, siteOfSeat } from "../../state/membership/site.ts";
import { type ActionResult, grant, refuse } from "../action-result.ts";
import { canReadersFollow, withFollowablePower } from "./large-changes.ts";
import { checkLiveQuorum, liveKeysOf } from "./live-quorum.ts";

/**
 * Returns the power that changes hands between two sets: the larger of power gained and power lost. Power belongs to a
 * key, not to a seat.
 */
export function movedPower(from: readonly Member[], to: readonly Member[]): number {
  const gained = (a: readonly Member[], b: readonly Member[]) => {
    const had = new Map(a.map((member) => [member.blsKey, member.power]));
    return b.reduce((sum, member) => sum + Math.max(0, member.power - (had.get(member.blsKey) ?? 0)), 0);
  };
  return Math.max(gained(from, to), gained(to, from));
}

/** Adds, changes and removes seats. Members that stay keep their proofs of possession. */
export function setMembers(
  state: ChainState,
  action: Omit<Extract<Action, { kind: "set-members" }>, "kind">,
  before: ValidatorSet,
  possesses: ProvesPossession,
): ActionResult {
  const { set } = state;
  const known = new Map(set.members.map((member, i) => [member.blsKey, { member, proof: set.possession[i] ?? "" }]));
  const seats = applySeatChanges(seatDocuments(set), action);
  if (typeof seats === "string") return refuse(seats);
  const members = seats.map(memberOf);
  if (powerIn(members) === 0) return refuse("no seat with power would be left");
  if (members.length > maxMembers) return refuse(`a chain has at most ${maxMembers} seats`);
  const stray = action.members.find(({ site }) => site && !state.governance.sites?.some(({ name }) => name === site));
  if (stray) return refuse(`no site ${stray.site}`);
  const repeered = members.find(
    ({ blsKey, peerKey }) => known.has(blsKey) && known.get(blsKey)?.member.peerKey !== peerKey,
  );
  if (repeered) return refuse(`${repeered.id}: a key pair changes as a whole`);
  const unique = [members.map((m) => m.id), members.map((m) => m.blsKey), members.map((m) => m.peerKey)];
  if (unique.some((names) => new Set(names).size !== names.length)) return refuse("two members share a name or a key");
  const fresh = seats.filter((member) => !known.has(member.blsKey));
  for (const member of fresh) {
    if (set.usedKeys.includes(member.blsKey) || set.usedKeys.includes(member.peerKey))
      return refuse(`${member.id}: a key is never used again`);
    if (!possessionHolds(member, member.proofOfPossession, possesses))
      return refuse(`${member.id}: the proof of possession is not the key's`);
  }
  const unknownZone = members.flatMap((member) => member.zones).find((zone) => !state.zones.includes(zone));
  if (unknownZone !== undefined) return refuse(`the chain has no zone ${unknownZone}`);
  const next = {
    ...set,
    members,
    possession: seats.map((member) => known.get(member.blsKey)?.proof ?? member.proofOfPossession),
    requiredRegions: action.requiredRegions ?? set.requiredRegions,
    ...(action.roles !== undefined && { roles: action.roles ?? undefined }),
    siteOf: sitesBySeat(seats),
    usedKeys: [...set.usedKeys, ...fresh.flatMap((member) => [member.blsKey, member.peerKey])],
    // New keys end a conviction. One of several sites may not ask for that (`sites/limits.ts`).
    offenders: set.offenders.filter((id) => !fresh.some((member) => member.id === id)),
  };
  return changeSet(state, before, next, action.withoutLiveQuorum);
}

/**
 * Gives a seat new keys. Returning to the recorded predecessor's keys is a permitted rollback. If the governance set asks
 * and keeps no former holder, it revokes all former keys: the seat neither answers for them nor may return to them.
 */
export function rotateSeat(
  state: ChainState,
  action: Extract<Action, { kind: "rotate-seat" }>,
  before: ValidatorSet,
  possesses: ProvesPossession,
  authority: Authority,
): ActionResult {
  const { set } = state;
  const index = set.members.findIndex((member) => member.id === action.seat);
  const seat = set.members[index];
  if (!seat) return refuse(`no seat ${action.seat}`);
  if (seat.blsKey !== action.currentKey) return refuse(`${action.seat} has another key now`);
  const predecessor = set.predecessors[action.seat];
  const returns = predecessor?.blsKey === action.blsKey && predecessor.peerKey === action.peerKey;
  const reused = set.usedKeys.includes(action.blsKey) || set.usedKeys.includes(action.peerKey);
  if (reused && !returns) return refuse("a key is never used again");
  const rotated = { ...seat, blsKey: action.blsKey, peerKey: action.peerKey };
  if (!possessionHolds(rotated, action.proofOfPossession, possesses))
    return refuse("the proof of possession is not the key's");
  const kept: readonly Learner[] =
    action.keepAs === undefined ? [] : [{ id: action.keepAs, peerKey: seat.peerKey, seat: action.seat }];
  const learners = [...set.learners.filter(({ peerKey }) => peerKey !== action.peerKey), ...kept];
  const fault = checkLearners(set.members.with(index, rotated), learners, kept);
  if (fault !== "") return refuse(fault);
  const { [action.seat]: _, ...others } = set.predecessors;
  const isRevocation = authority === "governance" && action.keepAs === undefined;
  const former = { [action.seat]: { blsKey: seat.blsKey, peerKey: seat.peerKey } };
  const next = {
    ...set,
    learners,
    members: set.members.with(index, rotated),
    possession: set.possession.with(index, action.proofOfPossession),
    usedKeys: reused ? set.usedKeys : [...set.usedKeys, action.blsKey, action.peerKey],
    predecessors: isRevocation ? others : { ...others, ...former },
  };
  // The limit of F must not keep a stolen key in the set.
  if (isRevocation && !isRotatable(before.members, set.faultModel))
    return grant(withSet(state, { ...next, members: withFollowablePower(before, next.members, index) }));
  return changeSet(state, before, next);
}

/** Admits learners for seats and dismisses others. All changes are granted or none. */
export function changeLearners(state: ChainState, { admit, dismiss }: ActionOf<"change-learners">): ActionResult {
  return setLearners(state, {
    learners: admit.map(({ learner: id, peerKey, seat }) => ({ id, peerKey, seat })),
    remove: dismiss.map(({ learner: id, seat }) => ({ id, seat })),
  });
}

function withSite({ governance, set }: ChainState, learner: Learner): Learner {
  return { ...learner, site: learner.seat && siteOfSeat(governance.sites, set, learner.seat)?.name };
}

export function setLearners(state: ChainState, action: Omit<ActionOf<"set-learners">, "kind">): ActionResult {
  const { set } = state;
  const known = new Set(set.learners.map(learnerName));
  const missing = action.remove.find((each) => !known.has(learnerName(each)));
  if (missing) return refuse(`${missing.seat ?? "the chain"} has no learner ${missing.id}`);
  const removed = new Set(action.remove.map(learnerName));
  const admitted = action.learners.map(({ peerProof: _, ...learner }) => withSite(state, learner));
  const learners = [...set.learners.filter((each) => !removed.has(learnerName(each))), ...admitted];
  if (learners.filter(({ seat }) => seat === undefined).length > maxLearners)
    return refuse(`a chain has at most ${maxLearners} learners without a seat`);
  const fault = checkLearners(set.members, learners, admitted);
  return fault === "" ? grant({ ...state, set: { ...set, learners } }) : refuse(fault);
}

/**
 * Returns why the set cannot have these learners, of which `admitted` are new; "" if it can. Names and room are each
 * seat's own, so that no owner can take what another's next learner needs.
 */
function checkLearners(members: readonly Member[], learners: readonly Learner[], admitted: readonly Learner[]): string {
  for (const { id, peerKey, seat, site } of admitted) {
    if (seat !== undefined && site === undefined && !hasSeat(members, seat)) return `${id}: no seat ${seat}`;
    const siblings = learners.filter((other) => other.seat === seat);
    if (seat !== undefined && siblings.length > maxLearnersOfSeat)
      return `${seat} would have more than ${maxLearnersOfSeat} learners`;
    if (members.some((member) => member.id === id || member.peerKey === peerKey)) return sharedReason;
  }
  const names = [learners.map(learnerName), learners.map(({ peerKey }) => peerKey)];
  return names.some((each) => new Set(each).size !== each.length) ? sharedReason : "";
}

const learnerName = ({ seat = "", id }: Pick<Learner, "seat" | "id">) => `${seat} ${id}`;

const sharedReason = "two of the swarm share a name or a key";

const hasSeat = (members: readonly Member[], seat: string): boolean => members.some(({ id }) => id === seat);

/**
 * Returns the next epoch's set, in which proven offenders have no power. An offender keeps its power for another epoch
 * if one change would move more than F, or if the rest would have no live quorum or could not lose a seat: three of
 * four have F = 0. `before`: the set of the ending epoch.
 * An offender keeps its seat, and only `set-members` ends the conviction.
 */
export function slashOffenders(set: LedgerSet, before: ValidatorSet, closing: Pick<Header, "silent"> = {}): LedgerSet {
  let { members } = set;
  const waiting: string[] = [];
  const { fault } = computeThresholds(before.members, before.faultModel);
  for (const offender of set.offenders) {
    const without = members.map((member) => (member.id === offender ? { ...member, power: power(0) } : member));
    const isLive = checkLiveQuorum(before, { ...set, members: without }, liveKeysOf(before.members, closing)) === "";
    const isNeeded = !isLive || !isRotatable(without, set.faultModel);
    if (isNeeded || movedPower(before.members, without) > Math.max(fault, movedPower(before.members, members)))
      waiting.push(offender);
    else members = without;
  }
  return { ...set, members, offenders: waiting.filter((id) => members.some((member) => member.id === id)) };
}

/** Maximum former keys that a set remembers, the newest ones: 42 KB in each proof that leads to the set. */
const maxFormerKeys = 256;

/**
 * Prunes predecessors of removed seats, and the oldest keys that no seat holds, is accountable for or may roll back to.
 * Without a bound a seat's owner could rotate keys until the set fits no message. Only a seat's owner or governance can
 * reuse a pruned key, and they could as well choose a new one.
 */
export function pruneFormerKeys(set: LedgerSet): LedgerSet {
  const { members, liabilities = [], usedKeys } = set;
  const predecessors = Object.fromEntries(
    Object.entries(set.predecessors).filter(([seat]) => members.some(({ id }) => id === seat)),
  );
  const counting = new Set(
    [...members, ...liabilities, ...Object.values(predecessors)].flatMap(({ blsKey, peerKey }) => [blsKey, peerKey]),
  );
  const forgotten = new Set(usedKeys.filter((key) => !counting.has(key)).slice(0, -maxFormerKeys));
  return { ...set, predecessors, usedKeys: usedKeys.filter((key) => !forgotten.has(key)) };
}

/** Returns the power given back to seats that lost it for equivocation. It does not count as moved. */
function restoredPower(from: readonly Member[], to: readonly Member[]): number {
  const lost = new Set(from.filter((member) => member.power === 0).map(({ id }) => id));
  return to.reduce((sum, member) => (lost.has(member.id) ? sum + member.power : sum), 0);
}

/** Checks the rules for every new set, whatever action asked for it. `before`: the set of the current epoch. */
function changeSet(state: ChainState, before: ValidatorSet, set: LedgerSet, withoutLiveQuorum = false): ActionResult {
  const { members, faultModel, requiredRegions } = set;
  const was = computeThresholds(before.members, faultModel);
  const will = computeThresholds(members, faultModel);
  // A set that cannot spare a seat, as after an expulsion, may grow by what the next set can spare. Its own F may be 0.
  const fault = isRotatable(before.members, faultModel) ? Math.min(was.fault, will.fault) : will.fault;
  const restored = restoredPower(before.members, members);
  const moved = movedPower(before.members, members) - restored;
  // To a reader that knows only the old set, restored power is new. The next quorum must contain more than F of the old
  // set's power.
  if (restored >= will.quorum - was.fault) return refuse(`the change would restore ${restored} power at once`);
  // Where the next F is 0 too, a set can only grow by seats that its next quorum needs.
  const mayExceed = withoutLiveQuorum && !isRotatable(before.members, faultModel) && canReadersFollow(before, members);
  if (moved > fault && !mayExceed)
    return refuse(`the change would move ${moved} voting power, more than the ${fault} that the chain can lose`);
  if (isRotatable(before.members, faultModel) && !isRotatable(members, faultModel))
    return refuse(
      "a member would hold more voting power than the chain can lose: no member could be replaced any more",
    );
  for (const [region, minPower] of Object.entries(requiredRegions)) {
    const held = powerIn(members, region);
    // A region that slashing left short must not block other regions' changes.
    const isWorse = held < powerIn(state.set.members, region) || minPower !== state.set.requiredRegions[region];
    if (held < minPower && isWorse)
      return refuse(`region ${region} would hold ${held} power, settlement requires ${minPower}`);
  }
  return grant(withSet(state, set));
}

/** Returns the state with this set, and with the coverage and the learners that follow from it. */
export function withSet(state: ChainState, set: LedgerSet): ChainState {
  const { members, requiredRegions } = set;
  const { modeSeq, degraded } = state.coverage;
  const still = degraded.filter((region) => requiredRegions[region] !== undefined);
  const coverage = still.length === degraded.length ? state.coverage : { modeSeq: modeSeq + 1, degraded: still };
  // A learner that became a member, or whose seat is gone, is no longer a learner.
  const isGone = (seat = "") => hasSeat(state.set.members, seat) && !hasSeat(members, seat);
  const seated = new Set(members.map(({ peerKey }) => peerKey));
  const learners = set.learners
    .filter(({ peerKey, seat }) => !seated.has(peerKey) && !isGone(seat))
    .map((learner) => withSite({ ...state, set }, learner));
  return { ...state, coverage, set: { ...set, learners } };
}
