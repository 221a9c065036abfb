/** Distributes seeds over processes. Each asks for the next seed when it has finished one. */
import { fork } from "node:child_process";
import { join } from "node:path";
import type { SeedResult } from "./run-seed.ts";

const nothingObserved = {
  strategies: [],
  attacked: [],
  features: [],
  blocks: 0,
  healedIn: 0,
  digest: "",
  logLines: [],
};

/**
 * Runs the seeds that `next` returns, until it returns none, in child processes with these command-line arguments.
 * `onResult` gets each result as it arrives, in any order. A seed that ends its process fails, and a new one goes on.
 */
export async function runInWorkers(
  next: () => number | undefined,
  workers: number,
  args: readonly string[],
  onResult: (verdict: SeedResult) => void,
): Promise<void> {
  const run = (): Promise<void> =>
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
        else if (running === undefined) reject(new Error(`a worker died between seeds (exit code ${code})`));
        else {
          onResult({
            ...nothingObserved,
            kind: "failed",
            seed: running,
            reason: `its process died (exit code ${code})`,
          });
          resolve(run());
        }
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
