/** Puts the banks of a deployment under a scenario's load. */

import type { ScenarioName } from "../names.ts";
import type { Context } from "../options.ts";
import { connectBanks } from "./banks.ts";
import type { Deployment } from "./deployment.ts";
import { grpcTransport } from "./grpc-transport.ts";
import { httpTransport } from "./http-transport.ts";
import { http2Transport } from "./http2-transport.ts";
import { type Load, type Round, type RoundOptions, runRound } from "./round.ts";
import { scenarios } from "./scenarios.ts";

/** Connections of a bank. Each payment occupies one until its block, and those of four banks stay within a gateway's limit. */
const maxPoolSize = 480;

/** Returns the context's scenarios by the variant that they run on. */
export const scenariosByVariant = ({ scenario }: Context) => Map.groupBy(scenario, (name) => scenarios[name].variant);

/** `--rate` and `--window` replace the loads that saturate. */
export function loadOf({ rate, window }: Context, name: ScenarioName): Load {
  const { load } = scenarios[name];
  if (load.kind !== "closed") return load;
  return rate ? { kind: "open", rate, payments: load.payments } : { ...load, window: window ?? load.window };
}

/**
 * Connects the banks for as long as `measure` runs, which gets a function that runs a round. With `connections`, each
 * bank posts over so many of HTTP/1.1.
 */
export async function withBanks<Result>(
  { signal, window }: Context,
  deployment: Deployment,
  name: ScenarioName,
  measure: (run: (options: Omit<RoundOptions, "signal">) => Promise<Round>) => Promise<Result>,
  connections?: number,
): Promise<Result> {
  const { transport, load } = scenarios[name];
  const poolSize = Math.min(connections ?? maxPoolSize, load.kind === "closed" ? (window ?? load.window) : 1);
  const http = httpTransport(poolSize);
  const http2 = connections === undefined ? http2Transport : http;
  const connect = { http, http2, grpc: grpcTransport, instant: grpcTransport }[transport];
  const banks = connectBanks(deployment.banks, connect, transport === "instant");
  return await measure((options) => runRound(banks, deployment, { ...options, signal })).finally(banks.close);
}
