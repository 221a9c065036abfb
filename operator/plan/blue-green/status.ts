/** User-facing status of a rollout. */

import { evaluateAnalysis } from "../../analysis/promote-or-abort-verdict.ts";
import { formerReleaseStarting } from "../../api/progress.ts";
import type { Facts } from "../derived-facts.ts";
import { releaseInForce, revisionFor } from "../revision-for-pod.ts";
import { findRollingWait } from "../rollout/rolling-status.ts";
import { blueName, greenName, isRollingBack, windowEnd } from "../rollout-state.ts";
import type { ApiStatus, Planned } from "../status-form.ts";
import { type Decision, wait } from "../sub-planner-decision-types.ts";
import { estimateProof, excludedPerMillion } from "./evidence.ts";
import { greenSeats } from "./green-health.ts";
import { describeRollbackWindow } from "./plan.ts";
import { describeReturn, isPaused } from "./stages.ts";

export type RolloutStatus = Planned<ApiStatus["rollout"]>;

/** Describes the rollout; undefined before there is a chain. `next` is the result of `nextRollout`. */
export function describeRollout(
  facts: Facts,
  next: Pick<Facts["memory"], "rollout" | "failedRollout" | "returning">,
  decisions: readonly Decision[],
): RolloutStatus | undefined {
  const { chain } = facts;
  if (!chain) return undefined;
  const { rollout, failedRollout } = next;
  const waiting = decisions.find(({ kind, topic }) => kind !== "act" && topic === "BlueGreen");
  if (rollout) {
    const seats = greenSeats(facts, rollout);
    const updated = seats.filter(({ moved }) => moved);
    // A seat that has left the chain since the rollout began has no holder.
    const pairs = rollout.seats.filter(({ seat }) => facts.seats.some(({ id, member }) => id === seat && member));
    const { evidence } = rollout;
    const end = rollout.stage === "Shadowing" && !rollout.waived ? estimateProof(facts, rollout) : undefined;
    return {
      stage: rollout.stage,
      revision: rollout.to,
      previous: rollout.from,
      startedSeats: seats.filter(({ pair }) => !pair.deferred).length,
      updatedSeats: updated.length,
      updatedPower: updated.reduce((sum, { power }) => sum + power, 0),
      seats: pairs.map((pair) => ({
        seat: pair.seat,
        blue: blueName(pair),
        green: greenName(pair),
        holder: updated.some((each) => each.pair.seat === pair.seat) ? "green" : "blue",
      })),
      shadowedBlocks: evidence?.blocks,
      shadowedPayments: evidence?.payments,
      excludedDefectsPerMillion: evidence && excludedPerMillion(evidence.payments),
      waived: rollout.waived,
      expectedAt: end !== undefined && end < rollout.startedAt + facts.desired.rollout.deadline ? end : undefined,
      paused: rollout.stage !== "Promoted" && !isRollingBack(rollout) && isPaused(facts, rollout),
      waitingFor: rollout.stage === "Promoted" ? describeRollbackWindow(facts, rollout) : messageOf(waiting),
      waitingReason: rollout.stage === "Promoted" ? "RollbackWindow" : reasonOf(waiting),
      analysis: rollout.step ? evaluateAnalysis(facts.desired.rollout.analysis, rollout.step.tallies).findings : [],
      message: rollout.failure?.message ?? "",
      since: rollout.since,
      until: rollout.stage === "Promoted" ? windowEnd(facts, rollout) : undefined,
    };
  }
  const own = facts.seats.filter(({ member, holder }) => member && holder);
  const updated = own.filter(({ holder }) => holder?.pod?.revision === (holder && revisionFor(facts, holder)));
  const rolling = findRollingWait(facts, decisions);
  const returning = next.returning ? describeReturn(facts) : undefined;
  const obstacle = returning ? wait("BlueGreen", formerReleaseStarting, returning) : (waiting ?? rolling);
  return {
    stage: updated.length === own.length && !rolling ? "Idle" : "Restarting",
    revision: releaseInForce(facts),
    rejected: failedRollout?.revision,
    updatedSeats: updated.length,
    updatedPower: updated.reduce((sum, { member }) => sum + (member?.power ?? 0), 0),
    seats: [],
    paused: false,
    waitingFor: messageOf(obstacle),
    waitingReason: reasonOf(obstacle),
    analysis: [],
    message: failedRollout?.message ?? "",
    since: failedRollout?.endedAt,
  };
}

const messageOf = (decision: Decision | undefined) => (decision && "message" in decision ? decision.message : "");
const reasonOf = (decision: Decision | undefined) => (decision && "reason" in decision ? decision.reason : undefined);
