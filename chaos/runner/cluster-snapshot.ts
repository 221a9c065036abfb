/** Reads the objects that selectors choose from. */
import { nodes as nodeKind, pods as podKind } from "../../operator/kube/kinds.ts";
import { listPages } from "../../operator/kube/list-pages.ts";
import type { Kind, StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import type { ClusterSnapshot } from "./pod-selector.ts";
import type { TargetSwarm } from "./target-swarm.ts";

/** `namespace` is the experiment's. Rejects when the API server does not respond. */
export async function listPodsAndNodes(target: Pick<TargetSwarm, "api" | "namespace">): Promise<ClusterSnapshot> {
  const { api, namespace } = target;
  const list = async (kind: Kind): Promise<readonly StoredObject[]> => {
    const selection = kind.namespaced ? { kind, namespace } : { kind };
    const { signal } = new AbortController();
    const listed = await listPages({ api, selection, pageSize: 500, deadlineMs: 10_000, signal });
    if (listed.kind === "failed") throw new Error(`${kind.plural} cannot be listed: ${listed.failure.message}`);
    return listed.objects;
  };
  const [pods, nodes] = await Promise.all([list(podKind), list(nodeKind)]);
  return { namespace, pods, nodes };
}
