/** Applies the parts of the spec that need no plan. A refusal becomes an Event and stops nothing else. */

import { type EnsureResult, ensured } from "../apply/ensure-result.ts";
import { ensureSeatServices } from "../apply/exposure.ts";
import { ensureGateways } from "../apply/gateways.ts";
import { pruneRevisions } from "../apply/revisions.ts";
import { updateRunningPods } from "../apply/running-pods.ts";
import { expandVolumes } from "../apply/volumes.ts";
import { reconcileCheckpoints } from "../checkpoints/reconcile.ts";
import { reconcileRestore } from "../checkpoints/restore.ts";
import type { ReconcileContext } from "./context.ts";
import type { ObservedState } from "./observe-and-plan.ts";
import type { RefusalCollector, StatusUpdate } from "./update-status.ts";

export async function ensureResources(
  context: ReconcileContext,
  observed: ObservedState,
  { status }: StatusUpdate,
  refused: RefusalCollector,
): Promise<EnsureResult> {
  const { options, run, object, writes } = context;
  const { key, objects, writer, events } = run;
  const { platform } = options;
  const { spec } = observed.swarm;
  const revisions = { swarm: object, spec, objects, writer, writes };
  const { voting, reachable } = identitiesOf(status);
  // Until reports have shown the newest epoch, seats seem to have their former holders.
  const isCurrent = status.epoch >= (status.operatorState?.epoch ?? 0);
  const gateways =
    isCurrent || spec.hibernate
      ? await ensureGateways({ ...revisions, validators: reachable, revisions: observed.planned.gateways, platform })
      : ensured;
  const exposed = isCurrent ? await ensureSeatServices({ ...revisions, seats: status.seats, platform }) : ensured;
  const running = await updateRunningPods({
    ...revisions,
    snapshot: observed.snapshot,
    genesis: observed.genesis,
    platform,
  });
  const volumes = await expandVolumes({ claims: observed.claims, spec, key, writer, writes });
  const order = { order: observed.checkpointsInput, planned: observed.checkpoints, validators: voting };
  const checkpointed = await reconcileCheckpoints({ ...order, platform, key, writer, writes, events });
  const restored = await reconcileRestore({ order: observed.restoreInput, platform, key, writer, writes });
  refused.addResult(gateways, "GatewaysRefused", "EnsureGateways");
  refused.addResult(exposed, "ExposureRefused", "EnsureExposure");
  refused.addResult(running, "PodsRefused", "UpdateRunningPods");
  refused.addResult(restored, "RestoreRefused", "ReconcileRestore");
  refused.addResult(checkpointed, "CheckpointsRefused", "ReconcileCheckpoints");
  refused.addResult(volumes, "VolumesRefused", "ExpandVolumes");
  const forgotten = await pruneRevisions(revisions, [observed.status, status]);
  return (
    [gateways, exposed, running, checkpointed, restored, forgotten].find(({ kind }) => kind === "failed") ?? volumes
  );
}

/** The identities that vote, and those that gateways may call. */
function identitiesOf({ seats, rollout }: StatusUpdate["status"]) {
  const voting = seats.flatMap(({ name, identity, generation, role, power }) =>
    role === "validator" && identity !== "" ? [{ name: identity, seat: name, generation, power }] : [],
  );
  // During a blue-green rollout gateways get both identities of a seat, because seats change hands faster than gateways
  // read their configuration.
  const fleets = rollout?.seats ?? [];
  const others = voting.filter(({ seat }) => fleets.every((each) => each.seat !== seat));
  const powerOf = (seat: string) => seats.find(({ name }) => name === seat)?.power ?? 0;
  const both = fleets.flatMap(({ seat, blue, green }) =>
    [blue, green].map((name) => ({ name, seat, power: powerOf(seat) })),
  );
  return { voting, reachable: [...others, ...both] };
}
