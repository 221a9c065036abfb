/** Installs a swarm in a cluster as a user does: the chart, the Secrets, one manifest. */

import { bodyOf } from "../../operator/contract/api-server-fixture.ts";
import { services } from "../../operator/kube/kinds.ts";
import { arrayAt, numberAt, pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { pollUntil, type Suite } from "./api-clients-fixture.ts";
import type { AnyCluster } from "./cluster/cluster.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";
import { type Bank, gateway, namespace, swarm } from "./production-manifest-fixture.ts";
import { isReconciled, type SwarmWatcher } from "./swarm-watcher.ts";

export const operatorNamespace = "validator-swarm-system";
const readyTimeoutMs = 300_000;
const indented = (text: string) => text.trimEnd().replaceAll("\n", "\n        ");

export async function installChart(suite: Suite): Promise<string> {
  const { kubectl } = suite;
  await definePrometheusKinds(suite);
  await runDocCommands("operations/on-call.md#install", terminalOf(suite));
  return indented(await kubectl(["get", "pods", "-n", operatorNamespace, "-o", "wide"]));
}

/** Lets the chart's monitoring be installed, although no Prometheus Operator acts on it. */
export async function definePrometheusKinds({ kubectl }: Suite): Promise<void> {
  for (const [kind, plural] of Object.entries(prometheusKinds))
    await kubectl(["apply", "-f", "-"], JSON.stringify(buildStubCrd(kind, plural)));
}

/** Kinds of the Prometheus Operator, which the chart uses and this cluster lacks. */
const prometheusKinds = { PodMonitor: "podmonitors", PrometheusRule: "prometheusrules" };
const buildStubCrd = (kind: string, plural: string) => ({
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: `${plural}.monitoring.coreos.com` },
  spec: {
    group: "monitoring.coreos.com",
    scope: "Namespaced",
    names: { kind, plural },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
      },
    ],
  },
});

export async function applySwarm(
  suite: Suite,
  watcher: SwarmWatcher,
  { objects }: Bank,
  seats: number,
): Promise<string> {
  const { kubectl } = suite;
  for (const object of objects) await kubectl(["apply", "-f", "-"], JSON.stringify(object));
  await runDocCommands("operations/on-call.md#keys", terminalOf(suite));
  console.log(await runDocCommands("operations/on-call.md#see-what-is-missing", terminalOf(suite)));
  const started = performance.now();
  console.log(await runDocCommands("operations/on-call.md#create-a-swarm", terminalOf(suite)));
  await watcher.waitFor("every seat votes", readyTimeoutMs, isReconciled(seats));
  const ms = Math.round(performance.now() - started);
  return `${swarm} is ready after ${ms} ms\n        ${indented(await kubectl(["get", "vsw", "-n", namespace]))}`;
}

/** Addresses of the gateways for clients outside the cluster: their Service's port on every node. */
export async function gatewayAddresses(
  { send }: Suite,
  { nodes }: AnyCluster,
  service = gateway,
): Promise<readonly string[]> {
  let port: number | undefined;
  await pollUntil("the gateways have a port on the nodes", 30_000, async () => {
    const { spec } = bodyOf(await send("GET", pathOf(services, namespace, service)));
    port = numberAt(arrayAt(spec, "ports")[0], "nodePort");
    return port !== undefined;
  });
  return nodes.map(({ address }) => `${address}:${port}`);
}
