/**
 * A bank sends ten payments a second while unauthorized clients and another bank attack the swarm. No payment may be
 * rejected, and health probes must succeed. Its p99 latency is compared with that of a quiet swarm, or its p50 while
 * another bank's largest files settle.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { sleepScaled, withHangLimit } from "../../../lib/testing/cpu-speed-clock.ts";
import { limitOf, recordBound } from "../../../testkit/bounds.ts";
import { lazy, scenario, useSwarm } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { type Percentiles, percentiles } from "../../../testkit/statistics.ts";
import { eventually } from "../../../testkit/wait.ts";
import { attacks, LARGEST_FILES } from "./denial-of-service-attacks.ts";
import { openPayments } from "./payment-latency-probe.ts";
import { banks, type Target, targetOf } from "./target.ts";

/** In scaled time. The first sample is too small to excuse a slow payment, so the second follows if it has one. */
const firstSampleMs = sized({ usual: 7_000, long: 15_000 });
const secondSampleMs = sized({ usual: 25_000, long: 30_000 });
const attackerTimeoutMs = 60_000;
/** Interval, timeout and allowed failures in a row of a kubelet's probes. */
const probeIntervalMs = 1_000;
const probeTimeoutMs = 1_000;
const probeFailureThreshold = 3;

/** Probes every process until it is stopped. Rejects if one says so often that it is unhealthy that a kubelet would act. */
async function watchProbes({ validators, gateway }: Target, stopped: AbortSignal): Promise<void> {
  const ports = [gateway.metrics, ...validators.map(({ metrics }) => metrics)];
  const urls = ports.flatMap((port) => ["healthz", "readyz"].map((path) => `http://127.0.0.1:${port}/${path}`));
  const ask = async (url: string) => {
    const response = await fetch(url);
    return `${response.status} ${await response.text()}`;
  };
  const watch = async (url: string) => {
    // A kubelet counts a late answer as a failure too. That is a matter of speed, so only the bound counts those.
    let refusals = 0;
    for (let failures = 0; !stopped.aborted; await sleepScaled(probeIntervalMs)) {
      const answer = await Promise.race([ask(url).catch((error: Error) => error.message), sleepScaled(probeTimeoutMs)]);
      const isHealthy = answer?.startsWith("200 ");
      failures = isHealthy ? 0 : failures + 1;
      recordBound("faults/attack-probes", failures);
      if (answer !== undefined) refusals = isHealthy ? 0 : refusals + 1;
      if (refusals >= probeFailureThreshold) throw new Error(`${url}: ${answer}`);
    }
  };
  await Promise.all(urls.map(watch));
}

/** Starts an attacker for the rest of the test. The result rejects unless it still runs, and took each of its steps. */
async function startAttack(name: string, target: Target): Promise<() => Promise<void>> {
  const attacker = fork(join(import.meta.dirname, "attack-child-process.ts"));
  const ended = once(attacker, "exit");
  onTestFinished(async () => {
    attacker.kill("SIGKILL");
    await ended;
  });
  async function ask(message: object | string): Promise<unknown> {
    attacker.send(message);
    const [answer] = await withHangLimit(attackerTimeoutMs, () => "the attacker's answer", once(attacker, "message"));
    return answer;
  }
  await ask({ name, target });
  // An upload that began during the measurement may be answered after it.
  return () => eventually(async () => expect(await ask("steps"), "missing steps").toEqual([]), attackerTimeoutMs);
}

/** Times from submission to the report of settlement, ms; if one exceeds `boundMs`, more payments are sent. */
async function measureLatency(target: Target, boundMs = Number.POSITIVE_INFINITY, name?: string): Promise<Percentiles> {
  const payments = await openPayments(target);
  const confirmAttack = name === undefined ? undefined : await startAttack(name, target);
  const stop = new AbortController();
  const send = async () => {
    const first = await payments.send(firstSampleMs);
    return first.some((ms) => ms > boundMs) ? [...first, ...(await payments.send(secondSampleMs))] : first;
  };
  try {
    const sent = send().finally(() => stop.abort());
    const [latenciesMs] = await Promise.all([sent, watchProbes(target, stop.signal)]);
    await confirmAttack?.();
    return percentiles(latenciesMs);
  } finally {
    stop.abort();
    payments.close();
  }
}

const formatPercentiles = ({ count, p50, p99, max }: Percentiles) =>
  `${count} payments, p50 ${p50.toFixed(0)} ms, p99 ${p99.toFixed(0)} ms, longest ${max.toFixed(0)} ms`;

// Banks sign for themselves, and neither a limit nor a lack of funds stops the largest files.
const accounts = Object.values(banks).map((institution) => ({
  institution,
  currency: "EUR",
  balance: "10000000000.00",
}));
const spec = { archive: null, consensus: null, genesis: { delegate: null, accounts } };

type Group = "connections" | "requests" | "gRPC";

function groupOf(attack: string): Group {
  if (attack.startsWith("gRPC")) return "gRPC";
  return attack.includes("connections") ? "connections" : "requests";
}

/** Defines a scenario for each attack of the group. They share one swarm, and one measurement of it while it is quiet. */
export function defineAttacks(group: Group): void {
  const shared = useSwarm("quickstart", spec, { ownCertificates: true });

  const measureQuiet = lazy(async () => {
    const target = await targetOf(await shared());
    // A one-second disk stall would loosen every bound, so the baseline is the median of three runs.
    const baselines = [await measureLatency(target), await measureLatency(target), await measureLatency(target)];
    return { target, baseline: baselines.sort((a, b) => a.p99 - b.p99)[1]! };
  });

  for (const name of Object.keys(attacks).filter((each) => groupOf(each) === group))
    scenario(name, async () => {
      const { target, baseline } = await measureQuiet();
      const percentile = name === LARGEST_FILES ? "p50" : "p99";
      const boundMs = limitOf("faults/attack-latency") * baseline[percentile];
      const underAttack = await measureLatency(target, boundMs, name);
      const figures = `${formatPercentiles(underAttack)}; quiet: ${formatPercentiles(baseline)}`;
      recordBound("faults/attack-latency", underAttack[percentile] / baseline[percentile]);
      return figures;
    });
}
