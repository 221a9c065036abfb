/**
 * Derives facts from the snapshot: identities with their objects, seats with their holders, and losses with their
 * timeouts.
 */

import { type Chain, convictedIn, freshReports, hasEquivocated, isNodeReachable, readChain } from "./chain-state.ts";
import type { Desired } from "./desired-state.ts";
import type { PublicKeys } from "./governance-transaction-types.ts";
import type {
  LossReason,
  PlannerState,
  Pod,
  Report,
  SeatMemory,
  SetMember,
  Snapshot,
  Volume,
} from "./observed-state-types.ts";
import { type Layout, type SeatPlan, solveLayout } from "./placement.ts";
import { blueName, greenName, isBlue, isGreen, isSuccessor } from "./rollout-state.ts";
import { grantedState, isGoverned, type Standing, standingOf } from "./sites.ts";
import { needsOtherVolume } from "./storage/misplaced-volumes.ts";
import { judgeWrappingKey, type KeyFinding } from "./wrapping-key.ts";

export interface Identity {
  readonly name: string;
  readonly seat: string;
  readonly generation: number;
  readonly volume: Volume | undefined;
  readonly pod: Pod | undefined;
  /** Report of its pod, not older than `maxReportAgeMs`. */
  readonly report: Report | undefined;
  /** Keys recorded on the volume; before there is one, those that its pod reports. */
  readonly keys: PublicKeys | undefined;
  readonly loss: Loss | undefined;
  /** Whether a current or pending set names its key. */
  readonly inSet: boolean;
  /**
   * Whether a set names it, a still executable transaction may do so, or the disruption lock is held for it. No object
   * of a named identity is deleted.
   */
  readonly named: boolean;
}

export interface Loss {
  readonly reason: LossReason;
  /** ms since the Unix epoch. */
  readonly since: number;
  /** Whether the identity is given up; from then on a new generation may take its seat. */
  readonly due: boolean;
}

export interface Seat {
  readonly id: string;
  /** Undefined when the spec does not ask for this seat. */
  readonly plan: SeatPlan | undefined;
  /** Undefined when the seat is not in the current set. */
  readonly member: SetMember | undefined;
  /** The identity whose key the current set names; undefined when none of its objects is left. */
  readonly holder: Identity | undefined;
  readonly memory: SeatMemory | undefined;
  /** Sorted by generation, ascending. */
  readonly identities: readonly Identity[];
  /** The identity that is to take the seat, unless it is lost itself. */
  readonly candidate: Identity | undefined;
  /** Whether the spec asks for the seat and its holder is lost for good. */
  readonly orphaned: boolean;
  /** Whether the seat needs a new identity. */
  readonly needsIdentity: boolean;
}

export interface Facts {
  readonly spec: Desired;
  readonly standing: Standing;
  /** The spec, as far as the chain grants it. */
  readonly desired: Desired;
  readonly snapshot: Snapshot;
  readonly now: number;
  readonly memory: PlannerState;
  readonly layout: Layout;
  readonly chain: Chain | undefined;
  readonly identities: readonly Identity[];
  readonly seats: readonly Seat[];
  readonly wrappingKey: KeyFinding | undefined;
}

export const emptyMemory: PlannerState = { seats: [], lost: [], epoch: 0, refused: undefined };

export function deriveFacts(spec: Desired, snapshot: Snapshot, now: number): Facts {
  const memory = snapshot.memory ?? emptyMemory;
  const chain = readChain(spec, snapshot, now);
  const desired = grantedState(spec, chain);
  const standing = standingOf(spec, chain, snapshot, now);
  const layout = solveLayout(
    desired,
    snapshot.nodes,
    chain?.current.members.filter(({ managed }) => !managed),
  );
  const collected = collectIdentities(desired, snapshot, memory, chain, now);
  const identities = withAbandonedGreens(collected, memory, chain, now);
  const plans = layout.kind === "placed" ? layout.seats : [];
  const members = [chain?.current, chain?.pending].flatMap(
    (set) => set?.members.filter(({ managed }) => managed) ?? [],
  );
  const ids = new Set([...plans, ...members].map(({ id }) => id).concat(identities.map(({ seat }) => seat)));
  const seats = [...ids].toSorted(byName).map((id) => describeSeat(id, plans, chain, identities, memory));
  return {
    spec,
    standing,
    desired,
    snapshot,
    now,
    memory,
    layout,
    chain,
    identities,
    seats: limitToOneReplacement(seats),
    wrappingKey: judgeWrappingKey({ snapshot, identities }),
  };
}

/** Residency zones that regions of the spec name, and that the running chain never gets. */
export function unknownZones({ desired, snapshot, chain }: Facts): readonly string[] {
  if (isGoverned(desired, chain)) return [];
  const { zones } = snapshot.genesis ?? {};
  const named = new Set(desired.regions.flatMap((region) => region.zones));
  return zones === undefined ? [] : [...named].filter((zone) => !zones.includes(zone));
}

export const byName = (a: string, b: string) => (a < b ? -1 : a > b ? 1 : 0);

function collectIdentities(
  desired: Desired,
  snapshot: Snapshot,
  memory: PlannerState,
  chain: Chain | undefined,
  now: number,
): readonly Identity[] {
  const labels = new Map([...snapshot.pods, ...snapshot.volumes].map((object) => [object.name, object]));
  const fresh = freshReports(snapshot, now);
  const recorded = new Map(snapshot.volumes.flatMap(({ keys, name }) => (keys ? [[keys.blsKey, name] as const] : [])));
  const held = new Set([
    ...(snapshot.lock?.identities ?? []),
    ...(memory.refused?.epoch === chain?.epoch ? (memory.refused?.identities ?? []) : []),
  ]);
  return [...labels.values()]
    .map(({ name, seat, generation }): Identity => {
      const volume = snapshot.volumes.find((each) => each.name === name);
      const pod = snapshot.pods.find((each) => each.name === name);
      const report = pod && fresh.find((each) => each.podUid === pod.uid);
      const keys = volume ? volume.keys : keysOf(report);
      const inSet = keys !== undefined && chain?.named.has(keys.blsKey) === true;
      // Any other identity may wait for a node without limit: another one would wait as well.
      const isAwaited = inSet || isBlue(memory, { seat, generation });
      const isMisplaced = volume !== undefined && needsOtherVolume(desired, memory, chain, volume);
      const reason =
        lossOf(volume, pod, report, snapshot, recorded) ??
        (isAwaited && pod?.state === "unscheduled" ? "unscheduled" : undefined) ??
        lastingLoss(name, report, inSet, memory) ??
        (report?.storageCorrupt ? "corrupt" : undefined) ??
        (desired.replaced.includes(name) || isMisplaced ? "replaced" : undefined);
      const member = chain?.current.members.find(({ blsKey }) => blsKey === keys?.blsKey);
      const votes = member !== undefined && chain?.voting.get(member.id) === "yes";
      return {
        name,
        seat,
        generation,
        volume,
        pod,
        report,
        keys,
        loss: reason && trackLoss(name, reason, votes, desired, memory, now, snapshot, pod),
        inSet,
        named: inSet || held.has(name),
      };
    })
    .toSorted((a, b) => byName(a.seat, b.seat) || a.generation - b.generation);
}

/** Whether the chain has convicted the seat of equivocation. */
export const isConvicted = ({ member }: Seat): boolean => member !== undefined && hasEquivocated(member);

/** Whether an identity with this loss serves until its successor has the seat. */
export const servesUntilReplaced = (loss: Loss | undefined): boolean =>
  loss?.reason === "replaced" || loss?.reason === "corrupt";

/** Whether the identity is not waited for any more. */
export const isGivenUp = ({ loss }: Identity): boolean => loss?.due === true && !servesUntilReplaced(loss);

/**
 * Marks greens of a rollout that goes back as lost: those whose blue is gone or barred, so that a new identity takes
 * the seat, and those without a seat, which never get one. A convicted green waits for a person instead.
 */
function withAbandonedGreens(
  identities: readonly Identity[],
  memory: PlannerState,
  chain: Chain | undefined,
  now: number,
): readonly Identity[] {
  const { rollout, lost } = memory;
  if (rollout?.stage !== "RollingBack") return identities;
  const there = new Set(identities.filter((each) => !isGivenUp(each)).map(({ name }) => name));
  const convicted = chain ? convictedIn(chain).map(({ id }) => id) : [];
  const alone = rollout.seats.filter((pair) => pair.blueIneligible || !there.has(blueName(pair)));
  const abandoned = new Set(alone.filter(({ seat }) => !convicted.includes(seat)).map(greenName));
  return identities.map((each) => {
    const isNew = isGreen(memory, each) || isSuccessor(memory, each);
    if (!isNew || each.loss?.reason === "volume-gone") return each;
    // An operator that has just started knows only old sets, and would record a loss that the next snapshot disproves.
    const without = chain?.trusted === true && !each.inSet && "rolled-back";
    const reason = without || (!each.loss && abandoned.has(each.name) && "replaced");
    const since = lost.find(({ identity }) => identity === each.name)?.since ?? now;
    return reason ? { ...each, loss: { reason, since, due: true } } : each;
  });
}

/** Whether the identity is to run: a set names it, it is on its way into one, or it belongs to a rollout under way. */
export function isKept({ seats, memory }: Facts, identity: Identity): boolean {
  const warm = isGreen(memory, identity) || isBlue(memory, identity);
  return identity.named || warm || seats.some(({ candidate }) => candidate?.name === identity.name);
}

export const keysOf = (report: Report | undefined): PublicKeys | undefined =>
  report?.keys.kind === "verified" ? report.keys.value : undefined;

function lossOf(
  volume: Volume | undefined,
  pod: Pod | undefined,
  report: Report | undefined,
  snapshot: Snapshot,
  recorded: ReadonlyMap<string, string>,
): LossReason | undefined {
  // A volume that is being deleted goes with its pod, and the identity with it.
  if (!volume || volume.state === "lost" || volume.deleting) return "volume-gone";
  const reported = keysOf(report);
  const holder = reported && (recorded.get(reported.blsKey) ?? volume.name);
  if (reported && (holder !== volume.name || (volume.keys && volume.keys.blsKey !== reported.blsKey)))
    return "keys-differ";
  if (report?.role === "retired") return "retired";
  if (report?.role === "quarantined") return "quarantined";
  return pod?.state === "running" && !isNodeReachable(pod, snapshot) ? "node-unreachable" : undefined;
}

/** Loss that was reported before the pod ended and stays valid, unless a new report contradicts it. */
function lastingLoss(
  name: string,
  report: Report | undefined,
  inSet: boolean,
  { lost }: PlannerState,
): LossReason | undefined {
  const reason = lost.find(({ identity }) => identity === name)?.reason;
  const lasts =
    reason === "retired" ||
    reason === "keys-differ" ||
    reason === "corrupt" ||
    (reason === "quarantined" && !report) ||
    // A transaction that was already on its way seated the identity after all.
    (reason === "rolled-back" && !inSet);
  return lasts ? reason : undefined;
}

const transientLosses: readonly LossReason[] = ["node-unreachable", "unscheduled", "quarantined"];

/** Starts or continues the countdown of a loss that may be temporary; any other loss is due at once. */
function trackLoss(
  name: string,
  reason: LossReason,
  votes: boolean,
  { identityTimeout, replaced }: Desired,
  memory: PlannerState,
  now: number,
  { nodes }: Snapshot,
  pod: Pod | undefined,
): Loss | undefined {
  // The countdown continues when the reason changes.
  const remembered = memory.lost.find((each) => each.identity === name);
  if (!transientLosses.includes(reason)) return { reason, since: remembered?.since ?? now, due: true };
  // The operator cannot reach the node, but peers hear the identity vote: it is not lost. A person may still want
  // another in its place.
  if (reason === "node-unreachable" && votes)
    return replaced.includes(name) ? { reason: "replaced", since: remembered?.since ?? now, due: true } : undefined;
  const since = remembered?.since ?? nodes?.find((node) => node.name === pod?.node)?.unreachableSince ?? now;
  // A user who marks it for replacement knows that it will not come back.
  const due = replaced.includes(name) || (remembered !== undefined && now - since >= identityTimeout);
  return { reason, since, due };
}

function describeSeat(
  id: string,
  plans: readonly SeatPlan[],
  chain: Chain | undefined,
  all: readonly Identity[],
  memory: PlannerState,
): Seat {
  const identities = all.filter(({ seat }) => seat === id);
  const plan = plans.find((each) => each.id === id);
  const member = chain?.current.members.find((each) => each.id === id && each.managed);
  const next = chain?.pending ?? chain?.current;
  const nextKey = next?.members.find((each) => each.id === id)?.blsKey;
  const holder = identities.find(({ keys }) => keys !== undefined && keys.blsKey === member?.blsKey);
  const settled = identities.find(({ keys }) => keys !== undefined && keys.blsKey === nextKey);
  const orphaned = plan !== undefined && nextKey !== undefined && (settled === undefined || settled.loss?.due === true);
  const needsIdentity = plan !== undefined && (nextKey === undefined || orphaned);
  // Identities of a rollout take a seat only through the rollout.
  const latest = identities.findLast((each) => !isGreen(memory, each) && !isBlue(memory, each));
  const good = latest !== undefined && latest !== holder && latest !== settled && latest.loss?.due !== true;
  const remembered = memory.seats.find(({ seat }) => seat === id);
  // The chain refuses keys that have left the set, so a seat that was removed returns with a new identity.
  const isOutOfSet = chain?.state === "current" && nextKey === undefined;
  const barredGeneration = isOutOfSet ? (remembered?.seatedGeneration ?? 0) : 0;
  return {
    id,
    plan,
    member,
    holder,
    memory: remembered,
    identities,
    candidate: needsIdentity && good && latest.generation > barredGeneration ? latest : undefined,
    orphaned,
    needsIdentity,
  };
}

/**
 * Replaces lost identities one at a time: first the one that has a successor already, else the first by name.
 * Identities that still vote and are marked for replacement come last, because their power may not be affordable before
 * the others are back. Convicted seats follow `equivocator-key-replacement.ts`.
 */
function limitToOneReplacement(seats: readonly Seat[]): readonly Seat[] {
  const orphans = seats.filter((seat) => seat.orphaned && !isConvicted(seat));
  const lost = orphans.filter(({ holder }) => !servesUntilReplaced(holder?.loss));
  const open = lost.length > 0 ? lost : orphans;
  const first = open.find(({ candidate }) => candidate) ?? open[0];
  return seats.map((seat) =>
    orphans.includes(seat) && seat !== first && !seat.candidate ? { ...seat, needsIdentity: false } : seat,
  );
}

/**
 * Whether the kubelet calls the pod unready, the validator does not say that it votes, and no peers show that it does.
 * Its repair then needs no reports.
 */
export const isBroken = ({ pod, report }: Identity, isLive: boolean) =>
  pod !== undefined && !pod.ready && report?.voting !== true && !isLive;
