import { configMaps } from "../../operator/kube/kinds.ts";
import { readState, stateName } from "../../operator/objects/state-record.ts";
import { getObject } from "./api-reads.ts";
import type { ClusterAccess } from "./select-api-server.ts";

/** The chain's members as the operator has recorded them; undefined if that record cannot be read or was altered. */
export async function readMembers(cluster: ClusterAccess, name: string, stateVersion: string | undefined) {
  if (stateVersion === undefined) return undefined;
  const map = await getObject(cluster, configMaps, stateName(name), `state of swarm ${name}`);
  const state = readState(name, stateVersion, map.kind === "failed" ? undefined : map.object);
  return state.kind === "found" ? state.value.value.members : undefined;
}
