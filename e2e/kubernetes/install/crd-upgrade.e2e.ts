/**
 * Upgrades of the operator and its CRDs with Helm, on a real API server. In place of a kubelet, the operators run as
 * processes with the chart's account, and their pods are as ready as their probes say.
 */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { afterEach, expect, onTestFinished } from "vitest";
import { parse } from "yaml";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { kinds } from "../../../operator/api/crd/definitions.ts";
import { findCrdProblem } from "../../../operator/cluster/crd-check.ts";
import { bodyOf } from "../../../operator/contract/api-server-fixture.ts";
import { pods } from "../../../operator/kube/kinds.ts";
import { arrayAt, type JsonRecord, pathOf, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { mainContainer } from "../../../operator/objects/containers.ts";
import { startControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { readSections, runDocCommands } from "../../../testkit/docs/command-runner.ts";
import { scenario, useCleanup } from "../../../testkit/scenario.ts";
import { root } from "../../../tools/image/bundle.ts";
import { type OperatorProcess, startOperatorProcess, writeAccountKubeconfig } from "../api/operator-process.ts";
import { account, accountNamespace as namespace } from "../api/operator-rbac.ts";
import { createSuite, kubernetesUnderTest, pollUntil } from "../api-clients-fixture.ts";
import { openTerminal } from "../on-call-shell-fixture.ts";

const defer = useCleanup();
const plane = await startControlPlane({ kubernetes: kubernetesUnderTest() });
defer(plane.stop);
const suite = createSuite(plane);
defer(suite.close);
const { kubectl, send } = suite;
const terminal = openTerminal(suite);
const shell = (command: string) => runProcess("bash", ["-c", command], { cwd: terminal.directory, env: terminal.env });
const findProblem = () => findCrdProblem({ api: suite.api, signal: new AbortController().signal });

const upgradeSection = readSections("operations/on-call.md").find(({ link }) => link.endsWith("#upgrade"));
const [documentedUpgrade = ""] = /^helm upgrade (.*\\\n)*.*/m.exec(upgradeSection?.text ?? "") ?? [];
const upgrade = (command = documentedUpgrade) => shell(`RELEASE=0.2.0 OPERATOR=${namespace}; ${command}`);

afterEach(() => shell(`helm uninstall validator-swarm -n ${namespace}`));

/** Applies by hand CRDs whose conditions lack a field. */
async function applyOlderCrds(): Promise<void> {
  const folder = join(terminal.directory, "older-crds");
  mkdirSync(folder, { recursive: true });
  for (const file of kinds.map(({ plural }) => `${plural}.yaml`)) {
    const object = parse(readFileSync(join(root, "crds", file), "utf8"));
    const status = object.spec.versions[0].schema.openAPIV3Schema.properties.status;
    delete status.properties.conditions.items.properties.observedGeneration;
    delete status.default;
    writeFileSync(join(folder, file), JSON.stringify(object));
  }
  await kubectl(["apply", "--server-side", "--force-conflicts", "-f", folder]);
  const gaps = async () => (await findProblem())?.message.match(/observedGeneration/g)?.length;
  await pollUntil("the older CRDs are served", 30_000, async () => (await gaps()) === kinds.length);
}

const probe = async (operator: OperatorProcess) => fetch(`http://127.0.0.1:${operator.port()}/readyz`);

/** Runs one operator for each image that pods name, until the test ends. Returns them by their image's tag. */
function runOperatorPods(): ReadonlyMap<string, OperatorProcess> {
  const operators = new Map<string, OperatorProcess>();
  let isOver = false;
  async function syncPod(pod: JsonRecord): Promise<void> {
    const container = mainContainer(pod);
    const image = textAt(container, "image");
    const tag = image.split(":")[1]!;
    if (!operators.has(tag)) {
      const args = [...arrayAt(container, "args").map(String), "--image", image, "--lease-namespace", namespace];
      const kubeconfig = await writeAccountKubeconfig(suite, namespace, account);
      operators.set(tag, startOperatorProcess(plane.directory, `operator-${tag}`, kubeconfig, args));
    }
    const operator = operators.get(tag)!;
    const isReady = operator.port() > 0 && (await probe(operator).catch(() => undefined))?.ok;
    const status = { phase: "Running", conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] };
    await send("PATCH", pathOf(pods, namespace, textAt(pod["metadata"], "name"), "status"), { status });
  }
  const done = (async () => {
    for (; !isOver; await delay(500))
      for (const pod of arrayAt(bodyOf(await send("GET", pathOf(pods, namespace))), "items"))
        await syncPod(pod as JsonRecord);
  })();
  onTestFinished(async () => {
    isOver = true;
    await done;
    await Promise.all(operators.values().map((operator) => operator.kill()));
  });
  return operators;
}

scenario("an operator of one namespace refuses older CRDs: Helm fails, and the old one goes on leading", async () => {
  const operators = runOperatorPods();
  const current = ["apply", "--server-side", "--force-conflicts", "-f", join(root, "crds")];
  await kubectl(current);
  const values = `--set crds.enabled=false --set 'namespaces={${namespace}}'`;
  const installed = await shell(
    `helm install validator-swarm validator-swarm-0.1.0.tgz -n ${namespace} --create-namespace --wait ${values}`,
  );
  assert(installed.code === 0, installed.stderr);
  const old = operators.get("0.1.0")!;
  await pollUntil("the old operator leads", 30_000, old.isLeader);

  // Both operators are of these sources, so the old one would stop too, at its next check a few minutes later.
  await applyOlderCrds();
  const failed = await upgrade(`${documentedUpgrade} --timeout 20s`);
  expect(failed).toMatchObject({ code: 1, stderr: expect.stringContaining(`Deployment/${namespace}/${account}`) });
  const next = operators.get("0.2.0")!;
  await pollUntil("the new operator refuses", 60_000, () =>
    next.lines().some(({ event }) => event === "crds-outdated"),
  );
  const refusal = await (await probe(next)).text();
  for (const { kind } of kinds) expect(refusal).toContain(`${kind}.status.conditions[].observedGeneration`);
  expect(next.lines().map(({ event }) => event)).toEqual(["started", "crds-outdated"]);
  assert(old.isLeader(), "the old operator does not lead");

  assert(refusal.includes(`kubectl ${current.slice(0, -1).join(" ")} crds/`), refusal);
  await kubectl(current);
  await kubectl(["rollout", "status", "-n", namespace, `deploy/${account}`, "--timeout=2m"]);
  return refusal.trim();
});

scenario("CRDs that were applied by hand are adopted, and then upgraded with the operator", async () => {
  runOperatorPods();
  await kubectl(["apply", "--server-side", "--force-conflicts", "-f", join(root, "crds")]);
  await runDocCommands("operations/install.md#adopt-crds-that-were-applied-by-hand", {
    directory: terminal.directory,
    env: terminal.env,
  });

  const next = join(terminal.directory, "next");
  mkdirSync(next);
  await shell("tar -xzf validator-swarm-0.2.0.tgz -C next");
  const file = join(next, "validator-swarm/files/crds/validatorswarms.yaml");
  const crd = parse(readFileSync(file, "utf8"));
  crd.spec.versions[0].schema.openAPIV3Schema.properties.spec.properties.later = { type: "string" };
  writeFileSync(file, JSON.stringify(crd));
  await shell("tar -czf validator-swarm-0.2.0.tgz -C next validator-swarm");

  const unforced = await upgrade(documentedUpgrade.replace("--force-conflicts", ""));
  expect(unforced).toMatchObject({ code: 1, stderr: expect.stringContaining('conflict with "kubectl"') });
  const upgraded = await upgrade();
  assert(upgraded.code === 0, upgraded.stderr);
  expect(await kubectl(["get", "crd", crd.metadata.name, "-o", "jsonpath={..later}"])).toContain("string");
  // What an operator that is rolled back finds.
  await pollUntil(
    "the newer CRD is served",
    30_000,
    async () => (await plane.kubectl(["explain", "vsw.spec.later"])).code === 0,
  );
  expect(await findProblem()).toBeUndefined();
});
