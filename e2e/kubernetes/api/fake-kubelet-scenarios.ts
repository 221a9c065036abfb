/** Checks that the real controllers accept the statuses of the fake kubelet. */
import assert from "node:assert/strict";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { configMaps, persistentVolumeClaims, pods } from "../../../operator/kube/kinds.ts";
import {
  arrayAt,
  isRecord,
  type KubeObject,
  pathOf,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { mountPath, relativePath } from "../../../operator/objects/mounts.ts";
import { verifyPossession } from "../../../protocol/crypto/bls.ts";
import { AdminService } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { scenario } from "../../../testkit/scenario.ts";
import { bodyOf, namespace, pollUntil, type Suite } from "./api-clients-fixture.ts";
import { createAddressAllocator, startFakeKubelet } from "./fake-kubelet.ts";
import { createValidatorRunner } from "./fake-pod-validator-processes.ts";

const finalizer = "validatorswarm.io/identity";
const name = "identity";

export function definePodLifecycleScenarios(suite: Suite): void {
  scenario("a faked kubelet: bound claims, ready pods, lost disks, held deletions", () => testPodLifecycle(suite));
  scenario("a validator behind a faked pod: keys stay with the disk", () => testKeysPersistOnVolume(suite));
}

async function testPodLifecycle(suite: Suite): Promise<string> {
  const stop = new AbortController();
  const log: string[] = [];
  const kubelet = await startFakeKubelet({
    api: suite.client("kubelet"),
    namespace,
    regions: ["eu-west", "us-east"],
    signal: stop.signal,
    runner: {
      start: async (pod, address, disk) => void log.push(`start ${pod.metadata.name} ${address} ${disk !== ""}`),
      stop: async (pod) => void log.push(`stop ${pod.metadata.name}`),
      exitOf: () => undefined,
      ready: async () => true,
    },
    addressOf: createAddressAllocator(),
  });
  try {
    bodyOf(await suite.create(pods, pod));
    // Without its claim the pod is scheduled but does not start.
    await pollUntil(
      "placed",
      30_000,
      async () => textAt((await getObject(suite, "pod"))["spec"], "nodeName") === "node-us-east",
    );
    assert(log.length === 0, log.join("; "));
    bodyOf(await suite.create(persistentVolumeClaims, claim));
    await suite.kubectl(["wait", "-n", namespace, "--for=condition=Ready", `pod/${name}`, "--timeout=60s"]);
    assert(textAt((await getObject(suite, "claim"))["status"], "phase") === "Bound", "a pod runs without its disk");
    assert(log.join("; ") === `start ${name} 127.64.0.1 true`, log.join("; "));

    await suite.kubectl(["delete", "-n", namespace, `pod/${name}`, "--wait=false"]);
    await pollUntil("the containers ended", 60_000, async () =>
      arrayAt((await getObject(suite, "pod"))["status"], "containerStatuses").every(
        (each) => isRecord(each) && isRecord(each["state"]) && isRecord(each["state"]["terminated"]),
      ),
    );
    assert(log.at(-1) === `stop ${name}`, log.join("; "));
    const held = await suite.send("GET", pathOf(pods, namespace, name));
    assert(held.kind === "ok", "the finalizer did not hold the pod");
    bodyOf(await suite.send("PATCH", pathOf(pods, namespace, name), { metadata: { finalizers: null } }));
    await pollUntil("the pod is gone", 30_000, async () => {
      const answer = await suite.send("GET", pathOf(pods, namespace, name));
      return answer.kind === "failed" && answer.failure.status === 404;
    });
    await kubelet.loseDisk(name);
    const ms = await pollUntil(
      "the claim is Lost",
      60_000,
      async () => textAt((await getObject(suite, "claim"))["status"], "phase") === "Lost",
    );
    return `${log.join(", ")}; Lost ${ms} ms after the disk was removed`;
  } finally {
    await suite.plane.kubectl(["delete", "-n", namespace, `pvc/${name}`, "--wait=false", "--ignore-not-found"]);
    stop.abort();
    await kubelet.done;
  }
}

/** Runs a validator that waits for its chain, kills it and moves it to another pod. */
async function testKeysPersistOnVolume(suite: Suite): Promise<string> {
  const stop = new AbortController();
  const addressOf = createAddressAllocator();
  const seat = "one-validator";
  const api = suite.client("kubelet");
  const directory = mkdtempSync(join(tmpdir(), "swarm-pods-"));
  const runner = createValidatorRunner({ api, directory, addressOf });
  const kubelet = await startFakeKubelet({
    api,
    namespace,
    regions: ["eu-west"],
    runner,
    addressOf,
    signal: stop.signal,
  });
  const admin = createClient(
    AdminService,
    createConnectTransport({ httpVersion: "2", baseUrl: `http://${addressOf(seat)}:7101` }),
  );
  const identity = async () => {
    let found: string | undefined;
    await pollUntil("the validator reports its identity", 60_000, async () => {
      const response = await admin.getIdentity({}).catch(() => undefined);
      if (response && verifyPossession(response.blsKey, response.peerKey, response.proofOfPossession))
        found = Buffer.from(response.blsKey).toString("hex");
      return found !== undefined;
    });
    return found;
  };
  try {
    const config = {
      seat,
      region: "eu-west",
      dataDir: relativePath("data"),
      p2p: { listen: ["/ip4/0.0.0.0/tcp/7100"] },
      peers: [{ seat: "other", addresses: ["/dns4/other.quickstart-peers.e2e.svc/tcp/7100"] }],
      rpc: { host: "0.0.0.0", port: 7101 },
      metrics: { host: "0.0.0.0", port: 7102 },
    };
    const metadata = { name: seat, namespace };
    const data = { "config.json": JSON.stringify(config) };
    bodyOf(await suite.create(configMaps, { apiVersion: "v1", kind: "ConfigMap", metadata, data }));
    bodyOf(await suite.create(persistentVolumeClaims, { ...claim, metadata }));
    const own = {
      ...pod,
      metadata,
      spec: {
        containers: [{ name: "validator", image: "localhost/validator" }],
        volumes: [
          { name: "data", persistentVolumeClaim: { claimName: seat } },
          { name: "config", configMap: { name: seat } },
        ],
      },
    };
    bodyOf(await suite.create(pods, own));
    const first = await identity();
    runner.kill(seat);
    const second = await identity();
    await suite.kubectl(["delete", "-n", namespace, `pod/${seat}`, "--timeout=60s"]);
    bodyOf(await suite.create(pods, own));
    const third = await identity();
    assert(first === second && second === third, `keys ${first}, ${second}, ${third}`);
    const ready = arrayAt(bodyOf(await suite.send("GET", pathOf(pods, namespace, seat)))["status"], "conditions").find(
      (each) => textAt(each, "type") === "Ready",
    );
    assert(textAt(ready, "status") !== "True", "it is ready without a chain");
    return `BLS key ${first?.slice(0, 16)}… after a kill and in another pod; not ready without a genesis`;
  } finally {
    stop.abort();
    await kubelet.done;
    await runner.close();
    await suite.plane.kubectl(["delete", "-n", namespace, `pod,pvc,configmap/${seat}`, "--wait=false", "--force"]);
  }
}

async function getObject(suite: Suite, what: "pod" | "claim"): Promise<Readonly<Record<string, unknown>>> {
  return bodyOf(await suite.send("GET", pathOf(what === "pod" ? pods : persistentVolumeClaims, namespace, name)));
}

const pod: KubeObject = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace, finalizers: [finalizer] },
  spec: {
    nodeSelector: { "topology.kubernetes.io/region": "us-east" },
    containers: [
      {
        name: "validator",
        image: "localhost/validator",
        volumeMounts: [{ name: "data", mountPath: mountPath("data") }],
      },
    ],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: name } }],
  },
};

const claim: KubeObject = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name, namespace },
  spec: { accessModes: ["ReadWriteOncePod"], resources: { requests: { storage: "1Gi" } } },
};
