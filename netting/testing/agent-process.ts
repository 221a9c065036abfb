/** An agent as a child process. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { createCondition } from "../../lib/async/condition.ts";
import type { AgentSettings } from "../config.ts";

interface AgentEvent {
  readonly event: string;
  readonly cycle?: number;
  readonly entries?: number;
  readonly proven?: boolean;
}

/** Writes `agent.json` and `agent.log` into the folder. */
export function startAgentProcess({ folder, settings }: { folder: string; settings: AgentSettings }) {
  const [config, log] = [join(folder, "agent.json"), join(folder, "agent.log")];
  mkdirSync(folder, { recursive: true });
  writeFileSync(config, JSON.stringify(settings));
  const child = spawn(process.execPath, [join(import.meta.dirname, "../main.ts"), "--config", config]);
  const events: AgentEvent[] = [];
  const changed = createCondition();
  const ended = once(child, "close").then(changed.notify);
  for (const output of [child.stdout, child.stderr]) output.on("data", (chunk) => appendFileSync(log, chunk));
  createInterface(child.stdout).on("line", (line) => {
    if (line.endsWith("}")) events.push(JSON.parse(line));
    changed.notify();
  });
  return {
    events,
    /** Returns this process's first such event, past or future. Rejects if the process ends without one. */
    async until(name: string, matches = (_: AgentEvent) => true): Promise<AgentEvent> {
      for (; ; await changed.wait()) {
        const found = events.find((each) => each.event === name && matches(each));
        if (found) return found;
        if ((child.exitCode ?? child.signalCode) !== null)
          throw new Error(`the agent ended before ${name}; see ${log}`);
      }
    },
    /** Call it only after the event `following`. */
    cutOff: () => child.kill("SIGUSR2"),
    async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
      child.kill(signal);
      await ended;
    },
  };
}
