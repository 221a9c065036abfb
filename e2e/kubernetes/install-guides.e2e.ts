/**
 * Follows docs/tutorial/first-cluster.md on an empty cluster.
 *
 * The cluster reaches no registry, so the tutorial's image and its other charts are replaced. The nodes already have the
 * images of these sources, and install/dockerfile.e2e.ts runs the Dockerfile. A Prometheus on this machine scrapes the
 * pods with the shipped jobs, and Chaos Mesh is compiled. The tutorial's picture is the top 471 pixels of
 * `e2e/output/tutorial-rollout.png`.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { findFreePort } from "../../lib/testing/free-port.ts";
import packageJson from "../../package.json" with { type: "json" };
import { openBrowser } from "../../testkit/browser.ts";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { install } from "../../testkit/programs/programs.ts";
import { lazy, step, useCleanup } from "../../testkit/scenario.ts";
import { chaosMeshPrograms, installChaosMeshChart, installCompiledChaosMesh } from "./cluster/chaos-mesh.ts";
import { definePrometheusKinds } from "./install.ts";
import { waitForSeries } from "./monitoring/dashboard-queries.ts";
import { bundlePage, drawDashboard } from "./monitoring/draw-dashboards.ts";
import { type Prometheus, startPrometheus } from "./monitoring/prometheus.ts";
import { buildScrapeJobs } from "./monitoring/prometheus-config.ts";
import { testFirstProof } from "./plugin/first-proof.ts";
import { repository } from "./production-manifest-fixture.ts";
import { isLocal, useTutorialCluster } from "./tutorial-fixture.ts";

const openTutorial = useTutorialCluster();
const defer = useCleanup();
const output = join(import.meta.dirname, "../output");
const stepMs = 2_000;

const prepared = lazy(() => {
  // Compiling these later would stall the swarm.
  install("prometheus");
  if (isLocal) for (const name of chaosMeshPrograms) install(name);
  return openTutorial();
});

const installed = step("tutorial: the operator is installed with Helm, from the image that was built", async () => {
  const { clone } = await prepared();
  const printed = await runDocCommands("tutorial/first-cluster.md#1-install-the-operator", clone);
  for (const tag of [packageJson.version, "0.2.0"]) expect(printed).toContain(` -t ${repository}:${tag} `);
});

const paid = step("tutorial: a swarm is applied, and settles a payment that can be proven", async () => {
  await installed();
  const { clone, folder } = await prepared();
  return [
    await runDocCommands("tutorial/first-cluster.md#2-apply-a-swarm", clone),
    await runDocCommands("tutorial/first-cluster.md#look-at-the-swarm", clone),
    await testFirstProof(folder, "trial"),
  ].join("");
});

const upgraded = step(
  "tutorial: payments settle throughout a blue-green rollout, which the dashboard shows",
  async () => {
    await paid();
    const { suite, clone } = await prepared();
    await definePrometheusKinds(suite);
    await runDocCommands("tutorial/first-cluster.md#install-prometheus-and-grafana", clone);
    const config = { global: { scrape_interval: "2s" }, scrape_configs: buildScrapeJobs(suite.plane.kubeconfig) };
    const directory = join(suite.plane.directory, "prometheus");
    const prometheus = await startPrometheus({ directory, port: await findFreePort(), config, rules: { groups: [] } });
    defer(prometheus.close);
    const idleAt = await waitForSeries(prometheus, 'operator_rollout_stage{stage="Idle"}', 60_000);
    const payments = await runDocCommands("tutorial/first-cluster.md#start-the-upgrade", clone);
    const seconds = Math.round((Date.now() - idleAt) / 1_000);
    const finished = await runDocCommands("tutorial/first-cluster.md#finish-the-upgrade", clone);
    await expectDashboardHalfway(prometheus, join(directory, "page"), idleAt);
    return `promoted after ${seconds} s and ${payments.match(/^pacs\.002 ACSC/gm)?.length} payments\n${finished}`;
  },
);

/** Draws the dashboard for the moment when two seats had moved, as the tutorial shows it. */
async function expectDashboardHalfway(prometheus: Prometheus, bundle: string, idleAt: number): Promise<void> {
  const halfway = 'operator_rollout_seats{state="updated"} == 2';
  const since = await waitForSeries(prometheus, halfway, 60_000, idleAt);
  // The last such moment leaves the second move some width in the graphs.
  const [series] = await prometheus.queryRange(halfway, { from: since, to: Date.now(), stepMs });
  const to = series?.samples.at(-1)?.at ?? since;
  // The last step of a graph must fall on that moment.
  const range = { from: idleAt + ((to - idleAt) % stepMs), to, stepMs };
  await bundlePage(bundle);
  await using browser = await openBrowser();
  mkdirSync(output, { recursive: true });
  const drawing = { browser, prometheus, bundle, swarm: "trial/trial" };
  const panels = await drawDashboard(drawing, "rollout", range, join(output, "tutorial-rollout.png"));
  expect(Object.fromEntries(panels.map(({ title, text }) => [title, text]))).toMatchObject({
    Stage: "Promoting",
    Shadow: "of 100 blocks 100% of 10 payments 100%",
    Seats: "of 4 greens started 100% of 4 seats moved 50%",
    Settlement: expect.stringMatching(/Settling|Slow/),
  });
}

const survived = step("tutorial: the chaos experiment's hypothesis holds", async () => {
  await upgraded();
  const { suite, cluster, clone } = await prepared();
  await (isLocal ? installCompiledChaosMesh(suite, cluster) : installChaosMeshChart(suite));
  return await runDocCommands("tutorial/first-cluster.md#4-run-a-chaos-experiment", clone);
});

step("tutorial: everything is cleaned up", async () => {
  await survived();
  await runDocCommands("tutorial/first-cluster.md#clean-up", (await prepared()).clone);
});
