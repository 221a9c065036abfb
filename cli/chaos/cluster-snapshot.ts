/** Reads the objects that selectors choose from. */
import { nodes as nodeKind, pods as podKind } from "../../operator/kube/kinds.ts";
import { listPages } from "../../operator/kube/list-pages.ts";
import type { JsonRecord, Kind, StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import type { ClusterSnapshot } from "./pod-selector.ts";
import type { TargetSwarm } from "./target-swarm.ts";

/** Leaves out the nodes unless `spec` selects by their labels, because few users may list them. Rejects when the API server does not respond. */
export async function listPodsAndNodes(
  target: Pick<TargetSwarm, "api" | "namespace">,
  spec: JsonRecord,
): Promise<ClusterSnapshot> {
  const { api, namespace } = target;
  const list = async (kind: Kind): Promise<readonly StoredObject[]> => {
    const selection = kind.namespaced ? { kind, namespace } : { kind };
    const { signal } = new AbortController();
    const listed = await listPages({ api, selection, pageSize: 500, deadlineMs: 10_000, signal });
    if (listed.kind === "failed") throw new Error(`${kind.plural} cannot be listed: ${listed.failure.message}`);
    return listed.objects;
  };
  const needsNodes = JSON.stringify(spec).includes('"nodeSelectors":');
  const [pods, nodes] = await Promise.all([list(podKind), needsNodes ? list(nodeKind) : []]);
  return { namespace, pods, nodes };
}
