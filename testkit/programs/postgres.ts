/** Finds Debian's PostgreSQL server, or unpacks it into a directory without changing the system. */

import { execFileSync, spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { chownSync, cpSync, globSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

/** Returns the directory of the newest server's programs below a file system root. */
export const findPrograms = (root: string): string | undefined =>
  globSync("usr/lib/postgresql/*/bin/postgres", { cwd: root })
    .map((program) => join(root, dirname(program)))
    .sort()
    .at(-1);

/** Returns the root below which the server is: "/" if it is installed. Throws if apt cannot download it. */
export function obtainPostgres(directory: string, progress: (line: string) => void): string {
  const root = join(resolve(directory), "postgresql");
  const found = [root, "/"].find(findPrograms);
  if (found) return found;
  progress("downloading PostgreSQL from this machine's apt sources");
  const work = `${root}.unfinished`;
  rmSync(work, { recursive: true, force: true });
  for (const name of ["lists", "archives"]) mkdirSync(join(work, name, "partial"), { recursive: true });
  // With its own lists and cache, apt needs no privileges.
  const own = [`Dir::State::Lists=${work}/lists`, `Dir::Cache=${work}`, "Debug::NoLocking=1"];
  const options = own.flatMap((option) => ["--option", option]);
  run("apt-get", ...options, "update");
  run("apt-get", ...options, "install", "--download-only", "--no-install-recommends", "--yes", "postgresql");
  for (const archive of globSync("archives/*.deb", { cwd: work }))
    run("dpkg-deb", "--extract", join(work, archive), join(work, "root"));
  renameSync(join(work, "root"), root);
  rmSync(work, { recursive: true });
  return root;
}

/** PostgreSQL refuses to run as root, so under root the server runs as the user `nobody`. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;
export const canEnter = (directory: string) => spawnSync("test", ["-x", directory], { ...user }).status === 0;
export const environmentOf = (root: string) => ({
  LD_LIBRARY_PATH: globSync(`${root}/{usr/,}lib/*-linux-gnu*`).join(":"),
});

/** Creates a folder of the server's user, with a new password in the file `password`. `run` runs a program there. */
export function prepareServerFolder(installed: string, directory: string) {
  const own = mkdtempSync(join(resolve(directory), "postgresql-"));
  if (user) chownSync(own, user.uid, user.gid);
  const root = canEnter(installed) ? installed : join(own, "root");
  if (root !== installed) cpSync(installed, root, { recursive: true, verbatimSymlinks: true });
  const password = randomUUID();
  const programs = findPrograms(root);
  const asUser = { ...user, cwd: own, env: { ...environmentOf(root), PGPASSWORD: password } };
  const run = (name: string, args: string) => execFileSync(`${programs}/${name}`, args.split(" "), asUser);
  writeFileSync(join(own, "password"), password);
  return { own, password, programs, asUser, run };
}

function run(command: string, ...args: readonly string[]): void {
  const { error, status, stderr } = spawnSync(command, args, { encoding: "utf8" });
  if (error) throw new Error(`Downloading PostgreSQL needs Debian or a derivative: ${error.message}`);
  if (status !== 0) throw new Error(`${command} ${args.join(" ")} failed:\n${stderr}`);
}
