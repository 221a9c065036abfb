/** The PGlite database of `swarm sql`: a cache, with one folder for each chain name. */

import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { PGlite } from "@electric-sql/pglite";
import type { ExportedChain } from "../../exporter/chain.ts";

const lockTimeoutMs = 3_600_000;

/** PGlite does not lock its folder. SQLite's lock is the kernel's, so it ends with the process. */
function lock(file: string, onWait: () => void): Disposable {
  const holder = new DatabaseSync(file);
  try {
    holder.exec("begin exclusive");
  } catch {
    onWait();
    holder.exec(`pragma busy_timeout = ${lockTimeoutMs}; begin exclusive`);
  }
  return holder;
}

/** Replaces the database of another chain of the same name, and one whose creation was interrupted. */
export async function withLocalBooks<Result>(
  { genesis, chainId }: ExportedChain,
  { rebuild, progress }: { readonly rebuild: boolean; readonly progress: (line: string) => void },
  use: (database: PGlite) => Promise<Result>,
): Promise<Result> {
  const root = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "validator-swarm/books");
  mkdirSync(root, { recursive: true, mode: 0o700 });
  const folder = join(root, `chain-${encodeURIComponent(genesis.chainName)}`);
  using _ = lock(`${folder}.lock`, () => progress("Waiting for another swarm sql to end."));
  const marker = join(folder, chainId);
  if (rebuild || !existsSync(marker)) {
    progress(`Creating a database in ${folder}.`);
    for (const path of [marker, folder]) rmSync(path, { recursive: true, force: true });
  }
  const database = await (await import("@electric-sql/pglite")).PGlite.create(folder);
  writeFileSync(marker, "");
  return await use(database).finally(() => database.close());
}
