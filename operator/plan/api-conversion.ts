/** Translates between the API's types and the planner's: the spec, and the status in both directions. */
import { defaultParameters, parameterTable } from "../../protocol/consensus/parameters.ts";
import { seatPrefix } from "../api/rules/seat-name-format.ts";
import type { ValidatorSwarmSpec } from "../api/spec/spec.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import {
  deserializeFailedRollout,
  deserializeRolloutState,
  serializeFailedRollout,
  serializeRolloutState,
  serializeRolloutStatus,
} from "./blue-green/api-conversion.ts";
import type { GreenRollout } from "./blue-green/rollout-state.ts";
import type { Desired } from "./desired-state.ts";
import type { CanaryTrial, DisruptionLock, PlannerState, Snapshot } from "./observed-state-types.ts";
import type { CanaryStatus } from "./rollout/canary.ts";
import { canaryOf, placingsOf, resourcesOf, revisionOf } from "./rollout/revision.ts";
import { serializeFindings } from "./serialize-analysis-findings.ts";
import type { SwarmStatus } from "./status.ts";
import { formatTime, parseTime } from "./time.ts";

/** State outside the spec that the planner's input depends on. */
interface SpecContext {
  /** Identities that a person has marked for replacement. */
  readonly replaced?: readonly string[];
  /** The last request to restart every pod. */
  readonly restart?: string | undefined;
  readonly order?: Desired["rollout"]["order"];
}

/** Extracts what the planner needs from a spec. */
export function desiredOf(name: string, spec: ValidatorSwarmSpec, known: SpecContext = {}): Desired {
  const { rollout, site } = spec;
  // A default in a site's spec is no request to change what the sites have agreed on.
  const governed = parameterTable
    .filter((row) => row.scope === "governed" && !(site && spec.consensus[row.name] === defaultParameters[row.name]))
    .map((row) => row.name);
  const required = spec.consensus.coverage.requiredRegions;
  const regions = site ? [] : spec.regions.map((region) => region.name);
  return {
    name,
    seatPrefix: seatPrefix(name),
    faultModel: spec.faultModel,
    replicas: spec.replicas,
    regions: spec.regions.map((region) => ({ name: region.name, weight: region.weight, zones: region.zones })),
    surviveRegionLoss: spec.placement.surviveRegionLoss,
    site,
    joins: site !== undefined || spec.restoreFrom !== undefined,
    parameters: Object.fromEntries(governed.map((parameter) => [parameter, spec.consensus[parameter]])),
    requiredRegions: required ?? Object.fromEntries(regions.map((region) => [region, 1])),
    protocolVersion: spec.protocolVersion,
    podRevision: revisionOf(spec),
    resources: resourcesOf(spec),
    placing: placingsOf(spec),
    rollout: {
      strategy: rollout.strategy,
      ...rollout.shadow,
      auto: rollout.promotion.auto,
      stepPower: rollout.promotion.stepPower,
      analysis: rollout.promotion.analysis,
      rollbackWindow: rollout.rollbackWindowSeconds * 1_000,
      deadline: rollout.deadlineSeconds * 1_000,
      order: known.order,
    },
    canary: canaryOf(spec),
    allowSettlementPause: spec.disruption.allowSettlementPause,
    retainPolicy: spec.storage.retainPolicy,
    takesTurns: true,
    paused: spec.paused,
    hibernate: spec.hibernate,
    replaced: known.replaced ?? [],
    restart: known.restart,
    maintenanceWindows: spec.disruption.maintenanceWindows.map(({ schedule, durationSeconds }) => ({
      schedule,
      duration: durationSeconds * 1_000,
    })),
    identityTimeout: spec.disruption.identityTimeoutSeconds * 1_000,
  };
}

/**
 * Reads the planner's persisted state from the status; undefined before the first reconcile. `nameOf` maps a recorded
 * revision to its current name.
 */
export function memoryOf(
  status: ValidatorSwarmStatus | undefined,
  nameOf = (revision: string) => revision,
): PlannerState | undefined {
  const memory = status?.operatorState;
  if (!memory) return undefined;
  const { seats, lost, epoch, refused, canary, revision, rollout, failedRollout } = memory;
  return {
    seats,
    lost: lost.map((each) => ({ ...each, since: parseTime(each.since) })),
    epoch,
    refused: refused && { ...refused, at: parseTime(refused.at) },
    ...(status.turn && { turnAt: parseTime(status.turn.nextAt) }),
    ...(canary ? { canary: deserializeTrial(canary) } : {}),
    ...(revision === undefined ? {} : { revision: nameOf(revision) }),
    ...(rollout ? { rollout: renamed(deserializeRolloutState(rollout), nameOf) } : {}),
    ...(failedRollout
      ? { failedRollout: { ...deserializeFailedRollout(failedRollout), revision: nameOf(failedRollout.revision) } }
      : {}),
  };
}

const renamed = (rollout: GreenRollout, nameOf: (revision: string) => string): GreenRollout => ({
  ...rollout,
  from: nameOf(rollout.from),
  to: nameOf(rollout.to),
});

type WrittenTrial = NonNullable<NonNullable<ValidatorSwarmStatus["operatorState"]>["canary"]>;

const deserializeTrial = ({ chosenAt, since, idleSince, outcome, ...rest }: WrittenTrial): CanaryTrial => ({
  ...rest,
  chosenAt: parseTime(chosenAt),
  since: since === undefined ? undefined : parseTime(since),
  ...(idleSince === undefined ? {} : { idleSince: parseTime(idleSince) }),
  outcome: outcome && { ...outcome, at: parseTime(outcome.at) },
});

const serializeTrial = ({
  chosenAt,
  since,
  idleSince,
  outcome,
  seats,
  tallies,
  ...rest
}: CanaryTrial): WrittenTrial => ({
  ...rest,
  seats: [...seats],
  tallies: [...tallies],
  chosenAt: formatTime(chosenAt),
  ...(since === undefined ? {} : { since: formatTime(since) }),
  ...(idleSince === undefined ? {} : { idleSince: formatTime(idleSince) }),
  ...(outcome ? { outcome: { ...outcome, at: formatTime(outcome.at), message: outcome.message.slice(0, 1_024) } } : {}),
});

function serializeCanary({ seats, since, until, verdict, message, waitingFor, ...rest }: CanaryStatus) {
  return {
    ...rest,
    seats: [...seats],
    ...(since === undefined ? {} : { since: formatTime(since) }),
    ...(until === undefined ? {} : { until: formatTime(until) }),
    analysis: serializeFindings(verdict.findings),
    message: message.slice(0, 1_024),
    waitingFor: waitingFor.slice(0, 1_024),
  };
}

/** Converts the status to the API's form. Other concerns add the fields they own (`chainId`, checkpoints). */
export function toStatus(status: SwarmStatus, snapshot: Snapshot, selector: string): ValidatorSwarmStatus {
  const { memory, power, seats, conditions } = status;
  const { refused } = memory;
  const { total, available, fault } = power;
  const { lock } = snapshot;
  const change = lock?.transaction;
  return {
    observedGeneration: status.observedGeneration,
    conditions: [...conditions],
    replicas: status.replicas,
    selector,
    chainId: "",
    epoch: status.epoch,
    ...(snapshot.genesis ? { power: { total, available, fault, faultBudgetLeft: power.budgetLeft } } : {}),
    seats: seats.map(({ seat, replacedAt, runBy, ...rest }) => ({
      name: seat,
      ...rest,
      ...(replacedAt === undefined ? {} : { replacedAt }),
      ...(runBy === undefined ? {} : { runBy }),
    })),
    ...(snapshot.genesis && { sites: [...status.sites], requiredRegions: [...status.requiredRegions] }),
    ...(status.turn && { turn: { sites: [...status.turn.sites], nextAt: formatTime(status.turn.nextAt) } }),
    ...(lock ? { disruptionLock: serializeLock(lock) } : {}),
    ...(lock && change
      ? {
          membershipChange: {
            id: change.id.slice(0, 253),
            kind: change.body.kind,
            epoch: change.epoch,
            seats: [...lock.seats],
            powerMoved: lock.power,
            ...(lock.submittedAt === undefined ? {} : { submittedAt: formatTime(lock.submittedAt) }),
          },
        }
      : {}),
    ...(status.canary ? { canary: serializeCanary(status.canary) } : {}),
    ...(status.rollout ? { rollout: serializeRolloutStatus(status.rollout) } : {}),
    operatorState: {
      ...(memory.canary ? { canary: serializeTrial(memory.canary) } : {}),
      ...(memory.revision === undefined ? {} : { revision: memory.revision }),
      ...(memory.rollout ? { rollout: serializeRolloutState(memory.rollout) } : {}),
      ...(memory.failedRollout ? { failedRollout: serializeFailedRollout(memory.failedRollout) } : {}),
      seats: [...memory.seats],
      lost: memory.lost.map((each) => ({ ...each, since: formatTime(each.since) })),
      epoch: memory.epoch,
      ...(refused ? { refused: { ...refused, identities: [...refused.identities], at: formatTime(refused.at) } } : {}),
    },
  };
}

function serializeLock({ id, purpose, seats, identities, power, podUid, acquiredAt }: DisruptionLock) {
  return {
    id: id.slice(0, 253),
    purpose,
    seats: [...seats],
    identities: [...identities],
    power,
    ...(podUid === "" ? {} : { podUid }),
    acquiredAt: formatTime(acquiredAt),
  };
}
