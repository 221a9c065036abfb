/**
 * Follows docs/operations/install.md from its first line: from an empty cluster and a release's files to a settled payment, and
 * back.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { bodyOf } from "../../operator/contract/api-server-fixture.ts";
import { configMaps, validatorSwarms } from "../../operator/kube/kinds.ts";
import { isRecord, pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import packageJson from "../../package.json" with { type: "json" };
import { runDocCommands, type Terminal } from "../../testkit/docs/command-runner.ts";
import { archiveFolder } from "../../tools/release/folder-archive.ts";
import { pollUntil, type Suite } from "./api/api-clients-fixture.ts";
import { createArgoHealthCheck } from "./argo-cd-health-checks.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";

const namespace = "trial";
const swarm = "trial";

export async function testFirstPayment(suite: Suite): Promise<string> {
  const { directory, env } = terminalOf(suite);
  const { name, version } = packageJson;
  writeFileSync(join(directory, `${name}-${version}-manifests.tgz`), archiveFolder("manifests"));
  const started = performance.now();
  const output = await runDocCommands("tutorial/first-cluster.md#a-first-payment", { directory, env });
  const seconds = ((performance.now() - started) / 1_000).toFixed(0);
  const healthStatuses = await testArgoHealth(suite, { directory, env });
  await runDocCommands("tutorial/first-cluster.md#clean-up", { directory, env });
  return [`${/^pacs\.002.*/m.exec(output)} after ${seconds} s`, ...healthStatuses].join("\n        ");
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
