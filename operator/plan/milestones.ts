/**
 * The Events that tell a swarm's story: every stage of a rollout, and every seat that changes hands. They follow from
 * how the status differs from what was last announced, so no planner can forget one, and a new operator repeats none.
 */
import { isRoutine } from "../api/conditions.ts";
import type { Announced, StoredOperatorState } from "../api/operator-state.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";

export interface Milestone {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly action: string;
  readonly note: string;
}

type Rollout = NonNullable<ValidatorSwarmStatus["rollout"]>;
type States = readonly (Pick<StoredOperatorState, "refused" | "rollout"> | undefined)[];

const normal = (reason: string, note: string, action = "RollOut"): Milestone => ({
  type: "Normal",
  reason,
  action,
  note,
});
const warning = (...parts: Parameters<typeof normal>): Milestone => ({ ...normal(...parts), type: "Warning" });

/** `states`: the planner's state before this plan, and after it. */
export function findMilestones(
  before: Announced | undefined,
  status: ValidatorSwarmStatus,
  states: States = [],
): { readonly announced: Announced | undefined; readonly milestones: readonly Milestone[] } {
  const { rollout, canary } = status;
  if (!rollout || status.seatsOutdated) return { announced: before, milestones: [] };
  const announced = summarize(status, rollout, before);
  if (!before) return { announced, milestones: [] };
  const stopped = withdrawal(states);
  // A withdrawal returns to the first stage, but begins no rollout.
  const isNew = (announced.stage !== before.stage && stopped.length === 0) || announced.revision !== before.revision;
  const milestones = [
    ...refusal(states),
    ...stopped,
    ...seatMoves(before, announced, rollout),
    ...(isNew ? [...ending(before, announced, status), ...beginning(announced, rollout)] : []),
    ...(canary && canary.stage !== before.canary ? [canaryStage(canary)] : []),
  ];
  return { announced, milestones };
}

function summarize(status: ValidatorSwarmStatus, rollout: Rollout, before: Announced | undefined): Announced {
  const { seats, conditions, canary } = status;
  // A pod that was evicted, or that hibernates, also lacks the spec's revision, but no update is under way.
  const isAtRest = conditions.some((each) => each.type === "RolloutHealthy" && isRoutine(each));
  const isUpdate = before?.stage === "Restarting" || (!isAtRest && rollout.waitingReason !== undefined);
  const held = seats.filter(({ role, runBy }) => role === "validator" && runBy === undefined);
  return {
    stage: rollout.stage === "Restarting" && !isUpdate ? "Idle" : rollout.stage,
    revision: rollout.revision,
    from: rollout.fromRelease ?? "unknown",
    to: rollout.toRelease ?? "unknown",
    // A holder whose volume is gone has no name in the status any more.
    holders: Object.fromEntries(held.map(({ name, identity }) => [name, identity || (before?.holders[name] ?? "")])),
    ...(canary && { canary: canary.stage }),
  };
}

function refusal([was, is]: States): readonly Milestone[] {
  if (!is?.refused || is.refused.at === was?.refused?.at) return [];
  const note = `The validators refused a change that the operator had asked for: ${is.refused.reason}`;
  return [warning("ChangeRefused", note, "ChangeChain")];
}

function withdrawal([was, is]: States): readonly Milestone[] {
  if ((is?.rollout?.withdrawn?.times ?? 0) <= (was?.rollout?.withdrawn?.times ?? 0)) return [];
  const note =
    "The new (green) validators are stopped, because payments stalled while they ran. They start again after a pause. If that repeats, give the nodes more processor time.";
  return [warning("SettlementSuffers", note)];
}

function seatMoves(before: Announced, now: Announced, { seats }: Rollout): readonly Milestone[] {
  return Object.entries(now.holders).flatMap(([seat, holder]) => {
    const former = before.holders[seat];
    if (!former || former === holder) return [];
    const pair = seats.find((each) => each.seat === seat);
    const release = holder === pair?.green ? now.to : holder === pair?.blue ? now.from : undefined;
    const runs = release === undefined ? "" : `, which runs release ${release}`;
    return [normal("SeatMoved", `Seat ${seat} has moved from validator ${former} to ${holder}${runs}.`, "MoveSeat")];
  });
}

/** The end of the rollout that was announced, if it is over. The next may begin at the same moment. */
function ending(before: Announced, now: Announced, { release }: ValidatorSwarmStatus): readonly Milestone[] {
  const { stage, from, to } = before;
  if (stage === "Idle" || (now.stage !== "Idle" && now.revision === before.revision)) return [];
  switch (stage) {
    case "Restarting": {
      const note = `The rolling update is over. The validators run release ${release ?? to}.`;
      return now.stage === "Idle" ? [normal("RollingUpdateEnded", note)] : [];
    }
    case "Promoted": {
      const note = `The time for a rollback from release ${to} to ${from} is over. The old (blue) validators are removed with their volumes.`;
      return [normal("RollbackWindowEnded", note)];
    }
    case "RollingBack":
    case "Recovering":
      return [normal("RolledBack", `The rollback from release ${to} to ${from} is over.`)];
    default:
      return [normal("RolloutEnded", `The rollout from release ${from} to ${to} has ended before it was complete.`)];
  }
}

function beginning({ stage, from, to }: Announced, rollout: Rollout): readonly Milestone[] {
  if (stage === "Idle") return [];
  const upgrade = from === to ? `a change of release ${to}` : `the upgrade from release ${from} to ${to}`;
  const waived = rollout.waived
    ? ` A user has ordered this after ${rollout.shadowedBlocks} blocks with ${rollout.shadowedPayments} payments, without waiting for spec.rollout.shadow.`
    : "";
  const stages: Record<Exclude<Rollout["stage"], "Idle">, Milestone> = {
    Restarting: normal("RollingUpdateStarted", `Validators are restarted one at a time, for ${upgrade}.`),
    Starting: normal(
      "RolloutStarted",
      `New (green) validators start beside the old (blue) ones, for ${upgrade}. They do not vote yet.`,
    ),
    Shadowing: normal(
      "Shadowing",
      `The new validators have caught up, and now have to show that release ${to} computes the same results as the chain.`,
    ),
    AwaitingPromotion: normal(
      "AwaitingPromotion",
      `Release ${to} may take over, after any approval, maintenance window or checkpoint that the spec asks for.${waived}`,
    ),
    Promoting: normal("Promoting", `Seats now move to the validators of release ${to}, one at a time.`),
    Promoted: normal(
      "Promoted",
      `Every seat runs release ${to}. A rollback to ${from} is possible until ${rollout.until}.`,
    ),
    RollingBack: warning("RollingBack", `Going back from release ${to} to ${from}. ${rollout.message}`),
    Recovering: warning(
      "Recovering",
      `Too many validators of release ${to} are down, so they are restarted with ${from}. ${rollout.message}`,
    ),
  };
  return rollout.stage === "Idle" ? [] : [stages[rollout.stage]];
}

function canaryStage({ stage, seats, message, waitingFor }: NonNullable<ValidatorSwarmStatus["canary"]>): Milestone {
  const tried = seats.join(", ");
  const note = {
    Waiting: `The settings in spec.canary are not tried yet. ${waitingFor}`,
    Starting: `The settings in spec.canary are tried on ${tried}, after a restart.`,
    Watching: `The operator now compares ${tried} with the other seats.`,
    Promoted: `Every seat gets the settings in spec.canary. ${message}`,
    Aborted: `The settings in spec.canary are taken back. ${message}`,
    Inconclusive: `The settings in spec.canary are taken back. ${message}`,
  }[stage].trimEnd();
  return (stage === "Aborted" || stage === "Inconclusive" ? warning : normal)(`Canary${stage}`, note, "TryCanary");
}
