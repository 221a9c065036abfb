/** Completes names that the API server knows, within a short time limit and without errors. */
import { pods, validatorSwarms } from "../../operator/kube/kinds.ts";
import { listObjects } from "../cluster/api-reads.ts";
import { instanceLabel, seatLabel } from "../cluster/pods.ts";
import { openAccess } from "../cluster/select-api-server.ts";

/** Short, because completion is interactive. */
const completionTimeoutMs = 2_000;

/** `options` are those of the command line so far. */
export async function listCompletionNames(
  of: "swarm" | "pod",
  options: Readonly<Record<string, string>>,
  plugin: boolean,
): Promise<readonly string[]> {
  const found = openAccess({ ...options, ...(options["asGroup"] && { asGroup: [options["asGroup"]] }) }, plugin);
  if (found.kind === "none") return [];
  const { cluster } = found;
  const { promise: late, resolve } = Promise.withResolvers<undefined>();
  const timer = setTimeout(resolve, completionTimeoutMs, undefined);
  const listed = await Promise.race([
    of === "swarm" ? listObjects(cluster, validatorSwarms) : listObjects(cluster, pods, instanceLabel),
    late,
  ]);
  clearTimeout(timer);
  cluster.api.close();
  if (listed?.kind !== "listed") return [];
  const seats = listed.objects.flatMap(({ metadata }) => metadata.labels?.[seatLabel] ?? []);
  const names = listed.objects.map(({ metadata }) => metadata.name);
  return of === "swarm" ? names : [...new Set([...seats, ...names])];
}
