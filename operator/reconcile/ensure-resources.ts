/** Applies the parts of the spec that need no plan. A refusal becomes an Event and stops nothing else. */

import { combineResults, type EnsureResult, ensured } from "../apply/ensure-result.ts";
import { ensureArchivers } from "../apply/followers.ts";
import { ensureGateways, removeGateways } from "../apply/gateways.ts";
import { updateRunningPods } from "../apply/in-place-pod-updates.ts";
import { ensureInheritedMetadata } from "../apply/inherited-metadata.ts";
import { ensureSeatServices, maintainSwarmServices } from "../apply/networking.ts";
import { labelRoles } from "../apply/pod-roles.ts";
import { notPermitted } from "../apply/rejected-request-tracker.ts";
import { pruneRevisions, recordImage } from "../apply/revisions.ts";
import { resizeVolumes } from "../apply/volume-lifecycle.ts";
import { reconcileCheckpoints } from "../checkpoints/reconcile.ts";
import { reconcileRestore } from "../checkpoints/restore.ts";
import { reconcileReplay } from "../checkpoints/restore-point.ts";
import { ensureRelayer, gatewayShards } from "../links/apply.ts";
import { withServedZones } from "../objects/archiver.ts";
import { identitiesOf } from "../objects/validator-list.ts";
import { startingAnchor } from "../sites/anchor.ts";
import { applyContextOf, type ReconcileContext } from "./context.ts";
import type { ObservedState } from "./observe-and-plan.ts";
import { withInstitutions } from "./permitted-gateways.ts";
import type { RefusalCollector, StatusUpdate } from "./update-status.ts";

/** `unrecorded`: the present revision, if its record could not be written. No gateway is made from it. */
export async function ensureResources(
  context: ReconcileContext,
  observed: ObservedState,
  { status }: StatusUpdate,
  refused: RefusalCollector,
  unrecorded: string | undefined,
): Promise<EnsureResult> {
  const { snapshot, genesis, claims, chainId, checkpoints, permitted } = observed;
  const { spec } = observed.swarm;
  const shared = applyContextOf(context, spec);
  // The archive and checkpoints must not depend on an image that is being rolled out.
  const settled = { ...shared, spec: { ...spec, image: observed.image ?? spec.image } };
  const inherited = await ensureInheritedMetadata(shared);
  refused.addResult(inherited, "MetadataRefused", "EnsureInheritedMetadata");
  const { voting, reachable } = identitiesOf(status);
  const isCurrent = !status.seatsOutdated;
  // A site's card needs the seats' addresses before there is a chain.
  const ofSeats = isCurrent ? await ensureSeatServices({ ...shared, seats: status.seats }) : ensured;
  const exposed = combineResults([ofSeats, await maintainSwarmServices(shared)]);
  refused.addResult(exposed, "ExposureRefused", "EnsureExposure");
  const replayed = await reconcileReplay({ ...shared, ...observed.restoreInput });
  refused.addResult(replayed, "RestoreRefused", "ReconcileReplay");
  if (!genesis) {
    const removed = await removeGateways(shared);
    refused.addResult(removed, "GatewaysRefused", "EnsureGateways");
    return combineResults([exposed, removed, replayed]);
  }
  const isRecorded = unrecorded === undefined || !Object.values(observed.planned.gateways).includes(unrecorded);
  const shards = gatewayShards(context.run, shared);
  const withdraw = (secret: string) => context.options.certificates?.withdraw(shared.swarm, secret, shared.writer);
  const leases = { api: context.options.api, signal: context.run.signal };
  const served = { ...shared, spec: withInstitutions(spec, permitted.institutions), withdraw, leases };
  const claimed = (await context.options.servedChains?.claim(shared)) ?? ensured;
  const gateways =
    claimed.kind === "ensured" && ((isCurrent && isRecorded) || spec.hibernate)
      ? await ensureGateways({ ...served, validators: reachable, shards, revisions: observed.planned.gateways })
      : claimed;
  const running = await updateRunningPods({ ...shared, snapshot, genesis });
  const labelled = isCurrent ? await labelRoles(shared, voting) : ensured;
  refused.addResult(labelled, "PodsRefused", "LabelRoles");
  const volumes = await resizeVolumes({ ...shared, claims });
  const runs = { chainId, planned: checkpoints, validators: voting, events: context.run.events };
  const checkpointed = await reconcileCheckpoints({ ...settled, ...runs });
  const restored = await reconcileRestore({ ...shared, ...observed.restoreInput });
  const identities = snapshot.volumes.map(({ name }) => name).sort();
  const chain = { genesis: new TextDecoder().decode(genesis), anchor: startingAnchor(context), identities };
  const archived = { ...settled, spec: withServedZones(settled.spec, permitted.institutions) };
  const archivers = await ensureArchivers(archived, chain, withdraw);
  const relayer = isCurrent || spec.hibernate ? await ensureRelayer(context.run, shared, reachable) : ensured;
  refused.addResult(relayer, "RelayerRefused", "EnsureRelayer");
  refused.addResult(archivers, "ArchiveRefused", "EnsureArchivers");
  refused.addResult(gateways, "GatewaysRefused", "EnsureGateways");
  if (permitted.message !== "")
    refused.addResult({ kind: "refused", message: permitted.message }, notPermitted, "EnsureGateways");
  for (const note of [permitted.stopped, permitted.unpushed].filter(Boolean))
    context.run.events.report(shared.swarm, { type: "Warning", reason: notPermitted, action: "EnsureGateways", note });
  refused.addResult(running, "PodsRefused", "UpdateRunningPods");
  refused.addResult(restored, "RestoreRefused", "ReconcileRestore");
  refused.addResult(checkpointed, "CheckpointsRefused", "ReconcileCheckpoints");
  refused.addResult(volumes, "VolumesRefused", "ResizeVolumes");
  const recorded = await recordImage(shared, observed.image);
  refused.addResult(recorded, "RevisionNotRecorded", "RecordImage");
  const pruned = await pruneRevisions(shared, [observed.record?.value.planner, observed.planned.status.memory]);
  return (
    [
      gateways,
      archivers,
      relayer,
      exposed,
      running,
      labelled,
      checkpointed,
      restored,
      recorded,
      pruned,
      inherited,
    ].find(({ kind }) => kind === "failed") ?? volumes
  );
}
