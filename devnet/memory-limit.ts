/** A memory limit like that of a container: a process that exceeds it is killed. */
import { readFileSync } from "node:fs";
import { checkEvery } from "./shared-interval.ts";

/** Interval between checks, ms: a leak of 100 MB/s exceeds the limit by 50 MB at most. */
const checkIntervalMs = 500;
/** Linux's page size on most architectures. Some have larger pages, where the limit is looser. */
const pageBytes = 4_096;

/** Calls `exceeded` once. The returned function ends the watch. */
export function watchMemory(pid: number, limitBytes: number, exceeded: () => void): () => void {
  const stop = checkEvery(checkIntervalMs, () => {
    if (residentBytes(pid) <= limitBytes) return;
    stop();
    exceeded();
  });
  return stop;
}

/** Returns 0 for a process that is gone, and on systems that do not report memory. */
function residentBytes(pid: number): number {
  try {
    return Number(readFileSync(`/proc/${pid}/statm`, "utf8").split(" ")[1] ?? 0) * pageBytes;
  } catch {
    return 0;
  }
}
