/** Converts rollouts between the API's status and the planner's state. */
import type { ValidatorSwarmStatus } from "../../api/status.ts";
import { serializeFindings } from "../analysis-status.ts";
import { formatTime, parseTime } from "../time.ts";
import type { FailedRollout, Failure, GreenRollout, StepTrial } from "./rollout-state.ts";
import type { RolloutStatus } from "./status.ts";

type Written = NonNullable<ValidatorSwarmStatus["memory"]>;
type WrittenRollout = NonNullable<Written["rollout"]>;
type WrittenFailure = NonNullable<WrittenRollout["failure"]>;

const deserializeFailure = (written: WrittenFailure): Failure => ({ ...written, at: parseTime(written.at) });
const serializeFailure = (failure: Failure): WrittenFailure => ({
  ...failure,
  message: failure.message.slice(0, 1_024),
  at: formatTime(failure.at),
});

export const deserializeFailedRollout = ({
  revision,
  ended,
  ...failure
}: NonNullable<Written["failedRollout"]>): FailedRollout => ({
  ...deserializeFailure(failure),
  revision,
  ended: parseTime(ended),
});

export const serializeFailedRollout = ({
  revision,
  ended,
  ...failure
}: FailedRollout): NonNullable<Written["failedRollout"]> => ({
  ...serializeFailure(failure),
  revision,
  ended: formatTime(ended),
});

export const deserializeRolloutState = ({
  since,
  began,
  idleSince,
  heldSince,
  gatewaysSince,
  unwell,
  evidence,
  step,
  failure,
  ...rest
}: WrittenRollout): GreenRollout => ({
  ...rest,
  since: parseTime(since),
  began: parseTime(began),
  ...(idleSince === undefined ? {} : { idleSince: parseTime(idleSince) }),
  ...(heldSince === undefined ? {} : { heldSince: parseTime(heldSince) }),
  ...(gatewaysSince === undefined ? {} : { gatewaysSince: parseTime(gatewaysSince) }),
  unwell: unwell.map((each) => ({ ...each, since: parseTime(each.since) })),
  evidence,
  step: step && { ...step, since: parseTime(step.since) },
  failure: failure && deserializeFailure(failure),
});

export function serializeRolloutState(rollout: GreenRollout): WrittenRollout {
  const {
    since,
    began,
    idleSince,
    heldSince,
    gatewaysSince,
    seats,
    followed,
    unwell,
    evidence,
    step,
    failure,
    ...rest
  } = rollout;
  return {
    ...rest,
    since: formatTime(since),
    began: formatTime(began),
    ...(idleSince === undefined ? {} : { idleSince: formatTime(idleSince) }),
    ...(heldSince === undefined ? {} : { heldSince: formatTime(heldSince) }),
    ...(gatewaysSince === undefined ? {} : { gatewaysSince: formatTime(gatewaysSince) }),
    seats: seats.map((pair) => ({ ...pair })),
    followed: [...followed],
    unwell: unwell.map((each) => ({ ...each, since: formatTime(each.since) })),
    ...(evidence ? { evidence } : {}),
    ...(step ? { step: serializeStep(step) } : {}),
    ...(failure ? { failure: serializeFailure(failure) } : {}),
  };
}

const serializeStep = ({ moved, since, counted, tallies }: StepTrial): NonNullable<WrittenRollout["step"]> => ({
  moved: [...moved],
  since: formatTime(since),
  counted,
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
