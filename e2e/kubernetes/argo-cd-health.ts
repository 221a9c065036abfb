/** Installs Argo CD's health check as the guide says, and evaluates it on a running swarm. */
import { bodyOf } from "../../operator/contract/api-server-fixture.ts";
import { configMaps, validatorSwarms } from "../../operator/kube/kinds.ts";
import { isRecord, pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { pollUntil, type Suite } from "./api-clients-fixture.ts";
import { createArgoHealthCheck } from "./argo-cd-health-checks.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";

/** Argo CD's health status for the swarm while it is healthy, without a quorum, and hibernating. */
export async function testArgoHealth(suite: Suite, namespace: string, swarm: string): Promise<string> {
  const { kubectl, send } = suite;
  const { directory, env } = terminalOf(suite);
  await kubectl(["create", "namespace", "argocd"]);
  await kubectl(["create", "configmap", "argocd-cm", "-n", "argocd"]);
  await runDocCommands("operations/gitops.md#health", { directory, env });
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
  return statuses.join("\n        ");
}
