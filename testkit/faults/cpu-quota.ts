/** Lets processes share a small part of a core, as on a saturated host. Needs root and cgroup v1. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const root = "/sys/fs/cgroup/cpu";
/** The kernel's default period, µs. */
const periodUs = 100_000;
const maxShares = 262_144;

export const canLimitCpu = process.getuid?.() === 0 && existsSync(join(root, "cpu.cfs_quota_us"));

/** Creates a control group without a limit. Disposing of it releases its processes. */
export function createCpuQuota() {
  const group = join(root, `validator-swarm-quota-${process.pid}`);
  const read = (file: string) => readFileSync(join(group, file), "utf8");
  const write = (file: string, value: number) => writeFileSync(join(group, file), String(value));
  mkdirSync(group);
  return {
    add: (pid: number) => write("cgroup.procs", pid),
    /** `cores`: what all its processes get together, at least 0.01. */
    limit: (cores: number) => write("cpu.cfs_quota_us", Math.round(cores * periodUs)),
    lift: () => write("cpu.cfs_quota_us", -1),
    /** Lets its processes run before those of all other groups. */
    prefer: () => write("cpu.shares", maxShares),
    /** Returns for how many seconds in all the processes have wanted more than the limit. */
    throttledSeconds: () => (Number(/nr_throttled (\d+)/.exec(read("cpu.stat"))?.[1]) * periodUs) / 1e6,
    [Symbol.dispose]() {
      for (const pid of read("cgroup.procs").match(/\d+/g) ?? []) writeFileSync(join(root, "cgroup.procs"), pid);
      rmdirSync(group);
    },
  };
}
