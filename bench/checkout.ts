/** Checks out and installs commits of this repository, each once in its own directory. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Context } from "./options.ts";

/** Directory of this working tree. */
export const workingTree = join(import.meta.dirname, "..");
const cache = join(workingTree, ".cache/bench");

export const ownBuild = "this build";

export interface Build {
  readonly name: string;
  readonly root: string;
}

/** Returns this build, and then the commit that `--peer` names, if any. */
export function buildsOf({ peer, progress }: Context): Build[] {
  return [{ name: ownBuild, root: workingTree }, ...(peer ? [{ name: peer, root: checkOut(peer, progress) }] : [])];
}

/** Resolves a git revision to its commit hash. Throws if there is none. */
function resolveCommit(name: string): string {
  const { status, stdout } = git("rev-parse", "--verify", "--quiet", "--end-of-options", `${name}^{commit}`);
  if (status !== 0) throw new Error(`--peer ${name}: no commit of this repository`);
  return stdout.trim();
}

/** Short hash of the working tree's commit, with `-dirty` when files differ from it. */
export const describeWorkingTree = (): string => git("describe", "--always", "--exclude=*", "--dirty").stdout.trim();

/** Returns the directory of the installed revision. Installs it first if necessary, which takes a minute. */
function checkOut(revision: string, progress: (line: string) => void): string {
  const commit = resolveCommit(revision);
  const finished = join(cache, commit);
  if (existsSync(finished)) return finished;
  // The final name is given only to a complete installation.
  const unfinished = `${finished}.unfinished`;
  rmSync(unfinished, { recursive: true, force: true });
  mkdirSync(cache, { recursive: true });
  progress(`checking out ${commit}`);
  runCommand("git", ["clone", "--quiet", "--shared", "--no-checkout", workingTree, unfinished], workingTree);
  runCommand("git", ["checkout", "--quiet", "--detach", commit], unfinished);
  progress("installing what its own lock file names (npm ci)");
  runCommand("npm", ["ci"], unfinished);
  renameSync(unfinished, finished);
  return finished;
}

function git(...args: readonly string[]) {
  return spawnSync("git", args, { cwd: workingTree, encoding: "utf8" });
}

function runCommand(command: string, args: readonly string[], cwd: string): void {
  const { error, status, stderr } = spawnSync(command, args, { cwd, encoding: "utf8" });
  if (error || status !== 0) throw new Error(`${command} ${args.join(" ")} failed in ${cwd}:\n${error ?? stderr}`);
}
