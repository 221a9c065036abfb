/** `swarm status [NAME]` */
import { extensionKinds, pods, validatorSwarms } from "../../operator/kube/kinds.ts";
import { getObject, type ListResult, listObjects } from "../cluster/api-reads.ts";
import { instanceLabel } from "../cluster/pods.ts";
import type { ApiAccess, ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { scrapeValidators } from "./live-metrics.ts";
import { statusLines } from "./status-format.ts";
import { buildSwarmReports } from "./status-report.ts";
import { watchStatus } from "./status-watch.ts";

export interface StatusOptions {
  readonly watch: boolean;
}

/**
 * Shows one swarm as a tree, or all of the namespace as a table. Returns `failed` when one is not ready. Validators are
 * asked for live figures only for a single swarm, because asking those of many would take long.
 */
export async function showStatus(
  cluster: ClusterAccess,
  name: string | undefined,
  { watch }: StatusOptions,
  output: Output,
): Promise<ExitCode> {
  const label = name === undefined ? instanceLabel : `${instanceLabel}=${name}`;
  const [found, owned, listed] = await Promise.all([
    name === undefined
      ? listObjects(cluster, validatorSwarms)
      : getObject(cluster, validatorSwarms, name, `swarm ${name}`),
    listObjects(cluster, pods, label),
    listExtensions(cluster),
  ]);
  if (found.kind === "failed") return output.fail(found.code, found.reason);
  // A user who may not list pods still sees the swarm.
  const all = owned.kind === "listed" ? owned.objects : [];
  if (owned.kind === "failed") output.error(`Pods are not shown: ${owned.reason}`);
  const extensions = listed.kind === "listed" ? listed.objects : undefined;
  if (listed.kind === "failed") output.error(`Exports and agents are not shown: ${listed.reason}`);
  const listable = { pods: owned.kind === "listed", extensions: listed.kind === "listed" };
  if (watch) return watchStatus(cluster, name, listable, output);
  const swarms = found.kind === "listed" ? found.objects : [found.object];
  const live = name === undefined ? new Map() : await scrapeValidators(cluster, name, all);
  const reports = buildSwarmReports(swarms, all, live, extensions);
  if (output.json) writeJson(output, { swarms: reports });
  else for (const line of statusLines(reports, name, cluster)) output.line(line);
  return reports.every(({ ready, observed }) => ready && observed) ? exitCodes.ok : exitCodes.failed;
}

/** Reads the extensions of a namespace, such as its exports. */
async function listExtensions(cluster: ApiAccess): Promise<ListResult> {
  const lists = await Promise.all(extensionKinds.map((kind) => listObjects(cluster, kind)));
  const objects = lists.flatMap((list) => (list.kind === "listed" ? list.objects : []));
  return lists.find(({ kind }) => kind === "failed") ?? { kind: "listed", objects };
}
