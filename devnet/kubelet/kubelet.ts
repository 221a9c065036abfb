/**
 * The devnet's kubelet, with the controllers that a cluster has beside it. It turns regions into nodes, schedules pods
 * and runs them as processes, keeps claims as directories, and manages replicas, disruption budgets and the links
 * between members. It uses the API only. It is level-triggered: each id is reconciled from the current state, one run
 * at a time.
 */
import type { ApiClient } from "../../operator/kube/api-client.ts";
import type { Clock } from "../../operator/kube/clock.ts";
import { type ObjectCache, startInformers, type WatchedKind } from "../../operator/kube/informers.ts";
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
import { idOf, type Kind, type ObjectId, type StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { createWorkQueue, type RunResult } from "../../operator/kube/work-queue.ts";
import type { Addresses } from "../addresses.ts";
import { linkRulesSuffix } from "../links/link-rules.ts";
import type { Links } from "../links/links.ts";
import { createProcessRuntime } from "../process-runtime.ts";
import { systemErrorMessage } from "../system-errors.ts";
import { createKubeletWriter } from "./api-writer.ts";
import { type Controllers, createControllers } from "./controllers.ts";
import { kubeletLayout } from "./directory-layout.ts";
import { createEvictions, type Evict } from "./evictions.ts";
import { createImageStore } from "./images.ts";
import { swarmOf } from "./labels.ts";
import { type LogOptions, readLog } from "./logs.ts";
import { hostEnvironment } from "./pod/container-env-and-args.ts";
import { sweepPods } from "./pod/mounts.ts";
import { createPods } from "./pod/reconciler.ts";
import type { PodsOptions } from "./pod/reconciler-dependencies.ts";
import { referencesOf } from "./pod/spec.ts";
import { createClaims } from "./volume-claims.ts";

export interface KubeletOptions extends Pick<PodsOptions, "backoff" | "overrides"> {
  readonly api: ApiClient;
  readonly clock: Clock;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
  /** Path of `.swarm`, which only one kubelet may use at a time (`lock-file.ts`). */
  readonly directory: string;
  readonly namespaces: readonly string[];
  /** Programs of the running sources, by container name; see `images.ts`. */
  readonly programs: Readonly<Record<string, string>>;
  /** Variables that every pod's process gets. */
  readonly env?: Readonly<Record<string, string>>;
  readonly addresses: Addresses;
  readonly links: Links;
  /** Called with a message for each problem that is reported nowhere else. */
  readonly onProblem: (message: string) => void;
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

/** Ids of the queue, each with the kind of work and the object. */
const queueId = {
  pod: (id: ObjectId) => `pod ${id}`,
  claim: (id: ObjectId) => `claim ${id}`,
  deployment: (id: ObjectId) => `deployment ${id}`,
  budgets: (object: StoredObject) => `budgets ${object.metadata.namespace ?? ""}/${swarmOf(object)}`,
  links: (namespace: string, swarm: string) => `links ${namespace}/${swarm}`,
  nodes: "nodes",
} as const;

/** Objects reconciled at once; most of the time goes into waiting for the API. */
const concurrency = 16;
const maxDedupedMessages = 256;

/** Lists all objects and starts. Processes of an earlier kubelet must have exited (`pid-files.ts`). */
export async function startKubelet(options: KubeletOptions): Promise<Kubelet> {
  const { api, clock, random, directory, namespaces, programs, addresses, links } = options;
  const onProblem = dedupeMessages(options.onProblem);
  const layout = kubeletLayout(directory);

  const stop = new AbortController();
  const { signal } = stop;
  const writes = createKubeletWriter(api, signal, onProblem);
  const runtime = createProcessRuntime(layout.run, { ...hostEnvironment(), ...options.env });
  const podsIn = (namespace: string | undefined) => inNamespace(objects, podKind, namespace);
  const usersOf = (kind: "claims" | "configMaps" | "secrets", id: ObjectId, namespace: string | undefined) =>
    podsIn(namespace)
      .filter((pod) => referencesOf(pod)[kind].includes(id))
      .map((pod) => queueId.pod(idOf(pod)));
  const queue = createWorkQueue({ clock, concurrency, work: (id) => reconcileId(id) });
  const enqueueClaim = (id: ObjectId) => {
    queue.add(queueId.claim(id));
    const [namespace] = id.split("/");
    for (const user of usersOf("claims", id, namespace)) queue.add(user);
  };

  const kinds: readonly WatchedKind[] = [
    { kind: podKind, ids: idsOfPod },
    {
      kind: persistentVolumeClaims,
      ids: (claim) => [queueId.claim(idOf(claim)), ...usersOf("claims", idOf(claim), claim.metadata.namespace)],
    },
    {
      kind: configMaps,
      ids: (map) => [
        ...usersOf("configMaps", idOf(map), map.metadata.namespace),
        ...(map.metadata.name.endsWith(linkRulesSuffix)
          ? [queueId.links(map.metadata.namespace ?? "", map.metadata.name.slice(0, -linkRulesSuffix.length))]
          : []),
      ],
    },
    { kind: secrets, ids: (secret) => usersOf("secrets", idOf(secret), secret.metadata.namespace) },
    ...[deployments, statefulSets].map((kind) => ({
      kind,
      ids: (object: StoredObject) => [queueId.deployment(idOf(object))],
    })),
    { kind: podDisruptionBudgets, ids: (budget) => [queueId.budgets(budget)] },
    { kind: validatorSwarms, ids: () => [queueId.nodes] },
    {
      kind: nodes,
      ids: () => [
        queueId.nodes,
        ...objects
          .list(podKind)
          .filter((pod) => !isScheduled(pod))
          .map((pod) => queueId.pod(idOf(pod))),
      ],
    },
  ];
  const watched = startInformers({
    api,
    clock,
    random,
    scope: { kind: "namespaces", namespaces },
    kinds,
    signal,
    onId: (id) => queue.add(id),
    onObservation: (kind, observation) => {
      if (observation.kind === "failed") onProblem(`${kind.plural}: ${observation.failure.message}`);
    },
  });
  const { objects } = watched;

  const claims = createClaims({ layout, clock, onHint: enqueueClaim });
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
    isHeld: (id) => pods.isHeld(id),
    onLost: enqueueClaim,
    api,
    signal,
  });
  const pods = createPods({
    current: {
      pod: (id) => objects.get(podKind, id),
      configMap: (namespace, name) => objects.get(configMaps, idOf({ metadata: { namespace, name } })),
      secret: (namespace, name) => objects.get(secrets, idOf({ metadata: { namespace, name } })),
      claim: controllers.useClaim,
      schedulePod: controllers.schedulePod,
    },
    runtime,
    images,
    layout,
    writes,
    clock,
    onDue: (id) => queue.add(queueId.pod(id)),
    onReleased: enqueueClaim,
    backoff: options.backoff,
    overrides: options.overrides,
  });

  /** Reconciles an id. System errors, such as a full disk, cause a retry and do not stop the kubelet. */
  async function reconcileId(id: string): Promise<RunResult> {
    try {
      return await dispatchId(id);
    } catch (error) {
      const systemError = systemErrorMessage(error);
      if (systemError === undefined) throw error;
      onProblem(`${id}: ${systemError}`);
      return { kind: "retry" };
    }
  }

  async function dispatchId(id: string): Promise<RunResult> {
    const at = id.indexOf(" ");
    const what = at < 0 ? id : id.slice(0, at);
    const which = id.slice(at + 1);
    switch (what) {
      case "pod":
        return pods.reconcile(which);
      case "claim":
        return controllers.reconcileClaim(which);
      case "deployment":
        return controllers.reconcileDeployment(which);
      case "budgets":
        return controllers.reconcileBudgets(which);
      case "links":
        return controllers.reconcileLinks(which);
      default:
        return controllers.reconcileNodes();
    }
  }

  await watched.synced;
  sweepPods(layout.pods, (id) => objects.get(podKind, id) !== undefined);
  queue.start();

  return {
    evict: createEvictions({
      pods: podsIn,
      budgets: (namespace) => inNamespace(objects, podDisruptionBudgets, namespace),
      writes,
    }),
    logs(namespace, name, logOptions) {
      const pod = objects.get(podKind, idOf({ metadata: { namespace, name } }));
      return pod && readLog(layout.logOf(pod), logOptions);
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

/** Drops repeated messages, since each retry fails with the same one. */
function dedupeMessages(report: (message: string) => void): (message: string) => void {
  const reported = new Set<string>();
  return (message) => {
    if (reported.has(message)) return;
    if (reported.size >= maxDedupedMessages) reported.clear();
    reported.add(message);
    report(message);
  };
}

function idsOfPod(pod: StoredObject): readonly string[] {
  const { namespace = "", ownerReferences = [] } = pod.metadata;
  const owner = ownerReferences.find(
    ({ controller, kind }) => controller === true && [deployments, statefulSets].some((each) => each.kind === kind),
  );
  return [
    queueId.pod(idOf(pod)),
    ...referencesOf(pod).claims.map(queueId.claim),
    ...(owner ? [queueId.deployment(`${namespace}/${owner.name}`)] : []),
    queueId.budgets(pod),
    queueId.links(namespace, swarmOf(pod)),
    ...(pod.metadata.deletionTimestamp === undefined ? [] : [queueId.nodes]),
  ];
}

function isScheduled({ spec }: StoredObject): boolean {
  return typeof spec === "object" && spec !== null && "nodeName" in spec && spec.nodeName !== "";
}

function inNamespace(objects: ObjectCache, kind: Kind, namespace: string | undefined): readonly StoredObject[] {
  return objects.list(kind).filter(({ metadata }) => metadata.namespace === namespace);
}
