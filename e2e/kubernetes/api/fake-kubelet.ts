/**
 * Simulates nodes for a control plane that has none: registers nodes, schedules pods, provisions volumes for claims and
 * writes pod statuses. No container runs; a `PodRunner` may serve a pod's address with a process.
 */
import type { ApiClient, ApiRequest } from "../../../operator/kube/api-client.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { type Informers, startInformers } from "../../../operator/kube/informers.ts";
import { configMaps, nodes, persistentVolumeClaims, pods } from "../../../operator/kube/kinds.ts";
import {
  arrayAt,
  isRecord,
  type Kind,
  keyOf,
  pathOf,
  type StoredObject,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { createWorkQueue, type RunResult } from "../../../operator/kube/work-queue.ts";

/** Serves a pod's address in place of its containers. */
export interface PodRunner {
  /** `address` is the pod's own, in the loopback range. `disk` is the uid of its volume, "" without one. */
  readonly start: (pod: StoredObject, address: string, disk: string) => Promise<void>;
  readonly stop: (pod: StoredObject) => Promise<void>;
  /** The exit status of the pod's process; undefined while it runs. */
  readonly exitOf: (pod: StoredObject) => PodExit | undefined;
  /** Result of the readiness probe. */
  readonly ready: (pod: StoredObject, address: string) => Promise<boolean>;
}

export interface PodExit {
  readonly exitCode: number;
  /** Termination message. */
  readonly message: string;
}

export interface FakeKubelet {
  /** Removes a claim's disk: the claim becomes `Lost`. */
  readonly loseDisk: (claim: string) => Promise<void>;
  readonly done: Promise<void>;
}

/** Assigns an address of 127.64.0.0/16 to each name; such addresses never leave this machine. */
export function createAddressAllocator(): (pod: string) => string {
  const addresses = new Map<string, string>();
  return (pod) => {
    const next = addresses.size + 1;
    const address = addresses.get(pod) ?? `127.64.${next >> 8}.${next & 255}`;
    addresses.set(pod, address);
    return address;
  };
}

export interface FakeKubeletOptions {
  readonly api: ApiClient;
  readonly namespace: string;
  /** Each region gets one node, labelled `topology.kubernetes.io/region`. */
  readonly regions: readonly string[];
  readonly runner: PodRunner;
  /** Address of a pod by its name; known before the pod runs, like a DNS name. */
  readonly addressOf: (pod: string) => string;
  readonly signal: AbortSignal;
}

const persistentVolumes: Kind = {
  group: "",
  version: "v1",
  plural: "persistentvolumes",
  kind: "PersistentVolume",
  namespaced: false,
};
const regionLabel = "topology.kubernetes.io/region";
/** Well below the 40 s after which the node controller marks a node unreachable. */
const heartbeatMs = 10_000;

/** Starts at once. `done` resolves after the signal, and rejects on a bug. */
export async function startFakeKubelet(options: FakeKubeletOptions): Promise<FakeKubelet> {
  const { api, namespace, runner, addressOf, signal } = options;
  /** Uids of the pods that the runner has started. */
  const running = new Set<string>();

  const send = (method: ApiRequest["method"], path: string, value?: unknown) =>
    api.request({
      method,
      path,
      signal,
      deadlineMs: 10_000,
      ...(value === undefined
        ? {}
        : { body: { type: method === "PATCH" ? "application/merge-patch+json" : "application/json", value } }),
    });
  const sendOrRetry = async (...sent: Parameters<typeof send>): Promise<RunResult> => {
    const answer = await send(...sent);
    // After a conflict the next run sees the new version; a missing object needs nothing.
    return answer.kind === "ok" || answer.failure.status === 404 ? done : { kind: "retry" };
  };
  const patchStatus = ({ metadata: { name, uid } }: StoredObject, status: object) =>
    sendOrRetry("PATCH", pathOf(pods, namespace, name, "status"), { metadata: { uid }, status });

  for (const name of options.regions) await registerNode(name);
  const heartbeatTimer = setInterval(() => {
    for (const name of options.regions) void sendHeartbeat(name);
  }, heartbeatMs);
  signal.addEventListener("abort", () => clearInterval(heartbeatTimer), { once: true });

  /** Known pods by key, to find those that wait for a claim or a config map. */
  const known = new Map<string, StoredObject>();
  const trackPod = (pod: StoredObject) => {
    known.set(keyOf(pod), pod);
    return [`pod ${keyOf(pod)}`];
  };
  const queue = createWorkQueue({ clock: systemClock, concurrency: 4, work: reconcile });
  const watched: Informers = startInformers({
    api,
    clock: systemClock,
    random: Math.random,
    scope: { kind: "namespaces", namespaces: [namespace] },
    kinds: [
      { kind: pods, keys: trackPod },
      { kind: persistentVolumeClaims, keys: (claim) => [`claim ${keyOf(claim)}`, ...usersOf(claim.metadata.name)] },
      { kind: configMaps, keys: (map) => usersOf(map.metadata.name) },
    ],
    signal,
    onKey: (key) => queue.add(key),
    onObservation: () => {},
  });
  await watched.synced;
  queue.start();
  signal.addEventListener("abort", () => void queue.halt(), { once: true });

  /** Pods that mount a claim or a config map of that name, and so may wait for it. */
  function usersOf(name: string): readonly string[] {
    const waiting = [...known.values()].filter((pod) => mountsOf(pod).some((mount) => mount.name === name));
    return waiting.map((pod) => `pod ${keyOf(pod)}`);
  }

  async function reconcile(key: string): Promise<RunResult> {
    const [what, name = ""] = key.split(" ");
    if (what === "claim") {
      const claim = watched.objects.get(persistentVolumeClaims, name);
      return claim ? provisionVolume(claim) : done;
    }
    const pod = watched.objects.get(pods, name);
    return pod ? syncPod(pod) : done;
  }

  /**
   * Creates the claim's volume. The volume controller binds the two, and marks the claim `Lost` when the volume is
   * gone.
   */
  async function provisionVolume(claim: StoredObject): Promise<RunResult> {
    const { uid, name } = claim.metadata;
    if (claim.metadata.deletionTimestamp !== undefined || textAt(claim["spec"], "volumeName") !== "") return done;
    const spec = isRecord(claim["spec"]) ? claim["spec"] : {};
    const resources = isRecord(spec["resources"]) ? spec["resources"] : {};
    const requests = isRecord(resources["requests"]) ? resources["requests"] : {};
    const answer = await send("POST", pathOf(persistentVolumes), {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: diskOf(uid) },
      spec: {
        capacity: { storage: textAt(requests, "storage") || "1Gi" },
        accessModes: arrayAt(spec, "accessModes"),
        persistentVolumeReclaimPolicy: "Retain",
        storageClassName: textAt(spec, "storageClassName"),
        // The path never exists, because no container mounts it.
        hostPath: { path: `/nonexistent/${uid}` },
        claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid },
      },
    });
    return answer.kind === "ok" || answer.failure.status === 409 ? done : { kind: "retry" };
  }

  async function syncPod(pod: StoredObject): Promise<RunResult> {
    const { name, uid, deletionTimestamp } = pod.metadata;
    const node = textAt(pod["spec"], "nodeName");
    if (deletionTimestamp !== undefined) return terminatePod(pod);
    if (node === "") return schedulePod(pod);
    const required = mountsOf(pod);
    const missing = required.some(({ kind, name: mounted }) => {
      const found = watched.objects.get(kind, `${namespace}/${mounted}`);
      if (!found) return true;
      return kind === persistentVolumeClaims && textAt(found["status"], "phase") !== "Bound";
    });
    if (missing) return done;
    const address = addressOf(name);
    if (!running.has(uid)) {
      running.add(uid);
      const claim = required.find(({ kind }) => kind === persistentVolumeClaims);
      const disk = claim ? watched.objects.get(persistentVolumeClaims, `${namespace}/${claim.name}`) : undefined;
      await runner.start(pod, address, disk?.metadata.uid ?? "");
    }
    const end = runner.exitOf(pod);
    if (end) {
      if (/Succeeded|Failed/.test(textAt(pod["status"], "phase"))) return done;
      return patchStatus(pod, buildExitedStatus(pod, end));
    }
    const ready = await runner.ready(pod, address);
    if (textAt(pod["status"], "phase") === "Running" && isReady(pod) === ready) return requeue;
    const status = buildRunningStatus(pod, address, ready);
    const written = await patchStatus(pod, status);
    return written.kind === "done" ? requeue : written;
  }

  /** Terminates a pod in the kubelet's order: stop the containers, update the status, delete the object. */
  async function terminatePod(pod: StoredObject): Promise<RunResult> {
    const { name, uid } = pod.metadata;
    if (running.has(uid)) await runner.stop(pod);
    running.delete(uid);
    if (textAt(pod["status"], "phase") !== "Failed" && textAt(pod["spec"], "nodeName") !== "") {
      const written = await patchStatus(pod, buildTerminatedStatus(pod));
      if (written.kind === "retry") return written;
    }
    // A finalizer keeps the object; the kubelet's work is done.
    if (isRecord(pod.metadata) && pod.metadata["deletionGracePeriodSeconds"] === 0) return done;
    return sendOrRetry("DELETE", pathOf(pods, namespace, name), {
      apiVersion: "v1",
      kind: "DeleteOptions",
      gracePeriodSeconds: 0,
      preconditions: { uid },
    });
  }

  /** Binds the pod to the node of the region it selects, or to any node. */
  async function schedulePod(pod: StoredObject): Promise<RunResult> {
    const { name, uid } = pod.metadata;
    const selector = isRecord(pod["spec"]) ? pod["spec"]["nodeSelector"] : undefined;
    const wanted = textAt(selector, regionLabel) || options.regions[0];
    if (wanted === undefined || !options.regions.includes(wanted)) return done;
    return sendOrRetry("POST", `${pathOf(pods, namespace, name)}/binding`, {
      apiVersion: "v1",
      kind: "Binding",
      metadata: { name, namespace, uid },
      target: { apiVersion: "v1", kind: "Node", name: nodeOf(wanted) },
    });
  }

  async function registerNode(name: string): Promise<void> {
    const metadata = {
      name: nodeOf(name),
      labels: { [regionLabel]: name, "topology.kubernetes.io/zone": `${name}-a` },
    };
    await send("POST", pathOf(nodes), { apiVersion: "v1", kind: "Node", metadata });
    await sendHeartbeat(name);
  }

  async function sendHeartbeat(name: string): Promise<void> {
    const now = new Date().toISOString().replace(/\.\d+/, "");
    const ready = { type: "Ready", status: "True", reason: "KubeletReady", lastHeartbeatTime: now };
    // From Kubernetes 1.37 on the API server refuses to resize pods beyond what their node can allocate.
    const allocatable = { cpu: "64", memory: "256Gi", pods: "110" };
    const status = { conditions: [ready], capacity: allocatable, allocatable };
    await send("PATCH", pathOf(nodes, undefined, nodeOf(name), "status"), { status });
  }

  return {
    async loseDisk(claim) {
      const uid = watched.objects.get(persistentVolumeClaims, `${namespace}/${claim}`)?.metadata.uid ?? "";
      const path = pathOf(persistentVolumes, undefined, diskOf(uid));
      await send("DELETE", path);
      // A finalizer protects a bound volume while its claim exists; a broken disk ignores that.
      await send("PATCH", path, { metadata: { finalizers: null } });
    },
    done: Promise.race([watched.done, queue.failed]),
  };
}

const done: RunResult = { kind: "done" };
/** The period of a readiness probe. */
const requeue: RunResult = { kind: "again", afterMs: 500 };
const nodeOf = (name: string) => `node-${name}`;
const diskOf = (claimUid: string) => `disk-${claimUid}`;

interface Mount {
  readonly kind: Kind;
  readonly name: string;
}

function mountsOf(pod: StoredObject): readonly Mount[] {
  return arrayAt(pod["spec"], "volumes").flatMap((volume): Mount[] => {
    if (!isRecord(volume)) return [];
    const claim = textAt(volume["persistentVolumeClaim"], "claimName");
    const map = textAt(volume["configMap"], "name");
    return [
      ...(claim === "" ? [] : [{ kind: persistentVolumeClaims, name: claim }]),
      ...(map === "" ? [] : [{ kind: configMaps, name: map }]),
    ];
  });
}

const isReady = (pod: StoredObject) =>
  arrayAt(pod["status"], "conditions").some(
    (each) => textAt(each, "type") === "Ready" && textAt(each, "status") === "True",
  );

const containersOf = (pod: StoredObject) => arrayAt(pod["spec"], "containers").map((each) => textAt(each, "name"));

function buildRunningStatus(pod: StoredObject, address: string, ready: boolean) {
  const now = new Date().toISOString().replace(/\.\d+/, "");
  const conditions = ["PodScheduled", "Initialized", "ContainersReady", "Ready"];
  return {
    phase: "Running",
    podIP: address,
    podIPs: [{ ip: address }],
    hostIP: "127.0.0.1",
    startTime: now,
    conditions: conditions.map((type) => ({
      type,
      status: ready || !/Ready/.test(type) ? "True" : "False",
      lastTransitionTime: now,
    })),
    containerStatuses: arrayAt(pod["spec"], "containers").map((container) => ({
      name: textAt(container, "name"),
      // Without these resources in the status the pod cannot be resized.
      resources: isRecord(container) ? container["resources"] : {},
      ready,
      started: true,
      restartCount: 0,
      image: "fake",
      imageID: "fake",
      state: { running: { startedAt: now } },
    })),
  };
}

/** Status of a pod whose process ended by itself and is not restarted. */
function buildExitedStatus(pod: StoredObject, { exitCode, message }: PodExit) {
  const status = buildTerminatedStatus(pod);
  const terminated = { ...status.containerStatuses[0]?.state.terminated, exitCode, message };
  return {
    ...status,
    phase: exitCode === 0 ? "Succeeded" : "Failed",
    containerStatuses: status.containerStatuses.map((each) => ({ ...each, state: { terminated } })),
  };
}

function buildTerminatedStatus(pod: StoredObject) {
  const now = new Date().toISOString().replace(/\.\d+/, "");
  return {
    phase: "Failed",
    conditions: ["PodScheduled", "Ready"].map((type) => ({
      type,
      status: type === "Ready" ? "False" : "True",
      lastTransitionTime: now,
    })),
    containerStatuses: containersOf(pod).map((name) => ({
      name,
      ready: false,
      restartCount: 0,
      image: "fake",
      imageID: "fake",
      state: { terminated: { exitCode: 0, reason: "Completed", finishedAt: now } },
    })),
  };
}
