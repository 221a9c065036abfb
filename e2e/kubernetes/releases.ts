/** Rolls out a new release of the image beside the old one, and rolls it back. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Plugin } from "esbuild";
import { archiveOf } from "../../tools/image/archive.ts";
import { imageLayers } from "../../tools/image/layers.ts";
import { must } from "../api/suite.ts";
import type { AnyCluster } from "../cluster/cluster.ts";
import { follow } from "../pages.ts";
import { nextRelease, pluginOf } from "../rollouts/bundles.ts";
import { namespace, repository, swarm } from "./bank.ts";
import type { Scene } from "./scene.ts";
import { isWhole } from "./swarm.ts";
import { terminalOf } from "./terminal.ts";

const seats = 8;
const rolloutMs = 300_000;

/**
 * Loads the image of these sources into every node. Loads the next release's image too, now, because loading it later
 * would slow down the swarm.
 */
export async function loadReleases(cluster: AnyCluster, withNext: boolean): Promise<void> {
  await loadImage(cluster, "0.1.0");
  if (withNext) await loadImage(cluster, "0.2.0", [pluginOf(nextRelease)]);
}

async function loadImage({ plane, load }: AnyCluster, tag: string, plugins: Plugin[] = []): Promise<void> {
  const archive = join(plane.directory, `${tag}.tar`);
  writeFileSync(archive, archiveOf(await imageLayers(plugins), { name: `${repository}:${tag}` }).bytes);
  await load(archive);
}

export async function upgrade({ suite, followed }: Scene): Promise<string> {
  const started = performance.now();
  await follow("operations/on-call.md#upgrade", terminalOf(suite));
  const there = Math.round(performance.now() - started);
  // kubectl has a separate watch, which may report the change first.
  await followed.reached("the rollout is promoted", 10_000, ({ rollout }) => rollout?.stage === "Promoted");
  must(followed.status()?.rollout?.updatedSeats === seats, "not every seat has moved");

  // Every seat has two volumes now, and the evidence is on that of the validator that votes.
  await follow("operations/runbooks.md#validatormisbehaves", terminalOf(suite));
  const holder = followed.status()?.seats.find(({ name }) => name === `${swarm}-eu-west-0`)?.identity ?? "";
  const claim = ["get", "pvc", "-n", namespace, holder, "-o", "jsonpath={.spec.volumeName}"];
  const volume = ["get", "pv", await suite.kubectl(claim), "-o", "jsonpath={.spec.persistentVolumeReclaimPolicy}"];
  must((await suite.kubectl(volume)) === "Retain", `the volume of ${holder} is not kept`);

  await follow("operations/on-call.md#back-to-the-old-release", terminalOf(suite));
  await followed.reached(
    "every seat is blue's again",
    rolloutMs,
    (status) => status.rollout?.stage === "Idle" && isWhole(seats)(status),
  );
  const back = Math.round(performance.now() - started) - there;
  return `${seats} seats on 0.2.0 after ${there} ms, back after ${back} ms`;
}
