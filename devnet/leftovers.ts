/** Records of running processes, one file each, so that the next start can end what a crash left behind. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { z } from "zod";
import { identifyProcess, isAlive, type ProcessIdentity } from "./process-identity.ts";

const identitySchema = z.strictObject({ pid: z.int().min(2), started: z.string() });
/** Returns the identity file of the process with this name. */
export const identityFile = (runDir: string, name: string) => join(runDir, `${name}.pid`);

export function rememberProcess(runDir: string, name: string, pid: number): void {
  const identity = identifyProcess(pid);
  if (identity) writeFileSync(identityFile(runDir, name), JSON.stringify(identity), { mode: 0o600 });
}

export function forgetProcess(runDir: string, name: string): void {
  rmSync(identityFile(runDir, name), { force: true });
}

/** Reads one identity file; `undefined` when there is none or it is torn. */
export function readIdentity(file: string): ProcessIdentity | undefined {
  try {
    const parsed = identitySchema.safeParse(JSON.parse(readFileSync(file, "utf8")));
    return parsed.success ? parsed.data : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Kills the processes of an earlier run (their lifeline should have ended them) and waits until they are gone. Returns
 * the names of those that were still alive. Throws when one does not end within five seconds.
 */
export async function endLeftovers(runDir: string): Promise<readonly string[]> {
  mkdirSync(runDir, { recursive: true });
  const names = readdirSync(runDir)
    .filter((file) => file.endsWith(".pid"))
    .map((file) => file.slice(0, -".pid".length));
  const ended: string[] = [];
  for (const name of names) {
    const identity = readIdentity(identityFile(runDir, name));
    if (identity && isAlive(identity)) {
      process.kill(identity.pid, "SIGKILL");
      await gone(identity, name);
      ended.push(name);
    }
    forgetProcess(runDir, name);
  }
  return ended;
}

async function gone(identity: ProcessIdentity, name: string): Promise<void> {
  // These are not our children, so their end has to be polled for.
  for (let waited = 0; isAlive(identity); waited += 10) {
    if (waited > 5_000) throw new Error(`process ${identity.pid} (${name}) of an earlier run does not end`);
    await delay(10);
  }
}
