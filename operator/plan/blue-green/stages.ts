/**
 * Decides on the next stage of a rollout, as a pure function of what was observed. Only evidence leads forward; any
 * fault leads back.
 */
import { evaluateAnalysis, withWindow } from "../../analysis/promote-or-abort-verdict.ts";
import { type Chain, isNodeReachable } from "../chain-state.ts";
import { hasCrashed } from "../crashes.ts";
import type { Facts } from "../derived-facts.ts";
import type { RolloutCommand } from "../desired-state.ts";
import { describeWindowWait } from "../disruption/maintenance-windows.ts";
import { describeLocked } from "../locked-volumes.ts";
import { waitForCatchUp } from "../membership/governed-changes.ts";
import { waitForFleetApproval } from "../membership/key-approval.ts";
import type { PlannerState, SeatMemory } from "../observed-state-types.ts";
import { provenSettings, releaseInForce, wantedRelease } from "../revision-for-pod.ts";
import { hasSettings, runsRelease, settingsIdOf } from "../revision-name.ts";
import {
  areSeatsMoving,
  type BlueGreenPair,
  type FailedRollout,
  type Failure,
  type GreenRollout,
  greenName,
  isBeforePromotion,
  isRollingBack,
  isSuccessor,
  prePromotionCheckpointName,
  type RolloutStage,
  type StepTrial,
  windowEnd,
} from "../rollout-state.ts";
import { keyObstacle } from "../wrapping-key.ts";
import { isProven, minShadowEvidence, withEvidence } from "./evidence.ts";
import { describeGatewayWait, gatewayFault } from "./gateways.ts";
import {
  type Fault,
  findQuorumLossFault,
  findReleaseFault,
  findUnhealthyGreens,
  type GreenSeat,
  greenSeats,
  greensOf,
} from "./green-health.ts";
import { findStall, stallFault, starvesWithBlues, withdrawIfStalled, withNextStep } from "./surge.ts";

/** How long the analysis of a step may stay inconclusive before the rollout fails, ms. */
const analysisTimeoutMs = 600_000;

export type RolloutState = Pick<PlannerState, "revision" | "rollout" | "failedRollout" | "returning">;

/** The rollout state that follows from this snapshot. */
export function nextRollout(facts: Facts): RolloutState {
  const { memory, chain, desired, snapshot, now } = facts;
  const failedRollout = stillStands(facts) ? memory.failedRollout : undefined;
  const { rollout } = memory;
  const returning = (memory.returning && !rollout && describeReturn(facts) !== undefined) || undefined;
  const same: RolloutState = { revision: releaseInForce(facts), rollout, failedRollout, returning };
  if (!chain || snapshot.swarm.deleting) return same;
  if (desired.paused || desired.hibernate) return rollout ? { ...same, rollout: markIdle(rollout, now) } : same;
  if (!rollout) {
    const next = beginsNow(facts, chain) ? beginRollout(facts) : beginInPlaceRecovery(facts, chain);
    return next ? { ...same, rollout: next } : same;
  }
  if (findKeyWait(facts, rollout)) return { ...same, rollout: markIdle(rollout, now) };
  const died = rollout.stage === "Recovering" ? undefined : findQuorumLossFault(facts, chain, rollout);
  // The rollout may already be going back for the first of the failed greens; the new failure says that all are down.
  const recovering = { ...enterStage(rollout, "Recovering", now), failure: undefined };
  if (died) return { ...same, rollout: { ...recovering, failure: failureOf(facts, recovering, died) } };
  const guarded = withdrawIfStalled(facts, rollout);
  if (!chain.trusted) return { ...same, rollout: guarded };
  const resumed = withoutPausedTime(facts, withoutIdleTime(guarded, now));
  return advanceRollout(facts, chain, withObservations(facts, chain, resumed), same);
}

/** Whether the release that failed is still asked for, and nothing speaks for another attempt. */
function stillStands(facts: Facts): boolean {
  const { failedRollout } = facts.memory;
  if (failedRollout?.revision !== wantedRelease(facts) || isExplainedByNodeLoss(facts)) return false;
  return activeCommand(facts, { to: failedRollout.revision, before: failedRollout.before }) !== "retry";
}

/**
 * Whether a lost node explains the silence that caused a rollback. The cluster reports that 40 s later or more, when
 * the seats are back. The green's pod still exists, because no kubelet confirms its termination.
 */
const isExplainedByNodeLoss = ({ memory: { failedRollout }, snapshot }: Facts): boolean =>
  failedRollout?.reason === "GreenSilent" &&
  snapshot.pods.some((pod) => runsRelease(pod, failedRollout.revision) && !isNodeReachable(pod, snapshot));

/**
 * Says in a sentence that the rollout stands still for a wrapping key; undefined if it does not. Going on or going back
 * would each take a seat and a volume from an identity that is sound. It still goes back on request, or for a crashed green.
 */
export function findKeyWait(facts: Facts, rollout: GreenRollout): string | undefined {
  const isRevoked = activeCommand(facts, rollout) === "rollback" || wantedRelease(facts) !== rollout.to;
  const hasFailed = greenSeats(facts, rollout).some(({ green }) => green?.pod && hasCrashed(green.pod));
  return isRollingBack(rollout) || isRevoked || hasFailed ? undefined : describeLocked(facts);
}

/** A stall before a pause or a sleep says nothing about the time after it. */
const markIdle = ({ stalledSince: _, ...rollout }: GreenRollout, now: number): GreenRollout => ({
  ...rollout,
  idleSince: rollout.idleSince ?? now,
});

/**
 * Leaves out the time in which the swarm hibernated or was paused. Greens may come back one after the other, and are
 * expected to keep up once they have caught up again.
 */
function withoutIdleTime(rollout: GreenRollout, now: number): GreenRollout {
  const { since, startedAt, idleSince, heldSince } = rollout;
  if (idleSince === undefined) return rollout;
  const idle = now - idleSince;
  return {
    ...rollout,
    idleSince: undefined,
    since: since + idle,
    firstEvidence: undefined,
    startedAt: startedAt + idle,
    heldSince: heldSince && heldSince + idle,
    caughtUp: [],
    unhealthy: [],
    step: undefined,
    // Gateways start again as well, and get as long as the first time.
    gatewaysSince: undefined,
  };
}

/**
 * Leaves out the time in which a person has paused the rollout: nothing can be late then, though greens go on, and
 * their faults count.
 */
function withoutPausedTime(facts: Facts, rollout: GreenRollout): GreenRollout {
  const { now } = facts;
  const { heldSince, startedAt, step } = rollout;
  if (isPaused(facts, rollout)) return { ...rollout, heldSince: heldSince ?? now };
  if (heldSince === undefined) return rollout;
  return {
    ...rollout,
    heldSince: undefined,
    startedAt: startedAt + now - heldSince,
    step: step && { ...step, since: now },
  };
}

/**
 * Starts a recovery outside a rollout: without a quorum no seat can change hands, so when the release in force crashes
 * and the spec asks for another, pods run that one on their own volumes.
 */
function beginInPlaceRecovery(facts: Facts, chain: Chain): GreenRollout | undefined {
  const { seats, now } = facts;
  const from = wantedRelease(facts);
  const to = releaseInForce(facts);
  const held = seats.flatMap(({ id, holder }): BlueGreenPair[] =>
    holder ? [{ seat: id, blue: holder.generation, green: holder.generation }] : [],
  );
  const rollout: GreenRollout = { ...newRollout(facts), from, to, stage: "Recovering", seats: held };
  const died = from === to ? undefined : findQuorumLossFault(facts, chain, rollout);
  return died && { ...rollout, since: now, failure: failureOf(facts, rollout, died) };
}

/** New generations for the greens, to be written into the status before any object is created for them. */
export function greenGenerations(rollout: GreenRollout | undefined, before: PlannerState): readonly SeatMemory[] {
  if (!rollout || before.rollout) return [];
  return rollout.seats
    .filter(({ blue, green }) => blue !== green)
    .map(({ seat, green }) => ({ seat, generation: green, volumeSeen: false }));
}

/** Whether the spec asks for a release that is neither in force nor known to fail. */
export function isRolloutNeeded(facts: Facts): boolean {
  const { memory, desired } = facts;
  return (
    desired.rollout.strategy === "BlueGreen" &&
    wantedRelease(facts) !== releaseInForce(facts) &&
    memory.failedRollout?.revision !== wantedRelease(facts)
  );
}

/** Says in a sentence why a wanted rollout does not begin yet; undefined when it can. */
export function findRolloutBlocker(facts: Facts, chain: Chain): string | undefined {
  const { snapshot, seats, layout } = facts;
  const key = keyObstacle(facts);
  if (key) return `${key.message} The rollout begins afterwards.`;
  if (snapshot.lock || chain.pending)
    return "The rollout begins when the current restart or change of validators has ended.";
  if (layout.kind === "refused") return layout.message;
  const open = seats.filter(({ plan, member, holder, needsIdentity }) =>
    plan ? !member?.power || !holder || needsIdentity : member !== undefined,
  );
  return open.length === 0
    ? undefined
    : `The rollout begins when every seat of the spec has a validator. Still changing: ${open.map(({ id }) => id).join(", ")}.`;
}

const beginsNow = (facts: Facts, chain: Chain) =>
  chain.trusted && isRolloutNeeded(facts) && findRolloutBlocker(facts, chain) === undefined;

function beginRollout(facts: Facts): GreenRollout {
  return {
    ...newRollout(facts),
    seats: facts.seats.flatMap(({ id, plan, holder, memory }): BlueGreenPair[] => {
      if (!plan || !holder) return [];
      // A generation that was handed out but never made can still be used.
      const known = memory?.generation ?? holder.generation;
      const green = memory && !memory.volumeSeen ? known : known + 1;
      return [{ seat: id, blue: holder.generation, green, deferred: true }];
    }),
  };
}

function newRollout(facts: Facts): GreenRollout {
  const { desired, now } = facts;
  return {
    from: releaseInForce(facts),
    to: wantedRelease(facts),
    settings: formerSettings(facts) || undefined,
    stage: "Starting",
    since: now,
    startedAt: now,
    seats: [],
    caughtUp: [],
    unhealthy: [],
    approved: desired.rollout.auto,
    before: commandKey(desired.rollout.order, wantedRelease(facts)),
    evidence: undefined,
    step: undefined,
    failure: undefined,
  };
}

/** The settings of a seat that has not got the spec's yet, or else the spec's. */
function formerSettings({ seats, desired }: Facts): string {
  const wanted = settingsIdOf(desired.podRevision);
  const running = seats.flatMap(({ holder }) => (holder?.pod?.ready ? settingsIdOf(holder.pod.revision) : []));
  return running.find((settings) => settings !== wanted) ?? wanted;
}

/** The last command for a revision with its time, as one string; "" when there is none. */
const commandKey = (command: RolloutCommand | undefined, revision: string): string =>
  command?.revision === revision ? `${command.word} ${command.at}` : "";

/** Whether a person has paused the rollout. */
export function isPaused(facts: Facts, rollout: GreenRollout): boolean {
  return activeCommand(facts, rollout) === "pause";
}

/**
 * Describes the maintenance window that a promotion waits for; undefined when it waits for none, as after a promote
 * command.
 */
export const promotionWindow = (facts: Facts, rollout: GreenRollout): string | undefined =>
  isPromotionOrdered(facts, rollout) ? undefined : describeWindowWait(facts.desired, facts.now);

const isPromotionOrdered = (facts: Facts, rollout: GreenRollout): boolean =>
  activeCommand(facts, rollout) === "promote" || activeCommand(facts, rollout) === "promote-now";

/** The command that applies to this rollout; commands for an earlier rollout of the same revision do not. */
function activeCommand(
  { desired }: Facts,
  { to, before }: Pick<GreenRollout, "to" | "before">,
): RolloutCommand["word"] | undefined {
  const { order } = desired.rollout;
  const key = commandKey(order, to);
  return key === "" || key === before ? undefined : order?.word;
}

/** Adds this snapshot's observations: seat holders, caught-up greens, unhealthy greens, measurements. */
function withObservations(facts: Facts, chain: Chain, rollout: GreenRollout): GreenRollout {
  const { desired, snapshot } = facts;
  const seats = greenSeats(facts, rollout);
  const pairs = rollout.seats.map((pair): BlueGreenPair => {
    const holder = facts.seats.find(({ id }) => id === pair.seat)?.holder;
    if (!holder || holder.generation === pair.green) return pair;
    return isSuccessor(facts.memory, holder)
      ? { ...pair, green: holder.generation, blueIneligible: true }
      : { seat: pair.seat, blue: holder.generation, green: pair.green, ...(pair.deferred && { deferred: true }) };
  });
  const started = seats.filter(({ pair }) => !pair.deferred);
  const following = started.flatMap(({ green, seat, moved }) =>
    green && (moved ? chain.voting.get(seat.id) === "yes" : waitForCatchUp(chain, green) === undefined)
      ? [green.name]
      : [],
  );
  const caughtUp = [...new Set([...rollout.caughtUp, ...following])].sort();
  const approved = rollout.approved || desired.rollout.auto || isPromotionOrdered(facts, rollout);
  const isWaived =
    rollout.stage === "Starting" || rollout.stage === "Shadowing"
      ? activeCommand(facts, rollout) === "promote-now"
      : false;
  const counted = rollout.stage === "Shadowing" ? withEvidence(facts, rollout, greensOf(facts, rollout)) : rollout;
  const settings = nextSettings(facts, rollout, seats);
  const resources = rollout.resources === desired.resources ? rollout.resources : undefined;
  const observed = {
    ...counted,
    resources,
    ...(settings !== undefined && { settings: settings || undefined }),
    seats: pairs,
    caughtUp,
    approved,
    ...(isWaived && { waived: true }),
  };
  // A gateway on a lost node can be replaced by no release.
  const waits =
    rollout.stage === "Promoting" && !snapshot.gateways?.nodeLost && describeGatewayWait(facts, rollout) !== undefined;
  return {
    ...observed,
    unhealthy: findUnhealthyGreens(facts, chain, observed).filter(
      ({ identity, reason }) => reason !== "behind" || !starvesWithBlues(facts, identity),
    ),
    step: updateStepAnalysis(facts, chain, observed, seats),
    gatewaysSince: waits ? (rollout.gatewaysSince ?? facts.now) : undefined,
  };
}

/**
 * The settings for gateways and idle blues from now on; undefined if they stay. No seat restarts during a rollback,
 * so settings with which a blue has crashed then give way to the spec's at once. Otherwise no correction would reach it.
 */
function nextSettings(facts: Facts, rollout: GreenRollout, seats: readonly GreenSeat[]): string | undefined {
  const hasFailed = ({ blue, moved }: GreenSeat) =>
    moved && blue?.pod && !blue.pod.ready && hasCrashed(blue.pod) && hasSettings(blue.pod, rollout.settings ?? "");
  if (isRollingBack(rollout) && seats.some(hasFailed)) return settingsIdOf(facts.desired.podRevision);
  return areSeatsMoving(rollout) ? undefined : provenSettings(facts);
}

function advanceRollout(facts: Facts, chain: Chain, rollout: GreenRollout, same: RolloutState): RolloutState {
  const { now } = facts;
  const { stage, from, to } = rollout;
  const going = (next: GreenRollout): RolloutState => ({ ...same, rollout: next });
  if (isRollingBack(rollout))
    return isRollbackComplete(facts, chain, rollout) ? finishRollback(facts, rollout) : going(rollout);
  const rollBack = (why: Fault): RolloutState =>
    going({ ...enterStage(rollout, "RollingBack", now), failure: failureOf(facts, rollout, why) });
  if (activeCommand(facts, rollout) === "rollback")
    return rollBack({ reason: "RolledBack", message: "A user requested a rollback.", retryable: false });
  const wanted = wantedRelease(facts);
  if (wanted !== to) {
    // A third release is an order to move on: its own rollout can go back to this one.
    if (stage === "Promoted" && wanted !== from) return promoted(to);
    return rollBack(
      wanted === from
        ? { reason: "SpecReverted", message: "The spec asks for the former release again.", retryable: true }
        : { reason: "Superseded", message: "The spec now asks for another release.", retryable: true },
    );
  }
  const wrong =
    findReleaseFault(facts, chain, rollout) ??
    gatewayFault(facts, rollout) ??
    analysisFault(facts, rollout) ??
    stallFault(facts, rollout);
  if (wrong) return rollBack(wrong);
  if (stage === "Promoted" && now >= windowEnd(facts, rollout)) return promoted(to);
  if (isPaused(facts, rollout)) return going(rollout);
  const next = stageAfter(facts, chain, rollout);
  if (next !== stage) return going({ ...enterStage(rollout, next, now), ...recordFor(facts, rollout, next) });
  return going(isBeforePromotion(rollout) ? withNextStep(facts, rollout) : rollout);
}

const enterStage = (rollout: GreenRollout, stage: RolloutStage, now: number): GreenRollout => ({
  ...rollout,
  stage,
  since: now,
  idleSince: undefined,
  step: undefined,
});

const promoted = (revision: string): RolloutState => ({ revision, rollout: undefined, failedRollout: undefined });

/** What is noted when a stage begins: the greens' evidence before the promotion, and the spec's terms after it. */
function recordFor(facts: Facts, rollout: GreenRollout, next: RolloutStage): Partial<GreenRollout> {
  const { resources, rollout: terms } = facts.desired;
  if (next === "Promoted") return { resources, window: terms.rollbackWindow };
  if (next !== "AwaitingPromotion") return {};
  const counts = minShadowEvidence(greensOf(facts, rollout));
  return { evidence: counts && { ...counts, at: facts.now }, firstEvidence: undefined };
}

function stageAfter(facts: Facts, chain: Chain, rollout: GreenRollout): RolloutStage {
  const seats = greenSeats(facts, rollout);
  const { stage } = rollout;
  if (isBeforePromotion(rollout) && findStall(facts)) return stage;
  switch (stage) {
    case "Starting":
      return seats.every(({ pair }) => rollout.caughtUp.includes(greenName(pair))) ? "Shadowing" : stage;
    case "Shadowing":
      return isProven(facts, rollout, greensOf(facts, rollout)) && !describeGatewayWait(facts, rollout)
        ? "AwaitingPromotion"
        : stage;
    case "AwaitingPromotion":
      if (waitForFleetApproval(facts)) return stage;
      return rollout.approved && !promotionWindow(facts, rollout) && isSaved(facts, rollout) ? "Promoting" : stage;
    case "Promoting":
      return seats.every(({ moved, seat }) => moved && chain.voting.get(seat.id) === "yes") &&
        !describeGatewayWait(facts, rollout)
        ? "Promoted"
        : stage;
    default:
      return stage;
  }
}

/**
 * Whether the state before the promotion is saved outside the volumes; true when the spec has no destination for
 * checkpoints.
 */
function isSaved({ desired, snapshot: { checkpoints } }: Facts, rollout: GreenRollout): boolean {
  const wanted = prePromotionCheckpointName(desired.name, rollout);
  return checkpoints === undefined || checkpoints.some(({ name, state }) => name === wanted && state === "saved");
}

function failureOf(facts: Facts, rollout: GreenRollout, { reason, message, retryable }: Fault): Failure {
  const moved = greenSeats(facts, rollout).filter((each) => each.moved).length;
  return rollout.failure ?? { reason, message, at: facts.now, moved, retryable };
}

/**
 * Whether the way back is complete: no green holds a seat, or after a recovery every member runs the former revision
 * and votes.
 */
function isRollbackComplete(facts: Facts, chain: Chain, rollout: GreenRollout): boolean {
  if (facts.snapshot.lock || chain.pending) return false;
  const seats = greenSeats(facts, rollout);
  if (rollout.stage === "RollingBack") return seats.every(({ moved }) => !moved);
  return facts.seats.every(
    ({ id, member, holder }) => !member || (runsRelease(holder?.pod, rollout.from) && chain.voting.get(id) === "yes"),
  );
}

function finishRollback(facts: Facts, { from, to, failure }: GreenRollout): RolloutState {
  const stands = failure !== undefined && !failure.retryable && wantedRelease(facts) === to;
  const ended = { revision: to, endedAt: facts.now, before: commandKey(facts.desired.rollout.order, to) };
  const failedRollout: FailedRollout | undefined = stands ? { ...failure, ...ended } : undefined;
  return { revision: from, rollout: undefined, failedRollout, returning: describeReturn(facts) ? true : undefined };
}

/** Says in a sentence what does not run the release in force yet; undefined once every seat and gateway does. */
export function describeReturn(facts: Facts): string | undefined {
  const { seats, chain, snapshot } = facts;
  const release = releaseInForce(facts);
  const { gateways } = snapshot;
  const silent = seats.find(
    ({ id, member, holder }) => member && !(runsRelease(holder?.pod, release) && chain?.voting.get(id) === "yes"),
  );
  if (silent) return `The rollback is complete when seat ${silent.id} votes with the former release.`;
  const areBack = !gateways?.wanted || (runsRelease(gateways, release) && gateways.replaced);
  return areBack ? undefined : "The rollback is complete when all gateways run the former release.";
}

/** Comparison since the last step; starts anew with every step, once all greens in seats vote. */
function updateStepAnalysis(
  { desired, snapshot, now }: Facts,
  chain: Chain,
  { stage, step }: GreenRollout,
  seats: readonly GreenSeat[],
): StepTrial | undefined {
  const { analysis } = desired.rollout;
  const moved = seats.flatMap((each) => (each.moved ? [each.seat.id] : [])).sort();
  if (stage !== "Promoting" || analysis.length === 0 || moved.length === 0 || moved.length === seats.length)
    return undefined;
  if (step?.moved.join() !== moved.join())
    return moved.every((id) => chain.voting.get(id) === "yes")
      ? { moved, since: now, countedUntil: 0, tallies: [] }
      : undefined;
  let { countedUntil, tallies } = step;
  const from = Math.max(countedUntil, step.since);
  for (const window of snapshot.analysis?.windows ?? [])
    if (window.from >= from && window.to > window.from) {
      tallies = withWindow(tallies, analysis, window, new Set(moved));
      countedUntil = window.to;
    }
  return { ...step, countedUntil, tallies };
}

function analysisFault({ desired, now }: Facts, { step, heldSince }: GreenRollout): Fault | undefined {
  if (!step) return undefined;
  const { kind, message } = evaluateAnalysis(desired.rollout.analysis, step.tallies);
  if (kind === "Abort") return { reason: "AnalysisFailed", message, retryable: false };
  const over = kind === "Inconclusive" && heldSince === undefined && now - step.since >= analysisTimeoutMs;
  return over ? { reason: "AnalysisInconclusive", message, retryable: false } : undefined;
}

/** Whether the analysis lets the next step begin. */
export function stepPassed(
  { desired }: Facts,
  { step }: GreenRollout,
): { readonly passed: boolean; readonly message: string } {
  const { analysis } = desired.rollout;
  if (analysis.length === 0) return { passed: true, message: "" };
  if (!step) return { passed: false, message: "The analysis of the step begins when every seat that moved votes." };
  const { kind, message } = evaluateAnalysis(analysis, step.tallies);
  return { passed: kind === "Promote", message };
}
