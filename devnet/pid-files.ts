/** One pid file per running process, so that the next start can kill processes orphaned by a crash. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { z } from "zod";
import { identifyProcess, isAlive, type ProcessIdentity } from "./process-identity.ts";

const identitySchema = z.strictObject({ pid: z.int().min(2), started: z.string() });
/** Returns the pid file of the process with this name. */
export const pidFilePath = (runDir: string, name: string) => join(runDir, `${name}.pid`);

export function writePidFile(runDir: string, name: string, pid: number): void {
  const identity = identifyProcess(pid);
  if (identity) writeFileSync(pidFilePath(runDir, name), JSON.stringify(identity), { mode: 0o600 });
}

export function removePidFile(runDir: string, name: string): void {
  rmSync(pidFilePath(runDir, name), { force: true });
}

/** Returns `undefined` when the file is missing or torn. */
export function readPidFile(file: string): ProcessIdentity | undefined {
  try {
    const parsed = identitySchema.safeParse(JSON.parse(readFileSync(file, "utf8")));
    return parsed.success ? parsed.data : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the pid that the file names; undefined unless that process still runs. */
export function readLivePid(file: string): number | undefined {
  const identity = readPidFile(file);
  return identity && isAlive(identity) ? identity.pid : undefined;
}

/**
 * Kills the processes of an earlier run (their lifeline should have ended them) and waits until they are gone. Returns
 * the names of those that were still alive. Throws when one does not end within five seconds.
 */
export async function killOrphans(runDir: string): Promise<readonly string[]> {
  mkdirSync(runDir, { recursive: true });
  const names = readdirSync(runDir)
    .filter((file) => file.endsWith(".pid"))
    .map((file) => file.slice(0, -".pid".length));
  const ended: string[] = [];
  for (const name of names) {
    const identity = readPidFile(pidFilePath(runDir, name));
    if (identity && isAlive(identity)) {
      process.kill(identity.pid, "SIGKILL");
      await waitForExit(identity, name);
      ended.push(name);
    }
    removePidFile(runDir, name);
  }
  return ended;
}

async function waitForExit(identity: ProcessIdentity, name: string): Promise<void> {
  // These are not our children, so their end has to be polled for.
  for (let waited = 0; isAlive(identity); waited += 10) {
    if (waited > 5_000) throw new Error(`process ${identity.pid} (${name}) of an earlier run does not end`);
    await delay(10);
  }
}
