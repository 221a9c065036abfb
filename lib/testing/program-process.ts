/** One of our programs as a child process, with its log. */
import { type SpawnOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { createCondition } from "../async/condition.ts";

export type LogLine = Readonly<Record<string, unknown>>;
export type ProgramProcess = ReturnType<typeof startProgram>;

/** Runs Node with these arguments. Whatever happens, the program ends with this process. */
export function startProgram(args: readonly string[], options: Pick<SpawnOptions, "cwd" | "env" | "stdio"> = {}) {
  const child = spawn(process.execPath, args, options);
  const lines: LogLine[] = [];
  const changed = createCondition();
  let stderr = "";
  let isOver = false;
  child.stderr!.on("data", (chunk) => {
    stderr += chunk;
  });
  createInterface(child.stdout!).on("line", (text) => {
    // A killed process may leave half a line.
    if (text.endsWith("}")) lines.push(JSON.parse(text));
    changed.notify();
  });
  const killAtExit = () => child.kill("SIGKILL");
  process.once("exit", killAtExit);
  const ended = once(child, "close").then(([code, signal]): number | string => {
    process.off("exit", killAtExit);
    isOver = true;
    changed.notify();
    return code ?? signal;
  });

  return {
    child,
    /** The log so far. */
    lines,
    stderr: () => stderr,
    /** Resolves with the exit code, or the signal's name. */
    ended,
    /** Returns an event's first line, past or future, after `skip` earlier ones. Rejects if the program ends without it. */
    async logged(event: string, skip = 0): Promise<LogLine> {
      for (; ; await changed.wait()) {
        const found = lines.filter((line) => line["event"] === event)[skip];
        if (found) return found;
        if (isOver)
          throw new Error(`ended (${await ended}) before ${event}: ${stderr}${JSON.stringify(lines.slice(-3))}`);
      }
    },
    /** Sends the signal, and returns `ended`. */
    kill(signal: NodeJS.Signals = "SIGTERM"): Promise<number | string> {
      child.kill(signal);
      return ended;
    },
  };
}
