/** Rolls out a new release of the image beside the old one, and rolls it back. */
import assert from "node:assert/strict";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { createPatchPlugin, nextRelease } from "../../testkit/releases/builds.ts";
import { extensionsImage, mainImage } from "../../tools/image/config.ts";
import type { AnyCluster } from "./cluster/cluster.ts";
import { loadImage } from "./cluster/load-image.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";
import { namespace, repository, swarm } from "./production-manifest-fixture.ts";
import type { ScenarioContext } from "./scenario-context.ts";
import { isReconciled } from "./swarm-watcher.ts";

const seats = 8;
const rolloutTimeoutMs = 300_000;

/**
 * Loads the images of these sources into every node. Loads the next release's too, now, because loading it later
 * would slow down the swarm.
 */
export async function loadReleases(cluster: AnyCluster): Promise<void> {
  const releases = { "0.1.0": [], "0.2.0": [createPatchPlugin(nextRelease)] };
  for (const [tag, plugins] of Object.entries(releases)) {
    await loadImage(cluster, mainImage, `${repository}:${tag}`, plugins);
    await loadImage(cluster, extensionsImage, `${repository}-extensions:${tag}`);
  }
}

export async function testUpgrade({ suite, watcher }: ScenarioContext): Promise<string> {
  const started = performance.now();
  await runDocCommands("operations/on-call.md#upgrade", terminalOf(suite));
  const upgradeMs = Math.round(performance.now() - started);
  // kubectl has a separate watch, which may report the change first.
  await watcher.waitFor("the rollout is promoted", 10_000, ({ rollout }) => rollout?.stage === "Promoted");
  assert(watcher.status()?.rollout?.updatedSeats === seats, "not every seat has moved");

  // Every seat has two volumes now, and the evidence is on that of the validator that votes.
  await runDocCommands("operations/runbooks.md#validatormisbehaves", terminalOf(suite));
  const holder = watcher.status()?.seats.find(({ name }) => name === `${swarm}-eu-west-0`)?.identity ?? "";
  const claim = ["get", "pvc", "-n", namespace, holder, "-o", "jsonpath={.spec.volumeName}"];
  const volume = ["get", "pv", await suite.kubectl(claim), "-o", "jsonpath={.spec.persistentVolumeReclaimPolicy}"];
  assert((await suite.kubectl(volume)) === "Retain", `the volume of ${holder} is not kept`);

  await runDocCommands("operations/on-call.md#roll-back", terminalOf(suite));
  await watcher.waitFor(
    "every seat is blue's again",
    rolloutTimeoutMs,
    (status) => status.rollout?.stage === "Idle" && isReconciled(seats)(status),
  );
  const rollbackMs = Math.round(performance.now() - started) - upgradeMs;
  return `${seats} seats on 0.2.0 after ${upgradeMs} ms, back after ${rollbackMs} ms`;
}
