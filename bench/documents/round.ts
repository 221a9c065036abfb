/** One round of load: a ramp, the measured window, and a drain in which every payment has to complete. */
import { setTimeout as delay } from "node:timers/promises";
import { cpuSeconds } from "../../testkit/process-stats.ts";
import { percentiles } from "../../testkit/statistics.ts";
import type { Banks } from "./banks.ts";

/** The pods whose CPU time is counted. */
export const components = ["gateway", "validator", "archiver", "exporter"] as const;

export interface PodProcess {
  readonly name: string;
  readonly component: (typeof components)[number];
  readonly pid: number;
}

export interface RoundOptions {
  /** A closed loop keeps `window` documents in flight. An open loop sends `rate` a second, whatever comes back. */
  readonly load: { readonly window: number } | { readonly rate: number };
  readonly rampMs: number;
  readonly measureMs: number;
  readonly signal: AbortSignal;
}

export type Round = {
  /** Documents completed per second. */
  readonly rate: number;
  /** Time from when a document was due until it was complete, ms, of those due in the window. */
  readonly p50: number;
  readonly p99: number;
  /** CPU time per completed document, µs. `generator` is this process, with the operator and the kubelet. */
  readonly gateways: number;
  readonly validators: number;
  readonly archivers: number;
  readonly exporters: number;
  readonly generator: number;
  readonly throttled: number;
};

/** The time in which a load reaches its steady state on a warm swarm. */
export const minRampMs = 2_000;
const drainMs = 90_000;

export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** Rejects if a payment is lost or wrong, or if a pod's process has ended. */
export async function runRound(banks: Banks, pods: readonly PodProcess[], options: RoundOptions): Promise<Round> {
  const { load, rampMs, measureMs } = options;
  const signal = AbortSignal.any([options.signal, banks.failure]);
  const wait = (ms: number) => delay(ms, undefined, { signal }).catch(() => signal.throwIfAborted());
  const latencies: number[] = [];
  let phase: "ramp" | "measure" | "drain" = "ramp";
  let completed = 0;
  let started = 0;
  // Each bank keeps its share of a window. Otherwise the whole window would end up waiting at the slowest one.
  function send(dueAt: number, bank = started++ % banks.count): void {
    const isMeasured = phase === "measure";
    banks.send(bank, () => {
      const now = performance.now();
      completed += 1;
      if (isMeasured) latencies.push(now - dueAt);
      if ("window" in load && phase !== "drain") send(now, bank);
    });
  }
  async function generate(): Promise<void> {
    let dueAt = performance.now();
    if ("window" in load) for (let count = 0; count < load.window; count++) send(dueAt);
    else
      for (; phase !== "drain" && !signal.aborted; await delay(1))
        for (const now = performance.now(); dueAt <= now; dueAt += 1000 / load.rate) send(dueAt);
  }
  async function drain(): Promise<void> {
    const deadline = performance.now() + drainMs;
    while (banks.inFlight() > 0 && performance.now() < deadline) await wait(20);
    if (banks.inFlight() > 0) throw new Error(`${banks.inFlight()} payments lack their answer, report or delivery`);
  }
  async function sampleAt(target: number) {
    const deadline = performance.now() + drainMs;
    while (completed < target && performance.now() < deadline) await wait(5);
    const cpu = [...pods, process].map(({ pid }) => cpuSeconds(pid));
    return { at: performance.now(), completed, throttled: banks.throttled(), cpu };
  }

  // A closed loop completes in waves, so the measurement covers a whole number of its windows.
  const cycle = "window" in load ? load.window : 1;
  // A payment of each bank opens its connections.
  for (let bank = 0; bank < banks.count; bank++) banks.send(bank, () => {});
  await drain();
  void generate();
  await wait(rampMs);
  const start = await sampleAt(Math.max(cycle, completed + 1));
  phase = "measure";
  await wait(measureMs);
  const end = await sampleAt(completed + cycle - ((completed - start.completed) % cycle));
  phase = "drain";
  await drain();

  const documents = end.completed - start.completed;
  const micros = end.cpu.map((seconds, at) => (1e6 * (seconds - start.cpu[at]!)) / documents);
  const cpuOf = (component: PodProcess["component"]) =>
    sum(micros.filter((_, at) => pods[at]?.component === component));
  const { p50, p99 } = percentiles(latencies);
  return {
    rate: (1000 * documents) / (end.at - start.at),
    p50,
    p99,
    gateways: cpuOf("gateway"),
    validators: cpuOf("validator"),
    archivers: cpuOf("archiver"),
    exporters: cpuOf("exporter"),
    generator: micros.at(-1)!,
    throttled: end.throttled - start.throttled,
  };
}
