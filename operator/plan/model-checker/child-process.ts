/** Runs parts of an exploration in child processes, one per core, because each needs coverage counters of its own. */
import { spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import type { Part, PartResult } from "./explore-one-scenario.ts";

export type ChildResult = PartResult | { readonly kind: "crashed"; readonly reason: string };

/** Ends a planner that loops. Unlike wall time, this does not depend on the host's load. */
const MAX_CPU_SECONDS = 1_800;

/** Runs a part with the planner of the source tree at `root`. */
export function runChild(root: string, part: Part): Promise<ChildResult> {
  const script = join(root, "operator/plan/model-checker/main.ts");
  // Every core has a part of its own, and nearly all objects die young.
  const flags = ["--single-threaded-gc", "--min-semi-space-size=32"];
  const command = [process.execPath, ...flags, script, "--part", JSON.stringify(part)];
  const child = spawn("sh", ["-c", `ulimit -t ${MAX_CPU_SECONDS}; exec "$@"`, "sh", ...command], {
    cwd: root,
    stdio: ["ignore", "pipe", "pipe"],
  });
  let [out, err] = ["", ""];
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    out += text;
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    err = (err + text).slice(-600);
  });
  return new Promise((resolve) => {
    child.on("error", ({ message }) => resolve({ kind: "crashed", reason: message }));
    child.on("close", (code, signal) => {
      if (code === 0) resolve(JSON.parse(out) as PartResult);
      else resolve({ kind: "crashed", reason: err || `ended with ${signal ?? code}` });
    });
  });
}

/** Runs all items, as many at a time as there are cores. */
export async function runOnAllCores<Item>(items: readonly Item[], run: (item: Item) => Promise<void>): Promise<void> {
  const left = [...items];
  const worker = async () => {
    for (let item = left.shift(); item !== undefined; item = left.shift()) await run(item);
  };
  await Promise.all(Array.from({ length: availableParallelism() }, worker));
}
