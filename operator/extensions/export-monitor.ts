/** Asks exporters how far their sinks are. */

import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import { current, failed, inProgress } from "../api/progress.ts";
import type { SwarmExportStatus } from "../api/swarm-export.ts";
import { createPodMonitor } from "../observe/pod-monitor.ts";
import type { Report } from "./extension-type.ts";

type ExportReport = Report<SwarmExportStatus>;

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

export const createExportMonitor = () =>
  createPodMonitor(
    (text) => {
      const { data } = answerSchema.safeParse(tryParseJson(text));
      return data ? summarize(data) : unknown("The exporter's answer cannot be read.");
    },
    (what) => unknown(`The exporter ${what}.`),
  );
