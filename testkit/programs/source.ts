/** What all installers share: the cache, and how they run a package manager. */
import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

export interface Source {
  readonly registry: "conda-forge" | "Debian" | "Go" | "Maven Central" | "npm" | "PyPI";
  readonly version: string;
  /** Hexadecimal, by platform. */
  readonly sha256?: Readonly<Record<string, string>>;
  /** Installs the program if it is missing, and returns its path. */
  readonly install: (name: string) => string;
}

export class InstallError extends Error {
  override readonly name = "InstallError";
}

export const repository = join(import.meta.dirname, "../..");

/** Shared by all checkouts of a user. It can be deleted whenever no test runs. */
export const cacheDirectory = (): string =>
  join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "validator-swarm/programs");

/** Prints a line now, and one when the result is disposed. `npm run verify` does not charge that time to the test. */
export function announceInstallation(what: string): Disposable {
  console.error(`installing ${what}`);
  return { [Symbol.dispose]: () => console.error(`finished installing ${what}`) };
}

/**
 * Returns the folder that `fill` made for these inputs. It appears whole or not at all: `fill` works in another folder,
 * so what it writes must not depend on its path.
 */
export function cached(name: string, inputs: unknown, fill: (folder: string) => void): string {
  const key = hash("sha256", JSON.stringify([process.platform, process.arch, inputs]));
  const folder = join(cacheDirectory(), `${name}-${key.slice(0, 12)}`);
  if (existsSync(folder)) return folder;
  using _ = announceInstallation(`${name} in ${folder}`);
  mkdirSync(cacheDirectory(), { recursive: true });
  const staging = mkdtempSync(`${folder}.unfinished-`);
  try {
    fill(staging);
    renameSync(staging, folder);
  } catch (error) {
    // Another process may have installed the same meanwhile.
    if (!existsSync(folder)) throw error;
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
  return folder;
}

const remedies: Readonly<Record<string, string>> = {
  micromamba: "install it as https://mamba.readthedocs.io describes",
  go: "install Go 1.27 or newer",
  mvn: "install Maven 3.10 and Java 25",
  python3: "install Python 3.14 with pip and venv",
  sudo: "run this as root",
};

/** Returns the standard output. Throws InstallError if the tool is missing or fails. */
export function runTool(
  tool: string,
  args: readonly string[],
  { cwd, env }: { readonly cwd?: string; readonly env?: Readonly<Record<string, string>> } = {},
): string {
  const options = { cwd, env: { ...process.env, ...env }, encoding: "utf8", maxBuffer: 64 << 20 } as const;
  const { error, status, stdout, stderr } = spawnSync(tool, args, options);
  if (error && "code" in error && error.code === "ENOENT")
    throw new InstallError(`${tool} is not in PATH: ${remedies[tool] ?? "this needs Debian or Ubuntu"}`);
  if (status !== 0) throw new InstallError(`${tool} ${args.join(" ")} failed:\n${error?.message ?? stdout + stderr}`);
  return stdout;
}
