/** Describes the machine that the figures were measured on. */
import { readFileSync, statfsSync } from "node:fs";
import { cpus, loadavg, release, totalmem } from "node:os";
import { resolve } from "node:path";

export interface HostInfo {
  readonly cpu: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly kernel: string;
  readonly node: string;
  /** File system of the data directories: device, type and mount point. */
  readonly filesystem: string;
}

export function describeHost(directory: string): HostInfo {
  const all = cpus();
  return {
    cpu: all[0]?.model.trim() ?? "unknown",
    cores: all.length,
    memoryBytes: totalmem(),
    kernel: release(),
    node: process.version,
    filesystem: filesystemOf(directory),
  };
}

/** The load average of the last minute. */
export function loadAverage(): number {
  return loadavg()[0] ?? Number.NaN;
}

const tmpfs = 0x0102_1994;

/** Whether the directory is in memory, where durable writes cost nothing: such figures would be meaningless. */
export function isInMemory(directory: string): boolean {
  return statfsSync(directory).type === tmpfs;
}

/** The file system with the longest mount point above the directory. */
function filesystemOf(directory: string): string {
  const path = resolve(directory);
  const mounts = readFileSync("/proc/mounts", "utf8")
    .trim()
    .split("\n")
    .map((line) => line.split(" "))
    .filter(([, point = ""]) => point === "/" || path === point || path.startsWith(`${point}/`))
    .sort(([, a = ""], [, b = ""]) => b.length - a.length);
  const [device = "unknown", point = "/", type = "unknown"] = mounts[0] ?? [];
  return `${type} (${device} on ${point})`;
}
