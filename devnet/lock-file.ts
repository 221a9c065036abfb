/** A lock that allows one operator per swarm directory. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { readPidFile } from "./pid-files.ts";
import { identifyProcess, isAlive } from "./process-identity.ts";

export type LockResult =
  | { readonly kind: "locked"; readonly release: () => void }
  /** Another living process has the lock. */
  | { readonly kind: "held"; readonly pid: number };

/** Takes the lock file, even from a dead holder. The file identifies the holder by pid and start time. */
export function acquireLock(file: string): LockResult {
  const self = identifyProcess(process.pid);
  if (self === undefined) throw new Error("this process has no identity");
  mkdirSync(dirname(file), { recursive: true });
  for (let attempt = 0; attempt < 8; attempt++) {
    try {
      writeFileSync(file, JSON.stringify(self), { flag: "wx", mode: 0o600 });
      return { kind: "locked", release: () => rmSync(file, { force: true }) };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    }
    const holder = readPidFile(file);
    if (holder && isAlive(holder)) return { kind: "held", pid: holder.pid };
    // Renaming is atomic: if two processes find the same dead holder, only one can move the file.
    const stale = `${file}.${process.pid}.stale`;
    try {
      renameSync(file, stale);
      rmSync(stale, { force: true });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
  }
  throw new Error(`${file} could not be locked: too much contention`);
}
