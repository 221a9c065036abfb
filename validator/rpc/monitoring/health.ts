/** What a validator answers on its probes' port, which also serves `/final-block`. None of it is secret. */

import { throttleByTime } from "../../../lib/net/endpoint-cpu-throttle.ts";
import { type Probes, textAnswer } from "../../../lib/service/probes.ts";
import { dateProblems } from "../../../protocol/consensus/types.ts";
import { finalityDocument } from "../../../protocol/ledger/proofs/finality-proof.ts";
import { createFairSemaphore } from "../fair-semaphore.ts";
import { type Host, statusWithoutChain } from "../host-process-interface.ts";
import type { Metrics } from "./metrics.ts";
import { publishReputation } from "./reputation-metrics.ts";

export function validatorProbes(metrics: Metrics, host: Host): Probes {
  publishStatusMetrics(metrics, host);
  const finalBlock = throttleByTime(async ({ height, epoch }: { height: number; epoch: number }) => {
    const proof = await host.services()?.finality(height, epoch);
    return proof && JSON.stringify(finalityDocument(proof));
  });
  // One request per address at a time, so that a flooding client leaves a slot for another.
  const semaphore = createFairSemaphore<string>(2, 1);
  return {
    scrape: metrics.scrape,
    ready: () => host.services()?.status().notReady ?? statusWithoutChain(host).notReady,
    // A zone's outage fails no probe: Kubernetes would remove the pods that settle everybody else's payments.
    warnings: () => (host.services()?.status().zones ?? []).flatMap(({ outage }) => outage || []),
    routes: {
      "/final-block": async (query, response) => {
        const height = query.get("height") ?? "0";
        const epoch = query.get("trustedEpoch") ?? "0";
        if (![height, epoch].every((text) => /^\d{1,15}$/.test(text)))
          return textAnswer(400, "height and trustedEpoch are whole numbers");
        const release = await semaphore.acquire(response.socket?.remoteAddress ?? "", response);
        const body = await finalBlock({ height: Number(height), epoch: Number(epoch) }).finally(release);
        if (body === undefined) return textAnswer(404, "no such final block is here");
        return { status: 200, type: "application/json", body };
      },
    },
  };
}

function publishStatusMetrics(metrics: Metrics, host: Host): void {
  publishReputation(metrics, () => host.services()?.status());
  /** Zones with a series. One that loses its last member must not stay at 1. */
  const published = new Set<string>();
  metrics.beforeScrape(() => {
    const { degradedRegions = [], zones = [], dateProblem } = host.services()?.status() ?? {};
    for (const problem of dateProblems)
      metrics.set("consensus_date_problem", { problem }, Number(problem === dateProblem));
    // Events name a region only when its mode changes, so after a restart none reports one that is still degraded.
    for (const region of degradedRegions) metrics.set("coverage_degraded", { region }, 1);
    for (const { name } of zones) published.add(name);
    for (const zone of published)
      metrics.set("residency_zone_unavailable", { zone }, zones.find(({ name }) => name === zone)?.outage ? 1 : 0);
  });
}
