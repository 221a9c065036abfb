/** Keeps histories and logs in `.cache/verify`. Each file appears by one rename, so an interruption damages nothing. */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type History, noHistory } from "./history.ts";
import type { Digests } from "./inputs.ts";

const directory = ".cache/verify";
/** Runs of `verify` whose logs are kept. `npm run bench -- --bounds` makes one for each of about fifty files. */
const maxRuns = 100;

export interface Store {
  read(test: string): History;
  update(test: string, change: (history: History) => History): void;
}

/** The sizes of `--long` are other tests, so they have histories of their own. */
export function openStore(isLong: boolean): Store {
  const fileOf = (test: string) => join(directory, isLong ? "long-results" : "results", `${test}.json`);
  const read = (test: string) => readJson<History>(fileOf(test)) ?? noHistory;
  return { read, update: (test, change) => writeJson(fileOf(test), change(read(test))) };
}

/** Returns a new folder for the logs of one run, and removes the oldest ones. */
export function createRunFolder(): string {
  const runs = join(directory, "runs");
  const folder = join(runs, `${new Date().toISOString().replace(/[-:]|\..*/g, "")}-${process.pid}`);
  mkdirSync(folder, { recursive: true });
  for (const name of readdirSync(runs).sort().slice(0, -maxRuns)) rmSync(join(runs, name), { recursive: true });
  return folder;
}

export const writeDigests = (file: string, digests: Digests): void => writeJson(file, [...digests]);

/** Undefined once that run's folder has been removed. */
export function readDigests(file: string): Digests | undefined {
  const entries = readJson<[string, string][]>(file);
  return entries && new Map(entries);
}

function readJson<Value>(file: string): Value | undefined {
  if (!existsSync(file)) return undefined;
  try {
    return JSON.parse(readFileSync(file, "utf8"));
  } catch (cause) {
    throw new Error(`${file} is damaged. Delete it, and the test will run again.`, { cause });
  }
}

function writeJson(file: string, value: unknown): void {
  mkdirSync(dirname(file), { recursive: true });
  const draft = `${file}.${process.pid}`;
  writeFileSync(draft, JSON.stringify(value));
  renameSync(draft, file);
}
