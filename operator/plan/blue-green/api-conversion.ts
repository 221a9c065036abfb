/** Converts rollouts between the API's status and the planner's state. */
import type { ValidatorSwarmStatus } from "../../api/status.ts";
import { serializeFindings } from "../serialize-analysis-findings.ts";
import { formatTime, parseTime } from "../time.ts";
import type { FailedRollout, Failure, GreenRollout, StepTrial } from "./rollout-state.ts";
import type { RolloutStatus } from "./status.ts";

type Written = NonNullable<ValidatorSwarmStatus["operatorState"]>;
type WrittenRollout = NonNullable<Written["rollout"]>;
type WrittenFailedRollout = NonNullable<Written["failedRollout"]>;
type WrittenFailure = NonNullable<WrittenRollout["failure"]>;

const deserializeFailure = (written: WrittenFailure): Failure => ({ ...written, at: parseTime(written.at) });
const serializeFailure = (failure: Failure): WrittenFailure => ({
  ...failure,
  message: failure.message.slice(0, 1_024),
  at: formatTime(failure.at),
});

export const deserializeFailedRollout = ({ revision, endedAt, ...failure }: WrittenFailedRollout): FailedRollout => ({
  ...deserializeFailure(failure),
  revision,
  endedAt: parseTime(endedAt),
});

export const serializeFailedRollout = ({ revision, endedAt, ...failure }: FailedRollout): WrittenFailedRollout => ({
  ...serializeFailure(failure),
  revision,
  endedAt: formatTime(endedAt),
});

export const deserializeRolloutState = ({
  since,
  startedAt,
  idleSince,
  heldSince,
  gatewaysSince,
  unhealthy,
  evidence,
  step,
  failure,
  ...rest
}: WrittenRollout): GreenRollout => ({
  ...rest,
  since: parseTime(since),
  startedAt: parseTime(startedAt),
  ...(idleSince === undefined ? {} : { idleSince: parseTime(idleSince) }),
  ...(heldSince === undefined ? {} : { heldSince: parseTime(heldSince) }),
  ...(gatewaysSince === undefined ? {} : { gatewaysSince: parseTime(gatewaysSince) }),
  unhealthy: unhealthy.map((each) => ({ ...each, since: parseTime(each.since) })),
  evidence,
  step: step && { ...step, since: parseTime(step.since) },
  failure: failure && deserializeFailure(failure),
});

export function serializeRolloutState(rollout: GreenRollout): WrittenRollout {
  const {
    since,
    startedAt,
    idleSince,
    heldSince,
    gatewaysSince,
    seats,
    caughtUp,
    unhealthy,
    evidence,
    step,
    failure,
    ...rest
  } = rollout;
  return {
    ...rest,
    since: formatTime(since),
    startedAt: formatTime(startedAt),
    ...(idleSince === undefined ? {} : { idleSince: formatTime(idleSince) }),
    ...(heldSince === undefined ? {} : { heldSince: formatTime(heldSince) }),
    ...(gatewaysSince === undefined ? {} : { gatewaysSince: formatTime(gatewaysSince) }),
    seats: seats.map((pair) => ({ ...pair })),
    caughtUp: [...caughtUp],
    unhealthy: unhealthy.map((each) => ({ ...each, since: formatTime(each.since) })),
    ...(evidence ? { evidence } : {}),
    ...(step ? { step: serializeStep(step) } : {}),
    ...(failure ? { failure: serializeFailure(failure) } : {}),
  };
}

const serializeStep = ({ moved, since, countedUntil, tallies }: StepTrial): NonNullable<WrittenRollout["step"]> => ({
  moved: [...moved],
  since: formatTime(since),
  countedUntil,
  tallies: [...tallies],
});

export function serializeRolloutStatus(status: RolloutStatus): NonNullable<ValidatorSwarmStatus["rollout"]> {
  const { seats, shadowedBlocks, shadowedPayments, excludedDefectsPerMillion, since, until, ...rest } = status;
  return {
    ...rest,
    seats: seats.map((each) => ({ ...each })),
    ...(shadowedBlocks === undefined ? {} : { shadowedBlocks }),
    ...(shadowedPayments === undefined ? {} : { shadowedPayments }),
    ...(excludedDefectsPerMillion === undefined ? {} : { excludedDefectsPerMillion }),
    waitingFor: rest.waitingFor.slice(0, 1_024),
    analysis: serializeFindings(rest.analysis),
    message: rest.message.slice(0, 1_024),
    ...(since === undefined ? {} : { since: formatTime(since) }),
    ...(until === undefined ? {} : { until: formatTime(until) }),
  };
}
