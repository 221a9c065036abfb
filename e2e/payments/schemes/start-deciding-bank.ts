import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

/** Resolves when `deciding-bank.ts` listens. Returns the function that kills it. */
export async function startDecidingBank(port: number): Promise<() => Promise<void>> {
  const child = spawn(process.execPath, [join(import.meta.dirname, "deciding-bank.ts"), String(port)]);
  const ended = once(child, "exit");
  await Promise.race([once(child.stdout, "data"), ended]);
  if (child.exitCode !== null) throw new Error(`the deciding bank cannot listen on port ${port}`);
  return async () => {
    child.kill("SIGKILL");
    await ended;
  };
}
