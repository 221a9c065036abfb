/** Starts the resource that the README prints, and has Argo CD's health check judge the tutorial's swarm. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { runProcess } from "../../lib/testing/run-process.ts";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { lazy, step } from "../../testkit/scenario.ts";
import { root } from "../../tools/image/bundle.ts";
import { testArgoHealth } from "./argo-cd-health.ts";
import { useTutorialCluster } from "./tutorial-fixture.ts";

const prepared = useTutorialCluster();

const installed = lazy(async () => {
  await runDocCommands("tutorial/first-cluster.md#1-install-the-operator", (await prepared()).clone);
});

const readme = step("readme: its resource starts as printed, and settles a payment", async () => {
  await installed();
  const { suite, clone } = await prepared();
  const blocks = [...readFileSync(join(root, "README.md"), "utf8").matchAll(/^```yaml\n(.*?)^```/gms)];
  await suite.kubectl(["create", "namespace", "readme"]);
  await suite.kubectl(["apply", "-n", "readme", "-f", "-"], blocks.map(([, text]) => text).join("---\n"));
  await suite.kubectl(["wait", "-n", "readme", "--for=condition=Ready", "vsw", "--all", "--timeout=10m"]);
  const submit = ["swarm", "submit", "--today", "manifests/samples/first-payment.xml", "-n", "readme"];
  const { stdout, stderr } = await runProcess("kubectl", submit, { cwd: root, env: clone.env });
  expect(stdout, stderr).toMatch(/^pacs\.002 ACSC/);
  await suite.kubectl(["delete", "namespace", "readme", "--timeout=5m"]);
  return stdout;
});

step("argo cd: a swarm is healthy, degraded without a quorum, and suspended", async () => {
  await readme();
  const { suite, clone } = await prepared();
  await runDocCommands("tutorial/first-cluster.md#2-apply-a-swarm", clone);
  const statuses = await testArgoHealth(suite, "trial", "trial");
  await runDocCommands("tutorial/first-cluster.md#clean-up", clone);
  return statuses;
});
