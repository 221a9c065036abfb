/** Results of suites, kept so that a run can be resumed. A result counts only for the sources that it ran on. */
import { execFileSync } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { type Counts, formatCounts } from "./counts.ts";
import type { Suite } from "./suites.ts";

export interface Result extends Counts {
  readonly seconds: number;
  /** How many times slower than the reference machine the idle host was when the suite began. */
  readonly slowdown: number;
  /** The variable `SEED` of the run. */
  readonly seed: string;
}

/** By the suite's name. */
export type Results = Map<string, Result>;

/** Names the sources at `cwd`: the commit, followed by `+` and a digest of uncommitted changes if there are any. */
export function identifySources(cwd: string): string {
  const git = (args: readonly string[], input = "") =>
    execFileSync("git", args, { cwd, input, encoding: "utf8", stdio: "pipe", maxBuffer: 1 << 28 });
  try {
    const commit = git(["rev-parse", "--short", "HEAD"]).trim();
    const untracked = git(["ls-files", "--others", "--exclude-standard"]);
    const changes = git(["diff", "--binary", "HEAD"]) + untracked + git(["hash-object", "--stdin-paths"], untracked);
    return changes === "" ? commit : `${commit}+${createHash("sha256").update(changes).digest("hex").slice(0, 8)}`;
  } catch {
    // Without git nothing shows that the sources are unchanged, so no earlier result may match.
    return `unversioned-${randomUUID().slice(0, 8)}`;
  }
}

export const readResults = (file: string): Results =>
  new Map(existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : []);

export function writeResults(file: string, results: Results): void {
  writeFileSync(`${file}.new`, JSON.stringify([...results], undefined, 2));
  renameSync(`${file}.new`, file);
}

export const tableHeader = "suite        result   minutes  budget  host slowdown  tests";

export function formatRow({ name, minutes }: Suite, result: Result | undefined): string {
  if (result === undefined) return `${name.padEnd(11)}  not run`;
  return [
    name.padEnd(11),
    result.failed === 0 ? "passed " : "FAILED ",
    (result.seconds / 60).toFixed(1).padStart(7),
    String(minutes).padStart(6),
    result.slowdown.toFixed(1).padStart(13),
    formatCounts(result),
  ].join("  ");
}
