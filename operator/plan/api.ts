/** Translates between the API's types and the planner's: the spec, and the status in both directions. */
import { parameterTable } from "../../protocol/consensus/parameters.ts";
import { seatNamed, seatPrefix } from "../api/rules/seat-names.ts";
import type { ValidatorSwarmSpec } from "../api/spec/spec.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { failedFrom, failedText, rolloutFrom, rolloutMemoryText, rolloutText } from "./blue-green/api.ts";
import type { GreenRollout } from "./blue-green/memory.ts";
import type { CanaryStatus } from "./canary.ts";
import type { Desired } from "./desired.ts";
import { findingsText } from "./findings.ts";
import { canaryOf, placingsOf, resourcesOf, revisionOf } from "./revision.ts";
import type { CanaryTrial, Memory, Permit, Snapshot } from "./snapshot.ts";
import type { SwarmStatus } from "./status.ts";
import { msOf, timeText } from "./time.ts";

/** State outside the spec that the planner's input depends on. */
interface Known {
  /** Names of the seats that the swarm has had. */
  readonly seats?: readonly string[];
  /** Identities that a person has marked for replacement. */
  readonly replaced?: readonly string[];
  /** The last request to restart every pod. */
  readonly restart?: string | undefined;
  readonly order?: Desired["rollout"]["order"];
}

/** Extracts what the planner needs from a spec. */
export function desiredOf(name: string, spec: ValidatorSwarmSpec, known: Known = {}): Desired {
  const { rollout } = spec;
  const governed = parameterTable.filter(({ scope }) => scope === "governed").map((row) => row.name);
  const required = spec.consensus.coverage.requiredRegions;
  const regions = [
    ...new Set([...spec.regions.map((region) => region.name), ...spec.members.map(({ region }) => region)]),
  ];
  const prefix = seatPrefix(name, known.seats ?? []);
  const announced = spec.exposure.announce.map(({ seat, addresses }) => [
    seatNamed(prefix, name, seat),
    addresses.join(" "),
  ]);
  return {
    name,
    seatPrefix: prefix,
    faultModel: spec.faultModel,
    replicas: spec.replicas,
    regions: spec.regions.map((region) => ({ name: region.name, weight: region.weight, zones: region.zones })),
    surviveRegionLoss: spec.placement.surviveRegionLoss,
    members: spec.members,
    parameters: Object.fromEntries(governed.map((parameter) => [parameter, spec.consensus[parameter]])),
    requiredRegions: required ?? Object.fromEntries(regions.map((region) => [region, 1])),
    protocolVersion: spec.protocolVersion,
    podRevision: revisionOf(spec),
    announced: Object.fromEntries(announced),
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
 * Reads the planner's memory back from the status; undefined before the first visit. `nameOf` maps a recorded revision
 * to its present name.
 */
export function memoryOf(
  status: ValidatorSwarmStatus | undefined,
  nameOf = (revision: string) => revision,
): Memory | undefined {
  const memory = status?.memory;
  if (!memory) return undefined;
  const { seats, lost, epoch, refused, canary, revision, rollout, failedRollout } = memory;
  return {
    seats,
    lost: lost.map((each) => ({ ...each, since: msOf(each.since) })),
    epoch,
    refused: refused && { ...refused, at: msOf(refused.at) },
    ...(canary ? { canary: trialFrom(canary) } : {}),
    ...(revision === undefined ? {} : { revision: nameOf(revision) }),
    ...(rollout ? { rollout: renamed(rolloutFrom(rollout), nameOf) } : {}),
    ...(failedRollout
      ? { failedRollout: { ...failedFrom(failedRollout), revision: nameOf(failedRollout.revision) } }
      : {}),
  };
}

const renamed = (rollout: GreenRollout, nameOf: (revision: string) => string): GreenRollout => ({
  ...rollout,
  from: nameOf(rollout.from),
  to: nameOf(rollout.to),
});

type WrittenTrial = NonNullable<NonNullable<ValidatorSwarmStatus["memory"]>["canary"]>;

const trialFrom = ({ chosenAt, since, idleSince, outcome, ...rest }: WrittenTrial): CanaryTrial => ({
  ...rest,
  chosenAt: msOf(chosenAt),
  since: since === undefined ? undefined : msOf(since),
  ...(idleSince === undefined ? {} : { idleSince: msOf(idleSince) }),
  outcome: outcome && { ...outcome, at: msOf(outcome.at) },
});

const trialText = ({ chosenAt, since, idleSince, outcome, seats, tallies, ...rest }: CanaryTrial): WrittenTrial => ({
  ...rest,
  seats: [...seats],
  tallies: [...tallies],
  chosenAt: timeText(chosenAt),
  ...(since === undefined ? {} : { since: timeText(since) }),
  ...(idleSince === undefined ? {} : { idleSince: timeText(idleSince) }),
  ...(outcome ? { outcome: { ...outcome, at: timeText(outcome.at), message: outcome.message.slice(0, 1_024) } } : {}),
});

function canaryText({ seats, since, until, verdict, message, waitingFor, ...rest }: CanaryStatus) {
  return {
    ...rest,
    seats: [...seats],
    ...(since === undefined ? {} : { since: timeText(since) }),
    ...(until === undefined ? {} : { until: timeText(until) }),
    analysis: findingsText(verdict.findings),
    message: message.slice(0, 1_024),
    waitingFor: waitingFor.slice(0, 1_024),
  };
}

/** Converts the status to the API's form. Other concerns add the fields they own (`chainId`, checkpoints). */
export function toStatus(status: SwarmStatus, snapshot: Snapshot, selector: string): ValidatorSwarmStatus {
  const { memory, power, seats, conditions } = status;
  const { permit } = snapshot;
  const change = permit?.transaction;
  return {
    observedGeneration: status.observedGeneration,
    conditions: [...conditions],
    replicas: status.replicas,
    selector,
    chainId: "",
    epoch: status.epoch,
    ...(snapshot.genesis ? { power: { ...pick(power), faultBudgetLeft: power.budgetLeft } } : {}),
    seats: seats.map(({ seat, region, power: held, role, voting, identity, generation, replacedAt }) => ({
      name: seat,
      region,
      power: held,
      role,
      voting,
      identity,
      generation,
      ...(replacedAt === undefined ? {} : { replacedAt }),
    })),
    ...(permit ? { permit: permitOf(permit) } : {}),
    ...(permit && change
      ? {
          membershipChange: {
            id: change.id.slice(0, 253),
            kind: change.body.kind,
            epoch: change.epoch,
            seats: [...permit.seats],
            powerMoved: permit.power,
            ...(permit.submittedAt === undefined ? {} : { submittedAt: timeText(permit.submittedAt) }),
          },
        }
      : {}),
    ...(status.canary ? { canary: canaryText(status.canary) } : {}),
    ...(status.rollout ? { rollout: rolloutText(status.rollout) } : {}),
    memory: {
      ...(memory.canary ? { canary: trialText(memory.canary) } : {}),
      ...(memory.revision === undefined ? {} : { revision: memory.revision }),
      ...(memory.rollout ? { rollout: rolloutMemoryText(memory.rollout) } : {}),
      ...(memory.failedRollout ? { failedRollout: failedText(memory.failedRollout) } : {}),
      seats: [...memory.seats],
      lost: memory.lost.map((each) => ({ ...each, since: timeText(each.since) })),
      epoch: memory.epoch,
      ...(memory.refused
        ? {
            refused: { ...memory.refused, identities: [...memory.refused.identities], at: timeText(memory.refused.at) },
          }
        : {}),
    },
  };
}

const pick = ({ total, available, fault }: SwarmStatus["power"]) => ({ total, available, fault });

function permitOf({ id, purpose, seats, identities, power, podUid, takenAt }: Permit) {
  return {
    id: id.slice(0, 253),
    purpose,
    seats: [...seats],
    identities: [...identities],
    power,
    ...(podUid === "" ? {} : { podUid }),
    takenAt: timeText(takenAt),
  };
}
