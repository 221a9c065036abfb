/** Runs the scenarios of one test file, and collects what they measure. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Recording } from "../../testkit/bounds.ts";
import type { Context } from "../options.ts";
import { root } from "./scenario-files.ts";
import { type Bound, bounds } from "./table.ts";
import type { FileRun } from "./verdict.ts";

/** Against a file that hangs. The first run of a suite may compile third-party programs for an hour. */
const maxRunMs = 4 * 3_600_000;

/** Runs the scenarios that measure `wanted`. Their output stays in a folder of `context.directory`. */
export async function runFile(file: string, wanted: readonly Bound[], context: Context): Promise<FileRun> {
  const directory = join(context.directory, "bounds", file.replaceAll("/", "-"));
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const logFile = join(directory, "output.log");
  const resultsFile = join(directory, "results.json");
  const limits = Object.fromEntries(Object.entries(bounds).map(([name, { limit }]) => [name, limit]));
  const recording: Recording = { file: join(directory, "measurements.jsonl"), limits };
  writeFileSync(recording.file, "");
  context.progress(`${file}; output in ${logFile}`);

  const env = {
    ...process.env,
    BENCH_BOUNDS: JSON.stringify(recording),
    BENCH_RESULTS: resultsFile,
    VERIFY_LONG: context.long || wanted.some(({ isLong }) => isLong) ? "1" : "0",
    NO_COLOR: "1",
  };
  const log = openSync(logFile, "w");
  const vitest = spawn(process.execPath, vitestArguments(file, wanted), {
    cwd: root,
    env,
    stdio: ["ignore", log, log],
    timeout: maxRunMs,
  });
  closeSync(log);
  const stop = () => vitest.kill();
  context.signal.addEventListener("abort", stop);
  const [code, signal] = await once(vitest, "exit").finally(() => context.signal.removeEventListener("abort", stop));
  context.signal.throwIfAborted();

  const lines = readFileSync(recording.file, "utf8").split("\n").filter(Boolean);
  const measurements = lines.map((line) => JSON.parse(line));
  if (!existsSync(resultsFile)) return { scenarios: [], measurements, failure: `vitest ended with ${code ?? signal}` };
  return { ...JSON.parse(readFileSync(resultsFile, "utf8")), measurements };
}

function vitestArguments(file: string, wanted: readonly Bound[]): string[] {
  const config = file.endsWith(".e2e.ts") ? "vitest.e2e.config.ts" : "vitest.config.ts";
  const reporters = ["verbose", join(import.meta.dirname, "reporter.ts")].map((name) => `--reporter=${name}`);
  const titles = wanted.map((bound) => `(?:${bound.titles?.source ?? ""})`).join("|");
  const program = join(root, "node_modules/vitest/vitest.mjs");
  return [program, "run", `--config=${config}`, ...reporters, `--testNamePattern=${titles}`, join(root, file)];
}
