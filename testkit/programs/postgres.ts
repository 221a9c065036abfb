/** Finds Debian's PostgreSQL server, and prepares a folder in which it can run. */

import { execFileSync, spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { chownSync, cpSync, globSync, mkdtempSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { install } from "./programs.ts";

/** Returns the directory of the newest server's programs below a file system root. */
export const findPrograms = (root: string): string | undefined =>
  globSync("usr/lib/postgresql/*/bin/postgres", { cwd: root })
    .map((program) => join(root, dirname(program)))
    .sort()
    .at(-1);

/** Returns the root below which the server is: "/" if the system has one. */
export const obtainPostgres = (): string => (findPrograms("/") ? "/" : install("postgresql"));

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
