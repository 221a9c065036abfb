/** Upgrades the operator; rolls out a new release of the image beside the old one, and rolls it back. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { fieldManager } from "../../cli/client/apply-manifest.ts";
import { findFreePort } from "../../lib/testing/free-port.ts";
import { componentLabel, templateOriginAnnotation } from "../../operator/objects/names.ts";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { occupyCore } from "../../testkit/faults/busy-core.ts";
import { createPatchPlugin, nextRelease } from "../../testkit/releases/builds.ts";
import { extensionsImage, mainImage } from "../../tools/image/config.ts";
import { pollUntil } from "./api-clients-fixture.ts";
import type { AnyCluster } from "./cluster/cluster.ts";
import { loadImage } from "./cluster/load-image.ts";
import { startPrometheus } from "./monitoring/prometheus.ts";
import { buildScrapeJobs } from "./monitoring/prometheus-config.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";
import { namespace, repository, swarm } from "./production-manifest-fixture.ts";
import type { ScenarioContext } from "./scenario-context.ts";
import { isReconciled, listValidatorPods } from "./swarm-watcher.ts";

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

export async function testOperatorUpgrade({ suite }: ScenarioContext): Promise<string> {
  const read = async (path: string, ...what: readonly string[]) =>
    (await suite.kubectl(["get", "-n", namespace, ...what, "-o", `jsonpath={.items[*].metadata.${path}}`])).split(" ");
  // Checkpoint pods come and go.
  const uids = () => read("uid", "pods", "-l", `${componentLabel},${componentLabel}!=checkpoint`);
  const before = await uids();
  await runDocCommands("operations/on-call.md#upgrade", terminalOf(suite));
  const origins = () =>
    read(`annotations.${templateOriginAnnotation.replaceAll(".", "\\.")}`, "deployments,statefulsets");
  const isTakenOver = async () => (await origins()).filter((word) => word === `${repository}:0.1.0`).length === 0;
  await pollUntil("the new operator has applied every workload", 60_000, isTakenOver);
  assert((await origins()).includes("kept") && !(await origins()).includes("built"), "a pod template was replaced");
  assert.deepEqual(await uids(), before);
  return `${before.length} pods kept their UIDs`;
}

/** Runs the guide's upgrade and rollback, while Prometheus scrapes the swarm if its nodes are on this machine. */
export async function testUpgrade(context: ScenarioContext): Promise<string> {
  const { suite, watcher, seats } = context;
  await using scraper = context.isLocal ? await startScraper(context) : undefined;
  const terminal = terminalOf(suite);
  const started = performance.now();
  await runDocCommands("operations/on-call.md#upgrade-a-swarm", terminal);
  const upgradeMs = Math.round(performance.now() - started);
  // kubectl has a separate watch, which may report the change first.
  await watcher.waitFor("the rollout is promoted", 10_000, ({ rollout }) => rollout?.stage === "Promoted");
  assert(watcher.status()?.rollout?.updatedSeats === seats, "not every seat has moved");
  assert.equal(watcher.status()?.image, `${repository}:0.2.0`);
  await scraper?.expectScraped(2 * seats);

  // Every seat has two volumes now, and the evidence is on that of the validator that votes.
  await runDocCommands("operations/runbooks.md#validatormisbehaves", terminal);
  const holder = watcher.status()?.seats.find(({ name }) => name === `${swarm}-eu-west-0`)?.identity ?? "";
  const claim = ["get", "pvc", "-n", namespace, holder, "-o", "jsonpath={.spec.volumeName}"];
  const volume = ["get", "pv", await suite.kubectl(claim), "-o", "jsonpath={.spec.persistentVolumeReclaimPolicy}"];
  assert((await suite.kubectl(volume)) === "Retain", `the volume of ${holder} is not kept`);

  await runDocCommands("operations/on-call.md#roll-back", terminal);
  await restoreImage(context);
  const rollbackMs = Math.round(performance.now() - started) - upgradeMs;
  return `${seats} seats on 0.2.0 after ${upgradeMs} ms, back after ${rollbackMs} ms`;
}

/** Promotes `release`, and then lets the former fleet go. */
export async function testPromotion(context: ScenarioContext, release: string): Promise<string> {
  const { watcher, seats } = context;
  await using scraper = context.isLocal ? await startScraper(context) : undefined;
  await applyRelease(context, release);
  const ms = await watcher.waitFor("the rollout ends", 3 * rolloutTimeoutMs, ({ rollout }) =>
    ["Promoted", "RollingBack"].includes(rollout?.stage ?? ""),
  );
  assert.equal(watcher.status()?.rollout?.stage, "Promoted", watcher.status()?.rollout?.message);
  await scraper?.expectScraped(2 * seats);
  await applyRelease(context, release, 0);
  await waitUntilAlone(context, release);
  await applyRelease(context, release);
  return `${seats} seats on ${release} after ${ms} ms`;
}

/** The rollout is promoted, or says that it waits for settlement. */
export async function testUpgradeBesideBusyCore(context: ScenarioContext): Promise<string> {
  const outcome = await upgradeBesideBusyCore(context);
  await restoreImage(context);
  return outcome;
}

async function upgradeBesideBusyCore(context: ScenarioContext): Promise<string> {
  await using scraper = context.isLocal ? await startScraper(context) : undefined;
  using busy = occupyCore();
  await applyRelease(context, "0.2.0");
  let outcome = "";
  let mostGreens = 0;
  const ms = await context.watcher.waitFor("it is promoted, or waits", 2 * rolloutTimeoutMs, ({ rollout }) => {
    mostGreens = Math.max(mostGreens, rollout?.startedSeats ?? 0);
    const isWithdrawn = mostGreens > 0 && rollout?.waitingReason === "SettlementSuffers" && rollout.startedSeats === 0;
    outcome = isWithdrawn ? rollout.waitingFor : (rollout?.stage ?? "");
    return isWithdrawn || outcome === "Promoted";
  });
  await scraper?.expectScraped(context.seats);
  const cores = busy.cores();
  assert(cores >= 0.8, `the busy process has had only ${cores} cores`);
  return `beside ${cores.toFixed(2)} busy cores, after ${ms} ms and with up to ${mostGreens} greens: ${outcome}`;
}

/** Changes the bank's manifest and applies it, as the guide does. */
function applyRelease({ suite }: ScenarioContext, release: string, rollbackWindowSeconds = 86_400): Promise<string> {
  const file = join(terminalOf(suite).directory, "production.yaml");
  const manifest = parse(readFileSync(file, "utf8"));
  manifest.spec.image = `${repository}:${release}`;
  manifest.spec.rollout.rollbackWindowSeconds = rollbackWindowSeconds;
  writeFileSync(file, stringify(manifest));
  return suite.kubectl(["apply", "-n", namespace, "--server-side", `--field-manager=${fieldManager}`, "-f", file]);
}

/** Resolves when the first release runs alone again. */
async function restoreImage(context: ScenarioContext): Promise<void> {
  await applyRelease(context, "0.1.0");
  await waitUntilAlone(context, "0.1.0");
}

async function waitUntilAlone({ suite, watcher, seats }: ScenarioContext, release: string): Promise<void> {
  await watcher.waitFor(
    `every seat runs ${release}`,
    rolloutTimeoutMs,
    (status) =>
      status.rollout?.stage === "Idle" && status.image === `${repository}:${release}` && isReconciled(seats)(status),
  );
  await pollUntil(
    "the other fleet is gone",
    rolloutTimeoutMs,
    async () => (await listValidatorPods(suite)).length === seats,
  );
}

async function startScraper({ cluster: { plane } }: ScenarioContext) {
  const config = { global: { scrape_interval: "10s" }, scrape_configs: buildScrapeJobs(plane.kubeconfig) };
  const directory = join(plane.directory, "prometheus");
  const prometheus = await startPrometheus({ directory, port: await findFreePort(), config, rules: { groups: [] } });
  return {
    async expectScraped(pods: number) {
      const [scraped] = await prometheus.query("count(max_over_time(up[2m]) == 1)");
      assert((scraped?.value ?? 0) >= pods, `Prometheus has scraped ${scraped?.value} pods`);
    },
    [Symbol.asyncDispose]: prometheus.close,
  };
}
