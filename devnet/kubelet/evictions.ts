/**
 * Evictions: deletions that a disruption budget must allow. They are serialized, so that each accounts for the previous
 * one.
 */

import { createMutex } from "../../lib/async/mutex.ts";
import { pods as podKind } from "../../operator/kube/kinds.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import type { EvictionResult } from "../api-server/pod-subresources.ts";
import type { KubeletWriter } from "./api-writer.ts";
import { evaluateEviction } from "./disruption-budgets.ts";

export interface EvictionsOptions {
  readonly pods: (namespace: string) => readonly StoredObject[];
  readonly budgets: (namespace: string) => readonly StoredObject[];
  readonly writes: KubeletWriter;
}

export type Evict = (namespace: string, name: string, gracePeriodSeconds?: number) => Promise<EvictionResult>;

export function createEvictions({ pods, budgets, writes }: EvictionsOptions): Evict {
  /** Uids of evicted pods that our cached objects still show as running. */
  const evicted = new Set<string>();
  const mutex = createMutex();

  async function evict(namespace: string, name: string, gracePeriodSeconds?: number): Promise<EvictionResult> {
    const known = pods(namespace);
    for (const uid of evicted)
      if (!known.some(({ metadata }) => metadata.uid === uid && metadata.deletionTimestamp === undefined))
        evicted.delete(uid);
    const seen = known.map((pod) => (evicted.has(pod.metadata.uid) ? asTerminating(pod) : pod));
    const pod = seen.find(({ metadata }) => metadata.name === name);
    if (!pod) return { kind: "gone" };
    // The pod is being deleted already, so the eviction costs nothing more.
    if (pod.metadata.deletionTimestamp !== undefined) return { kind: "evicted" };
    const verdict = evaluateEviction(pod, budgets(namespace), seen);
    if (verdict.kind !== "allowed") return verdict;
    const removed = await writes.remove(podKind, pod, gracePeriodSeconds);
    if (removed.kind === "unavailable" || removed.kind === "refused")
      return { kind: "unavailable", message: removed.message };
    evicted.add(pod.metadata.uid);
    return { kind: "evicted" };
  }

  return (namespace, name, gracePeriodSeconds) => mutex(() => evict(namespace, name, gracePeriodSeconds));
}

function asTerminating(pod: StoredObject): StoredObject {
  return { ...pod, metadata: { ...pod.metadata, deletionTimestamp: "1970-01-01T00:00:00Z" } };
}
