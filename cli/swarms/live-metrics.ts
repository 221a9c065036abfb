/** Current figures that validators report in their metrics, for display only. */

import { deadline } from "../../lib/async/timeout-after-io.ts";
import { pods } from "../../operator/kube/kinds.ts";
import { pathOf, type StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { readBoundedLines } from "../../operator/kube/response-reader.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import { noSignal } from "../cluster/api-reads.ts";
import { localAddressOf, portOf } from "../cluster/pod-dialer.ts";
import { podsOf } from "../cluster/pods.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";

/** Figures that one validator reports about itself. */
export interface LiveMetrics {
  /** Height of the newest final block. */
  readonly height: number;
  readonly quarantined: boolean;
  /** Regions that settlement does not wait for. */
  readonly degradedRegions: readonly string[];
}

const scrapeTimeoutMs = 2_000;
const maxLineBytes = 64 << 10;
const maxLines = 10_000;
const scrapeConcurrency = 16;
/** Port `metrics` of a validator's pod. */
export const metricsPort = 7_102;

/**
 * Scrapes a swarm's validators; results are by pod. Pods that time out or are forbidden are omitted. Devnet pods are
 * scraped directly, those of a cluster through the API server (`pods/proxy`).
 */
export async function scrapeValidators(
  cluster: ClusterAccess,
  swarm: string,
  owned: readonly StoredObject[],
): Promise<ReadonlyMap<string, LiveMetrics>> {
  const found = new Map<string, LiveMetrics>();
  const open = [...podsOf(swarm, owned, "validator")];
  const work = async () => {
    for (let pod = open.pop(); pod !== undefined; pod = open.pop()) {
      const { name } = pod.metadata;
      const figures = await parseLiveMetrics(metricLinesOf(cluster, pod));
      if (figures) found.set(name, figures);
    }
  };
  await Promise.all(Array.from({ length: scrapeConcurrency }, work));
  return found;
}

/** Yields a pod's metrics in Prometheus' text format, or nothing if it does not answer. */
export function metricLinesOf(cluster: ClusterAccess, pod: StoredObject): AsyncIterable<string> {
  // An archiver's port has another name.
  const name = portAddress(pod, "health") ? "health" : "metrics";
  const localUrl = localAddressOf(cluster, pod, name);
  if (localUrl !== undefined) return linesAt(`${localUrl}/metrics`);
  return linesOfPod(cluster, `${pod.metadata.name}:${portOf(cluster, pod, name) ?? metricsPort}`);
}

async function* linesAt(url: string): AsyncGenerator<string, void, void> {
  try {
    const response = await fetch(url, { signal: deadline(scrapeTimeoutMs) });
    if (!response.ok || response.body === null) return;
    for await (const item of readBoundedLines(buffers(response.body), maxLineBytes, () => {}))
      if (item.kind === "line") yield item.text;
  } catch {
    // A pod that does not answer has no figures.
  }
}

async function* buffers(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer, void, void> {
  for await (const chunk of chunks) yield Buffer.from(chunk);
}

async function* linesOfPod({ api, namespace }: ClusterAccess, podAndPort: string): AsyncGenerator<string, void, void> {
  const answer = await api.stream({
    method: "GET",
    path: `${pathOf(pods, namespace, podAndPort)}/proxy/metrics`,
    signal: noSignal,
    deadlineMs: scrapeTimeoutMs,
    idleMs: scrapeTimeoutMs,
  });
  if (answer.kind === "failed") return;
  for await (const item of answer.items) if (item.kind === "line") yield item.text;
}

/** Undefined when the lines contain no height. */
async function parseLiveMetrics(lines: AsyncIterable<string>): Promise<LiveMetrics | undefined> {
  let height: number | undefined;
  let quarantined = false;
  const degradedRegions: string[] = [];
  let read = 0;
  for await (const line of lines) {
    if (++read > maxLines) break;
    const [, name, labels = "", figure = ""] = /^([a-z_]+)(?:\{(.*)\})? (\S+)/.exec(line) ?? [];
    const value = Number(figure);
    if (name === "consensus_height" && labels.includes('state="final"') && Number.isSafeInteger(value) && value >= 0)
      height = value;
    else if (name === "consensus_quarantined") quarantined = value === 1;
    else if (name === "coverage_degraded" && value === 1) {
      const [, region] = /(?:^|,)region="([^"\\]*)"/.exec(labels) ?? [];
      if (region !== undefined) degradedRegions.push(region);
    }
  }
  return height === undefined ? undefined : { height, quarantined, degradedRegions };
}
