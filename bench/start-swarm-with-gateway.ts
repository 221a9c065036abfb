/** Starts the quickstart's swarm with its gateway, of this build or of an earlier one. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { BenchFleet } from "./fleet.ts";
import type { GatewayProcess, StartOptions } from "./system-under-test.ts";

/** Uses only code of the build in the directory `root`; `peers/build/fleet-host-process.ts` says why. */
export async function startWithGateway(
  root: string,
  options: StartOptions,
): Promise<BenchFleet & { readonly gateway: GatewayProcess }> {
  const { startBenchFleet }: typeof import("./fleet.ts") = await import(join(root, "bench/fleet.ts"));
  const { parseValidatorSwarm }: typeof import("../operator/api/validator-swarm.ts") = await import(
    join(root, "operator/api/validator-swarm.ts")
  );
  const parsed = parseValidatorSwarm(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));
  if (parsed.kind === "invalid") throw new Error(parsed.problems.map(({ message }) => message).join(" "));
  const bench = await startBenchFleet({ ...options, swarm: parsed.swarm });
  const { endpoints, swarm } = bench.fleet.view;
  const pid = bench.fleet.pidOf(`${swarm.metadata.name}-gateway-0`);
  if (pid === undefined) throw new Error("the gateway does not run");
  return { ...bench, gateway: { url: endpoints.gateway, pid } };
}
