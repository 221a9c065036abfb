/** Starts a swarm as a newcomer does: `npm start`, in a separate directory. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { lockOf } from "../../cli/client/volumes.ts";
import { within } from "../../lib/testing/machine-speed.ts";

export interface FleetProcess {
  /** The page's address. */
  readonly url: string;
  /** Resolves with the first line that matches, also an earlier one; after a time limit rejects with the last lines. */
  readonly line: (pattern: RegExp) => Promise<RegExpExecArray>;
  /** Process ids by name, from the operator's files. */
  readonly processes: () => ReadonlyMap<string, number>;
  /** Ends the swarm like Ctrl-C; resolves with its exit code. Rejects with its last lines when it does not end. */
  readonly stop: () => Promise<number | null>;
}

const root = join(import.meta.dirname, "../..");
/** Far longer than a line or a shutdown takes, ms of `machineTime`: a hanging swarm is reported with its last lines. */
const patienceMs = 180_000;

/**
 * Starts the swarm and waits for the page's address; rejects with the output when it ends before. `sources` is another
 * copy of the repository.
 */
export async function startFleetProcess(directory: string, portBase: number, sources = root): Promise<FleetProcess> {
  const child = spawn("npm", ["start", "--", "--file", "manifests/quickstart.yaml", "--port-base", String(portBase)], {
    cwd: sources,
    env: { ...process.env, SWARM_DIR: directory, NO_COLOR: "1" },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const lines: string[] = [];
  const waiting = new Set<(line: string) => void>();
  for (const stream of [child.stdout, child.stderr])
    createInterface(stream).on("line", (line) => {
      lines.push(line);
      for (const heard of [...waiting]) heard(line);
    });
  const ended = once(child, "exit");
  /** npm does not forward signals; a terminal sends them to both processes. */
  const kill = (signal: NodeJS.Signals) => {
    if (child.exitCode === null) process.kill(JSON.parse(readFileSync(lockOf(directory), "utf8")).pid, signal);
  };
  // The swarm ends with this script, however that ends; its own processes then end by themselves.
  process.once("exit", () => kill("SIGKILL"));
  const line = (pattern: RegExp) => waitForLine(pattern, lines, waiting, ended);
  const [, url] = await line(/the page is at (http:\S+)/);
  if (url === undefined) throw new Error("no address");
  return {
    url,
    line,
    processes: () => readPids(join(directory, "run")),
    async stop() {
      kill("SIGINT");
      await within(patienceMs, () => `the fleet goes on:\n${lines.slice(-30).join("\n")}`, ended);
      return child.exitCode;
    },
  };
}

async function waitForLine(
  pattern: RegExp,
  lines: readonly string[],
  waiting: Set<(line: string) => void>,
  ended: Promise<unknown>,
): Promise<RegExpExecArray> {
  const { promise, resolve, reject } = Promise.withResolvers<RegExpExecArray>();
  const look = (line: string) => {
    const match = pattern.exec(line);
    if (match) resolve(match);
  };
  for (const line of lines) look(line);
  waiting.add(look);
  void ended.then(() => reject(new Error(`the fleet ended:\n${lines.slice(-30).join("\n")}`)));
  try {
    return await within(patienceMs, () => `no line is like ${pattern}:\n${lines.slice(-30).join("\n")}`, promise);
  } finally {
    waiting.delete(look);
  }
}

function readPids(run: string): ReadonlyMap<string, number> {
  const files = readdirSync(run).filter((file) => file.endsWith(".pid"));
  return new Map(
    files.map((file) => [file.slice(0, -".pid".length), JSON.parse(readFileSync(join(run, file), "utf8")).pid]),
  );
}
