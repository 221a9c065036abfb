/** Reads what the operator remembers about a swarm, which its status does not show. */
import { operatorState, type StoredOperatorState } from "../../operator/api/operator-state.ts";
import { configMaps } from "../../operator/kube/kinds.ts";
import { newestText, stateName } from "../../operator/objects/state-record.ts";
import type { Swarm } from "./swarm.ts";

export async function readPlannerState({ objects, name }: Swarm): Promise<StoredOperatorState> {
  return operatorState.parse(JSON.parse(newestText(await objects.get(configMaps, stateName(name)))).planner);
}
