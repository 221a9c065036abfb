import assert from "node:assert/strict";
import { readCheckpointStatus } from "../../operator/api/swarm-checkpoint.ts";
import { swarmCheckpoints } from "../../operator/kube/kinds.ts";
import type { Swarm } from "../swarm.ts";
import { eventually } from "../wait.ts";

/** Creates a SwarmCheckpoint, and returns its status once it is verified. */
export async function takeCheckpoint(swarm: Swarm, name: string, destination: object = { pvc: {} }) {
  await swarm.objects.create(swarmCheckpoints, name, { spec: { swarm: swarm.name, destination } });
  return eventually(async () => {
    const status = readCheckpointStatus((await swarm.objects.get(swarmCheckpoints, name))["status"]);
    const verified = status?.conditions.find(({ type }) => type === "Verified");
    assert(status && verified?.status === "True", `${name} is not verified: ${JSON.stringify(status)}`);
    return status;
  }, 120_000);
}
