/** Runs a command in a process group of its own, so that it can be ended with everything that it started. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { stripVTControlCharacters } from "node:util";

/** Time for the group's processes to end. */
const killAfterMs = 30_000;

export interface GroupOptions {
  /** Added to this process's environment. */
  readonly env: Readonly<NodeJS.ProcessEnv>;
  /** Receives each line of output, without colours. */
  readonly onLine: (line: string) => void;
  /** Receives what a Node program passes to `process.send`. */
  readonly onMessage?: (message: unknown) => void;
  /** Ends the group. */
  readonly signal: AbortSignal;
}

/** Resolves, once no process of the group is left, with whether the command ended by itself with code 0. */
export async function runGroup(
  [program = "", ...args]: readonly string[],
  { env, onLine, onMessage, signal }: GroupOptions,
): Promise<boolean> {
  if (signal.aborted) return false;
  const child = spawn(program, args, {
    env: { ...process.env, ...env },
    detached: true,
    stdio: ["ignore", "pipe", "pipe", onMessage ? "ipc" : "ignore"],
  });
  const streams = [child.stdout!, child.stderr!];
  let killing: NodeJS.Timeout | undefined;
  const kill = () => {
    signalGroup(child.pid, "SIGKILL");
    // A process that has left the group may still hold the pipes open.
    for (const stream of streams) stream.destroy();
  };
  const stop = () => {
    signalGroup(child.pid, "SIGTERM");
    killing = setTimeout(kill, killAfterMs);
  };
  signal.addEventListener("abort", stop, { once: true });

  for (const stream of streams) createInterface(stream).on("line", (line) => onLine(stripVTControlCharacters(line)));
  if (onMessage) child.on("message", onMessage);
  child.once("error", ({ message }) => onLine(`${program} does not run: ${message}`));
  const code = await new Promise((resolve) => child.once("close", resolve));
  signal.removeEventListener("abort", stop);
  clearTimeout(killing);
  signalGroup(child.pid, "SIGKILL");
  return code === 0 && !signal.aborted;
}

function signalGroup(leader: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (leader !== undefined) process.kill(-leader, signal);
  } catch {
    // The group no longer exists when all of its processes have ended.
  }
}
