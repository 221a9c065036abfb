/** Publishes the result of a reconcile: the status, the explanation, and Events. */

import { isRoutine } from "../api/conditions.ts";
import { failed, inProgress, patienceMs, progressIn } from "../api/progress.ts";
import type { GovernanceStatus, ValidatorSwarmStatus } from "../api/status.ts";
import type { EnsureResult } from "../apply/ensure-result.ts";
import { applyOwned } from "../apply/owned-objects.ts";
import { explanationWithRefusals, statusWithRefusals } from "../apply/rejected-request-tracker.ts";
import { replaceProgress } from "../apply/replace-progress.ts";
import { stageState } from "../apply/stage-state.ts";
import type { Finding } from "../apply/status-writer.ts";
import { placeCheckpoints } from "../checkpoints/observe.ts";
import { withCheckpoints } from "../checkpoints/reconcile.ts";
import { withRestoreObstacle } from "../checkpoints/restore.ts";
import { restorePointOf } from "../checkpoints/restore-point.ts";
import { configMaps } from "../kube/kinds.ts";
import { idOf, type KubeObject, type StoredObject } from "../kube/object-types-and-accessors.ts";
import type { RunResult } from "../kube/work-queue.ts";
import { withLinks } from "../links/status.ts";
import { servedInstitutions } from "../objects/gateway-placement.ts";
import { releaseOf } from "../objects/image-release.ts";
import { swarmLabels } from "../objects/names.ts";
import { anchorObject, explanationObject } from "../objects/state-config-maps.ts";
import type { SwarmState } from "../objects/state-record.ts";
import { volumesInUse } from "../objects/volume.ts";
import { storedMemory, toStatus } from "../plan/api-conversion.ts";
import { summarizeArchive } from "../plan/archive.ts";
import { withAuditWarning } from "../plan/audit-status.ts";
import { withCapacity } from "../plan/capacity-status.ts";
import { storeUnreachable } from "../plan/checkpoints/checkpoints.ts";
import { explanationOf } from "../plan/explain.ts";
import { withHistoryWarning } from "../plan/history-status.ts";
import { findMilestones } from "../plan/milestones.ts";
import {
  describeRecoveryPoint,
  findRecoveryPoint,
  hasArchiveVolume,
  hasReplayableArchive,
} from "../plan/recovery-point.ts";
import { releaseIdOf } from "../plan/revision-name.ts";
import { summarizeDialErrors } from "../plan/unreachable-peers.ts";
import { publishedAnchor, supersedes } from "../sites/anchor.ts";
import { findChangeEvents, listAnnouncedChanges } from "./announced-changes.ts";
import { withBankWarnings } from "./bank-warnings.ts";
import { trackWaking } from "./confirm-date.ts";
import { applyContextOf, type ReconcileContext, reportBlocked, retryAfter } from "./context.ts";
import { reconcileGovernance } from "./governance-status.ts";
import type { ObservedState } from "./observe-and-plan.ts";
import { withInstitutions } from "./permitted-gateways.ts";
import { publishDirectory } from "./site.ts";

export interface StatusUpdate {
  readonly kind: "updated";
  /** The swarm with its new status. */
  readonly object: StoredObject;
  readonly status: ValidatorSwarmStatus;
  /** The same status without the refusals of the last reconcile. */
  readonly unrefused: ValidatorSwarmStatus;
}

/** Writes the status before anything is done that depends on it, then the explanation. */
export async function updateStatus(
  context: ReconcileContext,
  observed: ObservedState,
): Promise<StatusUpdate | RunResult> {
  const { run, object, now, refusals, options } = context;
  const { snapshot, status: before, planned, permitted } = observed;
  const { deleting } = snapshot.swarm;
  const next = {
    ...withReleases(toStatus(planned.status, snapshot, selectorOf(object.metadata.name)), observed),
    ...trackWaking(before, observed.desired.hibernate, now),
    chainId: observed.chainId,
    ...(snapshot.gateways?.groups && !observed.desired.hibernate && { gatewayGroups: [...snapshot.gateways.groups] }),
    ...(observed.image !== undefined && { image: observed.image, release: releaseOf(observed.image) }),
  };
  const last = before?.governance;
  const noted = observed.record?.value;
  const known = { governance: last, members: noted?.members };
  const { governance, members } = deleting ? known : await reconcileGovernance(object, known, options.validators);
  const policies = options.validators.policies?.(run.id);
  const announcedChanges = listAnnouncedChanges(policies, before?.announcedChanges);
  const served = permitted.institutions;
  const lastRefused = refusals.of(run.id);
  const volumes = volumesInUse(observed.claims);
  const sized = withCapacity(next, { spec: observed.swarm.spec, volumes, reports: snapshot.reports, before, now });
  const platformKey = options.platform.auditorKey;
  const audited = withAuditWarning(sized, { spec: observed.swarm.spec, platformKey, before, now });
  const warned = withHistoryWarning(audited, { spec: observed.swarm.spec, before, now });
  const onChain = options.validators.shards?.(run.id);
  const linked = withLinks(warned, {
    objects: run.objects,
    swarm: object,
    spec: observed.swarm.spec,
    reports: snapshot.reports,
    onChain,
    before,
    now,
  });
  const archive = observed.swarm.spec.archive && { archive: summarizeArchive(snapshot.reports) };
  const saved = withCheckpoints(
    { ...linked, ...archive, ...recoveryPointOf(context, observed, linked), ...summarizeDialErrors(snapshot.reports) },
    observed.checkpoints,
  );
  const whole = withRestoreObstacle(
    { ...withCheckpointStore(saved, before, now), ...restorePointOf(observed.restoreInput, options.warningOf) },
    before,
    observed.restoreInput,
    options.warningOf,
  );
  // Gateways without TLS ask nobody for a certificate.
  const authenticates = options.platform.tlsSecret(object.metadata.name) !== undefined;
  const withoutAccess = servedInstitutions(withInstitutions(observed.swarm.spec, served)).flatMap(({ bic }) =>
    authenticates && policies?.get(bic)?.lacksAccess ? bic : [],
  );
  const ofBanks = withBankWarnings(whole, { ...permitted, withoutAccess }, before, now);
  const unrefused = untilApplied(context, ofBanks, before);
  // The change may be what ends the refusals.
  const isNewSpec = whole.observedGeneration !== before?.observedGeneration;
  const refused = { refused: lastRefused, ageMs: isNewSpec ? 0 : refusals.ageOf(run.id) };
  const ofChain = { ...(governance && { governance }), ...(announcedChanges.length > 0 && { announcedChanges }) };
  const shown = { ...statusWithRefusals(unrefused, refused, before, now), ...ofChain };
  const planner = storedMemory(planned.status.memory);
  const { announced, milestones } = findMilestones(noted?.announced, shown, [noted?.planner, planner]);
  const state = {
    planner,
    ...(members && { members }),
    ...(announced && { announced }),
    ...(served.length > 0 && { served }),
  };
  const written = await commit(context, observed, shown, state);
  if (written.kind !== "committed") return written;
  const { status } = written;
  if (!deleting) for (const milestone of milestones) run.events.report(object, { ...milestone, isMilestone: true });
  recordGovernanceEvent(context, last, governance);
  for (const event of findChangeEvents(before?.announcedChanges ?? [], announcedChanges, policies))
    run.events.report(object, event);
  if (!deleting) await writeExplanation(context, observed, status, lastRefused);
  if (!deleting) await publishAnchor(context, observed.swarm.spec.site !== undefined);
  if (!deleting) await publishDirectory(context, observed);
  return { kind: "updated", object: written.object, status, unrefused };
}

/** Writes the operator's state, and then the status that makes it count. */
async function commit(
  context: ReconcileContext,
  { swarm, snapshot, status: before, record }: ObservedState,
  next: ValidatorSwarmStatus,
  state: SwarmState,
) {
  const { run, statusWriter, stateCopies } = context;
  let stateVersion = before?.stateVersion;
  // A deletion needs no state, and a namespace that is being deleted takes no ConfigMap.
  if (!snapshot.swarm.deleting) {
    const known = { statusWriter, status: before, record };
    const staged = await stageState({ ...applyContextOf(context, swarm.spec), ...known }, state);
    if (staged.kind === "failed") return retryAfter(staged);
    if (staged.kind === "refused") {
      await reportBlocked(context, { reason: "StateNotRecorded", message: staged.message }, patienceMs.refusal);
      return { kind: "retry", atMostMs: patienceMs.refusal } as const;
    }
    stateCopies.set(run.id, staged.texts);
    stateVersion = staged.stateVersion;
  }
  const status = { ...next, ...(stateVersion !== undefined && { stateVersion }) };
  const written = await statusWriter.write(status, before);
  return written.kind === "failed" ? retryAfter(written) : ({ ...written, kind: "committed", status } as const);
}

function recoveryPointOf({ run, object }: ReconcileContext, observed: ObservedState, status: ValidatorSwarmStatus) {
  const { swarm, snapshot, desired } = observed;
  if (desired.hibernate || snapshot.swarm.deleting) return {};
  const checkpoints = placeCheckpoints(object, run.objects);
  const archive = { hasArchive: hasReplayableArchive(swarm.spec), hasVolume: hasArchiveVolume(swarm.spec) };
  const input = { status, ...archive, reports: snapshot.reports, checkpoints };
  return { recoveryPoint: describeRecoveryPoint(findRecoveryPoint(input)) };
}

/** Names the releases between which the rollout moves. The planner knows only revisions. */
function withReleases(status: ValidatorSwarmStatus, observed: ObservedState): ValidatorSwarmStatus {
  const { rollout } = status;
  if (!rollout || rollout.stage === "Idle") return status;
  const { images, desired, swarm } = observed;
  // The spec's revision is recorded in this very reconcile.
  const imageOf = (id: string) => (id === releaseIdOf(desired.podRevision) ? swarm.spec.image : images.get(id));
  const from = rollout.previous === undefined ? (observed.status?.image ?? observed.image) : imageOf(rollout.previous);
  const to = imageOf(rollout.revision);
  const wasRolling = rollout.stage === "Restarting" && observed.status?.rollout?.stage === "Restarting";
  // `status.image` changes as soon as the last pod has started, which is before a rolling update ends.
  const kept = wasRolling && from === to ? observed.status?.rollout?.fromRelease : undefined;
  const releases = { ...(from && { fromRelease: kept ?? releaseOf(from) }), ...(to && { toRelease: releaseOf(to) }) };
  return { ...status, rollout: { ...rollout, ...releases } };
}

/** A swarm whose checkpoints reach no store does not match its spec, though all its pods run. */
function withCheckpointStore(status: ValidatorSwarmStatus, before: ValidatorSwarmStatus | undefined, now: number) {
  const fault = status.conditions.find(({ type, reason }) => type === "CheckpointFresh" && reason === storeUnreachable);
  const isAtRest = progressIn(status.conditions)?.reason === "Reconciled";
  return fault && isAtRest ? replaceProgress(status, failed(fault.reason, fault.message), before, now) : status;
}

const applying = inProgress("Applying", "The operator applies the changed spec.");

/**
 * The status is written before the objects of a changed spec are. Until then it describes the former ones, and whoever
 * waits for the change must take neither their health nor their failure for its result. A new operator knows no
 * refusals before it has tried, so it does not call a swarm current either that was not.
 */
function untilApplied(
  { appliedGeneration, refusals, run, now }: ReconcileContext,
  status: ValidatorSwarmStatus,
  before: ValidatorSwarmStatus | undefined,
): ValidatorSwarmStatus {
  const generation = status.observedGeneration;
  const isNew = generation !== before?.observedGeneration;
  const was = progressIn(before?.conditions ?? []);
  const is = progressIn(status.conditions);
  const isUntried = appliedGeneration !== generation && refusals.of(run.id).length === 0;
  const isInDoubt = was?.reason === applying.reason || (is?.state === "Current" && was?.state !== "Current");
  const isSettled = is?.state !== "InProgress";
  return (isNew || (isUntried && isInDoubt)) && isSettled ? replaceProgress(status, applying, before, now) : status;
}

/** Writes the explanation. It is only informational, so a failed write is left to the next reconcile. */
async function writeExplanation(
  { run, object }: ReconcileContext,
  { planned }: ObservedState,
  { conditions }: ValidatorSwarmStatus,
  refused: readonly Finding[],
): Promise<void> {
  const checks = conditions.filter(isRoutine).map(({ type, message }) => ({ condition: type, message }));
  const explanation = explanationObject(
    object,
    explanationWithRefusals({ ...explanationOf(planned), checks }, refused),
  );
  await publish(run, explanation);
}

const publish = ({ writer, objects }: ReconcileContext["run"], object: KubeObject) =>
  applyOwned(writer, { kind: configMaps, object }, objects.get(configMaps, idOf(object)), { force: true });

/** Reports the outcome of a governance transaction as an Event. */
function recordGovernanceEvent(
  { run, object }: ReconcileContext,
  was: GovernanceStatus | undefined,
  { transactions = [] }: Partial<GovernanceStatus> = {},
): void {
  for (const { id, outcome, message } of transactions) {
    if (outcome === "Pending" || was?.transactions?.some((each) => each.id === id && each.outcome === outcome))
      continue;
    const type = outcome === "Granted" || outcome === "Recorded" ? "Normal" : "Warning";
    const note = `Governance transaction ${id.slice(0, 16)}…: ${outcome}. ${message}`.trimEnd();
    run.events.report(object, { type, reason: `Governance${outcome}`, action: "RelayGovernance", note });
  }
}

/** Collects the refusals of this reconcile. */
export interface RefusalCollector {
  readonly add: (finding: Finding) => void;
  /** Adds a refusal of something that needs no plan, and reports it as an Event. */
  readonly addResult: (result: EnsureResult, reason: string, action: string) => void;
  /** Writes new refusals to the status and the explanation at once; if that fails, the next reconcile does it first. */
  readonly flush: () => Promise<void>;
}

export function createRefusalCollector(
  context: ReconcileContext,
  observed: ObservedState,
  updated: StatusUpdate,
): RefusalCollector {
  const { run, object, now, statusWriter, refusals, onProblem } = context;
  const refused: Finding[] = [];
  return {
    add: (finding) => void refused.push(finding),
    addResult(result, reason, action) {
      if (result.kind !== "refused") return;
      const { message } = result;
      onProblem(run.id, { reason, message });
      refused.push({ reason, message });
      run.events.report(object, { type: "Warning", reason, action, note: message });
    },
    async flush() {
      if (!refusals.record(run.id, refused)) return;
      const ageMs = refusals.ageOf(run.id);
      const { conditions } = statusWithRefusals(updated.unrefused, { refused, ageMs }, observed.status, now);
      await statusWriter.write({ ...updated.status, conditions }, updated.status);
      await writeExplanation(context, observed, { ...updated.status, conditions }, refused);
    },
  };
}

function selectorOf(swarm: string): string {
  return Object.entries(swarmLabels(swarm, "validator"))
    .map(([label, value]) => `${label}=${value}`)
    .join(",");
}

/**
 * Publishes the light client's trust anchor in the ConfigMap `<swarm>-anchor`. The next operator, checkpoint runs and
 * `swarm proof verify` start from it instead of genesis. An anchor lasts for days, so a failed write is left to the next
 * reconcile.
 */
async function publishAnchor(context: ReconcileContext, isSite: boolean): Promise<void> {
  const { options, run, object } = context;
  const proven = options.validators.anchor(run.id);
  // An invitation needs the anchor and the sites of one epoch.
  if (supersedes(proven, publishedAnchor(context), isSite)) await publish(run, anchorObject(object, proven));
}
