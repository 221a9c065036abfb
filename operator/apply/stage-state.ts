/**
 * Writes the operator's next state into its ConfigMap, where it does not count yet. The status write that follows
 * commits it, or fails if the swarm has changed meanwhile. So state and status change together or not at all.
 */
import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { configMaps } from "../kube/kinds.ts";
import { idOf, objectId } from "../kube/object-types-and-accessors.ts";
import {
  newestText,
  type StateRecord,
  type SwarmState,
  serialOf,
  stateName,
  stateObject,
  stateText,
  stateVersionOf,
} from "../objects/state-record.ts";
import { sameJson } from "./compare.ts";
import type { ApplyContext } from "./context.ts";
import { applyOwned } from "./owned-objects.ts";
import type { StatusWriter } from "./status-writer.ts";

export type Staging =
  /** `texts` are the records that the status may name from now on. */
  | { readonly kind: "staged"; readonly stateVersion: string; readonly texts: readonly string[] }
  | { readonly kind: "failed"; readonly retryAfterMs: number }
  | { readonly kind: "refused"; readonly message: string };

export interface StagingContext extends Pick<ApplyContext, "swarm" | "objects" | "writer" | "writes"> {
  readonly statusWriter: Pick<StatusWriter, "write">;
  /** The status in the API, and the record that it names. */
  readonly status: ValidatorSwarmStatus | undefined;
  readonly record: StateRecord | undefined;
}

/** The limit keeps a forged serial number from using up those that the status can hold. */
const claimSchema = z.object({ serial: z.int().max(2 ** 40) });

export async function stageState(context: StagingContext, state: SwarmState): Promise<Staging> {
  const { swarm, objects, writer, writes, statusWriter, status, record } = context;
  const { name, namespace, uid } = swarm.metadata;
  const map = objects.get(configMaps, objectId(namespace, stateName(name)));
  const isIntact = record?.text === newestText(map) && map?.metadata.ownerReferences?.[0]?.uid === uid;
  if (isIntact && status?.stateVersion && sameJson(record.value, state))
    return { kind: "staged", stateVersion: status.stateVersion, texts: [record.text] };

  const committed = serialOf(status?.stateVersion);
  const last = Math.max(committed, claimSchema.safeParse(tryParseJson(newestText(map))).data?.serial ?? 0);
  // A newer record than the status names was left by a crash, or is about to be committed, or has been and the cache
  // does not show it yet. It may be overwritten only once a write of the status has ruled out the last two.
  if (status && last > committed) {
    const fenced = await statusWriter.write({ ...status, stateVersion: stateVersionOf(last, record?.text) }, status);
    if (fenced.kind === "failed") return fenced;
  }

  const newest = stateText(last + 1, state);
  const object = stateObject(swarm, { newest, former: record?.text }, map);
  const result = await applyOwned(writer, { kind: configMaps, object }, map, { force: true });
  if (result.kind === "conflict") return { kind: "failed", retryAfterMs: 0 };
  if (result.kind !== "applied" && result.kind !== "unchanged") {
    const isPassing = result.kind === "unavailable" && !result.message.includes("failed calling webhook");
    if (isPassing) return { kind: "failed", retryAfterMs: result.retryAfterMs };
    const message = `The operator changes nothing, because it cannot write ConfigMap ${stateName(name)}: ${result.message}`;
    return { kind: "refused", message };
  }
  writes.expectWrite(idOf(swarm), configMaps, result.object);
  const texts = record ? [newest, record.text] : [newest];
  return { kind: "staged", stateVersion: stateVersionOf(last + 1, newest), texts };
}
