/** Changes that an administrator orders, and their completion. */
import assert from "node:assert/strict";
import { persistentVolumeClaims, validatorSwarms } from "../../operator/kube/kinds.ts";
import { formatRolloutCommand, rolloutAnnotation } from "../../operator/objects/names.ts";
import { eventually } from "../wait.ts";
import { findCondition, isSteady } from "./status.ts";
import type { Swarm } from "./swarm.ts";

/**
 * Waits until the status describes the newest spec, every seat votes, and no former validator has a pod or a volume.
 * Rejects after `ms` of scaled time for either half.
 */
export async function waitUntilReconciled(swarm: Swarm, ms = 120_000): Promise<void> {
  const { generation } = (await swarm.objects.get(validatorSwarms, swarm.name)).metadata;
  await swarm.waitForStatus(
    `${swarm.name} is reconciled`,
    (status) =>
      status.observedGeneration === generation &&
      isSteady(status) &&
      findCondition(status, "Reconciling")?.reason === "Reconciled" &&
      status.disruptionLock === undefined &&
      swarm.pods("validator").length === swarm.view.swarm.spec.replicas,
    ms,
  );
  await eventually(async () => {
    const volumes = await swarm.objects.list(persistentVolumeClaims, "validator");
    assert.equal(volumes.length, swarm.view.swarm.spec.replicas, "former validators still have volumes");
  }, ms);
}

/** Orders the current rollout to go back, as `swarm rollout rollback` does. */
export function orderRollback(swarm: Swarm): Promise<void> {
  const revision = swarm.status()?.rollout?.revision;
  assert(revision, "there is no rollout");
  const order = formatRolloutCommand({ word: "rollback", revision, at: new Date().toISOString() });
  return swarm.patch({ metadata: { annotations: { [rolloutAnnotation]: order } } });
}
