/** PodDisruptionBudgets: how many selected pods may be evicted, and whether a given one may. Pure. */

import { matchesSelector } from "../../cli/cluster/label-selector.ts";
import {
  isRecord,
  type JsonRecord,
  numberAt,
  type StoredObject,
  textAt,
} from "../../operator/kube/object-types-and-accessors.ts";
import { isReady, isTerminal } from "./pod/status.ts";

/** Returns the `status` of a budget, given all pods of its namespace. */
export function computeBudgetStatus(budget: StoredObject, pods: readonly StoredObject[]): JsonRecord {
  const spec = isRecord(budget["spec"]) ? budget["spec"] : {};
  const chosen = pods.filter(
    (pod) => matchesSelector(spec["selector"], pod.metadata.labels ?? {}) && !isTerminal(pod["status"]),
  );
  const healthy = chosen.filter((pod) => pod.metadata.deletionTimestamp === undefined && isReady(pod["status"])).length;
  const expected = chosen.length;
  const desired =
    spec["maxUnavailable"] === undefined
      ? (resolveIntOrPercent(spec["minAvailable"], expected) ?? expected)
      : Math.max(0, expected - (resolveIntOrPercent(spec["maxUnavailable"], expected) ?? 0));
  const allowed = Math.max(0, healthy - desired);
  return {
    observedGeneration: numberAt(budget.metadata, "generation") ?? 0,
    expectedPods: expected,
    currentHealthy: healthy,
    desiredHealthy: desired,
    disruptionsAllowed: expected === 0 ? 0 : allowed,
    conditions: [
      {
        type: "DisruptionAllowed",
        status: expected > 0 && allowed > 0 ? "True" : "False",
        reason: expected > 0 && allowed > 0 ? "SufficientPods" : "InsufficientPods",
        message: `${healthy} of ${expected} pods are healthy, ${desired} must be`,
      },
    ],
  };
}

/** Reads a number, or a percentage of the expected pods, rounded up; undefined for anything else. */
function resolveIntOrPercent(value: unknown, expected: number): number | undefined {
  if (typeof value === "number") return value >= 0 ? value : undefined;
  const percent = /^(\d{1,3})%$/.exec(typeof value === "string" ? value : "")?.[1];
  return percent === undefined ? undefined : Math.ceil((Number(percent) * expected) / 100);
}

export type EvictionVerdict =
  /** `budget` is the one that the eviction is charged to, if any. */
  | { readonly kind: "allowed"; readonly budget: StoredObject | undefined }
  /** The caller may retry later. */
  | { readonly kind: "refused"; readonly message: string }
  /** More than one budget selects the pod. As in Kubernetes, that is an error. */
  | { readonly kind: "ambiguous"; readonly message: string };

/**
 * Decides whether a pod may be evicted now. The budgets are computed from the given pods, because their statuses may be
 * out of date. A pod that is pending or has ended may always go; one that is not ready, as long as enough others are.
 */
export function evaluateEviction(
  pod: StoredObject,
  budgets: readonly StoredObject[],
  pods: readonly StoredObject[],
): EvictionVerdict {
  const matching = budgets.filter(
    (budget) =>
      budget.metadata.namespace === pod.metadata.namespace &&
      matchesSelector(isRecord(budget["spec"]) ? budget["spec"]["selector"] : undefined, pod.metadata.labels ?? {}),
  );
  const [budget, ...others] = matching;
  if (!budget || isTerminal(pod["status"]) || textAt(pod["status"], "phase") === "Pending")
    return { kind: "allowed", budget: undefined };
  if (others.length > 0)
    return {
      kind: "ambiguous",
      message: `This pod has more than one PodDisruptionBudget: ${matching.map(({ metadata }) => metadata.name).join(", ")}.`,
    };
  const neighbours = pods.filter(({ metadata }) => metadata.namespace === pod.metadata.namespace);
  const status = computeBudgetStatus(budget, neighbours);
  const healthy = numberAt(status, "currentHealthy") ?? 0;
  const desired = numberAt(status, "desiredHealthy") ?? 0;
  const allowsUnready =
    textAt(budget["spec"], "unhealthyPodEvictionPolicy") === "AlwaysAllow" || (desired > 0 && healthy >= desired);
  if (!isReady(pod["status"]) && allowsUnready) return { kind: "allowed", budget };
  return (numberAt(status, "disruptionsAllowed") ?? 0) > 0
    ? { kind: "allowed", budget }
    : {
        kind: "refused",
        message: `Cannot evict pod as it would violate the pod's disruption budget. The disruption budget ${budget.metadata.name} needs ${desired} healthy pods and has ${healthy} currently`,
      };
}
