/** Normal changes of a swarm, which must cause no alert. */

import type { Devnet } from "../../../devnet/devnet.ts";
import { swarmCheckpoints } from "../../../operator/kube/kinds.ts";
import { isSteady, waitForStatus } from "../../faults/rollouts/harness.ts";
import { createObject } from "./create-delete-kubernetes-objects.ts";

const reconcileTimeoutMs = 90_000;

/** Waits until the status says that every seat votes and nothing is under way. */
export async function waitUntilReconciled(devnet: Devnet): Promise<void> {
  await waitForStatus(
    devnet,
    "reconciled",
    (status) => isSteady(status) && !status.disruptionLock && !status.canary,
    reconcileTimeoutMs,
  );
}

/** Gives one seat another timeout policy, and requests a checkpoint; the returned function reverts the canary. */
export async function startCanaryAndCheckpoint(devnet: Devnet): Promise<() => Promise<void>> {
  const spec = { swarm: "quickstart", destination: { pvc: { size: "1Gi" } } };
  await createObject(devnet.cluster, swarmCheckpoints, "by-hand", { spec });
  const overrides = { timeoutPolicy: "learned" };
  const analysis = [{ metric: "ViewTimeouts" }];
  await devnet.patchSpec({ canary: { seats: 1, durationSeconds: 3_600, overrides, analysis } });
  return async () => {
    await devnet.patchSpec({ canary: null });
    await waitUntilReconciled(devnet);
  };
}
