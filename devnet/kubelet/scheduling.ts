/** Chooses a node for a pod. Nodes are regions of one machine, so labels only have to match. */
import { isRecord, type StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { hasLabels } from "./labels.ts";
import type { PodPlan } from "./pod/spec.ts";

export type SchedulingResult =
  | { readonly kind: "node"; readonly name: string }
  /** `message` gives the number of nodes and why they do not match. */
  | { readonly kind: "unschedulable"; readonly message: string };

/** Returns the matching node with the fewest pods, the first by name among equals. */
export function selectNode(
  plan: Pick<PodPlan, "nodeSelector" | "affinity">,
  nodes: readonly StoredObject[],
  podsOn: (node: string) => number,
): SchedulingResult {
  const matching = nodes.filter(({ metadata }) => hasLabels(metadata.labels ?? {}, plan.nodeSelector));
  const open = matching.filter((node) => !isCordoned(node));
  // These nodes lack most labels of a real cluster, so a required affinity that none of them meets is ignored.
  const terms = plan.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  const wanted = open.filter(({ metadata: { labels } }) =>
    terms.some((term) =>
      term.matchExpressions.every(
        ({ key, operator, values }) => operator !== "In" || values.includes(labels?.[key] ?? ""),
      ),
    ),
  );
  const [best] = (wanted.length > 0 ? wanted : open)
    .map(({ metadata }) => ({ name: metadata.name, pods: podsOn(metadata.name) }))
    .sort((a, b) => a.pods - b.pods || (a.name < b.name ? -1 : 1));
  if (best) return { kind: "node", name: best.name };
  const selector = Object.entries(plan.nodeSelector).map(([key, value]) => `${key}=${value}`);
  const why = [
    ...(matching.length < nodes.length
      ? [`${nodes.length - matching.length} have not the labels ${selector.join(", ")}`]
      : []),
    ...(matching.length > 0 ? [`${matching.length} are cordoned`] : []),
  ];
  return {
    kind: "unschedulable",
    message: `0/${nodes.length} nodes are available${why.length > 0 ? `: ${why.join(", ")}` : ""}.`,
  };
}

function isCordoned({ spec }: StoredObject): boolean {
  return isRecord(spec) && spec["unschedulable"] === true;
}
