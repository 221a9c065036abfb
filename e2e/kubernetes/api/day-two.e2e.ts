import { afterAll, afterEach, beforeAll, describe, expect } from "vitest";
import { createRandom } from "../../../lib/random.ts";
import { seed } from "../../../lib/testing/property-seed.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import type { ApiClient } from "../../../operator/kube/api-client.ts";
import { persistentVolumeClaims, pods, validatorSwarms } from "../../../operator/kube/kinds.ts";
import { pathOf, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import type { Component } from "../../../operator/objects/names.ts";
import { readClaim } from "../../../operator/objects/volume.ts";
import { formatSize } from "../../../operator/plan/storage/resize.ts";
import { startRealControlPlane } from "../../../testkit/control-plane/devnet-node.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { deriveManifest } from "../../../testkit/swarm/manifests.ts";
import { eventually } from "../../../testkit/wait.ts";
import { createSuite, kubernetesUnderTest } from "../api-clients-fixture.ts";
import { isReconciled, watchSwarm } from "../swarm-watcher.ts";
import { prepareOperators } from "./operated-swarm.ts";
import { listOperatorRequests } from "./operator-rbac.ts";

const [namespace, name] = ["doomed", "quickstart"];
const timeoutMs = 240_000;

/** While true, the node's storage reports nothing about volumes, so none grows. */
let isPoolFull = false;
/** A pod about which its node reports nothing, so that its end is never confirmed. */
let lost: { readonly pod: string; readonly node: string } | undefined;
const withOutages = (api: ApiClient): ApiClient => ({
  ...api,
  request({ body, ...request }) {
    const isAboutVolume = /persistentvolumeclaims\/.+\/status$/.test(request.path);
    const isHeld = (isPoolFull && isAboutVolume) || (lost !== undefined && request.path.includes(`/pods/${lost.pod}`));
    return api.request(isHeld ? { ...request, method: "GET" } : { ...request, ...(body && { body }) });
  },
});

const directory = useLogDirectory("kubernetes-day-two-");
const defer = useCleanup();
const plane = await startRealControlPlane(kubernetesUnderTest(), ["namespace"]);
defer(plane.stop);
const suite = createSuite({ ...plane, api: withOutages(plane.api) });
defer(suite.close);
const watcher = watchSwarm(suite, namespace, name);
defer(watcher.stop);
let node: Awaited<ReturnType<typeof prepareOperators>>;
let manifest: string;

const kubectl = (...args: readonly string[]) => suite.kubectl(["-n", namespace, ...args]);
const patchSpec = (spec: object) => node.objects.patch(validatorSwarms, name, { spec });
const validatorPods = async () => (await node.objects.list(pods, "validator")).map(({ metadata }) => metadata.name);
const claimsOf = async (component?: Component) =>
  (await node.objects.list(persistentVolumeClaims, component)).map(readClaim);
const hasNamespace = async () => (await suite.send("GET", `/api/v1/namespaces/${namespace}`)).kind === "ok";

beforeAll(async () => {
  node = await prepareOperators(suite, directory, defer, namespace);
  node.startOperator();
  for (const [storageClass, allowVolumeExpansion] of Object.entries({ fixed: false, expandable: true })) {
    const object = { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: storageClass } };
    const created = { ...object, provisioner: "example.org/devnet", allowVolumeExpansion };
    await suite.kubectl(["create", "-f", "-"], JSON.stringify(created));
  }
  const swarm = deriveManifest("quickstart", {
    trialKeys: true,
    archive: null,
    storage: { size: "1Gi", storageClassName: "fixed" },
    gateway: { netting: { storage: { size: "1Gi" } } },
    disruption: { allowSettlementPause: true },
  });
  manifest = JSON.stringify(swarm);
});

/** Starts the swarm in a new namespace, unless it runs. */
async function ensureSwarm(): Promise<void> {
  if (await hasNamespace()) return;
  await suite.kubectl(["create", "namespace", namespace]);
  await suite.kubectl(["apply", "-n", namespace, "-f", "-"], manifest);
  await watcher.waitFor("four seats vote", timeoutMs, isReconciled(4));
}

/** Leaves out the standing warning that this swarm has no archive, which no change here causes or ends. */
const messagesOf = ({ conditions }: ValidatorSwarmStatus) =>
  conditions.flatMap(({ type, message }) => (type === "HistoryKept" ? [] : [message])).join(" ");

/** Changes the spec, and waits for a status of that generation. */
async function change(spec: object, what: string, holds: (status: ValidatorSwarmStatus) => boolean): Promise<void> {
  const { generation } = (await patchSpec(spec)).metadata;
  await watcher.waitFor(what, timeoutMs, (status) => status.observedGeneration === generation && holds(status));
}
const changeAndRead = (spec: object, ...texts: readonly string[]) =>
  change(spec, texts.join(", "), (status) => texts.every((text) => messagesOf(status).includes(text)));
const changeAndRest = (spec: object) =>
  change(spec, "nothing is refused", (status) => isReconciled(4)(status) && !/cannot|has not/.test(messagesOf(status)));

describe("volumes", () => {
  beforeAll(ensureSwarm);
  afterAll(() => {
    isPoolFull = false;
  });
  const requests = async (component: Component) => [
    ...new Set((await claimsOf(component)).map(({ requested }) => formatSize(requested))),
  ];

  scenario(
    "a size that the class cannot give is quoted and withdrawn: seats, the netting writer, checkpoints",
    async () => {
      const sizes = (size: string) => ({
        storage: { size },
        gateway: { netting: { storage: { size } } },
        checkpoints: { everyBlocks: 1_000_000, destination: { pvc: { size, storageClassName: "fixed" } } },
      });
      await patchSpec(sizes("1Gi"));
      const checkpoint = {
        apiVersion: "validatorswarm.io/v1alpha1",
        kind: "SwarmCheckpoint",
        metadata: { name: "one" },
      };
      await suite.kubectl(
        ["-n", namespace, "create", "-f", "-"],
        JSON.stringify({ ...checkpoint, spec: { swarm: name } }),
      );
      await eventually(async () => expect((await claimsOf()).filter(({ capacity }) => capacity)).toHaveLength(6));
      await kubectl("delete", "swarmcheckpoint", "one");
      const refused = ["-0-g1", "-writer-0", "-checkpoints"].map((claim) => `${claim} cannot be resized to 2Gi`);
      await changeAndRead(sizes("2Gi"), ...refused, "must support resize", "set it back to 1Gi");
      const quoted = messagesOf(watcher.status()!);
      await changeAndRest(sizes("1Gi"));
      return quoted;
    },
  );

  scenario("seats move to another class one at a time, and the status counts them", async () => {
    const counts = new Set<number>();
    let mostSuccessors = 0;
    await change({ storage: { storageClassName: "expandable" } }, "all seats have moved", (status) => {
      if (status.storageMove) counts.add(status.storageMove.moved);
      const seated = status.seats.filter(({ generation }) => generation === 2).length;
      mostSuccessors = Math.max(mostSuccessors, status.seats.filter(({ successor }) => successor).length);
      return isReconciled(4)(status) && seated === 4;
    });
    expect([...counts]).toEqual([0, 1, 2, 3]);
    // The next seat is named once the chain has decided the last one's move, just before that takes effect.
    expect(mostSuccessors).toBeLessThanOrEqual(2);
    const classes = async (component: Component) => (await claimsOf(component)).map(({ storageClass }) => storageClass);
    await eventually(async () => expect(await classes("validator")).toEqual(Array(4).fill("expandable")));
    expect(await classes("netting-writer")).toEqual(["fixed"]);

    const writerOn = (storageClassName: string | null) => ({ gateway: { netting: { storage: { storageClassName } } } });
    await changeAndRead(writerOn("expandable"), 'keeps its StorageClass "fixed"', "--cascade=orphan");
    await changeAndRest(writerOn(null));
  });

  scenario("an accepted request that the storage cannot meet is withdrawn, and a real shrink is answered", async () => {
    await changeAndRest({ storage: { storageClassName: "expandable" } });
    isPoolFull = true;
    await patchSpec({ storage: { size: "900Gi" } });
    await eventually(async () => expect(await requests("validator")).toEqual(["900Gi"]));
    // This is what the CSI resizer writes.
    const conditions = [{ type: "ControllerResizeError", status: "True", message: "the pool is full" }];
    const status = { conditions, allocatedResourceStatuses: { storage: "ControllerResizeInfeasible" } };
    const [first] = await claimsOf("validator");
    await suite.send("PATCH", pathOf(persistentVolumeClaims, namespace, first!.name, "status"), { status });
    await changeAndRead({}, "has not grown to 900Gi: the pool is full.");
    await changeAndRest({ storage: { size: "1Gi" } });
    await eventually(async () => expect(await requests("validator")).toEqual(["1025Mi"]));

    isPoolFull = false;
    await patchSpec({ storage: { size: "2Gi" } });
    const capacities = async () => (await claimsOf("validator")).map(({ capacity = 0 }) => formatSize(capacity));
    await eventually(async () => expect(await capacities()).toEqual(Array(4).fill("2Gi")));
    await changeAndRead({ storage: { size: "1Gi" } }, "cannot shrink to 1Gi. Set the size back to 2Gi");
    await changeAndRest({ storage: { size: "2Gi" } });
  });
});

/** What the swarm is doing when its namespace is deleted. */
const states: Readonly<Record<string, () => Promise<unknown>>> = {
  running: async () => {},
  paused: () => changeAndRead({ paused: true }, "spec.paused is true"),
  "in a rollout": async () => {
    await patchSpec({ rollout: { strategy: "BlueGreen" }, image: node.nextImage });
    await eventually(async () => expect((await validatorPods()).length).toBeGreaterThan(4), timeoutMs);
  },
  hibernating: async () => {
    await patchSpec({ hibernate: true });
    await eventually(async () => expect(await validatorPods()).toEqual([]), timeoutMs);
  },
  "left with a lost node": async () => {
    const [first] = await node.objects.list(pods, "validator");
    lost = { pod: first!.metadata.name, node: textAt(first!["spec"], "nodeName") };
    // This is what the node lifecycle controller writes.
    const conditions = [{ type: "Ready", status: "Unknown", lastTransitionTime: new Date().toISOString() }];
    const patch = JSON.stringify({ status: { conditions } });
    await suite.kubectl(["patch", "node", lost.node, "--subresource=status", "--type=merge", "-p", patch]);
  },
  "making a checkpoint": async () => {
    await patchSpec({ checkpoints: { everyBlocks: 1_000_000, destination: { pvc: { size: "1Gi" } } } });
    const checkpoint = {
      apiVersion: "validatorswarm.io/v1alpha1",
      kind: "SwarmCheckpoint",
      metadata: { name: "last" },
    };
    await suite.kubectl(
      ["-n", namespace, "create", "-f", "-"],
      JSON.stringify({ ...checkpoint, spec: { swarm: name } }),
    );
    await kubectl("wait", "--for=create", "pod/checkpoint-last", "--timeout=115s");
  },
};

/** Kinds that go before the pods, as they may before Kubernetes 1.33. */
const earlyKinds = ["", "configmaps,secrets", "persistentvolumeclaims,services", "validatorswarms"];

describe("a namespace is deleted", () => {
  const random = createRandom(seed);
  const count = Object.keys(states).length;
  const rounds = sized({ usual: 5, long: count * earlyKinds.length });
  afterEach(async () => {
    // The kubelet registers the node anew.
    if (lost) await suite.kubectl(["delete", "node", lost.node, "--ignore-not-found"]);
    lost = undefined;
  });
  for (let round = 0; round < rounds; round++) {
    const [state, enter] = Object.entries(states)[round % count]!;
    // Each pass through the states gives every one the next kind.
    const early = earlyKinds[((round % count) + Math.floor(round / count)) % earlyKinds.length]!;
    scenario(`${round + 1} of ${rounds}: its swarm is ${state}, and its ${early || "pods"} go first`, async () => {
      await ensureSwarm();
      await enter();
      const order = (await validatorPods()).map((pod) => ({ pod, rank: random() })).sort((a, b) => a.rank - b.rank);
      const before = listOperatorRequests(suite).length;
      const began = performance.now();

      await suite.kubectl(["delete", "namespace", namespace, "--wait=false"]);
      if (early) await kubectl("delete", early, "--all", "--wait=false");
      // The namespace controller begins after five seconds, and ends the remaining pods together.
      const firstPods = order.slice(0, 1 + Math.floor(random() * 3)).map(({ pod }) => pod);
      for (const pod of firstPods) await kubectl("delete", "pod", pod, "--ignore-not-found", "--timeout=115s");
      await eventually(async () => expect(await hasNamespace()).toBe(false), timeoutMs);

      const requests = listOperatorRequests(suite).slice(before);
      const onPods = requests.filter(({ resource, verb }) => resource === "pods" && verb === "create");
      if (state === "running" && !early) expect(onPods.map(({ code }) => code)).toContain(403);
      // The spec retains the volumes, so only the namespace deletes their claims. A rollout may withdraw its greens.
      const onClaims = requests.filter(
        ({ resource, verb }) => resource === "persistentvolumeclaims" && verb === "delete",
      );
      if (state !== "in a rollout") expect(onClaims).toEqual([]);
      return `gone after ${Math.round((performance.now() - began) / 1_000)} s; first ended ${firstPods.join(", ") || "none"}`;
    });
  }
});
