/**
 * A process that runs one swarm, with its operator and kubelet, until its parent disconnects. The measured build
 * supplies the code that starts the swarm, so only use of it what earlier builds have too.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Context } from "../options.ts";
import { describeSwarms } from "./processes.ts";
import type { VariantName } from "./scenarios.ts";

/** The first argument, as JSON. `root` is the build's directory. */
export interface HostOptions extends Pick<Context, "directory" | "profile"> {
  readonly root: string;
  readonly variant: VariantName;
}

assert(process.send, "it needs a parent");
const { root, variant, directory, profile }: HostOptions = JSON.parse(process.argv[2]!);
const variants: typeof import("./variants.ts") = await import(join(root, "bench/documents/variants.ts"));
const clock: { pauseSampling?: () => void } = await import(join(root, "lib/testing/cpu-speed-clock.ts"));

const stop = new AbortController();
const stopped = new Promise((resolve) => stop.signal.addEventListener("abort", resolve));
if (!process.connected) stop.abort();
process.once("disconnect", () => stop.abort());
// Ctrl-C reaches the parent too, which then disconnects.
process.on("SIGINT", () => {});
{
  await using stack = new AsyncDisposableStack();
  const swarms = await variants.startVariant(variant, { directory, profile, signal: stop.signal }, stack);
  const description = await describeSwarms(swarms);
  // The kit's status streams would take CPU time from the swarm.
  await Promise.all(swarms.map(({ observer }) => observer.close()));
  // So would the clock of a `--peer` build that measures the host's speed all the time.
  clock.pauseSampling?.();
  process.send(description);
  await stopped;
}
process.exit();
