/** Programs from this machine's apt sources, in the version that they have. */
import { spawnSync } from "node:child_process";
import { existsSync, globSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { announceInstallation, cacheDirectory, cached, runTool, type Source } from "./source.ts";

const version = "the distribution's";

/** Installs packages into the system, as root or through sudo without a password. The result is `path`. */
export function debian(path: string, ...packages: readonly string[]): Source {
  function install(): string {
    if (existsSync(path) && !lacksAny(packages)) return path;
    using _ = announceInstallation(`${packages.join(", ")} with apt-get`);
    aptGet("update");
    aptGet("install", "--yes", "--no-install-recommends", ...packages);
    return path;
  }
  return { registry: "Debian", version, install };
}

/** False on a system without dpkg, whose user has installed the program in another way. */
function lacksAny(packages: readonly string[]): boolean {
  const { error, stdout } = spawnSync("dpkg-query", ["--status", ...packages], { encoding: "utf8" });
  if (error) return false;
  // dpkg still lists packages that were removed, so their status has to be checked.
  return stdout.match(/^Status: .* installed$/gm)?.length !== packages.length;
}

/** apt-get fails while another instance runs, so concurrent suites share a lock and wait for system updates. */
function aptGet(...args: readonly string[]): void {
  mkdirSync(cacheDirectory(), { recursive: true });
  const locked = ["flock", cacheDirectory(), "apt-get", "--quiet", "--option", "DPkg::Lock::Timeout=600", ...args];
  const command = ["DEBIAN_FRONTEND=noninteractive", ...locked];
  if (process.getuid?.() === 0) runTool("env", command);
  else runTool("sudo", ["--non-interactive", "env", ...command]);
}

/**
 * Unpacks a package, and those that it needs and the system lacks, without privileges and without starting its service.
 * The result is the root of their files.
 */
export const debianUnpacked = (name: string): Source =>
  unpacked(name, [], ["install", "--download-only", "--no-install-recommends", "--yes", name]);

/** Unpacks exactly these packages of an architecture, such as `arm64`. The result is the root of their files. */
export function debianFiles(architecture: string, ...packages: readonly string[]): Source {
  const settings = [
    `APT::Architecture=${architecture}`,
    `APT::Architectures=${architecture}`,
    "Dir::State::status=/dev/null",
  ];
  return unpacked([architecture, packages], settings, ["download", ...packages]);
}

/** `download` is a command of apt-get. */
function unpacked(inputs: unknown, settings: readonly string[], download: readonly string[]): Source {
  function unpack(folder: string): void {
    const work = join(folder, "apt");
    for (const part of ["lists", "archives"]) mkdirSync(join(work, part, "partial"), { recursive: true });
    const own = [`Dir::State::Lists=${work}/lists`, `Dir::Cache=${work}`, "Debug::NoLocking=1", ...settings];
    const options = own.flatMap((option) => ["--option", option]);
    runTool("apt-get", [...options, "update"]);
    runTool("apt-get", [...options, ...download], { cwd: join(work, "archives") });
    for (const archive of globSync("archives/*.deb", { cwd: work }))
      runTool("dpkg-deb", ["--extract", join(work, archive), join(folder, "root")]);
    rmSync(work, { recursive: true });
  }
  return { registry: "Debian", version, install: (program) => join(cached(program, inputs, unpack), "root") };
}
