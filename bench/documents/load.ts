/** Puts the banks of a variant under load, round after round. */
import assert from "node:assert/strict";
import { createSecureContext } from "node:tls";
import { pauseSampling } from "../../lib/testing/cpu-speed-clock.ts";
import type { Swarm } from "../../testkit/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import type { Context } from "../options.ts";
import { type BankState, connectBanks } from "./banks.ts";
import { grpcTransport } from "./grpc-transport.ts";
import { httpTransport } from "./http-transport.ts";
import { components, type PodProcess, type Round, type RoundOptions, runRound } from "./round.ts";
import { type ScenarioName, scenarios, type VariantName } from "./scenarios.ts";
import { startVariant } from "./variants.ts";

/** Runs one round of the connected scenario. */
export type RunRound = (options: Omit<RoundOptions, "signal">) => Promise<Round>;

/** `warmupMs` is the time that this scenario needs before its first round. */
type MeasureScenario<Result> = (run: RunRound, scenario: ScenarioName, warmupMs: number) => Promise<Result>;

/** Returns the context's scenarios by the variant that they run on. */
export const scenariosByVariant = ({ scenario }: Context) => Map.groupBy(scenario, (name) => scenarios[name].variant);

/** Starts the variant, and measures its scenarios one after the other. */
export async function measureVariant<Result>(context: Context, variant: VariantName, measure: MeasureScenario<Result>) {
  const { signal, warmupMs, profile, progress } = context;
  await using stack = new AsyncDisposableStack();
  const swarms = await startVariant(variant, context, stack);
  const pods = (await Promise.all(swarms.map(processesOf))).flat();
  if (profile) progress(`profiles by process id: ${pods.map(({ name, pid }) => `${name} ${pid}`).join(", ")}`);
  const states = swarms.flatMap(banksOf);
  // The kit's status streams and its clock would take CPU time from the swarm.
  await Promise.all(swarms.map(({ observer }) => observer.close()));
  pauseSampling();

  const results: Record<string, Result> = {};
  for (const [at, name] of scenariosByVariant(context).get(variant)!.entries()) {
    progress(`  measuring ${name}`);
    const { transport } = scenarios[name];
    const banks = connectBanks(
      states,
      transport === "http" ? httpTransport(200) : grpcTransport,
      transport === "instant",
    );
    const run: RunRound = (options) => runRound(banks, pods, { ...options, signal });
    // Later scenarios find most of the code compiled.
    results[name] = await measure(run, name, at === 0 ? warmupMs : warmupMs / 4).finally(banks.close);
  }
  return results;
}

export async function processesOf(swarm: Swarm): Promise<PodProcess[]> {
  // A swarm is ready without its archiver.
  await eventually(() => assert(swarm.pods("archiver").length > 0, "there is no archiver"));
  await Promise.all(swarm.pods().map((pod) => pod.ready()));
  return components.flatMap((component) =>
    swarm.pods(component).map((pod) => ({ name: pod.name, component, pid: pod.pid()! })),
  );
}

/** Spreads the banks over the gateways. Each pays in the currency of its first account. */
export function banksOf(swarm: Swarm): BankState[] {
  const { institutions, accounts } = swarm.view.swarm.spec.genesis;
  const gateways = swarm.gateways();
  return institutions.map(({ bic }, at) => {
    const gateway = gateways[at % gateways.length]!;
    return {
      bic,
      // A site's accounts are in the terms of its chain.
      currency: accounts.find(({ institution }) => institution === bic)?.currency ?? "EUR",
      secureContext: createSecureContext(swarm.site.gateway(at).tls),
      ports: { clients: gateway.port("clients"), grpc: gateway.port("grpc") },
      cursors: { deliveries: "", reports: "" },
    };
  });
}
