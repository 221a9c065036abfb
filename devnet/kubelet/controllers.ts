/** The controllers beside the kubelet: each reads the state, decides with a pure function and writes what differs. */
import type { ApiClient } from "../../operator/kube/api-client.ts";
import type { Clock } from "../../operator/kube/clock.ts";
import type { ObjectCache } from "../../operator/kube/informers.ts";
import {
  configMaps,
  deployments as deploymentKind,
  nodes as nodeKind,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods as podKind,
  statefulSets,
  validatorSwarms,
} from "../../operator/kube/kinds.ts";
import {
  idOf,
  isRecord,
  type JsonRecord,
  type Kind,
  type ObjectId,
  type StoredObject,
  textAt,
} from "../../operator/kube/object-types-and-accessors.ts";
import type { RunResult } from "../../operator/kube/work-queue.ts";
import { createWriter } from "../../operator/kube/writer.ts";
import type { Addresses } from "../addresses.ts";
import { linkRulesSuffix, type Member, parseLinkRules } from "../links/link-rules.ts";
import type { Links } from "../links/links.ts";
import { type KubeletWriteResult, type KubeletWriter, kubeletManager } from "./api-writer.ts";
import { type DeploymentStep, planDeployment } from "./deployments.ts";
import { computeBudgetStatus } from "./disruption-budgets.ts";
import type { ImageStore } from "./images.ts";
import { hasLabels, isSafeName, label, swarmOf } from "./labels.ts";
import { nodeStatus, nodesOf } from "./nodes.ts";
import type { ClaimResult } from "./pod/mounts.ts";
import type { Placement } from "./pod/reconciler-dependencies.ts";
import { type PodPlan, portOf, readPod, referencesOf } from "./pod/spec.ts";
import { isTerminal } from "./pod/status.ts";
import { selectNode } from "./scheduling.ts";
import { formatTimestamp } from "./terminated-state.ts";
import type { Claims } from "./volume-claims.ts";

export interface Controllers {
  readonly reconcileClaim: (id: ObjectId) => Promise<RunResult>;
  /** Id of a Deployment or StatefulSet. */
  readonly reconcileDeployment: (id: ObjectId) => Promise<RunResult>;
  /** Id: `namespace/swarm`. */
  readonly reconcileBudgets: (id: string) => Promise<RunResult>;
  /** Id: `namespace/swarm`. */
  readonly reconcileLinks: (id: string) => Promise<RunResult>;
  readonly reconcileNodes: () => Promise<RunResult>;
  readonly useClaim: (namespace: string, name: string) => ClaimResult;
  readonly schedulePod: (pod: StoredObject, plan: PodPlan) => Promise<Placement>;
}

export interface ControllersOptions {
  readonly api: ApiClient;
  readonly signal: AbortSignal;
  readonly objects: ObjectCache;
  readonly writes: KubeletWriter;
  readonly clock: Clock;
  readonly claims: Claims;
  readonly images: ImageStore;
  readonly addresses: Addresses;
  readonly links: Links;
  readonly onProblem: (message: string) => void;
  /** True when a pod runs on the claim. */
  readonly isHeld: (claim: ObjectId) => boolean;
  readonly onLost: (claim: ObjectId) => void;
}

/** Keeps a claim until no pod uses it, as in Kubernetes, and here also until its directory is deleted. */
const claimFinalizer = "kubernetes.io/pvc-protection";
const managedBy = { "app.kubernetes.io/managed-by": "kubelet" };
/** Delay before a link is tried again whose port was taken. */
const linkRetryMs = 5_000;

const done: RunResult = { kind: "done" };

/** Asks for a retry if a write may succeed later. Writes that never will have been reported. */
function toRunResult(...results: readonly KubeletWriteResult[]): RunResult {
  return results.some(({ kind }) => kind === "unavailable") ? { kind: "retry" } : done;
}

export function createControllers(options: ControllersOptions): Controllers {
  const { objects, writes, clock, claims, images, addresses, links, onProblem, isHeld, onLost } = options;
  const writer = createWriter({ api: options.api, fieldManager: kubeletManager, signal: options.signal });
  const startedAt = formatTimestamp(clock.wall());
  const announced = new Set<string>();
  const inNamespace = (kind: Kind, namespace: string | undefined) =>
    objects.list(kind).filter(({ metadata }) => metadata.namespace === namespace);

  /** Writes a status unless the object already has it. */
  async function updateStatus(kind: Kind, object: StoredObject, status: JsonRecord): Promise<KubeletWriteResult> {
    return covers(object["status"], status) ? { kind: "written", object } : writes.status(kind, object, status);
  }

  async function reconcileClaim(id: ObjectId): Promise<RunResult> {
    const found = objects.get(persistentVolumeClaims, id);
    if (!found) return done;
    const { deletionTimestamp, finalizers = [], namespace, name } = found.metadata;
    if (!isSafeName(name)) {
      onProblem(`persistentvolumeclaim "${name}" cannot be part of a path`);
      return done;
    }
    if (deletionTimestamp !== undefined) {
      const used = inNamespace(podKind, namespace).some(
        (pod) => referencesOf(pod).claims.includes(id) && !isTerminal(pod["status"]),
      );
      if (used || isHeld(id) || !finalizers.includes(claimFinalizer)) return done;
      await claims.destroy(found);
      addresses.release(name);
      const freed = await writer.setFinalizer(persistentVolumeClaims, found, claimFinalizer, false);
      return freed.kind === "unavailable" || freed.kind === "conflict" ? { kind: "retry" } : done;
    }
    if (!finalizers.includes(claimFinalizer)) {
      const kept = await writer.setFinalizer(persistentVolumeClaims, found, claimFinalizer, true);
      if (kept.kind === "unavailable" || kept.kind === "conflict") return { kind: "retry" };
      if (kept.kind !== "applied" && kept.kind !== "unchanged") return done;
    }
    const state = await claims.reconcile(found);
    if (state.kind === "lost" && textAt(found["status"], "phase") !== "Lost") {
      onProblem(`the volume ${id} is lost: ${state.message}`);
      onLost(id);
      return toRunResult(await updateStatus(persistentVolumeClaims, found, { phase: "Lost" }));
    }
    if (state.kind === "lost") return done;
    const spec = isRecord(found["spec"]) ? found["spec"] : {};
    const requests = isRecord(spec["resources"]) ? spec["resources"]["requests"] : undefined;
    const status = { phase: "Bound", accessModes: spec["accessModes"] ?? [], capacity: requests ?? {} };
    return toRunResult(await updateStatus(persistentVolumeClaims, found, status));
  }

  async function reconcileDeployment(id: ObjectId): Promise<RunResult> {
    const [set, found] = [objects.get(statefulSets, id), objects.get(deploymentKind, id)];
    const results = [
      ...(found ? await reconcileReplicas(deploymentKind, found) : []),
      ...(set ? await reconcileReplicas(statefulSets, set) : []),
    ];
    return toRunResult(...results);
  }

  async function reconcileReplicas(kind: Kind, found: StoredObject): Promise<readonly KubeletWriteResult[]> {
    const { uid, namespace } = found.metadata;
    const owned = inNamespace(podKind, namespace).filter(({ metadata }) =>
      metadata.ownerReferences?.some((owner) => owner.uid === uid && owner.controller === true),
    );
    const { steps, status } = planDeployment(found, owned, {
      portFor: addresses.other,
      imageError(image, container) {
        const program = images.find(image, container);
        return program.kind === "absent" ? program.message : undefined;
      },
      hasClaim: (name) =>
        objects.get(persistentVolumeClaims, idOf({ metadata: { ...found.metadata, name } })) !== undefined,
    });
    const results: KubeletWriteResult[] = [];
    for (const step of steps) results.push(await applyStep(step, namespace));
    return [...results, await updateStatus(kind, found, status)];
  }

  function applyStep(step: DeploymentStep, namespace: string | undefined): Promise<KubeletWriteResult> {
    switch (step.kind) {
      case "claim":
        return writes.create(persistentVolumeClaims, namespace, step.claim);
      case "create":
        return writes.create(podKind, namespace, step.pod);
      case "delete":
        return writes.remove(podKind, step.pod);
    }
  }

  async function reconcileBudgets(id: string): Promise<RunResult> {
    const [namespace, swarm] = splitId(id);
    const pods = inNamespace(podKind, namespace);
    const matching = inNamespace(podDisruptionBudgets, namespace).filter((budget) =>
      ["", swarm].includes(swarmOf(budget)),
    );
    const results = await Promise.all(
      matching.map((budget) => updateStatus(podDisruptionBudgets, budget, computeBudgetStatus(budget, pods))),
    );
    return toRunResult(...results);
  }

  async function reconcileLinks(id: string): Promise<RunResult> {
    const [namespace, swarm] = splitId(id);
    if (swarm === "") return done;
    const members = inNamespace(podKind, namespace)
      .filter((pod) => swarmOf(pod) === swarm && pod.metadata.labels?.[label.component] === "validator")
      .flatMap((pod) => memberOf(pod) ?? []);
    const pairs = members.flatMap((from) => members.filter((to) => to !== from).map((to) => ({ from, to })));
    const configMap = objects.get(configMaps, `${namespace}/${swarm}${linkRulesSuffix}`);
    const linkRules = parseLinkRules(configMap?.["data"] ?? {});
    for (const problem of linkRules.problems) onProblem(`configmap ${swarm}${linkRulesSuffix}: ${problem}`);
    // Conditions are set before the link opens, so that a cut link never carries a byte.
    for (const { from, to } of pairs) links.set(from.pod, to.pod, linkRules.conditionsFor(from, to));
    const specs = pairs.map(({ from, to }) => ({
      from: from.pod,
      to: to.pod,
      port: addresses.link(from.pod, to.pod),
      target: to.port,
    }));
    const problems = await links.sync(id, specs);
    for (const { message } of problems) onProblem(message);
    return problems.length > 0 ? { kind: "again", afterMs: linkRetryMs } : done;
  }

  async function reconcileNodes(): Promise<RunResult> {
    const wanted = nodesOf(objects.list(validatorSwarms));
    const results: KubeletWriteResult[] = [];
    for (const { name, labels } of wanted) {
      const all = { ...labels, ...managedBy };
      const known = objects.get(nodeKind, name);
      const node = { apiVersion: "v1", kind: "Node", metadata: { name, labels: all }, spec: {} };
      const written: KubeletWriteResult = !known
        ? await writes.create(nodeKind, undefined, node)
        : hasLabels(known.metadata.labels ?? {}, all)
          ? { kind: "written", object: known }
          : await writes.merge(nodeKind, known, { metadata: { labels: all } });
      results.push(written);
      if (written.kind !== "written" || announced.has(written.object.metadata.uid)) continue;
      const statusWrite = await writes.status(nodeKind, written.object, nodeStatus(name, startedAt));
      if (statusWrite.kind === "written") announced.add(written.object.metadata.uid);
      results.push(statusWrite);
    }
    const inUse = new Set(objects.list(podKind).map(({ spec }) => textAt(spec, "nodeName")));
    const stale = objects
      .list(nodeKind)
      .filter(({ metadata }) => hasLabels(metadata.labels ?? {}, managedBy) && !inUse.has(metadata.name))
      .filter(({ metadata }) => !wanted.some(({ name }) => name === metadata.name));
    for (const node of stale) results.push(await writes.remove(nodeKind, node));
    return toRunResult(...results);
  }

  async function schedulePod(pod: StoredObject, plan: PodPlan): Promise<Placement> {
    if (plan.nodeName !== "") return { kind: "placed" };
    const onNode = Map.groupBy(objects.list(podKind), ({ spec }) => textAt(spec, "nodeName"));
    const choice = selectNode(plan, objects.list(nodeKind), (node) => onNode.get(node)?.length ?? 0);
    if (choice.kind === "unschedulable") return choice;
    const bound = await writes.merge(podKind, pod, { spec: { nodeName: choice.name } });
    switch (bound.kind) {
      case "refused":
        return { kind: "unschedulable", message: bound.message };
      case "unavailable":
        return bound;
      default:
        return { kind: "asked" };
    }
  }

  return {
    reconcileClaim,
    reconcileDeployment,
    reconcileBudgets,
    reconcileLinks,
    reconcileNodes,
    schedulePod,
    useClaim(namespace, name) {
      const found = objects.get(persistentVolumeClaims, idOf({ metadata: { namespace, name } }));
      const message = `persistentvolumeclaim "${name}" not found`;
      return found ? claims.use(found) : { kind: "unusable", message, lost: false };
    },
  };
}

function memberOf(pod: StoredObject): (Member & { readonly port: number }) | undefined {
  const reading = readPod(pod);
  const port = reading.kind === "pod" ? portOf(reading.plan.container, "p2p") : undefined;
  if (reading.kind !== "pod" || port === undefined || isTerminal(pod["status"])) return undefined;
  const seat = pod.metadata.labels?.["validatorswarm.io/seat"] ?? "";
  return { pod: pod.metadata.name, seat, region: reading.plan.nodeName, port };
}

function splitId(id: string): readonly [namespace: string, swarm: string] {
  const at = id.indexOf("/");
  return [id.slice(0, at), id.slice(at + 1)];
}

/** True when everything in `part` is in `whole`; lists must be equal. */
function covers(whole: unknown, part: unknown): boolean {
  if (isRecord(part))
    return isRecord(whole) && Object.entries(part).every(([field, value]) => covers(whole[field], value));
  return JSON.stringify(whole) === JSON.stringify(part);
}
