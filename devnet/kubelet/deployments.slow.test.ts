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
import type { StoredObject } from "../../operator/kube/objects.ts";
import type { JsonObject } from "../../operator/kube/testing/field-ownership.ts";
import { sourcesImage } from "./images.ts";
import { isReady } from "./pod-status.ts";
import { createKubeletFixture, type KubeletFixture, statusOf } from "./testing/kubelet-fixture.ts";

let world: KubeletFixture;
beforeEach(async () => {
  world = await createKubeletFixture();
  await world.start();
});
afterEach(() => world[Symbol.asyncDispose]());

const ready = (pod: StoredObject | undefined) => isReady(pod?.["status"]);
const serving = (count: number) => (deployment: StoredObject | undefined) =>
  statusOf(deployment)["readyReplicas"] === count && statusOf(deployment)["updatedReplicas"] === count;

const labels = { "app.kubernetes.io/instance": "quick" };
const starts = (path: string) =>
  readFileSync(join(world.directory, path, "starts"), "utf8")
    .trim()
    .split("\n").length;

/** Creates a Deployment, or a StatefulSet whose pods have the volume `data` each for themselves. */
function deploy(replicas: number, kind: typeof deployments = deployments): void {
  const port = world.ports.port("gateway metrics");
  if (!world.get(configMaps, "gateway")) {
    world.put(validatorSwarms, { metadata: { name: "quick" }, spec: { regions: [{ name: "eu-west" }] } });
    world.put(configMaps, {
      metadata: { name: "gateway" },
      data: { "config.json": JSON.stringify({ dataDir: "var/lib/gateway", port }) },
    });
  }
  const isSet = kind === statefulSets;
  world.put(kind, {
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
    const up = await world.waitFor(deployments, "gateway", serving(3));
    expect(JSON.stringify(statusOf(up)["conditions"])).toContain("3 of 3 replicas serve");
    const { uid } = world.get(pods, "gateway-1")!.metadata;
    world.remove(pods, "gateway-1");
    await world.waitFor(pods, "gateway-1", (pod) => ready(pod) && pod?.metadata.uid !== uid);
  });

  test("scales down from the highest ordinal, also to zero", async () => {
    deploy(2);
    await world.waitFor(deployments, "gateway", serving(2));
    world.patch(deployments, "gateway", { spec: { replicas: 1 } });
    await world.waitFor(pods, "gateway-1", (pod) => pod === undefined);
    expect(ready(world.get(pods, "gateway-0"))).toBe(true);
    world.patch(deployments, "gateway", { spec: { replicas: 0 } });
    await world.waitFor(pods, "gateway-0", (pod) => pod === undefined);
  });

  test("replaces pods of another template one at a time", async () => {
    deploy(3);
    await world.waitFor(deployments, "gateway", serving(3));
    const names = ["gateway-0", "gateway-1", "gateway-2"];
    let fewest = 3;
    const stop = world.fixture.server.objects.onEntry(() => {
      fewest = Math.min(fewest, names.filter((name) => ready(world.get(pods, name))).length);
    });
    world.patch(deployments, "gateway", { spec: { template: { metadata: { labels: { version: "2" } } } } });
    for (const name of names)
      await world.waitFor(pods, name, (pod) => ready(pod) && pod?.metadata.labels?.["version"] === "2");
    stop();
    expect(fewest).toBe(2);
    expect(starts("pods/default/gateway-2/root/var/lib/gateway")).toBe(1);
  });

  test("deletes no pod for a template whose image is missing, and reports it", async () => {
    deploy(1);
    const up = await world.waitFor(deployments, "gateway", serving(1));
    const { uid } = world.get(pods, "gateway-0")!.metadata;
    const { spec } = (up!["spec"] as { template: { spec: { containers: [JsonObject] } } }).template;
    const [container] = spec.containers;
    const image = `sha256:${"0".repeat(64)}`;
    world.patch(deployments, "gateway", { spec: { template: { spec: { containers: [{ ...container, image }] } } } });
    const stuck = await world.waitFor(deployments, "gateway", (found) =>
      JSON.stringify(statusOf(found)["conditions"]).includes("there is no bundle sha256:0000"),
    );
    expect(statusOf(stuck)).toMatchObject({ availableReplicas: 1, updatedReplicas: 0 });
    expect(world.get(pods, "gateway-0")?.metadata.uid).toBe(uid);
  });

  test("reports an invalid spec", async () => {
    world.put(deployments, { metadata: { name: "bad" }, spec: { replicas: -1 } });
    const bad = await world.waitFor(deployments, "bad", (found) => statusOf(found)["conditions"] !== undefined);
    expect(JSON.stringify(statusOf(bad))).toContain("spec.replicas: ");
  });
});

describe("a StatefulSet", () => {
  test("gives each pod its volume again, even after scaling to zero", async () => {
    deploy(2, statefulSets);
    await world.waitFor(statefulSets, "gateway", serving(2));
    const { uid } = world.get(pods, "gateway-1")!.metadata;
    world.remove(pods, "gateway-1");
    await world.waitFor(pods, "gateway-1", (pod) => ready(pod) && pod?.metadata.uid !== uid);
    world.patch(statefulSets, "gateway", { spec: { replicas: 0 } });
    await world.waitFor(pods, "gateway-0", (pod) => pod === undefined);
    await world.waitFor(pods, "gateway-1", (pod) => pod === undefined);
    expect(world.get(persistentVolumeClaims, "data-gateway-1")).toBeDefined();
    world.patch(statefulSets, "gateway", { spec: { replicas: 2 } });
    for (const name of ["gateway-0", "gateway-1"]) await world.waitFor(pods, name, ready);
    expect([0, 1].map((pod) => starts(`quick/volumes/data-gateway-${pod}`))).toEqual([2, 3]);
  });

  test("replaces the pods of a Deployment of the same name once they have terminated", async () => {
    deploy(1);
    await world.waitFor(deployments, "gateway", serving(1));
    deploy(1, statefulSets);
    await world.waitFor(statefulSets, "gateway", serving(1));
    expect(world.get(pods, "gateway-0")?.metadata.ownerReferences).toMatchObject([{ kind: "StatefulSet" }]);
    await world.waitFor(deployments, "gateway", (found) => statusOf(found)["replicas"] === 0);
  });
});
