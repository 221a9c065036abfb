/** A process that keeps one core busy. Linux only. */
import { spawn } from "node:child_process";
import { cpuSeconds } from "../process-stats.ts";
import { canLimitCpu, createCpuQuota } from "./cpu-quota.ts";

/** Starts it. Disposing of the result ends it. */
export function occupyCore() {
  const resources = new DisposableStack();
  // The kernel shares cores among groups first: beside a cluster's pods, a plain process gets a tenth of one.
  const group = canLimitCpu ? resources.use(createCpuQuota()) : undefined;
  const { pid } = resources.use(spawn(process.execPath, ["--eval", "for (;;);"], { stdio: "ignore" }));
  group?.prefer();
  group?.add(pid!);
  const began = performance.now();
  return {
    /** Returns the cores that it has used on average. */
    cores: () => (1_000 * cpuSeconds(pid!)) / (performance.now() - began),
    [Symbol.dispose]: () => resources.dispose(),
  };
}
