/** Server processes and Secret folders for the harnesses of sinks. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";

/** Resolves once the program has printed `ready`, with a function that kills it. Rejects if it exits before. */
export async function startServer(program: string, args: readonly string[], ready: string, log: string) {
  const child = spawn("setpriv", ["--pdeathsig", "KILL", program, ...args], { stdio: ["ignore", "pipe", "pipe"] });
  const closed = once(child, "close");
  await new Promise<void>((resolve, reject) => {
    closed.then(() => reject(new Error(`${program} has exited: see ${log}`)), reject);
    for (const output of [child.stdout, child.stderr])
      createInterface(output).on("line", (line) => {
        appendFileSync(log, `${line}\n`);
        if (line.includes(ready)) resolve();
      });
  });
  return async () => {
    child.kill("SIGKILL");
    await closed;
  };
}

/** Returns `folder`. */
export function writeFolder(folder: string, files: Readonly<Record<string, string>>): string {
  mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}
