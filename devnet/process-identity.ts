/** Identifies processes by pid and start time, because pids are reused. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";

/** A process of this machine since its boot. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Opaque: equal for the same process, different for another one with the same pid. */
  readonly started: string;
}

/** Returns `undefined` when no such process runs; a zombie does not run. */
export function identifyProcess(pid: number): ProcessIdentity | undefined {
  const started = process.platform === "linux" ? startTicks(pid) : startDate(pid);
  return started === undefined ? undefined : { pid, started };
}

export function isAlive({ pid, started }: ProcessIdentity): boolean {
  return identifyProcess(pid)?.started === started;
}

/**
 * Reads fields 3 (state), 20 (threads) and 22 (start time) of proc_pid_stat(5). The name before them may hold spaces,
 * brackets.
 */
function startTicks(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    // A killed process whose first thread is gone keeps its ports until the others are, too.
    const hasExited = (fields[0] === "Z" && Number(fields[17]) <= 1) || fields[0] === "X";
    return hasExited ? undefined : fields[19];
  } catch {
    return undefined;
  }
}

/** For systems without /proc, such as macOS. The date's form must not depend on the caller's zone and language. */
export function startDate(pid: number): string | undefined {
  try {
    const env = { PATH: process.env["PATH"], TZ: "UTC", LC_ALL: "C" };
    const line = execFileSync("ps", ["-o", "stat=", "-o", "lstart=", "-p", String(pid)], { encoding: "utf8", env });
    const [state = "", ...date] = line.trim().split(/\s+/);
    return state === "" || state.startsWith("Z") ? undefined : date.join(" ");
  } catch {
    return undefined;
  }
}
