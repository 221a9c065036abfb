/** Copies the repository as a fresh clone would have it, without files left by earlier runs. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { readTree } from "../../tools/verify/tree.ts";

const root = join(import.meta.dirname, "../..");

/** Paths of the files that a clone would have if every change were committed. */
export const listSources = (): readonly string[] => [...readTree(root).keys()];

/** Includes uncommitted changes. Returns the copy's directory, which is on the same disk. */
export function copySources(): string {
  const copy = join(root, ".cache/commands");
  rmSync(copy, { recursive: true, force: true });
  mkdirSync(copy, { recursive: true });
  for (const file of listSources())
    cpSync(join(root, file), join(copy, file), { recursive: true, verbatimSymlinks: true });
  // Hard links, because npm does not accept a link to the whole directory as an installation.
  execFileSync("cp", ["-al", join(root, "node_modules"), copy]);
  return copy;
}

/** Makes a copy a repository with one commit, as a release requires. */
export function commitSources(cwd: string): void {
  const settings = ["-c", "user.name=e2e", "-c", "user.email=e2e@example.org", "-c", "commit.gpgsign=false"];
  const git = (...args: string[]) => execFileSync("git", [...settings, ...args], { cwd });
  git("init", "--quiet");
  git("add", "--all");
  git("commit", "--quiet", "--message", "e2e");
}
