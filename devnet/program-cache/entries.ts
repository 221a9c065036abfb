/**
 * A cache of directories that many processes share without a lock. An entry is built as a draft and appears by one
 * rename, so it is complete or absent, whenever its builder dies. Its users leave their pids in it.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { identifyProcess } from "../process-identity.ts";
import { systemErrorMessage } from "../system-errors.ts";

/** Entries that stay although no running process uses them, for a return to another branch. */
export const maxUnusedEntries = 2;
const draftPattern = /^draft-(\d+)-/;

/**
 * Returns the directory of the entry `key`, which stays as long as this process runs. If it is absent, `fill` writes its
 * files into an empty directory first. Rejects with the system's error or that of `fill`. An existing entry needs no
 * writable disk.
 */
export async function openEntry(cache: string, key: string, fill: (draft: string) => Promise<void>): Promise<string> {
  const entry = join(cache, key);
  // Before building, because it may free the space for that.
  ifPossible(() => sweep(cache, key));
  ifPossible(() => addUser(entry));
  if (existsSync(entry)) return entry;

  const draft = createDraft(cache);
  try {
    mkdirSync(usersOf(draft));
    addUser(draft);
    await fill(draft);
    renameSync(draft, entry);
  } catch (error) {
    rmSync(draft, { recursive: true, force: true });
    // Another process may have built the same meanwhile.
    if (!existsSync(entry)) throw error;
    ifPossible(() => addUser(entry));
  }
  return entry;
}

function createDraft(cache: string): string {
  mkdirSync(cache, { recursive: true });
  return mkdtempSync(join(cache, `draft-${process.pid}-`));
}

const usersOf = (entry: string) => join(entry, "users");
const addUser = (entry: string) => writeFileSync(join(usersOf(entry), String(process.pid)), "");
const isRunning = (pid: string) => identifyProcess(Number(pid)) !== undefined;

/** Removes the drafts of processes that have ended, and the unused entries beyond the most recently used ones. */
function sweep(cache: string, wanted: string): void {
  const unused: { readonly path: string; readonly usedAt: number }[] = [];
  for (const name of readdirSync(cache))
    ifPossible(() => {
      const path = join(cache, name);
      const builder = draftPattern.exec(name)?.[1];
      if (builder !== undefined) {
        if (!isRunning(builder)) rmSync(path, { recursive: true, force: true });
        return;
      }
      const { isUsed, usedAt } = sweepUsers(path);
      if (!isUsed && name !== wanted) unused.push({ path, usedAt });
    });
  unused.sort((a, b) => b.usedAt - a.usedAt);
  for (const { path } of unused.slice(maxUnusedEntries)) ifPossible(() => removeEntry(cache, path));
}

/** Forgets users that have ended, except the last one, whose file says when the entry was opened. */
function sweepUsers(entry: string): { readonly isUsed: boolean; readonly usedAt: number } {
  const folder = usersOf(entry);
  const users = (existsSync(folder) ? readdirSync(folder) : [])
    .map((pid) => ({ pid, runs: isRunning(pid), since: statSync(join(folder, pid)).mtimeMs }))
    .sort((a, b) => b.since - a.since);
  for (const { pid, runs } of users.slice(1)) if (!runs) rmSync(join(folder, pid), { force: true });
  return { isUsed: users.some(({ runs }) => runs), usedAt: users[0]?.since ?? 0 };
}

/** Renames first, so that nobody finds half an entry. The draft's name is not created, which a full disk would refuse. */
function removeEntry(cache: string, entry: string): void {
  const draft = join(cache, `draft-${process.pid}-removed`);
  renameSync(entry, draft);
  rmSync(draft, { recursive: true });
}

/** Housekeeping fails on a read-only disk, and when another process does the same. */
function ifPossible(work: () => void): void {
  try {
    work();
  } catch (error) {
    if (systemErrorMessage(error) === undefined) throw error;
  }
}
