/** Metrics of each swarm, read from the statuses in the operator's stores at every scrape. */

import { directions } from "../client/relay-status.ts";
import { parseCertificates } from "../lib/net/site-tls.ts";
import { validityOf } from "../lib/service/certificate-deadlines.ts";
import { type Deadline, deadlineSamples } from "../lib/service/deadlines.ts";
import { readStatus, type ValidatorSwarmStatus } from "./api/status.ts";
import { readCheckpointStatus } from "./api/swarm-checkpoint.ts";
import type { Certificates } from "./certificates/swarm-certificates.ts";
import { placeCheckpoints } from "./checkpoints/observe.ts";
import { assignPlaces, incumbentsOf } from "./extensions/admission.ts";
import { extensionTypes } from "./extensions/types.ts";
import type { ObjectCache } from "./kube/informers.ts";
import { swarmCheckpoints, validatorSwarms } from "./kube/kinds.ts";
import type { Metrics } from "./kube/metrics.ts";
import { idOf, isRecord, type ObjectId, type StoredObject } from "./kube/object-types-and-accessors.ts";
import type { Validators } from "./observe/validator-client-interface.ts";
import type { Report } from "./plan/observed-state-types.ts";
import { byZone, powerOf } from "./plan/placement.ts";
import { findRecoveryPoint, hasArchiveVolume, hasReplayableArchive } from "./plan/recovery-point.ts";
import { describeAnnounced } from "./reconcile/announced-changes.ts";
import { rolloutMetricNames, updateRolloutMetrics } from "./rollout-metrics.ts";
import type { Directory } from "./sites/directory.ts";

const extensionMetricNames = extensionTypes.map(({ metricName }) => metricName);

/** Only the extensions that have a place get a series, which bounds their number. */
function updateExtensionMetrics(metrics: Metrics, objects: ObjectCache): void {
  for (const swarm of objects.list(validatorSwarms)) {
    if (swarm.metadata.deletionTimestamp !== undefined) continue;
    const incumbents = incumbentsOf(objects, idOf(swarm));
    for (const type of extensionTypes)
      for (const { object, refusal } of assignPlaces(objects.childrenOf(type.kind, idOf(swarm)), incumbents, type))
        if (!refusal) type.setMetric(metrics, swarm, object);
  }
}

const swarmMetricNames = [
  "operator_swarm_power",
  "operator_seat_power",
  "operator_seat_corrupt",
  "operator_site_power",
  "operator_site_protocol_version",
  ...extensionMetricNames,
  "operator_link_state",
  "operator_gateway_group_replicas",
  "deadline_timestamp_seconds",
  "operator_open_proposals",
  "operator_proposal_expiry_timestamp_seconds",
  "operator_control_change_due_timestamp_seconds",
  "operator_swarm_spare_seats",
  "operator_swarm_condition",
  "operator_swarm_forked_height",
  "operator_fork_check_compared",
  ...rolloutMetricNames,
  "operator_canary_stage",
  "operator_disruption_started_timestamp_seconds",
  "operator_checkpoint_timestamp_seconds",
  "operator_recovery_point_seconds",
] as const;

const secondsOf = (time: string) => Date.parse(time) / 1_000;

/**
 * Sets the metrics of every present swarm and clears those of deleted ones. `objects` is undefined when this process
 * does not lead.
 */
export function updateSwarmMetrics(
  metrics: Metrics,
  objects: ObjectCache | undefined,
  {
    forkCheck,
    reports,
    corruptSeats,
    policies,
    directory,
  }: Pick<Validators, "forkCheck" | "reports" | "corruptSeats" | "policies" | "directory">,
  certificates?: Pick<Certificates, "deadlines">,
): void {
  for (const name of swarmMetricNames) metrics.clear(name);
  if (objects) updateExtensionMetrics(metrics, objects);
  for (const object of objects?.list(validatorSwarms) ?? []) {
    const swarm = idOf(object);
    const { forkedAt, compared } = forkCheck(swarm);
    const read = readStatus(object["status"]);
    const checkpoints = objects?.childrenOf(swarmCheckpoints, swarm) ?? [];
    if (read.kind === "ok" && read.status) {
      const inactive =
        isInactive(object) || read.status.conditions.some(({ reason }) => reason === "AwaitingAdmission");
      updateStatusMetrics(metrics, swarm, read.status, inactive);
      // The status may have no room for all, and outlasts a restart of the operator.
      for (const { bic, control, dueAt } of describeAnnounced(policies?.(swarm), read.status.announcedChanges))
        metrics.set("operator_control_change_due_timestamp_seconds", { swarm, bic, control }, secondsOf(dueAt));
      updateRolloutMetrics(metrics, object, read.status, reports(swarm));
      if (!inactive && compared !== undefined) metrics.set("operator_fork_check_compared", { swarm }, compared);
      const deadlines = inactive
        ? []
        : [...(certificates?.deadlines(swarm) ?? []), ...siteDeadlines(directory?.(swarm))];
      for (const { labels, value } of deadlineSamples(deadlines, Date.now()))
        metrics.set("deadline_timestamp_seconds", { swarm, ...labels }, value);
      if (!inactive) updateSiteMetrics(metrics, swarm, read.status);
      if (!inactive) updateZoneMetrics(metrics, swarm, reports(swarm), read.status.seats);
      if (!inactive) {
        // The status rounds it.
        const { basis, seconds } = findRecoveryPoint({
          status: read.status,
          hasArchive: hasReplayableArchive(object["spec"]),
          hasVolume: hasArchiveVolume(object["spec"]),
          reports: reports(swarm),
          checkpoints: objects ? placeCheckpoints(object, objects) : [],
        });
        metrics.set("operator_recovery_point_seconds", { swarm, basis }, seconds);
      }
    }
    if (forkedAt !== undefined) metrics.set("operator_swarm_forked_height", { swarm }, forkedAt);
    for (const seat of corruptSeats?.(swarm) ?? []) metrics.set("operator_seat_corrupt", { swarm, seat }, 1);
    const written = checkpoints.flatMap(verifiedAt);
    if (written.length > 0) metrics.set("operator_checkpoint_timestamp_seconds", { swarm }, Math.max(...written));
  }
}

/** Returns the deadlines of the authorities that each site has published on the chain, by their position there. */
const siteDeadlines = (directory: Directory | undefined): Deadline[] =>
  (directory?.sites ?? []).flatMap(({ name: party, profile }) =>
    parseCertificates(profile.authorities).map((authority, at) => ({
      kind: "site-authority",
      party,
      name: `authorities[${at}]`,
      ...validityOf(authority),
    })),
  );

/** Whether no member is expected to vote, and no checkpoint to be made. */
const isInactive = ({ metadata, spec }: StoredObject) =>
  metadata.deletionTimestamp !== undefined || (isRecord(spec) && spec["hibernate"] === true);

function updateStatusMetrics(metrics: Metrics, swarm: ObjectId, status: ValidatorSwarmStatus, inactive: boolean): void {
  const { power, seats, conditions, canary, link, disruptionLock: lock } = status;
  if (power && !inactive) {
    const { total, available, fault } = power;
    metrics.set("operator_swarm_power", { swarm, state: "total" }, total);
    metrics.set("operator_swarm_power", { swarm, state: "quorum" }, total - fault);
    metrics.set("operator_swarm_power", { swarm, state: "available" }, available);
    for (const { name: seat, region, power: held, role, voting } of seats)
      if (role === "validator") metrics.set("operator_seat_power", { swarm, seat, region, voting }, held);
  }
  if (!inactive)
    for (const { type: condition, status: value, reason } of conditions)
      metrics.set("operator_swarm_condition", { swarm, condition, status: value, reason }, 1);
  if (link && !inactive)
    for (const direction of directions)
      metrics.set("operator_link_state", { swarm, direction, state: link[direction].state }, 1);
  for (const { name: group, replicas, readyReplicas } of (!inactive && status.gatewayGroups) || []) {
    metrics.set("operator_gateway_group_replicas", { swarm, group, state: "wanted" }, replicas);
    metrics.set("operator_gateway_group_replicas", { swarm, group, state: "ready" }, readyReplicas);
  }
  if (canary) metrics.set("operator_canary_stage", { swarm, stage: canary.stage }, 1);
  if (lock)
    metrics.set(
      "operator_disruption_started_timestamp_seconds",
      { swarm, purpose: lock.purpose },
      secondsOf(lock.acquiredAt),
    );
}

function updateSiteMetrics(metrics: Metrics, swarm: ObjectId, { sites = [], governance }: ValidatorSwarmStatus): void {
  for (const { name: site, power, voting, protocolVersion } of sites) {
    metrics.set("operator_site_power", { swarm, site, voting }, power);
    metrics.set("operator_site_protocol_version", { swarm, site }, protocolVersion);
  }
  if (!governance) return;
  const expiries = (governance.proposals ?? []).map(({ expiresAt }) => secondsOf(expiresAt));
  metrics.set("operator_open_proposals", { swarm }, expiries.length);
  if (expiries.length > 0) metrics.set("operator_proposal_expiry_timestamp_seconds", { swarm }, Math.min(...expiries));
}

/**
 * A zone's payments need the signatures of more than two thirds of its power. Zones are those of the chain: the spec
 * may name others.
 */
function updateZoneMetrics(
  metrics: Metrics,
  swarm: ObjectId,
  reports: readonly Report[],
  seats: ValidatorSwarmStatus["seats"],
): void {
  const proven = reports.flatMap(({ sets }) => (sets.kind === "verified" ? [sets.value.current] : []));
  const [newest] = proven.toSorted((a, b) => b.epoch - a.epoch);
  const zonesOf = new Map(newest?.members.map(({ id, zones }) => [id, zones] as const));
  const members = seats
    .filter(({ role }) => role === "validator")
    .map((seat) => ({ ...seat, zones: zonesOf.get(seat.name) ?? [] }));
  for (const [zone, inside] of byZone(members)) {
    const maxUnavailable = Math.ceil(powerOf(inside) / 3) - 1;
    const unavailable = powerOf(inside.filter(({ voting }) => voting !== "yes"));
    const heaviest = Math.max(...inside.map(({ power }) => power));
    if (heaviest > maxUnavailable) continue;
    const spare = Math.max(0, Math.floor((maxUnavailable - unavailable) / heaviest));
    metrics.set("operator_swarm_spare_seats", { swarm, zone }, spare);
  }
}

/**
 * Completion time of a checkpoint that was verified by restoring it, seconds since the Unix epoch; empty for any other.
 */
function verifiedAt({ status }: StoredObject): readonly number[] {
  const { completedAt, conditions = [] } = readCheckpointStatus(status) ?? {};
  const isVerified = conditions.some((each) => each.type === "Verified" && each.status === "True");
  return isVerified && completedAt !== undefined ? [secondsOf(completedAt)] : [];
}
