/** One round of load: a ramp, the measured window, and a drain in which every payment has to complete. */

import { setTimeout as delay } from "node:timers/promises";
import { anySignal } from "../../lib/async/any-signal.ts";
import { cpuSeconds } from "../../testkit/process-stats.ts";
import { percentiles } from "../../testkit/statistics.ts";
import type { Banks } from "./banks.ts";
import type { PodProcess } from "./processes.ts";

/** `payments`: those of each document, by default one. */
export type Load = Arrivals & { readonly payments?: number | undefined };

type Arrivals =
  /** Keeps so many documents in flight. */
  | { readonly kind: "closed"; readonly window: number }
  /** Sends so many documents a second, whatever comes back. */
  | { readonly kind: "open"; readonly rate: number }
  /** Sends one document at a time, with a pause after each. */
  | { readonly kind: "alone" }
  /** Only follows the feeds. */
  | { readonly kind: "idle" };

/** `hostPid`: the process of the operator and the kubelet. */
type Measured<Pod = PodProcess> = { readonly pods: readonly Pod[]; readonly hostPid: number };

export interface RoundOptions {
  readonly load: Load;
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
  /** CPU time of all pods per second, s. */
  readonly cores: number;
  /** CPU time per completed document or, when idle, per second, µs. `generator` is this process. */
  readonly gateways: number;
  readonly validators: number;
  readonly archivers: number;
  readonly exporters: number;
  readonly operator: number;
  readonly generator: number;
  readonly throttled: number;
};

/** The time in which a load reaches its steady state on a warm swarm. */
export const minRampMs = 2_000;
const drainMs = 90_000;
/** Random, so that payments do not keep step with any timer. */
const alonePauseMs = () => 250 + 100 * Math.random();

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** What has happened so far. `cpu` has the seconds of each pod, of the host, and of this process. */
interface Sample {
  readonly at: number;
  readonly completed: number;
  readonly throttled: number;
  readonly cpu: readonly number[];
}

/** Rejects if a payment is lost or wrong, or if a pod's process has ended. */
export async function runRound(banks: Banks, measured: Measured, options: RoundOptions): Promise<Round> {
  const { start, end, latencies } = await sampleRound(banks, measured, options);
  return summarize(measured.pods, start, end, latencies);
}

/** Like `runRound`, but returns the samples at both ends of the window, and the latencies in ms. */
export async function sampleRound(banks: Banks, { pods, hostPid }: Measured<{ pid: number }>, options: RoundOptions) {
  const { load, rampMs, measureMs } = options;
  const signal = anySignal(options.signal, banks.failure);
  const wait = (ms: number) => delay(ms, undefined, { signal }).catch(() => signal.throwIfAborted());
  const latencies: number[] = [];
  let phase: "ramp" | "measure" | "drain" = "ramp";
  let completed = 0;
  let started = 0;
  const isSending = () => phase !== "drain" && !signal.aborted;
  // Each bank keeps its share of a window. Otherwise the whole window would end up waiting at the slowest one.
  function send(dueAt: number, bank = started++ % banks.count): void {
    const isMeasured = phase === "measure";
    function done(): void {
      const now = performance.now();
      completed += 1;
      if (isMeasured) latencies.push(now - dueAt);
      if (load.kind === "closed" && isSending()) send(now, bank);
      if (load.kind === "alone") setTimeout(() => isSending() && send(performance.now()), alonePauseMs());
    }
    banks.send(bank, done, load.payments);
  }
  async function generate(): Promise<void> {
    let dueAt = performance.now();
    if (load.kind === "alone") send(dueAt);
    if (load.kind === "closed") for (let count = 0; count < load.window; count++) send(dueAt);
    if (load.kind === "open")
      for (; isSending(); await delay(Math.max(1, dueAt - performance.now())))
        for (const now = performance.now(); dueAt <= now; dueAt += 1000 / load.rate) send(dueAt);
  }
  async function drain(): Promise<void> {
    const deadline = performance.now() + drainMs;
    while (banks.inFlight() > 0 && performance.now() < deadline) await wait(20);
    if (banks.inFlight() > 0) throw new Error(`${banks.inFlight()} payments lack their answer, report or delivery`);
  }
  async function sampleAt(target: number): Promise<Sample> {
    const deadline = performance.now() + drainMs;
    while (load.kind !== "idle" && completed < target && performance.now() < deadline) await wait(5);
    const cpu = [...pods.map(({ pid }) => pid), hostPid, process.pid].map(cpuSeconds);
    return { at: performance.now(), completed, throttled: banks.throttled(), cpu };
  }

  // A closed loop completes in waves, so the measurement covers a whole number of its windows.
  const cycle = load.kind === "closed" ? load.window : 1;
  // A payment of each bank opens its connections, and shows that a swarm which was stopped has recovered.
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
  return { start, end, latencies };
}

function summarize(pods: readonly PodProcess[], start: Sample, end: Sample, latencies: readonly number[]): Round {
  const documents = end.completed - start.completed;
  const seconds = (end.at - start.at) / 1000;
  const used = end.cpu.map((total, at) => total - start.cpu[at]!);
  const micros = used.map((each) => (1e6 * each) / (documents || seconds));
  const cpuOf = (component: PodProcess["component"]) =>
    sum(micros.filter((_, at) => pods[at]?.component === component));
  const { p50, p99 } = percentiles(latencies);
  return {
    rate: documents / seconds,
    p50,
    p99,
    cores: sum(used.slice(0, pods.length)) / seconds,
    gateways: cpuOf("gateway"),
    validators: cpuOf("validator"),
    archivers: cpuOf("archiver"),
    exporters: cpuOf("exporter"),
    operator: micros.at(-2)!,
    generator: micros.at(-1)!,
    throttled: end.throttled - start.throttled,
  };
}
