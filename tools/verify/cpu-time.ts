import { existsSync, readFileSync } from "node:fs";

const statFile = "/proc/self/stat";
const ticksPerSecond = 100;

/** CPU seconds of this process, and of the descendants that have been waited for. Only Linux reports the latter. */
function cpuSeconds(): number | undefined {
  if (!existsSync(statFile)) return undefined;
  // The program's name, in brackets, may contain spaces. Fields 14 to 17 are utime, stime, cutime and cstime.
  const fromThird = readFileSync(statFile, "utf8").split(") ").at(-1)!.split(" ");
  return fromThird.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) / ticksPerSecond;
}

/** Returns a function that gives the CPU seconds since this call. */
export function startCpuMeter(): () => number | undefined {
  const before = cpuSeconds();
  return () => (before === undefined ? undefined : cpuSeconds()! - before);
}
