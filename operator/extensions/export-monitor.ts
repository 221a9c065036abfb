/** Asks exporters how far their sinks are. */

import { LRUCache } from "lru-cache";
import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import { current, failed, inProgress } from "../api/progress.ts";
import type { SwarmExportStatus } from "../api/swarm-export.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { isReady, portAddress } from "../objects/pod.ts";
import { fetchText } from "../observe/samples/metrics-source-interface.ts";
import type { Report } from "./extension-type.ts";

type ExportReport = Report<SwarmExportStatus>;

/** Longest time between two reconciles of an extension, ms. */
export const pollMs = 5_000;
const maxLagSeconds = 900;

const answerSchema = z.object({
  phase: z.enum(["Starting", "Exporting", "Stopped"]),
  reason: z.string().regex(/^[A-Za-z]{0,64}$/),
  message: z.string(),
  height: z.int(),
  lagSeconds: z.number().optional(),
});

const unknown = (message: string): ExportReport => ({
  progress: inProgress("AwaitingExporter", message),
  details: { state: "Unknown" },
});

/** Names no height while the export moves, so that the status rests. */
function summarize({ phase, reason, message, height, lagSeconds }: z.output<typeof answerSchema>): ExportReport {
  if (phase === "Stopped") {
    // Validators that start or wake need nobody's help, and others are the swarm's to report.
    const progress = reason === "SourcesUnavailable" ? inProgress : failed;
    const details = { state: "Stopped", ...(height > 0 && { height }) } as const;
    return { progress: progress(reason || "Stopped", message.slice(0, 1_024)), details };
  }
  if (phase === "Starting" || lagSeconds === undefined) return unknown("The exporter does not know its lag yet.");
  return lagSeconds > maxLagSeconds
    ? { progress: inProgress("Behind", "The sink is more than 15 minutes behind."), details: { state: "Behind" } }
    : { progress: current("Exporting", "The sink is less than 15 minutes behind."), details: { state: "Current" } };
}

/**
 * The function takes the pods of one Deployment of the exporter's program. It returns the last answer and requests a
 * new one, so that a hanging pod delays no reconcile. `read`: undefined for an unreadable `/status`. `silent` gets
 * words such as "does not answer".
 */
export function createPodMonitor<Answer extends {}, Silence extends {}>(
  read: (text: string) => Answer | undefined,
  silent: (what: string) => Silence,
): (pods: readonly StoredObject[]) => Answer | Silence {
  const answers = new LRUCache<string, Answer | Silence, string>({
    max: 4_096,
    ttl: pollMs / 2,
    allowStale: true,
    async fetchMethod(_uid, _stale, { context: address, signal }) {
      const fetched = await fetchText(`http://${address}/status`, {}, signal);
      if (fetched.kind === "failed") return silent(fetched.reason);
      return read(fetched.text) ?? silent("gives an answer that cannot be read");
    },
  });
  return (pods) => {
    const pod = pods.find((each) => isReady(each) && each.metadata.deletionTimestamp === undefined);
    const address = pod && portAddress(pod, "metrics");
    if (!pod || address === undefined) return silent("has not started yet");
    // Rejects only if the entry is evicted meanwhile.
    answers.fetch(pod.metadata.uid, { context: address }).catch(() => {});
    return answers.peek(pod.metadata.uid) ?? silent("has not answered yet");
  };
}

export const createExportMonitor = () =>
  createPodMonitor(
    (text) => {
      const { data } = answerSchema.safeParse(tryParseJson(text));
      return data ? summarize(data) : unknown("The exporter's answer cannot be read.");
    },
    (what) => unknown(`The exporter ${what}.`),
  );
