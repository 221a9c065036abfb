/** Builds requests for checkpoints outside the volumes. */
import { apiVersion } from "../api/common.ts";
import type { SwarmCheckpoint } from "../api/swarm-checkpoint.ts";
import type { KubeObject, StoredObject } from "../kube/object-types-and-accessors.ts";
import { unownedMetadata } from "./metadata.ts";
import { scheduledLabel, swarmLabels } from "./names.ts";

/** The request that `spec.checkpoints` leads to. People can create similar ones at any time. */
export function scheduledCheckpoint(
  swarm: StoredObject,
  { name, verify }: { readonly name: string; readonly verify: boolean },
): KubeObject {
  return {
    apiVersion,
    kind: "SwarmCheckpoint",
    metadata: unownedMetadata(swarm, name, {
      ...swarmLabels(swarm.metadata.name, "checkpoint"),
      [scheduledLabel]: "true",
    }),
    spec: { swarm: swarm.metadata.name, verifyByRestore: verify } satisfies Partial<SwarmCheckpoint["spec"]>,
  };
}
