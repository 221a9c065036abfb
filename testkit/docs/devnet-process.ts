/** Starts the devnet as a new user does: `npm start`, in a separate directory. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { lockFilePath } from "../../cli/client/devnet-directory-layout.ts";
import { withHangLimit } from "../../lib/testing/cpu-speed-clock.ts";

export interface DevnetProcess {
  /** The page's address. */
  readonly url: string;
  /** Resolves with the first line that matches, also an earlier one; after a time limit rejects with the last lines. */
  readonly waitForLine: (pattern: RegExp) => Promise<RegExpExecArray>;
  /** Process ids by name, from the operator's files. */
  readonly processes: () => ReadonlyMap<string, number>;
  /** Ends the swarm like Ctrl-C; resolves with its exit code. Rejects with its last lines when it does not end. */
  readonly stop: () => Promise<number | null>;
}

const root = join(import.meta.dirname, "../..");
/** In scaled time; far longer than a line or a shutdown takes. A hung devnet is reported with its last lines. */
const timeoutMs = 180_000;

/**
 * Starts the swarm and waits for the page's address; rejects with the output when it ends before. `sources` is another
 * copy of the repository.
 */
export async function startDevnetProcess(
  directory: string,
  portBase: number,
  sources = root,
  args: readonly string[] = [],
): Promise<DevnetProcess> {
  const child = spawn(
    "npm",
    ["start", "--", "--file", "manifests/quickstart.yaml", "--port-base", String(portBase), ...args],
    {
      cwd: sources,
      env: { ...process.env, SWARM_DIR: directory, NO_COLOR: "1" },
      stdio: ["ignore", "pipe", "pipe"],
    },
  );
  const lines: string[] = [];
  const waiting = new Set<(line: string) => void>();
  for (const stream of [child.stdout, child.stderr])
    createInterface(stream).on("line", (line) => {
      lines.push(line);
      for (const listener of [...waiting]) listener(line);
    });
  const ended = once(child, "exit");
  /** npm does not forward signals; a terminal sends them to both processes. */
  const kill = (signal: NodeJS.Signals) => {
    if (child.exitCode === null) process.kill(JSON.parse(readFileSync(lockFilePath(directory), "utf8")).pid, signal);
  };
  // The swarm ends with this script, however that ends; its own processes then end by themselves.
  process.once("exit", () => kill("SIGKILL"));
  const waitForLine = (pattern: RegExp) => waitForMatchingLine(pattern, lines, waiting, ended);
  const [, url] = await waitForLine(/the console is at (http:\S+)/);
  if (url === undefined) throw new Error("no address");
  return {
    url,
    waitForLine,
    processes: () => readPids(join(directory, "run")),
    async stop() {
      kill("SIGINT");
      await withHangLimit(timeoutMs, () => `the devnet did not stop:\n${lines.slice(-30).join("\n")}`, ended);
      return child.exitCode;
    },
  };
}

async function waitForMatchingLine(
  pattern: RegExp,
  lines: readonly string[],
  waiting: Set<(line: string) => void>,
  ended: Promise<unknown>,
): Promise<RegExpExecArray> {
  const { promise, resolve, reject } = Promise.withResolvers<RegExpExecArray>();
  const matchLine = (line: string) => {
    const match = pattern.exec(line);
    if (match) resolve(match);
  };
  for (const line of lines) matchLine(line);
  waiting.add(matchLine);
  void ended.then(() => reject(new Error(`the devnet exited:\n${lines.slice(-30).join("\n")}`)));
  try {
    return await withHangLimit(timeoutMs, () => `no line matches ${pattern}:\n${lines.slice(-30).join("\n")}`, promise);
  } finally {
    waiting.delete(matchLine);
  }
}

function readPids(run: string): ReadonlyMap<string, number> {
  const files = readdirSync(run).filter((file) => file.endsWith(".pid"));
  return new Map(
    files.map((file) => [file.slice(0, -".pid".length), JSON.parse(readFileSync(join(run, file), "utf8")).pid]),
  );
}
