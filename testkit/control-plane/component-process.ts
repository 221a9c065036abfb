/** One process of a cluster. It ends with the process that started it, however that ends. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";

export interface Component {
  readonly name: string;
  readonly pid: number;
  /** Aborted when the process has ended. */
  readonly ended: AbortSignal;
  /** Sends the signal and waits until the process has ended. */
  readonly kill: (signal: "SIGTERM" | "SIGKILL") => Promise<void>;
  /** The last lines of its log. */
  readonly tail: () => string;
}

/**
 * Runs the control plane with a higher priority. Real clusters have separate machines for it; here pods that use every
 * core would block it for minutes. Only root may do that; for other users the log has a warning.
 */
const niceness = "-15";
const endWithParent = ["setpriv", "--pdeathsig", "KILL"];

/** Throws when the program cannot be run. Its output is appended to `log`. */
export async function startComponent(name: string, command: readonly string[], log: string): Promise<Component> {
  const output = openSync(log, "a");
  const child = spawn("nice", ["-n", niceness, ...endWithParent, ...command], {
    stdio: ["ignore", output, output],
    // A separate process group, so that Ctrl-C reaches only this process, which ends the components in order.
    detached: true,
  });
  closeSync(output);
  const ended = new AbortController();
  child.once("close", () => ended.abort());
  await once(child, "spawn");
  const { pid } = child;
  if (pid === undefined) throw new Error(`${name} has no process id`);
  // With autogroups, a session's niceness counts against others, not that of its processes: sched(7).
  await writeFile(`/proc/${pid}/autogroup`, niceness).catch(() => {});
  return {
    name,
    pid,
    ended: ended.signal,
    async kill(signal) {
      if (ended.signal.aborted) return;
      const gone = once(child, "close");
      child.kill(signal);
      await gone;
    },
    tail: () => readFileSync(log, "utf8").trimEnd().split("\n").slice(-15).join("\n"),
  };
}
