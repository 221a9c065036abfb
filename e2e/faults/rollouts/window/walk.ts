/** Promotes a release, changes one field after the other in its rollback window, and then rolls it back. */
import { expect } from "vitest";
import { persistentVolumeClaims, pods as podKind, secrets, validatorSwarms } from "../../../../operator/kube/kinds.ts";
import { operatorKeySecret, revisionAnnotation } from "../../../../operator/objects/names.ts";
import { settingsIdOf } from "../../../../operator/plan/revision-name.ts";
import { buildReleaseImage, nextRelease } from "../../../../testkit/releases/builds.ts";
import { frankfurt, stockholm } from "../../../../testkit/swarm/manifests.ts";
import { findCondition, inStage } from "../../../../testkit/swarm/status.ts";
import { type Swarm, startSwarm } from "../../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../../testkit/wait.ts";
import { fieldChanges, type Part, rowsOf, usersSecrets } from "./field-changes.ts";

const rollout = { strategy: "BlueGreen", shadow: { minSeconds: 0 } };
const timeoutMs = 120_000;
/** Fields that stop the swarm or its operator are set back after their change. */
const switches = ["paused", "hibernate"];
/** Reasons of `Reconciling` with which a change waits for the end of the window, or for the cluster. */
const atRest = ["Reconciled", "RollbackWindowOpen", "CanaryPending", "SeatsMoving", "Paused", "Hibernating"];

const volumesOf = async (swarm: Swarm) =>
  (await swarm.objects.list(persistentVolumeClaims, "validator")).map(({ metadata }) => metadata.uid);
const processesOf = (swarm: Swarm) => swarm.pods("validator").map((pod) => pod.pid());

async function change(swarm: Swarm, patch: object): Promise<void> {
  await swarm.patchSpec({ ...patch });
  const { generation } = (await swarm.objects.get(validatorSwarms, swarm.name)).metadata;
  await swarm.waitForStatus(
    `${JSON.stringify(patch)} has taken effect`,
    (status) =>
      status.observedGeneration === generation &&
      status.disruptionLock === undefined &&
      atRest.includes(findCondition(status, "Reconciling")?.reason ?? ""),
    timeoutMs,
  );
}

/** Waits until no pod of either fleet has the settings of before. */
function expectRestarted(swarm: Swarm, before: readonly (number | undefined)[]): Promise<void> {
  return eventually(async () => {
    const pods = await swarm.objects.list(podKind, "validator");
    const settings = pods.map(({ metadata }) => settingsIdOf(metadata.annotations?.[revisionAnnotation] ?? ""));
    expect([pods.length, new Set(settings).size]).toEqual([before.length, 1]);
    expect(processesOf(swarm).filter((pid) => pid !== undefined && !before.includes(pid))).toHaveLength(before.length);
  }, timeoutMs);
}

/** Changes the fields of one part of the parameter table. `check` is called after each change. Returns a summary. */
export async function walkThroughWindow(
  part: Part,
  check: (swarm: Swarm, field: string) => Promise<void> = async () => {},
): Promise<string> {
  await using swarm = await startSwarm("quickstart", { rollout });
  const key = await swarm.objects.read(secrets, operatorKeySecret(swarm.name), "key");
  await swarm.objects.createSecret(usersSecrets.operatorKey, { key });
  await swarm.objects.createSecret(usersSecrets.registry, { ".dockerconfigjson": "{}" });
  const former = swarm.status()?.image;
  const { image } = await buildReleaseImage(nextRelease, swarm.directory, ["validator", "gateway"]);
  await swarm.patchSpec({ image });
  await swarm.waitForStatus("every seat is green's", inStage("Promoted"), 2 * timeoutMs);
  const { revision } = swarm.status()!.rollout!;

  const rows = rowsOf(part);
  for (const { field, class: effect } of rows) {
    const [volumes, processes] = [await volumesOf(swarm), processesOf(swarm)];
    await change(swarm, fieldChanges[field]!(swarm.view.swarm.spec));
    if (switches.includes(field)) await change(swarm, { [field]: false });
    // The devnet's kubelet resizes no pods, so the operator restarts them.
    else if (field === "podTemplate.resources") await expectRestarted(swarm, processes);
    // A canary waits for the end of the window.
    else if (effect === "restart" && !field.startsWith("canary.")) await expectRestarted(swarm, processes);
    else if (effect === "live") expect(processesOf(swarm), field).toEqual(processes);
    expect(swarm.status()?.rollout, field).toMatchObject({ stage: "Promoted", revision });
    expect(await volumesOf(swarm), field).toEqual(expect.arrayContaining(volumes));
    await check(swarm, field);
  }

  const { code, stdout, stderr } = await swarm.cli("rollout", "rollback", swarm.name, "--wait", "--timeout", "180");
  expect(code, stdout + stderr).toBe(0);
  expect(swarm.status()?.image).toBe(former);
  await swarm.bank(frankfurt).pay(stockholm).expectSettledOnce();
  return `${rows.length} fields`;
}
