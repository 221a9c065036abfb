/** What the operator runs for a SwarmExport. */
import type { Progress } from "../api/progress.ts";
import { exportStates, type SwarmExportSpec, type SwarmExportStatus, swarmExportApi } from "../api/swarm-export.ts";
import { swarmExports } from "../kube/kinds.ts";
import { idOf, textAt } from "../kube/object-types-and-accessors.ts";
import { exporterObjects } from "../objects/exporter.ts";
import { exportLabel } from "../objects/names.ts";
import { createExportMonitor } from "./export-monitor.ts";
import { type ExtensionType, hibernating } from "./extension-type.ts";

const monitor = createExportMonitor();

export const exportType: ExtensionType<SwarmExportSpec, SwarmExportStatus> = {
  kind: swarmExports,
  api: swarmExportApi,
  // Of `caSecret` the pod gets only the public `ca.crt`.
  objects: exporterObjects,
  metricName: "operator_export_state",
  setMetric(metrics, swarm, { metadata, status }) {
    const state = exportStates.find((each) => each === textAt(status, "state")) ?? "Unknown";
    metrics.set("operator_export_state", { swarm: idOf(swarm), export: metadata.name, state }, 1);
  },
  report(swarm, { object, spec }, workload, pods) {
    if (workload.state !== "Current") return { progress: workload, details: { state: "Unknown" } };
    if (swarm.spec.hibernate) return { progress: hibernating(spec.swarm), details: { state: "Hibernating" } };
    const report = monitor(pods.filter(({ metadata }) => metadata.labels?.[exportLabel] === object.metadata.name));
    return swarm.spec.archive ? report : { ...report, progress: withoutArchive(report.progress, spec.swarm) };
  },
};

function withoutArchive(progress: Progress, swarm: string): Progress {
  const warning = `Swarm ${swarm} has no archive, so blocks that its validators have pruned cannot be exported.`;
  return { ...progress, message: `${progress.message.replace(/\.?$/, ".")} ${warning}` };
}
