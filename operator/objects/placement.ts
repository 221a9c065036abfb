/** Combines the nodes that a pod template allows with those that the operator allows, such as a region's. */
import type { V1Affinity, V1NodeSelectorTerm, V1Toleration } from "@kubernetes/client-node";
import { arrayAt, isRecord, type JsonRecord } from "../kube/object-types-and-accessors.ts";
import type { Manifest } from "../kube/typed-manifest-builder.ts";

/** Fields of a pod's spec. The API server validates `affinity` when it gets the pod. */
export interface Placement {
  readonly nodeSelector?: Readonly<Record<string, string>>;
  readonly affinity?: JsonRecord | undefined;
  readonly tolerations?: readonly Manifest<V1Toleration>[];
}

const required = "requiredDuringSchedulingIgnoredDuringExecution";

/** Returns the affinity to nodes that have all labels of one of these sets. */
export function affinityToAnyOf(selectors: readonly Readonly<Record<string, string>>[]): JsonRecord {
  const nodeSelectorTerms = selectors.map((labels) => ({
    matchExpressions: Object.entries(labels).map(([key, value]) => ({ key, operator: "In", values: [value] })),
  }));
  return { nodeAffinity: { [required]: { nodeSelectorTerms } } };
}

/**
 * Returns a placement that meets all requirements, and has all preferences and tolerations. Where two select the same
 * label, the later one wins.
 */
export function combinePlacements(placements: readonly Placement[]) {
  const affinities = placements.map(({ affinity }) => affinity).filter(isRecord);
  const tolerations = placements.flatMap((each) => each.tolerations ?? []);
  return {
    nodeSelector: Object.fromEntries(placements.flatMap(({ nodeSelector = {} }) => Object.entries(nodeSelector))),
    ...(affinities.length > 0 && { affinity: affinities.reduce(combine) as Manifest<V1Affinity> }),
    tolerations: [...new Map(tolerations.map((each) => [JSON.stringify(each), each])).values()],
  };
}

/** The entries of every list in an affinity add up, except for `nodeSelectorTerms`, which are alternatives. */
function combine(first: JsonRecord, second: JsonRecord): JsonRecord {
  const shared = Object.keys(first).filter((field) => field in second);
  const combined = shared.map((field) => {
    const a = first[field];
    const b = second[field];
    if (field === "nodeSelectorTerms") return [field, everyPair(arrayAt(first, field), arrayAt(second, field))];
    if (Array.isArray(a) && Array.isArray(b)) return [field, [...a, ...b]];
    return [field, isRecord(a) && isRecord(b) ? combine(a, b) : b];
  });
  return { ...first, ...second, ...Object.fromEntries(combined) };
}

function everyPair(first: readonly unknown[], second: readonly unknown[]): readonly Manifest<V1NodeSelectorTerm>[] {
  const terms = first.filter(isRecord);
  return second.filter(isRecord).flatMap((b) => (terms.length > 0 ? terms : [{}]).map((a) => combine(a, b)));
}
