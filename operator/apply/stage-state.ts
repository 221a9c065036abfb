/**
 * Writes the operator's next state into its ConfigMap, where it does not count yet. The status write that follows
 * commits it, or fails if the swarm has changed meanwhile. So state and status change together or not at all.
 */
import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { configMaps } from "../kube/kinds.ts";
import { idOf, objectId, type StoredObject } from "../kube/object-types-and-accessors.ts";
import {
  newestText,
  type StateRecord,
  type SwarmState,
  serialOf,
  stateKeys,
  stateName,
  stateObject,
  stateText,
  stateVersionOf,
} from "../objects/state-record.ts";
import { sameJson } from "./compare.ts";
import type { ApplyContext } from "./context.ts";
import { applyOwned } from "./owned-objects.ts";
import { removeObject } from "./remove-object.ts";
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

const claimSchema = z.object({ serial: z.int() });
/** Crashes leave a few serial numbers uncommitted. A forged one must not use up those that the status can hold. */
const maxSerialLead = 1_000;

/** Whether someone has made the ConfigMap one that the operator cannot write: immutable, or full of other data. */
const isBlocked = (map: StoredObject) =>
  map["immutable"] === true ||
  Object.keys({ ...Object(map["data"]), ...Object(map["binaryData"]) }).some((key) => !stateKeys.includes(key));

export async function stageState(context: StagingContext, state: SwarmState): Promise<Staging> {
  const { swarm, objects, writer, writes, statusWriter, status, record } = context;
  const { name, namespace, uid } = swarm.metadata;
  const map = objects.get(configMaps, objectId(namespace, stateName(name)));
  const isIntact = record?.text === newestText(map) && map?.metadata.ownerReferences?.[0]?.uid === uid;
  if (isIntact && status?.stateVersion && sameJson(record.value, state))
    return { kind: "staged", stateVersion: status.stateVersion, texts: [record.text] };

  const committed = serialOf(status?.stateVersion);
  const claimed = claimSchema.safeParse(tryParseJson(newestText(map))).data?.serial ?? 0;
  const last = Math.max(committed, Math.min(claimed, committed + maxSerialLead));
  // A newer record than the status names was left by a crash, or is about to be committed, or has been and the cache
  // does not show it yet. It may be overwritten only once a write of the status has ruled out the last two.
  if (status && last > committed) {
    const fenced = await statusWriter.write({ ...status, stateVersion: stateVersionOf(last, record?.text) }, status);
    if (fenced.kind === "failed") return fenced;
  }

  // The record is in this process's memory, and is written again at once.
  const isReplaced =
    map !== undefined && isBlocked(map) && (await removeObject(context, configMaps, map)).kind === "ensured";
  const known = isReplaced ? undefined : map;
  const newest = stateText(last + 1, state);
  const object = stateObject(swarm, { newest, former: record?.text }, known);
  const result = await applyOwned(writer, { kind: configMaps, object }, known, { force: true });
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
