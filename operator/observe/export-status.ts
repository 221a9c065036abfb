/** Derives `status.exports` from the exporters' own `/status`. */

import { LRUCache } from "lru-cache";
import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { exportLabel } from "../objects/names.ts";
import { portAddress } from "../objects/pod.ts";
import { podProgress } from "../objects/workload-progress.ts";
import { fetchText } from "./samples/metrics-source-interface.ts";

type ExportStatus = NonNullable<ValidatorSwarmStatus["exports"]>[number];
type Summary = Omit<ExportStatus, "name">;

/** Longest time between two reconciles of a swarm with exports, ms. */
export const exportPollMs = 5_000;
const maxLagSeconds = 900;

const answerSchema = z.object({
  phase: z.enum(["Starting", "Exporting", "Stopped"]),
  reason: z.string().max(64),
  message: z.string(),
  height: z.int(),
  lagSeconds: z.number().optional(),
});

const unknown = (message: string): Summary => ({ state: "Unknown", message });

/** Names no height while the export moves, so that the status rests. */
function summarize({ phase, reason, message, height, lagSeconds }: z.output<typeof answerSchema>): Summary {
  if (phase === "Stopped")
    return { state: "Stopped", reason, message: message.slice(0, 1_024), ...(height > 0 && { height }) };
  if (phase === "Starting" || lagSeconds === undefined) return unknown("The exporter does not know its lag yet.");
  return lagSeconds > maxLagSeconds
    ? { state: "Behind", message: "The sink is more than 15 minutes behind." }
    : { state: "Current", message: "The sink is less than 15 minutes behind." };
}

async function fetchSummary(address: string, signal: AbortSignal): Promise<Summary> {
  const fetched = await fetchText(`http://${address}/status`, {}, signal);
  if (fetched.kind === "failed") return unknown(`The exporter ${fetched.reason}.`);
  const { data } = answerSchema.safeParse(tryParseJson(fetched.text));
  return data ? summarize(data) : unknown("The exporter's answer cannot be read.");
}

export type ExportMonitor = (spec: ValidatorSwarmSpec, pods: readonly StoredObject[]) => ExportStatus[];

/** Each call returns the last answers and requests new ones, so that a hanging exporter delays no reconcile. */
export function createExportMonitor(): ExportMonitor {
  const answers = new LRUCache<string, Summary, string>({
    max: 4_096,
    ttl: exportPollMs / 2,
    allowStale: true,
    fetchMethod: (_uid, _stale, { context, signal }) => fetchSummary(context, signal),
  });

  function summaryOf(pod: StoredObject | undefined): Summary {
    if (!pod) return unknown("The exporter has no pod.");
    const address = portAddress(pod, "metrics");
    const { reason, message } = podProgress(pod, { claims: [], now: 0 });
    if (address === undefined || !["Running", "PodNotReady", "PodStarting"].includes(reason)) return unknown(message);
    // Rejects only if the entry is evicted meanwhile.
    answers.fetch(pod.metadata.uid, { context: address }).catch(() => {});
    return answers.peek(pod.metadata.uid) ?? unknown("The exporter has not answered yet.");
  }

  return ({ exports, hibernate }, pods) => {
    // An evicted pod stays beside its successor.
    const byAge = pods.toSorted((a, b) =>
      `${a.metadata.creationTimestamp}`.localeCompare(`${b.metadata.creationTimestamp}`),
    );
    const podOf = (name: string) =>
      byAge.findLast(({ metadata }) => metadata.labels?.[exportLabel] === name && !metadata.deletionTimestamp);
    return exports.map(({ name }) => ({
      name,
      ...(hibernate ? { state: "Hibernating", message: "The swarm hibernates." } : summaryOf(podOf(name))),
    }));
  };
}
