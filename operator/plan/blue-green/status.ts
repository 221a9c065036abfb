/** User-facing status of a rollout. */

import { evaluateAnalysis, type Finding } from "../../analysis/promote-or-abort-verdict.ts";
import type { Facts } from "../derived-facts.ts";
import type { Decision } from "../sub-planner-decision-types.ts";
import { excludedPerMillion, greenSeats } from "./green-health.ts";
import { describeRollbackWindow, windowEnd } from "./plan.ts";
import { revisionFor, revisionInForce } from "./revision-for-pod.ts";
import { blueName, greenName, isRollingBack, type RolloutStage } from "./rollout-state.ts";
import { isPaused } from "./stages.ts";

export interface RolloutStatus {
  readonly stage: "Idle" | "Restarting" | RolloutStage;
  /** Revision that is being rolled out, or that is in force. */
  readonly revision: string;
  /** Revision that a rollback returns to; "" when there is none. */
  readonly previous: string;
  readonly updatedSeats: number;
  readonly updatedPower: number;
  readonly seats: readonly {
    readonly seat: string;
    readonly blue: string;
    readonly green: string;
    /** Which of the two identities holds the seat. */
    readonly holder: "blue" | "green";
  }[];
  readonly shadowedBlocks: number | undefined;
  readonly shadowedPayments: number | undefined;
  readonly excludedDefectsPerMillion: number | undefined;
  /** Whether a person has paused the rollout. */
  readonly paused: boolean;
  /** A sentence; "" when nothing is waited for. */
  readonly waitingFor: string;
  /** Findings since the last step. */
  readonly analysis: readonly Finding[];
  /** Why the rollout went back or is going back; "" when it did not. */
  readonly message: string;
  /** When the stage began, ms since the Unix epoch; undefined when nothing is under way. */
  readonly since: number | undefined;
  /** When the former fleet is removed, ms since the Unix epoch; undefined unless the rollout is promoted. */
  readonly until: number | undefined;
}

/** Describes the rollout; undefined before there is a chain. `next` is the result of `nextRollout`. */
export function describeRollout(
  facts: Facts,
  next: Pick<Facts["memory"], "rollout" | "failedRollout">,
  decisions: readonly Decision[],
): RolloutStatus | undefined {
  const { chain } = facts;
  if (!chain) return undefined;
  const { rollout, failedRollout } = next;
  const waiting = decisions.find(({ kind, topic }) => kind !== "act" && topic === "BlueGreen");
  if (rollout) {
    const seats = greenSeats(facts, rollout);
    const updated = seats.filter(({ moved }) => moved);
    const { evidence } = rollout;
    return {
      stage: rollout.stage,
      revision: rollout.to,
      previous: rollout.from,
      updatedSeats: updated.length,
      updatedPower: updated.reduce((sum, { power }) => sum + power, 0),
      seats: rollout.seats.map((pair) => ({
        seat: pair.seat,
        blue: blueName(pair),
        green: greenName(pair),
        holder: updated.some((each) => each.pair.seat === pair.seat) ? "green" : "blue",
      })),
      shadowedBlocks: evidence?.blocks,
      shadowedPayments: evidence?.payments,
      excludedDefectsPerMillion: evidence && excludedPerMillion(evidence.payments),
      paused: rollout.stage !== "Promoted" && !isRollingBack(rollout) && isPaused(facts, rollout),
      waitingFor: rollout.stage === "Promoted" ? describeRollbackWindow(facts, rollout) : messageOf(waiting),
      analysis: rollout.step ? evaluateAnalysis(facts.desired.rollout.analysis, rollout.step.tallies).findings : [],
      message: rollout.failure?.message ?? "",
      since: rollout.since,
      until: rollout.stage === "Promoted" ? windowEnd(facts, rollout) : undefined,
    };
  }
  const own = facts.seats.filter(({ member, holder }) => member && holder);
  const updated = own.filter(({ holder }) => holder?.pod?.revision === (holder && revisionFor(facts, holder)));
  return {
    stage: updated.length === own.length ? "Idle" : "Restarting",
    revision: revisionInForce(facts),
    previous: "",
    updatedSeats: updated.length,
    updatedPower: updated.reduce((sum, { member }) => sum + (member?.power ?? 0), 0),
    seats: [],
    shadowedBlocks: undefined,
    shadowedPayments: undefined,
    excludedDefectsPerMillion: undefined,
    paused: false,
    waitingFor: messageOf(waiting),
    analysis: [],
    message: failedRollout?.message ?? "",
    since: failedRollout?.endedAt,
    until: undefined,
  };
}

const messageOf = (decision: Decision | undefined) => (decision && "message" in decision ? decision.message : "");
