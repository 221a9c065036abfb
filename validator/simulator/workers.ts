/** Distributes seeds over processes. Each asks for the next seed when it has finished one. */
import { fork } from "node:child_process";
import { join } from "node:path";
import type { SeedResult } from "./run-seed.ts";

/**
 * Runs the seeds that `next` returns, until it returns none, in child processes with these command-line arguments.
 * `onResult` gets each result as it arrives, in any order. Rejects when a child dies.
 */
export async function runInWorkers(
  next: () => number | undefined,
  workers: number,
  args: readonly string[],
  onResult: (verdict: SeedResult) => void,
): Promise<void> {
  const run = () =>
    new Promise<void>((resolve, reject) => {
      const child = fork(join(import.meta.dirname, "main.ts"), [...args, "--worker"]);
      let running: number | undefined;
      const dispatch = () => {
        running = next();
        if (running === undefined) child.disconnect();
        else child.send(running);
      };
      child.on("message", (message) => {
        if (message !== "ready") onResult(message as SeedResult);
        dispatch();
      });
      child.on("error", reject);
      child.on("exit", (code) => {
        if (running === undefined && code === 0) resolve();
        else reject(new Error(`a worker died (exit code ${code}) in seed ${running}`));
      });
    });
  await Promise.all(Array.from({ length: workers }, run));
}

/** Runs in the child: processes seeds until the parent disconnects. */
export function serveSeeds(run: (seed: number) => Promise<SeedResult>): void {
  process.on("message", (seed) => {
    void run(Number(seed)).then((verdict) => process.send?.({ ...verdict, logLines: [] }));
  });
  process.on("disconnect", () => process.exit(0));
  process.send?.("ready");
}
