import { expect, test } from "vitest";
import { readQuickstart } from "../api/testing/quickstart.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import type { ObjectCache } from "../kube/informers.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import type { Writer } from "../kube/writer.ts";
import { identityLabels, resourcesAnnotation } from "../objects/names.ts";
import { updateRunningPods } from "./in-place-pod-updates.ts";
import { createExpectations } from "./pending-write-expectations.ts";

const { spec } = readQuickstart();

test("a resize changes only the validator container, not service mesh sidecars", async () => {
  const proxy = { name: "istio-proxy", resources: { requests: { cpu: "100m" } } };
  const meta = { namespace: "bank", uid: "u", resourceVersion: "1" };
  const labels = identityLabels("quickstart", { seat: "quickstart-eu-west-0", generation: 1 });
  const pod: StoredObject = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...meta, name: "quickstart-eu-west-0-g1", labels, annotations: { [resourcesAnnotation]: "former" } },
    spec: { containers: [proxy, { name: "validator", resources: {} }] },
  };
  const swarm: StoredObject = { apiVersion: "v1", kind: "ValidatorSwarm", metadata: { ...meta, name: "quickstart" } };
  const objects: ObjectCache = { get: () => pod, list: () => [pod], childrenOf: () => [pod], hasReached: () => true };
  const resized: unknown[] = [];
  const writer = {
    merge: async (_, object, change, how) => {
      if (how?.subresource === "resize") resized.push(change.spec);
      return { kind: "unchanged", object };
    },
  } as Partial<Writer> as Writer;

  const resources = { requests: { cpu: "4", memory: "1Gi" }, limits: {} };
  const made = { snapshot: { volumes: [] }, genesis: undefined, platform: clusterPlatform("image", "operators") };
  const context = {
    swarm,
    spec: { ...spec, podTemplate: { ...spec.podTemplate, resources } },
    objects,
    writer,
    writes: createExpectations(),
  };
  await updateRunningPods({ ...context, ...made });
  expect(resized).toEqual([{ containers: [proxy, { name: "validator", resources }] }]);
});
