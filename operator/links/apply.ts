/** Tells the programs that call both a hub and its shards where their validators are. */
import { tryParseJson } from "../../lib/json.ts";
import type { ApplyContext } from "../apply/context.ts";
import { type EnsureResult, ensured } from "../apply/ensure-result.ts";
import { ensureComponent } from "../apply/followers.ts";
import { viewSwarm } from "../extensions/swarm-view.ts";
import type { Run } from "../kube/controller-runtime.ts";
import { configMaps } from "../kube/kinds.ts";
import { arrayAt, idOf, objectId, textAt } from "../kube/object-types-and-accessors.ts";
import { archiveEndpoints } from "../objects/archiver.ts";
import { gatewayName } from "../objects/names.ts";
import { relayerObjects } from "../objects/relayer.ts";
import { type ClientTarget, validatorsOf } from "../objects/validator-list.ts";
import { findHub, shardsOf } from "../observe/hub-and-shards.ts";

/** Applies a shard's relayer. While the hub's seats are unknown, it stays as it is. */
export async function ensureRelayer(
  run: Run,
  context: ApplyContext,
  validators: readonly ClientTarget[],
): Promise<EnsureResult> {
  const { swarm, spec, platform, objects } = context;
  const [link] = spec.links ?? [];
  if (!link) return ensured;
  const found = findHub(objects, swarm, link);
  if (spec.hibernate || (found.kind === "obstacle" && found.reason !== "HubNotReady"))
    return ensureComponent(context, "relayer", []);
  const hub = found.kind === "found" ? viewSwarm(run, found.id) : undefined;
  if (hub?.kind !== "running" || hub.hold?.reason === "AwaitingValidators") return ensured;
  return ensureComponent(context, "relayer", relayerObjects({ swarm, spec, validators }, link, hub, platform));
}

/** Returns `shards` of a hub's gateways. One whose seats are unknown for now keeps its entry. */
export function gatewayShards(run: Run, { swarm, platform, objects }: ApplyContext): readonly unknown[] {
  const { name: hub, namespace } = swarm.metadata;
  function present(name: string): readonly unknown[] {
    const text = textAt(objects.get(configMaps, objectId(namespace, gatewayName(hub)))?.["data"], "config.json");
    return arrayAt(tryParseJson(text), "shards").filter((entry) => textAt(entry, "name") === name);
  }
  return [...shardsOf(objects, idOf(swarm))].flatMap(([name, shard]) => {
    const view = viewSwarm(run, idOf(shard));
    if (view.kind !== "running" || view.hold?.reason === "AwaitingValidators") return present(name);
    const seats = validatorsOf(view, platform);
    if (seats.validators.length === 0) return present(name);
    return [{ name, ...seats, archives: archiveEndpoints(shard, view.spec, platform) }];
  });
}
