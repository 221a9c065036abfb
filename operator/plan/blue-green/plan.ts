/**
 * Decisions of a blue-green rollout: greens are admitted, and seats are rotated to them in steps, or back. stages.ts
 * decides the stage; every action that takes power or changes the chain claims the disruption lock.
 */

import { countOf, describeShadowing, tolerableLoss } from "../../api/wording.ts";
import type { Chain } from "../chain-state.ts";
import { byName, type Facts, type Identity, isConvicted, isGivenUp } from "../derived-facts.ts";
import { lockedReason } from "../locked-volumes.ts";
import { seatConvicted } from "../membership/equivocator-key-replacement.ts";
import { claimAdmission, membershipClaim, waitForCatchUp, waitIfChainBusy } from "../membership/governed-changes.ts";
import { waitForFleetApproval } from "../membership/key-approval.ts";
import { revisionFor } from "../revision-for-pod.ts";
import {
  type GreenRollout,
  greenName,
  isBeforePromotion,
  prePromotionCheckpointName,
  windowEnd,
} from "../rollout-state.ts";
import { waitForSeal } from "../seals.ts";
import { act, type Decision, wait } from "../sub-planner-decision-types.ts";
import { formatTime } from "../time.ts";
import { describeGaps, describeProgress, excludedPerMillion, isProven } from "./evidence.ts";
import { describeGatewayWait } from "./gateways.ts";
import { type GreenSeat, greenSeats, greensOf } from "./green-health.ts";
import { findKeyWait, findRolloutBlocker, isPaused, isRolloutNeeded, promotionWindow, stepPassed } from "./stages.ts";
import { findStall, waitForSettlement } from "./surge.ts";

export function planBlueGreen(facts: Facts): readonly Decision[] {
  const { chain, memory } = facts;
  if (!chain) return [];
  const { rollout } = memory;
  if (!rollout) {
    const open = isRolloutNeeded(facts) ? findRolloutBlocker(facts, chain) : undefined;
    return open === undefined ? [] : [wait("BlueGreen", "RolloutPending", open)];
  }
  const locked = findKeyWait(facts, rollout);
  if (locked) return [wait("BlueGreen", lockedReason, `${locked} The rollout goes on afterwards.`)];
  const suffering = isBeforePromotion(rollout) ? waitForSettlement(facts, rollout) : undefined;
  if (suffering) return [suffering];
  switch (rollout.stage) {
    case "Starting":
      return admitGreens(facts, chain, rollout);
    case "Shadowing":
      return [awaitShadow(facts, rollout)];
    case "AwaitingPromotion":
      return [awaitPromotion(facts, rollout)];
    case "Promoting":
      return promote(facts, chain, rollout);
    case "Promoted":
      return [];
    case "RollingBack":
      return rollBack(facts, chain, rollout);
    case "Recovering":
      return recover(facts, chain, rollout);
  }
}

/** Admits the greens of a step together, because each transaction ends an epoch. */
function admitGreens(facts: Facts, chain: Chain, rollout: GreenRollout): readonly Decision[] {
  const seats = greenSeats(facts, rollout).filter(({ pair }) => !pair.deferred);
  const keyless = seats.filter(({ green }) => !green?.keys);
  if (keyless.length > 0) {
    const message = `Waiting for green (new) validators to start and report their keys: ${keyless.map(({ pair }) => greenName(pair)).join(", ")}.`;
    return [wait("BlueGreen", "GreensStarting", message)];
  }
  const greens = seats.flatMap(({ green }) => green ?? []);
  const admitted = claimAdmission(facts, chain, greens, "BlueGreen");
  if (admitted) return [waitIfChainBusy(facts, chain) ?? admitted];
  const behind = greens.filter(({ name }) => !rollout.caughtUp.includes(name));
  const waits = behind.flatMap((green) => inTopic(waitForCatchUp(chain, green)));
  return waits.length === 0 && isPaused(facts, rollout) ? [wait("BlueGreen", "Paused", pausedMessage)] : waits;
}

const pausedMessage = "The rollout is paused; continue it with swarm rollout resume.";

const inTopic = (decision: Decision | undefined): readonly Decision[] =>
  decision?.kind === "wait" ? [{ ...decision, topic: "BlueGreen" }] : [];

function awaitShadow(facts: Facts, rollout: GreenRollout): Decision {
  const greens = greensOf(facts, rollout);
  const held = isPaused(facts, rollout) ? " The rollout is paused." : "";
  const gateway = isProven(facts, rollout, greens) ? describeGatewayWait(facts, rollout) : undefined;
  if (gateway !== undefined) return wait("BlueGreen", "GreenGateway", `${gateway}${held}`);
  return wait("BlueGreen", "Shadowing", `${describeProgress(facts, rollout, greens)}${held}`);
}

function describeEvidence(facts: Facts, rollout: GreenRollout): string {
  const { blocks = 0, payments = 0 } = rollout.evidence ?? {};
  const shown = describeShadowing(blocks, payments, excludedPerMillion(payments));
  return `${shown}${describeGaps(facts, greensOf(facts, rollout))}`;
}

/**
 * Waits for a person's approval where the spec asks for it, then has a checkpoint made of the state that the promotion
 * could spoil.
 */
function awaitPromotion(facts: Facts, rollout: GreenRollout): Decision {
  const { desired, snapshot } = facts;
  const proven = describeEvidence(facts, rollout);
  if (isPaused(facts, rollout)) return wait("BlueGreen", "Paused", `${proven} ${pausedMessage}`);
  const unapproved = waitForFleetApproval(facts);
  if (unapproved) return unapproved;
  if (!rollout.approved)
    return wait("BlueGreen", "AwaitingPromotion", `${proven} The rollout waits for swarm rollout promote.`);
  const window = promotionWindow(facts, rollout);
  if (window !== undefined) return wait("BlueGreen", "MaintenanceWindow", `${proven} ${window}`);
  const checkpoint = prePromotionCheckpointName(desired.name, rollout);
  const found = snapshot.checkpoints?.find(({ name }) => name === checkpoint);
  if (snapshot.checkpoints && !found)
    return act("BlueGreen", {
      kind: "request-checkpoint",
      checkpoint,
      reason: "PromotionStarted",
      message: `${proven} A checkpoint is made before the first seat moves.`,
    });
  if (found?.state === "failed")
    return wait(
      "BlueGreen",
      "CheckpointFailed",
      `No seat moves before a checkpoint is saved, and ${checkpoint} failed: ${found.message} Remove the cause and delete this SwarmCheckpoint; the operator then makes it again.`,
    );
  return wait("BlueGreen", "CheckpointPending", `${proven} The first seat moves when ${checkpoint} is saved.`);
}

/** Sorts seats by power, the lightest first. */
const sortByPower = (seats: readonly GreenSeat[]) =>
  seats.toSorted((a, b) => a.power - b.power || byName(a.pair.seat, b.pair.seat));

/** Rotates one seat after the other, each once all greens in seats vote and the analysis does not object. */
function promote(facts: Facts, chain: Chain, rollout: GreenRollout): readonly Decision[] {
  const seats = sortByPower(greenSeats(facts, rollout));
  const convicted = seats.find(({ seat }) => isConvicted(seat));
  if (convicted) return [afterConviction(convicted)];
  const next = seats.find(({ moved }) => !moved);
  const moved = seats.filter((each) => each.moved);
  const silent = moved.filter(({ seat }) => chain.voting.get(seat.id) !== "yes");
  if (silent.length > 0) {
    const message = `${silent.map(({ green }) => green?.name).join(", ")} has taken over a seat, and must vote before the next seat moves.`;
    return [wait("BlueGreen", "StepObserved", message)];
  }
  if (!next) {
    const gateways = describeGatewayWait(facts, rollout);
    return gateways === undefined ? [] : [wait("BlueGreen", "GatewaysUpdating", gateways)];
  }
  if (isPaused(facts, rollout)) {
    const message = `${moved.length} of ${seats.length} seats have moved. ${pausedMessage}`;
    return [wait("BlueGreen", "Paused", message)];
  }
  const suffering = waitForSettlement(facts, rollout);
  if (suffering) return [suffering];
  const step = moved.length > 0 ? stepPassed(facts, rollout) : { passed: true, message: "" };
  if (!step.passed) return [wait("BlueGreen", "StepAnalysed", step.message)];
  const { stepPower = chain.fault } = facts.desired.rollout;
  if (next.power > Math.min(stepPower, chain.fault)) {
    const message = `${next.pair.seat} holds ${next.power} voting power, but one step may only move ${Math.min(stepPower, chain.fault)}. Raise rollout.promotion.stepPower, at most to ${tolerableLoss(chain.fault)}, or give its region more seats.`;
    return [wait("BlueGreen", "StepTooSmall", message)];
  }
  const { green, seat } = next;
  if (!green) return [];
  const unsealed = waitForSeal(facts, "BlueGreen", `The move of ${seat.id}`);
  if (unsealed) return [unsealed];
  const description = `${green.name} takes over ${seat.id} from ${seat.holder?.name ?? "no holder"}, seat ${moved.length + 1} of ${seats.length}.`;
  return [claimRotation(facts, chain, next, green, { reason: "GreenProven", description, keepAs: seat.holder?.name })];
}

/**
 * Rotates seats back one after the other, those whose greens do not vote first: they cost no power. A seat whose former
 * identity cannot take it yet holds up no other.
 */
function rollBack(facts: Facts, chain: Chain, rollout: GreenRollout): readonly Decision[] {
  const why = rollout.failure?.message ?? "";
  const moved = sortByPower(greenSeats(facts, rollout).filter((each) => each.moved)).toSorted(
    (a, b) => weight(chain, a) - weight(chain, b),
  );
  const decisions = moved.map((each) => {
    if (isConvicted(each.seat)) return afterConviction(each);
    if (!each.blue || isGivenUp(each.blue) || each.pair.blueIneligible)
      return wait(
        "BlueGreen",
        "BlueLost",
        `${why} The blue (old) validator of ${each.pair.seat} is lost or cannot return, and is being replaced.`,
      );
    const description = `${why} ${each.blue.name} takes ${each.pair.seat} back; ${countOf(moved.length, "seat")} still to go back.`;
    return claimRotation(facts, chain, each, each.blue, {
      reason: rollout.failure?.reason ?? "RolledBack",
      description,
    });
  });
  const claims = decisions.filter(({ kind }) => kind === "claim");
  return claims.length > 0 ? claims : decisions.slice(0, 1);
}

/** A rotation would hand on a seat without power, or lead back to the convicted key (`../membership/equivocator-key-replacement.ts`). */
const afterConviction = ({ seat }: GreenSeat): Decision =>
  wait(
    "BlueGreen",
    seatConvicted,
    `The rollout goes on once the validator of ${seat.id}, which is held responsible for conflicting votes, is replaced. See ValidatorMisbehaves in docs/operations/runbooks.md.`,
  );

const weight = (chain: Chain, { seat }: GreenSeat) =>
  ({ no: 0, unknown: 1, yes: 2 })[chain.voting.get(seat.id) ?? "unknown"];

interface Rotation {
  readonly reason: string;
  readonly description: string;
  /** Name under which the former holder follows the chain as a learner. */
  readonly keepAs?: string | undefined;
}

function claimRotation(
  facts: Facts,
  chain: Chain,
  { seat, power }: GreenSeat,
  successor: Identity,
  { reason, description, keepAs }: Rotation,
): Decision {
  const { member, holder } = seat;
  const { keys } = successor;
  const [behind] = inTopic(waitForCatchUp(chain, successor));
  const blocked = waitIfChainBusy(facts, chain, facts.memory.rollout?.stage === "RollingBack") ?? behind;
  if (blocked) return blocked;
  if (!member || !keys) return wait("BlueGreen", "KeysMissing", `${successor.name} has not reported its public keys.`);
  return membershipClaim({
    topic: "BlueGreen",
    epoch: chain.epoch,
    what: `${seat.id} to ${successor.name}`,
    seats: [seat.id],
    identities: [successor.name, ...(holder ? [holder.name] : [])],
    power,
    body: {
      kind: "rotate-seat",
      seat: seat.id,
      currentKey: member.blsKey,
      keys,
      ...(keepAs === undefined ? {} : { keepAs }),
    },
    reason,
    message: description,
  });
}

/**
 * Restarts all failed greens at once, without the disruption lock: they have no power to lose, and without a quorum the
 * chain cannot vote on anything.
 */
function recover(facts: Facts, chain: Chain, rollout: GreenRollout): readonly Decision[] {
  const message = rollout.failure?.message ?? "";
  const down = chain.available < chain.quorum ? greenSeats(facts, rollout) : [];
  const restarts = down.flatMap(({ green, moved }): readonly Decision[] => {
    const pod = green?.pod;
    if (
      !moved ||
      !pod ||
      pod.ready ||
      pod.deleting ||
      pod.state === "ended" ||
      pod.revision === revisionFor(facts, green)
    )
      return [];
    return [
      act("BlueGreen", {
        kind: "delete-pod",
        identity: pod.name,
        uid: pod.uid,
        version: pod.version,
        reason: "GreenFleetCrashed",
        message: `${pod.name} is started with the former release on its own volume.`,
      }),
    ];
  });
  return restarts.length > 0 ? restarts : [wait("BlueGreen", "GreenFleetCrashed", message)];
}

/** Status message while the rollback window is open. */
export function describeRollbackWindow(facts: Facts, rollout: GreenRollout): string {
  // Ending the window unasked would take the way back just when the new release may be the cause.
  const advice = findStall(facts) ? ` ${stallAdvice}` : "";
  return `The blue (old) validators keep running until ${formatTime(windowEnd(facts, rollout))}. Until then, \`kubectl swarm rollout rollback ${facts.desired.name}\` gives them their seats back ${facts.memory.turnAt === undefined ? "at once" : "in this site's next turn"}.${advice}`;
}

const stallAdvice =
  "Blocks are late. If the nodes cannot carry both old and new validators, set rollout.rollbackWindowSeconds to 0.";
