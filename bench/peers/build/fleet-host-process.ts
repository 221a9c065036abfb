/**
 * Runs a fleet of the build in a directory until the parent disconnects. It runs with that build's Node and uses only
 * that build's code, except this file.
 */
import { join } from "node:path";
import type { BenchFleet } from "../../fleet.ts";
import type { LoadTarget } from "../../load/generator-ipc-messages.ts";

export type HostEvent =
  | {
      readonly kind: "started";
      readonly target: LoadTarget;
      readonly pids: readonly number[];
    }
  | { readonly kind: "killed"; readonly leader: string }
  | { readonly kind: "failed"; readonly reason: string };

const [root = "", directory = "", portBase] = process.argv.slice(2);
const emitEvent = (event: HostEvent): void => {
  if (process.connected) process.send?.(event);
};
const disconnected = new AbortController();
process.once("disconnect", () => disconnected.abort());
// Ctrl-C also reaches this process, which has to wait until the parent ends the measurement.
process.on("SIGINT", () => {});

try {
  const options = { directory, portBase: Number(portBase), signal: disconnected.signal };
  const { startBenchFleet }: typeof import("../../fleet.ts") = await import(join(root, "bench/fleet.ts"));
  const fleet: BenchFleet = await startBenchFleet(options);
  disconnected.signal.addEventListener("abort", () => void fleet.close());
  process.on("message", async () => emitEvent({ kind: "killed", leader: await fleet.killLeader() }));
  const { target } = fleet;
  emitEvent({ kind: "started", target, pids: fleet.pids().filter((pid) => pid !== undefined) });
} catch (error) {
  emitEvent({ kind: "failed", reason: error instanceof Error ? error.message : String(error) });
}
