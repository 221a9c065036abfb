import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import {
  configMaps,
  deployments,
  persistentVolumeClaims,
  pods,
  statefulSets,
  validatorSwarms,
} from "../../operator/kube/kinds.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import type { JsonObject } from "../api-server/json.ts";
import { sourcesImage } from "./images.ts";
import { createKubeletFixture, type KubeletFixture, ready, statusOf } from "./testing/kubelet-fixture.ts";

let env: KubeletFixture;
beforeEach(async () => {
  env = await createKubeletFixture();
  await env.start();
});
afterEach(() => env[Symbol.asyncDispose]());

const serving = (count: number) => (deployment: StoredObject | undefined) =>
  statusOf(deployment)["readyReplicas"] === count && statusOf(deployment)["updatedReplicas"] === count;

const labels = { "app.kubernetes.io/instance": "quick" };
const countStarts = (path: string) =>
  readFileSync(join(env.directory, path, "starts"), "utf8")
    .trim()
    .split("\n").length;

/** Creates a Deployment, or a StatefulSet whose pods have the volume `data` each for themselves. */
function deploy(replicas: number, kind: typeof deployments = deployments): void {
  const port = env.ports.port("gateway metrics");
  if (!env.get(configMaps, "gateway")) {
    env.put(validatorSwarms, { metadata: { name: "quick" }, spec: { regions: [{ name: "eu-west" }] } });
    env.put(configMaps, {
      metadata: { name: "gateway" },
      data: { "config.json": JSON.stringify({ dataDir: "var/lib/gateway", port }) },
    });
  }
  const isSet = kind === statefulSets;
  env.put(kind, {
    metadata: { name: "gateway" },
    spec: {
      replicas,
      ...(isSet ? { volumeClaimTemplates: [{ metadata: { name: "data", labels }, spec: {} }] } : {}),
      selector: { matchLabels: { app: "gateway" } },
      template: {
        metadata: { labels: { app: "gateway" } },
        spec: {
          containers: [
            {
              name: "gateway",
              image: sourcesImage,
              args: ["--config", "/etc/gateway/config.json"],
              ports: [{ name: "metrics", containerPort: port }],
              volumeMounts: [
                { name: "config", mountPath: "/etc/gateway" },
                { name: "data", mountPath: "/var/lib/gateway" },
              ],
              readinessProbe: { httpGet: { path: "/readyz", port: "metrics" }, periodSeconds: 1 },
            },
          ],
          volumes: [
            { name: "config", configMap: { name: "gateway" } },
            ...(isSet ? [] : [{ name: "data", emptyDir: {} }]),
          ],
        },
      },
    },
  });
}

describe("a deployment", () => {
  test("runs its replicas on distinct ports and replaces deleted pods", async () => {
    deploy(3);
    const up = await env.waitFor(deployments, "gateway", serving(3));
    expect(JSON.stringify(statusOf(up)["conditions"])).toContain("3 of 3 replicas serve");
    const { uid } = env.get(pods, "gateway-1")!.metadata;
    env.remove(pods, "gateway-1");
    await env.waitFor(pods, "gateway-1", (pod) => ready(pod) && pod?.metadata.uid !== uid);
  });

  test("scales down from the highest ordinal, also to zero", async () => {
    deploy(2);
    await env.waitFor(deployments, "gateway", serving(2));
    env.patch(deployments, "gateway", { spec: { replicas: 1 } });
    await env.waitFor(pods, "gateway-1", (pod) => pod === undefined);
    expect(ready(env.get(pods, "gateway-0"))).toBe(true);
    env.patch(deployments, "gateway", { spec: { replicas: 0 } });
    await env.waitFor(pods, "gateway-0", (pod) => pod === undefined);
  });

  test("replaces pods of another template one at a time", async () => {
    deploy(3);
    await env.waitFor(deployments, "gateway", serving(3));
    const names = ["gateway-0", "gateway-1", "gateway-2"];
    let fewest = 3;
    const stop = env.fixture.server.objects.onEntry(() => {
      fewest = Math.min(fewest, names.filter((name) => ready(env.get(pods, name))).length);
    });
    env.patch(deployments, "gateway", { spec: { template: { metadata: { labels: { version: "2" } } } } });
    for (const name of names)
      await env.waitFor(pods, name, (pod) => ready(pod) && pod?.metadata.labels?.["version"] === "2");
    stop();
    expect(fewest).toBe(2);
    expect(countStarts("pods/default/gateway-2/root/var/lib/gateway")).toBe(1);
  });

  test("deletes no pod for a template whose image is missing, and reports it", async () => {
    deploy(1);
    const up = await env.waitFor(deployments, "gateway", serving(1));
    const { uid } = env.get(pods, "gateway-0")!.metadata;
    const { spec } = (up!["spec"] as { template: { spec: { containers: [JsonObject] } } }).template;
    const [container] = spec.containers;
    const image = `sha256:${"0".repeat(64)}`;
    env.patch(deployments, "gateway", { spec: { template: { spec: { containers: [{ ...container, image }] } } } });
    const stuck = await env.waitFor(deployments, "gateway", (found) =>
      JSON.stringify(statusOf(found)["conditions"]).includes("there is no bundle sha256:0000"),
    );
    expect(statusOf(stuck)).toMatchObject({ availableReplicas: 1, updatedReplicas: 0 });
    expect(env.get(pods, "gateway-0")?.metadata.uid).toBe(uid);
  });

  test("reports an invalid spec", async () => {
    env.put(deployments, { metadata: { name: "bad" }, spec: { replicas: -1 } });
    const bad = await env.waitFor(deployments, "bad", (found) => statusOf(found)["conditions"] !== undefined);
    expect(JSON.stringify(statusOf(bad))).toContain("spec.replicas: ");
  });
});

describe("a StatefulSet", () => {
  test("gives each pod its volume again, even after scaling to zero", async () => {
    deploy(2, statefulSets);
    await env.waitFor(statefulSets, "gateway", serving(2));
    const { uid } = env.get(pods, "gateway-1")!.metadata;
    env.remove(pods, "gateway-1");
    await env.waitFor(pods, "gateway-1", (pod) => ready(pod) && pod?.metadata.uid !== uid);
    env.patch(statefulSets, "gateway", { spec: { replicas: 0 } });
    await env.waitFor(pods, "gateway-0", (pod) => pod === undefined);
    await env.waitFor(pods, "gateway-1", (pod) => pod === undefined);
    expect(env.get(persistentVolumeClaims, "data-gateway-1")).toBeDefined();
    env.patch(statefulSets, "gateway", { spec: { replicas: 2 } });
    for (const name of ["gateway-0", "gateway-1"]) await env.waitFor(pods, name, ready);
    expect([0, 1].map((pod) => countStarts(`quick/volumes/data-gateway-${pod}`))).toEqual([2, 3]);
  });
});
