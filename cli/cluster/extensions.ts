/** Reads the extensions of a namespace, such as its exports. */
import { extensionKinds } from "../../operator/kube/kinds.ts";
import { type ListResult, listObjects } from "./api-reads.ts";
import type { ApiAccess } from "./select-api-server.ts";

export async function listExtensions(cluster: ApiAccess): Promise<ListResult> {
  const lists = await Promise.all(extensionKinds.map((kind) => listObjects(cluster, kind)));
  const objects = lists.flatMap((list) => (list.kind === "listed" ? list.objects : []));
  return lists.find(({ kind }) => kind === "failed") ?? { kind: "listed", objects };
}
