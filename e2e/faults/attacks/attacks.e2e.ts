/**
 * `npm run e2e:attacks`: a bank sends ten payments a second while unauthorized clients and another bank attack a swarm
 * of real processes. No payment may be rejected, p99 latency must stay within twice the baseline, and health probes
 * must succeed. While another bank's largest files settle, the bound applies to p50.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { beforeAll } from "vitest";
import { sleepScaled, withScaledTimeout } from "../../../lib/testing/cpu-speed-clock.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { type Percentiles, percentiles } from "../../../testkit/statistics.ts";
import { attacks, LARGEST_FILES } from "./denial-of-service-attacks.ts";
import { type Swarm, startSwarm, stopProcess, type Target } from "./mtls-swarm-fixture.ts";
import { openPayments } from "./payment-latency-probe.ts";

const portBase = 24_400;
/**
 * Durations in scaled time. The p99 of the first 150 payments is the second slowest, so if one exceeds the bound, 300
 * more are measured.
 */
const firstSampleMs = 15_000;
const secondSampleMs = 30_000;
const attackStartTimeoutMs = 60_000;
/** Maximum ratio of p99 under attack to the baseline. */
const maxSlowdown = 2;
/** Interval, timeout and allowed failures in a row of a kubelet's probes. */
const probeIntervalMs = 1_000;
const probeTimeoutMs = 1_000;
const probeFailureThreshold = 3;

/** Probes every process until it is stopped; rejects with the first that fails. */
async function watchProbes({ validators, gateway }: Target, stopped: AbortSignal): Promise<void> {
  const ports = [gateway.metrics, ...validators.map(({ metrics }) => metrics)];
  const urls = ports.flatMap((port) => ["healthz", "readyz"].map((path) => `http://127.0.0.1:${port}/${path}`));
  const watch = async (url: string) => {
    for (let failures = 0; !stopped.aborted; await sleepScaled(probeIntervalMs)) {
      const answer = await withScaledTimeout(probeTimeoutMs, () => "no answer", fetch(url)).catch(
        (error: Error) => error.message,
      );
      const result = typeof answer === "string" ? answer : `${answer.status} ${await answer.text()}`;
      failures = result.startsWith("200 ") ? 0 : failures + 1;
      if (failures >= probeFailureThreshold) throw new Error(`${url}: ${result}`);
    }
  };
  await Promise.all(urls.map(watch));
}

interface RunningAttack {
  /** Rejects unless the attacker still runs, and every step of its attack has happened. */
  confirm(): Promise<void>;
  end(): Promise<void>;
}

async function startAttack(name: string, target: Target): Promise<RunningAttack> {
  const attacker = fork(join(import.meta.dirname, "attack-child-process.ts"));
  const inPlace = once(attacker, "message");
  attacker.send({ name, target });
  const end = () => stopProcess(attacker, "SIGKILL");
  try {
    await withScaledTimeout(attackStartTimeoutMs, () => `the attack is not in place: ${name}`, inPlace);
  } catch (error) {
    await end();
    throw error;
  }
  async function confirm(): Promise<void> {
    let missing = ["the attacker does not answer"];
    const poll = async () => {
      while (missing.length > 0) {
        const answer = once(attacker, "message");
        attacker.send("steps");
        [missing] = await answer;
        // An upload that began during the measurement may be answered after it.
        if (missing.length > 0) await sleepScaled(probeIntervalMs);
      }
    };
    await withScaledTimeout(attackStartTimeoutMs, () => `the attack did not happen: ${missing.join("; ")}`, poll());
  }
  return { confirm, end };
}

/** Times from submission to the report of settlement, ms; if one exceeds `boundMs`, more payments are sent. */
async function measureLatency(swarm: Swarm, boundMs = Number.POSITIVE_INFINITY, name?: string): Promise<Percentiles> {
  const payments = await openPayments(swarm.target);
  const attack = name === undefined ? undefined : await startAttack(name, swarm.target);
  const stop = new AbortController();
  const send = async () => {
    const first = await payments.send(firstSampleMs);
    return first.some((ms) => ms > boundMs) ? [...first, ...(await payments.send(secondSampleMs))] : first;
  };
  try {
    const sent = send().finally(() => stop.abort());
    const [latenciesMs] = await Promise.all([sent, watchProbes(swarm.target, stop.signal)]);
    await attack?.confirm();
    return percentiles(latenciesMs);
  } finally {
    stop.abort();
    payments.close();
    await attack?.end();
  }
}

const formatPercentiles = ({ count, p50, p99, max }: Percentiles) =>
  `${count} payments, p50 ${p50.toFixed(0)} ms, p99 ${p99.toFixed(0)} ms, longest ${max.toFixed(0)} ms`;

const directory = useLogDirectory("attacks-");
const defer = useCleanup();
let swarm: Swarm;
let baseline: Percentiles;
beforeAll(async () => {
  swarm = await startSwarm(directory, portBase);
  defer(() => swarm.close());
  // A one-second disk stall would loosen every bound, so the baseline is the median of three runs.
  const baselines = [await measureLatency(swarm), await measureLatency(swarm), await measureLatency(swarm)];
  baseline = baselines.sort((a, b) => a.p99 - b.p99)[1]!;
  console.log(`quiet: ${formatPercentiles(baseline)}`);
});

for (const name of Object.keys(attacks))
  scenario(name, async () => {
    const percentile = name === LARGEST_FILES ? "p50" : "p99";
    const boundMs = maxSlowdown * baseline[percentile];
    const underAttack = await measureLatency(swarm, boundMs, name);
    if (underAttack[percentile] > boundMs)
      throw new Error(`latency exceeds twice the baseline: ${formatPercentiles(underAttack)}`);
    return formatPercentiles(underAttack);
  });
