/** Translates between the API's types and the planner's: the spec, and the status in both directions. */

import { defaultParameters, parameterTable } from "../../protocol/consensus/parameters.ts";
import type { Finding } from "../analysis/promote-or-abort-verdict.ts";
import { validatorVolumeSize } from "../api/capacity.ts";
import type { StoredOperatorState } from "../api/operator-state.ts";
import { seatPrefix } from "../api/rules/seat-name-format.ts";
import { parametersOf } from "../api/spec/consensus.ts";
import { regionsByRole } from "../api/spec/regions.ts";
import { shadowTermsOf } from "../api/spec/rollout.ts";
import type { ValidatorSwarmSpec } from "../api/spec/spec.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import type { RolloutStatus } from "./blue-green/status.ts";
import type { Desired } from "./desired-state.ts";
import type { DisruptionLock, PlannerState, Snapshot } from "./observed-state-types.ts";
import { chainRolesOf } from "./roles.ts";
import type { CanaryStatus } from "./rollout/canary.ts";
import { canaryOf, placingsOf, resourcesOf, revisionOf } from "./rollout/revision.ts";
import type { SwarmStatus } from "./status.ts";
import { type ApiStatus, fromApi, toApi } from "./status-form.ts";
import { parseSize } from "./storage/resize.ts";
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
  const wanted = parametersOf(spec.consensus);
  // A default in a site's spec is no request to change what the sites have agreed on.
  const governed = parameterTable
    .filter((row) => row.scope === "governed" && !(site && wanted[row.name] === defaultParameters[row.name]))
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
    parameters: Object.fromEntries(governed.map((parameter) => [parameter, wanted[parameter]])),
    requiredRegions: required ?? Object.fromEntries(regions.map((region) => [region, 1])),
    roles: chainRolesOf(spec),
    auditRegion: regionsByRole(spec.regions).get("Audit"),
    protocolVersion: spec.protocolVersion,
    podRevision: revisionOf(spec),
    resources: resourcesOf(spec),
    placing: placingsOf(spec),
    rollout: {
      strategy: rollout.strategy,
      ...shadowTermsOf(rollout.shadow),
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
    storage: { size: parseSize(validatorVolumeSize(spec)) ?? 0, storageClass: spec.storage.storageClassName },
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

/** Converts the planner's state for storing. `turnAt` is stored in the status. */
export const storedMemory = ({ turnAt: _, ...memory }: PlannerState) => toApi<StoredOperatorState>(memory);

/** The inverse of `storedMemory`. */
export function memoryOf(stored: StoredOperatorState, status?: Pick<ValidatorSwarmStatus, "turn">): PlannerState {
  return { ...fromApi(stored), ...(status?.turn && { turnAt: parseTime(status.turn.nextAt) }) };
}

/** Rounds to six significant digits; 0 when the number is not finite. */
const rounded = (value: number) => (Number.isFinite(value) ? Number(value.toPrecision(6)) : 0);

const roundFindings = (findings: readonly Finding[]): readonly Finding[] =>
  findings.map(({ changedValue, othersValue, excess, t, p, ...finding }) => ({
    ...finding,
    changedValue: rounded(changedValue),
    othersValue: rounded(othersValue),
    excess: rounded(excess),
    t: rounded(t),
    p: rounded(p),
  }));

const writeCanary = ({ verdict, ...canary }: CanaryStatus) =>
  toApi<ApiStatus["canary"]>({ ...canary, analysis: roundFindings(verdict.findings) });

const writeRollout = (rollout: RolloutStatus) =>
  toApi<ApiStatus["rollout"]>({ ...rollout, analysis: roundFindings(rollout.analysis) });

/** Every quorum meets that requirement, so the status need not show it. */
const isSoleRegionRequired = ({ requiredRegions: [first, second], seats }: SwarmStatus): boolean =>
  first?.power === 1 && second === undefined && seats.every(({ region }) => region === first.name);

/** Converts the status to the API's form. Other concerns add the fields they own (`chainId`, checkpoints). */
export function toStatus(status: SwarmStatus, snapshot: Snapshot, selector: string): ValidatorSwarmStatus {
  const { power, seats, conditions } = status;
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
    seats: toApi<ApiStatus["seats"]>(seats.map(({ seat, ...rest }) => ({ name: seat, ...rest }))),
    ...(status.epoch < status.memory.epoch && { seatsOutdated: true }),
    ...(snapshot.genesis && { sites: [...status.sites] }),
    ...(snapshot.genesis && !isSoleRegionRequired(status) && { requiredRegions: [...status.requiredRegions] }),
    ...(status.roles && { roles: status.roles }),
    ...(status.storageMove && { storageMove: status.storageMove }),
    ...(status.keyApproval && { keyApproval: status.keyApproval }),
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
    ...(status.canary && { canary: writeCanary(status.canary) }),
    ...(status.rollout && { rollout: writeRollout(status.rollout) }),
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
