/** One round of load: a ramp, the measured window, and a drain in which every payment has to complete. */
import { copyFileSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { cpuSeconds } from "../../testkit/process-stats.ts";
import { percentiles } from "../../testkit/statistics.ts";
import { loadAverage } from "../host-info.ts";
import type { Banks } from "./banks.ts";
import type { Pod } from "./cluster-process.ts";

export interface RoundOptions {
  /** A closed loop keeps `window` documents in flight. An open loop sends `rate` a second, whatever comes back. */
  readonly load: { readonly window: number } | { readonly rate: number };
  readonly rampMs: number;
  readonly measureMs: number;
  /** Path prefix of the CPU profiles of the measured window. */
  readonly profile?: string | undefined;
  readonly signal: AbortSignal;
}

export interface Round {
  /** Documents completed per second. */
  readonly rate: number;
  /** Time from when a document was due until it was complete, ms, of those due in the window. */
  readonly p50: number;
  readonly p99: number;
  /** CPU time per completed document, µs; `gateways` by replica. */
  readonly gateways: readonly number[];
  readonly validators: number;
  readonly archivers: number;
  readonly generator: number;
  readonly throttled: number;
  readonly loadAverage: number;
}

const drainMs = 90_000;

export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** Rejects if a payment is lost or wrong, or if a pod's process has ended. */
export async function runRound(banks: Banks, pods: readonly Pod[], options: RoundOptions): Promise<Round> {
  const { load, rampMs, measureMs, profile } = options;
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
  const profiled =
    profile === undefined ? [] : [...Map.groupBy(pods, (pod) => pod.container).values()].map((of) => of[0]!);
  async function sampleAt(target: number) {
    const deadline = performance.now() + drainMs;
    while (completed < target && performance.now() < deadline) await wait(5);
    for (const { pid } of profiled) process.kill(pid, "SIGUSR2");
    const cpu = [...pods, process].map(({ pid }) => cpuSeconds(pid));
    return { at: performance.now(), completed, throttled: banks.throttled(), cpu };
  }

  // A closed loop completes in waves, so the measurement covers a whole number of its windows.
  const cycle = "window" in load ? load.window : 1;
  // A payment of each bank opens its connections.
  for (let bank = 0; bank < banks.count; bank++) banks.send(bank, () => {});
  for (const deadline = performance.now() + drainMs; banks.inFlight() > 0 && performance.now() < deadline; )
    await wait(20);
  void generate();
  await wait(rampMs);
  const start = await sampleAt(Math.max(cycle, completed + 1));
  phase = "measure";
  await wait(measureMs);
  const end = await sampleAt(completed + cycle - ((completed - start.completed) % cycle));
  phase = "drain";
  const profileOf = (pod: Pod) => join(pod.workingDirectory, "profile");
  const isDone = () => banks.inFlight() === 0 && profiled.map(profileOf).every(existsSync);
  while (!isDone() && performance.now() < end.at + drainMs) await wait(20);
  if (banks.inFlight() > 0) throw new Error(`${banks.inFlight()} payments lack their answer, report or delivery`);
  for (const pod of profiled) moveFile(profileOf(pod), `${profile}-${pod.container}.cpuprofile`);

  const documents = end.completed - start.completed;
  const micros = end.cpu.map((seconds, at) => (1e6 * (seconds - start.cpu[at]!)) / documents);
  const cpuOf = (container: string) => micros.filter((_, at) => pods[at]?.container === container);
  const { p50, p99 } = percentiles(latencies);
  return {
    rate: (1000 * documents) / (end.at - start.at),
    p50,
    p99,
    gateways: cpuOf("gateway"),
    validators: sum(cpuOf("validator")),
    archivers: sum(cpuOf("archiver")),
    generator: micros.at(-1)!,
    throttled: end.throttled - start.throttled,
    loadAverage: loadAverage(),
  };
}

/** Works across file systems. */
function moveFile(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true });
  copyFileSync(from, to);
  rmSync(from);
}
