/** Reads samples from the validators' own metrics endpoints, all at once. */

import { type Reading, readingOf, scrapedMetrics } from "./metrics-reading.ts";
import { fetchText, type SampleTarget, type ScrapeResult } from "./metrics-source-interface.ts";
import { parseExposition } from "./prometheus-text-parser.ts";

const wanted = new Set(scrapedMetrics);

export async function readEndpoints(targets: readonly SampleTarget[], signal: AbortSignal): Promise<ScrapeResult> {
  const read = await Promise.all(targets.map((target) => readEndpoint(target, signal)));
  const reasons = read.flatMap((each) => (typeof each === "string" ? [each] : []));
  return {
    readings: read.flatMap((each) => (typeof each === "string" ? [] : [each])),
    problem: reasons.slice(0, 3).join(" "),
  };
}

/** Reads one endpoint; returns a sentence when that fails. */
async function readEndpoint(target: SampleTarget, signal: AbortSignal): Promise<Reading | string> {
  const { seat, identity, podUid, metrics } = target;
  if (metrics === undefined) return `${identity} has no address for its metrics.`;
  const fetched = await fetchText(`http://${metrics}/metrics`, {}, signal);
  if (fetched.kind === "failed") return `The metrics endpoint of ${identity} ${fetched.reason}.`;
  const parsed = parseExposition(fetched.text, wanted);
  if (parsed.kind === "refused") return `The metrics of ${identity} cannot be read: ${parsed.reason}.`;
  return readingOf(seat, podUid, parsed.samples) ?? `${identity} serves no metrics of a validator that votes.`;
}
