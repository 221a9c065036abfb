/**
 * Reads samples from a Prometheus that scrapes the validators: one instant query returns the raw series of all of them,
 * which are then compared like those of their own endpoints. Series carry `namespace` and `pod`, as a PodMonitor's do.
 */

import { z } from "zod";
import { tryParseJson } from "../../../lib/json.ts";
import { createOutgoingAgent } from "../../../lib/net/outgoing/agent.ts";
import type { Route } from "../../../lib/net/outgoing/settings.ts";
import { readingOf, scrapedMetrics } from "./metrics-reading.ts";
import {
  type FetchResult,
  fetchText,
  type SampleSource,
  type SampleTarget,
  type ScrapeResult,
} from "./metrics-source-interface.ts";
import { parseFiniteNumber, type Sample } from "./prometheus-text-parser.ts";

/** Schema of the answer to an instant query (Prometheus HTTP API v1). */
const responseSchema = z.object({
  status: z.literal("success"),
  data: z.object({
    resultType: z.literal("vector"),
    result: z
      .array(z.object({ metric: z.record(z.string(), z.string()), value: z.tuple([z.number(), z.string()]) }))
      .max(100_000),
  }),
});

/** Query of one round. The names are those of Kubernetes objects, in which only dots are special to a pattern. */
export function buildQuery(namespace: string, targets: readonly SampleTarget[]): string {
  const pods = targets.map(({ identity }) => identity.replaceAll(".", "\\\\.")).join("|");
  return `{__name__=~"${scrapedMetrics.join("|")}",namespace="${namespace}",pod=~"${pods}"}`;
}

/** A swarm's way out. `name` changes with its settings. */
export interface NamedRoute {
  readonly name: string;
  readonly read: (signal: AbortSignal) => Promise<Route>;
}

async function query(
  url: string,
  form: URLSearchParams,
  named: NamedRoute | undefined,
  signal: AbortSignal,
): Promise<FetchResult> {
  const route = (await named?.read(signal).catch((error: Error) => error)) ?? { authorities: [] };
  if (route instanceof Error) return { kind: "failed", reason: `cannot be asked: ${route.message}` };
  // Rounds are seconds apart, and each must see a rotated authority or password.
  const agent = createOutgoingAgent(url.startsWith("https:") ? "https:" : "http:", {
    keepAlive: false,
    route: () => route,
  });
  return fetchText(`${url.replace(/\/+$/, "")}/api/v1/query`, { form, agent }, signal);
}

/** `url` is the server's address, without `/api/v1`. */
export function prometheusSource(url: string, namespace: string, route?: NamedRoute): SampleSource {
  return async (targets, signal): Promise<ScrapeResult> => {
    if (targets.length === 0) return { readings: [], problem: "" };
    const body = new URLSearchParams({ query: buildQuery(namespace, targets) });
    const fetched = await query(url, body, route, signal);
    if (fetched.kind === "failed") return { readings: [], problem: `Prometheus ${fetched.reason}.` };
    const parsed = responseSchema.safeParse(tryParseJson(fetched.text));
    if (!parsed.success) return { readings: [], problem: "Prometheus answered no vector of samples." };
    const samples = samplesByPod(parsed.data.data.result);
    const readings = targets.flatMap(
      ({ seat, podUid, identity }) => readingOf(seat, podUid, samples.get(identity) ?? []) ?? [],
    );
    const missing = targets.filter(({ seat }) => readings.every((each) => each.seat !== seat));
    const identities = missing.map(({ identity }) => identity).join(", ");
    return { readings, problem: missing.length === 0 ? "" : `Prometheus has no samples of ${identities}.` };
  };
}

function samplesByPod(
  result: z.infer<typeof responseSchema>["data"]["result"],
): ReadonlyMap<string, readonly Sample[]> {
  const pods = new Map<string, Sample[]>();
  for (const series of result) {
    const { __name__: name = "", pod = "", ...labels } = series.metric;
    const value = parseFiniteNumber(series.value[1]);
    if (value === undefined) continue;
    const own = pods.get(pod) ?? [];
    pods.set(pod, own);
    own.push({ name, labels, value });
  }
  return pods;
}
