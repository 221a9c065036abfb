/**
 * From an empty cluster to a settled payment, and back: from a clone as the README says, and from a release's files as
 * the tutorial does.
 */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcess } from "../../lib/testing/run-process.ts";
import { bodyOf } from "../../operator/contract/api-server-fixture.ts";
import { configMaps, validatorSwarms } from "../../operator/kube/kinds.ts";
import { isRecord, pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import packageJson from "../../package.json" with { type: "json" };
import { runDocCommands, type Terminal } from "../../testkit/docs/command-runner.ts";
import { install } from "../../testkit/programs/programs.ts";
import { root } from "../../tools/image/bundle.ts";
import { archiveFolder } from "../../tools/release/folder-archive.ts";
import { pollUntil, type Suite } from "./api-clients-fixture.ts";
import { createArgoHealthCheck } from "./argo-cd-health-checks.ts";
import { operatorNamespace } from "./install.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";
import { testFirstProof } from "./plugin/first-proof.ts";
import { repository } from "./production-manifest-fixture.ts";

const namespace = "trial";
const swarm = "trial";

/**
 * The README's first command is NOT run: the cluster has no registry, and its nodes already have the image of these
 * sources from `npm run image`. install/dockerfile.e2e.ts runs the Dockerfile.
 */
export async function testReadmePath(suite: Suite): Promise<string> {
  const { directory, env } = terminalOf(suite);
  const substitutes = join(directory, "substitutes");
  mkdirSync(substitutes, { recursive: true });
  writeFileSync(join(substitutes, "docker"), '#!/bin/sh\necho "not run: docker $*"\n', { mode: 0o755 });
  const clone = { directory: root, env: { ...env, PATH: `${substitutes}:${env["PATH"]}` } };
  const output = await runDocCommands("../README.md#run-it-on-kubernetes", clone);
  assert(output.includes(` -t ${repository}:${packageJson.version} `), "the README builds another image than it runs");
  await testReadmeExperiment(clone);
  await suite.kubectl(["delete", "-n", "default", `vsw/${swarm}`, "--timeout=5m"]);
  const uninstall = ["uninstall", "validator-swarm", "-n", operatorNamespace, "--wait"];
  const { code, stderr } = await runProcess(install("helm"), uninstall, { env });
  assert(code === 0, stderr);
  await suite.kubectl(["delete", "namespace", operatorNamespace]);
  return `${/^pacs\.002.*/m.exec(output)}; ${/^not run.*/m.exec(output)}`;
}

/** The cluster has no Chaos Mesh yet, and that must be all that the README's experiment lacks. */
async function testReadmeExperiment({ directory, env }: Terminal): Promise<void> {
  const readme = readFileSync(join(root, "README.md"), "utf8");
  const [, args = ""] = /`kubectl (swarm chaos [^`]* trial)`/.exec(readme) ?? assert.fail("the README has none");
  const { code, stderr } = await runProcess("kubectl", args.split(" "), { cwd: directory, env });
  assert.match(`${code}: ${stderr}`, /^2: Nothing was injected in .*\n.*is Chaos Mesh installed\?\n$/);
}

export async function testFirstPayment(suite: Suite): Promise<string> {
  const { directory, env } = terminalOf(suite);
  const { name, version } = packageJson;
  writeFileSync(join(directory, `${name}-${version}-manifests.tgz`), archiveFolder("manifests"));
  const started = performance.now();
  const output = await runDocCommands("tutorial/first-cluster.md#a-first-payment", { directory, env });
  const seconds = ((performance.now() - started) / 1_000).toFixed(0);
  const proof = await testFirstProof({ directory, env }, namespace);
  const healthStatuses = await testArgoHealth(suite, { directory, env });
  await runDocCommands("tutorial/first-cluster.md#clean-up", { directory, env });
  return [`${/^pacs\.002.*/m.exec(output)} after ${seconds} s`, proof, ...healthStatuses].join("\n        ");
}

/** Argo CD's health status for the swarm while it is healthy, without a quorum, and hibernating. */
async function testArgoHealth({ kubectl, send }: Suite, terminal: Terminal): Promise<readonly string[]> {
  await kubectl(["create", "namespace", "argocd"]);
  await kubectl(["create", "configmap", "argocd-cm", "-n", "argocd"]);
  await runDocCommands("operations/gitops.md#health", terminal);
  const { data } = bodyOf(await send("GET", pathOf(configMaps, "argocd", "argocd-cm")));
  const evaluateHealth = createArgoHealthCheck(isRecord(data) ? data : {});
  const statuses: string[] = [];
  const waitForHealth = (expected: string) =>
    pollUntil(`Argo CD says ${expected}`, 120_000, async () => {
      const verdict = evaluateHealth(bodyOf(await send("GET", pathOf(validatorSwarms, namespace, swarm))));
      if (verdict.startsWith(expected)) statuses.push(`Argo CD: ${verdict}`);
      return verdict.startsWith(expected);
    });

  await waitForHealth("Healthy");
  const nodes = (await kubectl(["get", "nodes", "-o", "name"])).trim().split("\n");
  await kubectl(["cordon", ...nodes]);
  await kubectl(["delete", "pods", "-n", namespace, "-l", "app.kubernetes.io/component=validator", "--wait=false"]);
  await waitForHealth("Degraded");
  await kubectl(["uncordon", ...nodes]);
  await waitForHealth("Healthy");
  await kubectl(["patch", "-n", namespace, `vsw/${swarm}`, "--type=merge", "-p", '{"spec":{"hibernate":true}}']);
  await waitForHealth("Suspended");
  await kubectl(["delete", "namespace", "argocd"]);
  return statuses;
}
