/** Applies the parts of the spec that need no plan. A refusal becomes an Event and stops nothing else. */
import { keepExposure } from "../apply/exposure.ts";
import { type Kept, keepGateways, kept } from "../apply/gateways.ts";
import { forgetRevisions } from "../apply/revisions.ts";
import { keepRunningPods } from "../apply/running-pods.ts";
import { growVolumes } from "../apply/volumes.ts";
import { keepCheckpoints } from "../checkpoints/keep.ts";
import { keepRestore } from "../checkpoints/restore.ts";
import { versionInForce } from "../plan/protocol.ts";
import type { Scene } from "./scene.ts";
import type { Refused, Told } from "./telling.ts";
import type { Visit } from "./visit.ts";

export async function keepRest(visit: Visit, scene: Scene, { status }: Told, refused: Refused): Promise<Kept> {
  const { options, run, object, writes } = visit;
  const { key, objects, writer, events } = run;
  const { platform } = options;
  const { spec } = scene.swarm;
  const revisions = { swarm: object, spec, objects, writer, writes };
  const { voting, reachable } = identitiesOf(status);
  // Until reports have shown the newest epoch, seats seem to have their former holders.
  const isCurrent = status.epoch >= (status.memory?.epoch ?? 0);
  const reached = { validators: reachable, protocolVersion: versionInForce(scene.snapshot) };
  const gateways =
    isCurrent || spec.hibernate
      ? await keepGateways({ ...revisions, ...reached, revisions: scene.planned.gateways, platform })
      : kept;
  const exposed = isCurrent ? await keepExposure({ ...revisions, seats: status.seats, platform }) : kept;
  const running = await keepRunningPods({ ...revisions, snapshot: scene.snapshot, genesis: scene.genesis, platform });
  const volumes = await growVolumes({ claims: scene.claims, spec, key, writer, writes });
  const order = { order: scene.checkpointOrder, planned: scene.checkpoints, validators: voting };
  const taken = await keepCheckpoints({ ...order, platform, key, writer, writes, events });
  const restored = await keepRestore({ order: scene.restoreOrder, platform, key, writer, writes });
  refused.addKept(gateways, "GatewaysRefused", "KeepGateways");
  refused.addKept(exposed, "ExposureRefused", "KeepExposure");
  refused.addKept(running, "PodsRefused", "KeepRunningPods");
  refused.addKept(restored, "RestoreRefused", "KeepRestore");
  refused.addKept(taken, "CheckpointsRefused", "KeepCheckpoints");
  refused.addKept(volumes, "VolumesRefused", "GrowVolumes");
  const forgotten = await forgetRevisions(revisions, [scene.status, status]);
  return [gateways, exposed, running, taken, restored, forgotten].find(({ kind }) => kind === "failed") ?? volumes;
}

/** The identities that vote, and those that gateways may call. */
function identitiesOf({ seats, rollout }: Told["status"]) {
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
