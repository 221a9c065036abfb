/**
 * `npm run e2e:monitoring`: a real Prometheus watches a swarm with the shipped rules and dashboards. Every panel has to
 * have data, and real faults have to cause exactly the right alerts. Ends with `N passed, N failed`.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startFleet } from "../../devnet/fleet.ts";
import { startLoad } from "../../devnet/load/load.ts";
import { parseValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { startProbes } from "../../operator/kube/probes.ts";
import { programs } from "../programs/build.ts";
import { createScenarios } from "../scenarios.ts";
import { calm, canaryAndCheckpoint } from "./change.ts";
import { faults } from "./faults.ts";
import { sendFiles } from "./files.ts";
import { startPager } from "./pager.ts";
import { havingData } from "./panels.ts";
import { startPrometheus } from "./prometheus.ts";
import { configFor, quickRules } from "./quick.ts";

const portBase = 22_400;
const prometheusPort = 23_900;
const loadEveryMs = 250;
const root = join(import.meta.dirname, "../..");
const { scenario, end } = createScenarios();

const binaries = await programs(["prometheus", "promtool"], console.log);
await scenario("every alert fires in its fault, and not before", async () => {
  const said = execFileSync(binaries.promtool, ["test", "rules", join(import.meta.dirname, "alerts.test.yaml")]);
  return said.toString().trim().split("\n").at(-1)?.trim() ?? "";
});

const directory = mkdtempSync(join(tmpdir(), "swarm-monitoring-"));
const manifest = parseValidatorSwarm(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));
if (manifest.kind !== "ok") throw new Error("manifests/quickstart.yaml is not valid");
const started = await startFleet(manifest.swarm, { portBase, directory, signal: new AbortController().signal });
if (started.kind === "failed") throw new Error(started.reason);
const { fleet } = started;
const { metrics } = fleet.world;
const fine = () => "";
const probes = await startProbes({ host: "127.0.0.1", port: 0, metrics, alive: fine, ready: fine });
const pager = await startPager();
const prometheus = await startPrometheus({
  binary: binaries.prometheus,
  directory: join(directory, "prometheus"),
  port: prometheusPort,
  config: configFor({ kubeconfig: fleet.world.kubeconfig, operator: `127.0.0.1:${probes.port}`, pager: pager.address }),
  rules: quickRules(),
});
const load = await startLoad(fleet, loadEveryMs);
const stopFiles = sendFiles(fleet);

/** Waits until earlier alerts have ended. */
const quiet = async () => {
  await pager.until([], 90_000);
  pager.heard();
};
await scenario("every panel has data", () => havingData(prometheus, undefined));
await scenario("a canary and a checkpoint show, and wake nobody", async () => {
  await quiet();
  const back = await canaryAndCheckpoint(fleet);
  const figures = await havingData(prometheus, "a change").finally(back);
  const heard = pager.heard();
  if (heard.length > 0) throw new Error(`woken for nothing: ${JSON.stringify(heard)}`);
  return figures;
});
for (const { name, alerts, make } of faults)
  await scenario(name, async () => {
    await quiet();
    const mend = await make(fleet);
    const after = await pager.until(alerts, 90_000).catch(async (error) => {
      await mend();
      throw error;
    });
    const panels = await havingData(prometheus, "a fault").finally(mend);
    await calm(fleet);
    const over = await pager.until([], 90_000);
    const others = pager.heard().filter(({ alertname = "" }) => !alerts.includes(alertname));
    if (others.length > 0) throw new Error(`woken for nothing: ${JSON.stringify(others)}`);
    return `${alerts.join(", ")} after ${after} s, over ${over} s after the end of the fault; ${panels}`;
  });

await Promise.all([load.stop(), stopFiles()]);
await prometheus.close();
await Promise.all([pager.close(), probes.close(), fleet.close()]);
end(directory);
