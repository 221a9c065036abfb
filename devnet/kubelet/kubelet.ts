/**
 * The kubelet of the embedded world, with the controllers that a cluster has beside it. It turns regions into nodes,
 * schedules pods and runs them as processes, keeps claims as directories, and manages replicas, disruption budgets
 * and the links between members. It uses the API only. It is level-triggered: each key is reconciled from the current
 * state, one run at a time.
 */
import type { ApiClient } from "../../operator/kube/api-client.ts";
import type { Clock } from "../../operator/kube/clock.ts";
import {
  configMaps,
  deployments,
  nodes,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods as podKind,
  secrets,
  statefulSets,
  validatorSwarms,
} from "../../operator/kube/kinds.ts";
import type { ListWatchTuning } from "../../operator/kube/list-watch.ts";
import { keyOf, type ObjectKey, type StoredObject } from "../../operator/kube/objects.ts";
import { type Objects, startWatched, type WatchedKind } from "../../operator/kube/watched.ts";
import { createWorkQueue, type RunResult } from "../../operator/kube/work-queue.ts";
import type { Addresses } from "../addresses.ts";
import type { Backoff } from "../backoff.ts";
import { forecastSuffix } from "../links/forecast.ts";
import type { Links } from "../links/links.ts";
import { createProcessRuntime } from "../process-runtime.ts";
import { createClaims } from "./claims.ts";
import { type Controllers, createControllers } from "./controllers.ts";
import { hostEnvironment } from "./environment.ts";
import { createEvictions, type Evict } from "./evictions.ts";
import { createImageStore } from "./images.ts";
import { swarmOf } from "./labels.ts";
import { kubeletLayout } from "./layout.ts";
import { type LogOptions, readLog } from "./logs.ts";
import { sweepPods } from "./mounts.ts";
import { referencesOf } from "./pod-spec.ts";
import { createPods } from "./pods.ts";
import { troubleOf } from "./trouble.ts";
import { createWrites } from "./writes.ts";

export interface KubeletOptions {
  readonly api: ApiClient;
  readonly clock: Clock;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
  /** Path of `.swarm`, which only one kubelet may use at a time (`lock.ts`). */
  readonly directory: string;
  readonly namespaces: readonly string[];
  /** Programs of the running sources, by container name; see `images.ts`. */
  readonly programs: Readonly<Record<string, string>>;
  readonly addresses: Addresses;
  readonly links: Links;
  /** Called with a sentence about each problem that is reported nowhere else. */
  readonly onProblem: (message: string) => void;
  readonly backoff?: Backoff;
  readonly logBytes?: number;
  readonly tuning?: Partial<ListWatchTuning>;
}

export interface Kubelet {
  /** Serves `pods/eviction` of the API server. */
  readonly evict: Evict;
  /** Serves `pods/log` of the API server; undefined when there is no such pod. */
  readonly logs: (
    namespace: string,
    pod: string,
    options: LogOptions,
  ) => AsyncGenerator<Buffer, void, void> | undefined;
  /** Never resolves; rejects with a bug. */
  readonly failed: Promise<never>;
  /** Ends every process and resolves when they are gone. Objects stay, and the next kubelet runs them again. */
  readonly close: (graceMs?: number) => Promise<void>;
}

/** Keys of the queue, each with the kind of work and the object. */
const about = {
  pod: (key: ObjectKey) => `pod ${key}`,
  claim: (key: ObjectKey) => `claim ${key}`,
  deployment: (key: ObjectKey) => `deployment ${key}`,
  budgets: (object: StoredObject) => `budgets ${object.metadata.namespace ?? ""}/${swarmOf(object)}`,
  links: (namespace: string, swarm: string) => `links ${namespace}/${swarm}`,
  nodes: "nodes",
} as const;

/** Objects reconciled at once; most of the time goes into waiting for the API. */
const concurrency = 16;
const mostRemembered = 256;

/** Lists all objects and starts. Processes of an earlier kubelet must have ended (`leftovers.ts`). */
export async function startKubelet(options: KubeletOptions): Promise<Kubelet> {
  const { api, clock, random, directory, namespaces, programs, addresses, links } = options;
  const onProblem = sayOnce(options.onProblem);
  const layout = kubeletLayout(directory);

  const stop = new AbortController();
  const { signal } = stop;
  const writes = createWrites(api, signal, onProblem);
  const runtime = createProcessRuntime(layout.run, hostEnvironment(layout.compiled));
  const podsIn = (namespace: string | undefined) => inNamespace(objects, podKind, namespace);
  const usersOf = (kind: "claims" | "configMaps" | "secrets", key: ObjectKey, namespace: string | undefined) =>
    podsIn(namespace)
      .filter((pod) => referencesOf(pod)[kind].includes(key))
      .map((pod) => about.pod(keyOf(pod)));
  const queue = createWorkQueue({ clock, concurrency, work: (key) => work(key) });
  const settle = (key: ObjectKey) => {
    queue.add(about.claim(key));
    const [namespace] = key.split("/");
    for (const user of usersOf("claims", key, namespace)) queue.add(user);
  };

  const kinds: readonly WatchedKind[] = [
    { kind: podKind, keys: keysOfPod },
    {
      kind: persistentVolumeClaims,
      keys: (claim) => [about.claim(keyOf(claim)), ...usersOf("claims", keyOf(claim), claim.metadata.namespace)],
    },
    {
      kind: configMaps,
      keys: (map) => [
        ...usersOf("configMaps", keyOf(map), map.metadata.namespace),
        ...(map.metadata.name.endsWith(forecastSuffix)
          ? [about.links(map.metadata.namespace ?? "", map.metadata.name.slice(0, -forecastSuffix.length))]
          : []),
      ],
    },
    { kind: secrets, keys: (secret) => usersOf("secrets", keyOf(secret), secret.metadata.namespace) },
    ...[deployments, statefulSets].map((kind) => ({
      kind,
      keys: (object: StoredObject) => [about.deployment(keyOf(object))],
    })),
    { kind: podDisruptionBudgets, keys: (budget) => [about.budgets(budget)] },
    { kind: validatorSwarms, keys: () => [about.nodes] },
    {
      kind: nodes,
      keys: () => [
        about.nodes,
        ...objects
          .list(podKind)
          .filter((pod) => !isPlaced(pod))
          .map((pod) => about.pod(keyOf(pod))),
      ],
    },
  ];
  const watched = startWatched({
    api,
    clock,
    random,
    scope: { kind: "namespaces", namespaces },
    kinds,
    signal,
    onKey: (key) => queue.add(key),
    onObservation: (kind, observation) => {
      if (observation.kind === "failed") onProblem(`${kind.plural}: ${observation.failure.message}`);
    },
    ...(options.tuning ? { tuning: options.tuning } : {}),
  });
  const { objects } = watched;

  const claims = createClaims({ layout, clock, onHint: settle });
  const images = createImageStore({ bundles: layout.bundles, programs });
  const controllers: Controllers = createControllers({
    objects,
    writes,
    clock,
    claims,
    images,
    addresses,
    links,
    onProblem,
    isHeld: (key) => pods.isHeld(key),
    onLost: settle,
    api,
    signal,
  });
  const pods = createPods({
    current: {
      pod: (key) => objects.get(podKind, key),
      configMap: (namespace, name) => objects.get(configMaps, keyOf({ metadata: { namespace, name } })),
      secret: (namespace, name) => objects.get(secrets, keyOf({ metadata: { namespace, name } })),
      claim: controllers.useClaim,
      place: controllers.place,
    },
    runtime,
    images,
    layout,
    writes,
    clock,
    onDue: (key) => queue.add(about.pod(key)),
    onReleased: settle,
    ...(options.backoff ? { backoff: options.backoff } : {}),
    ...(options.logBytes === undefined ? {} : { logBytes: options.logBytes }),
  });

  function keysOfPod(pod: StoredObject): readonly string[] {
    const { namespace = "", ownerReferences = [] } = pod.metadata;
    const owner = ownerReferences.find(
      ({ controller, kind }) => controller === true && [deployments, statefulSets].some((each) => each.kind === kind),
    );
    return [
      about.pod(keyOf(pod)),
      ...referencesOf(pod).claims.map(about.claim),
      ...(owner ? [about.deployment(`${namespace}/${owner.name}`)] : []),
      about.budgets(pod),
      about.links(namespace, swarmOf(pod)),
      ...(pod.metadata.deletionTimestamp === undefined ? [] : [about.nodes]),
    ];
  }

  /** Reconciles a key. Errors of the machine, such as a full disk, lead to a retry and do not end the kubelet. */
  async function work(key: string): Promise<RunResult> {
    try {
      return await workOn(key);
    } catch (error) {
      const trouble = troubleOf(error);
      if (trouble === undefined) throw error;
      onProblem(`${key}: ${trouble}`);
      return { kind: "retry" };
    }
  }

  async function workOn(key: string): Promise<RunResult> {
    const at = key.indexOf(" ");
    const what = at < 0 ? key : key.slice(0, at);
    const which = key.slice(at + 1);
    switch (what) {
      case "pod":
        return pods.reconcile(which);
      case "claim":
        return controllers.claim(which);
      case "deployment":
        return controllers.deployment(which);
      case "budgets":
        return controllers.budgets(which);
      case "links":
        return controllers.links(which);
      default:
        return controllers.nodes();
    }
  }

  await watched.synced;
  sweepPods(layout.pods, (key) => objects.get(podKind, key) !== undefined);
  queue.start();

  return {
    evict: createEvictions({
      pods: podsIn,
      budgets: (namespace) => inNamespace(objects, podDisruptionBudgets, namespace),
      writes,
    }),
    logs(namespace, name, how) {
      const pod = objects.get(podKind, keyOf({ metadata: { namespace, name } }));
      return pod && readLog(layout.logOf(pod), how);
    },
    failed: queue.failed,
    async close(graceMs) {
      const drained = queue.drain();
      claims.close();
      await pods.close(graceMs);
      stop.abort();
      await Promise.all([drained, watched.done]);
    },
  };
}

/** Drops repeated messages, since a retry fails with the same words. */
function sayOnce(say: (message: string) => void): (message: string) => void {
  const said = new Set<string>();
  return (message) => {
    if (said.has(message)) return;
    if (said.size >= mostRemembered) said.clear();
    said.add(message);
    say(message);
  };
}

function isPlaced({ spec }: StoredObject): boolean {
  return typeof spec === "object" && spec !== null && "nodeName" in spec && spec.nodeName !== "";
}

function inNamespace(objects: Objects, kind: typeof podKind, namespace: string | undefined): readonly StoredObject[] {
  return objects.list(kind).filter(({ metadata }) => metadata.namespace === namespace);
}
