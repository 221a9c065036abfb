/** Measures the scenarios in turns. Each swarm is started and warmed up once, and at most two run at a time. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { formatNumber } from "../markdown-result-table.ts";
import type { BenchOptions } from "../options.ts";
import { connectBanks } from "./banks.ts";
import { grpcTransport } from "./grpc-transport.ts";
import { httpTransport } from "./http-transport.ts";
import { archiveIntervalSeconds, type Setup } from "./manifests.ts";
import { type Round, type RoundOptions, runRound } from "./round.ts";
import { type ScenarioName, scenarios } from "./scenarios.ts";
import { type Swarm, startSwarm } from "./swarm.ts";

export interface Context extends BenchOptions {
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

export interface Build {
  readonly name: string;
  readonly root: string;
}

/** The rounds of one scenario on one build. */
export interface Series {
  readonly scenario: ScenarioName;
  readonly build: string;
  readonly window: number;
  readonly rounds: Round[];
}

/** `held`: instant payments over gRPC, with the decision of the creditor's bank. */
export type RunLoad = (transport: keyof typeof transports, options: RoundOptions) => Promise<Round>;

export const ownBuild = "this build";

const transports = { http: httpTransport, grpc: grpcTransport, held: grpcTransport };
const portsPerSwarm = 200;
const rampMs = 2_000;

/** Runs the set-up on each build while `use` runs. After a failure the swarms' logs are kept. */
export async function withSwarms<T>(
  context: Context,
  builds: readonly Build[],
  setup: Setup,
  use: (loads: readonly RunLoad[], swarms: readonly Swarm[]) => Promise<T>,
): Promise<T> {
  context.progress(`starting ${setup}: ${builds.map(({ name }) => name).join(", ")}`);
  const starts = builds.map(({ root }, at) =>
    startSwarm(root, setup, { ...context, portBase: context.portBase + at * portsPerSwarm }),
  );
  const swarms = (await Promise.allSettled(starts)).flatMap((each) => (each.status === "fulfilled" ? each.value : []));
  const loads = swarms.map((swarm) => createLoad(swarm, setup));
  let keepData = false;
  try {
    await Promise.all(starts);
    return await use(
      loads.map(({ run }) => run),
      swarms,
    );
  } catch (error) {
    keepData = !context.signal.aborted;
    if (keepData) for (const { directory } of swarms) context.progress(`logs are in ${directory}`);
    throw error;
  } finally {
    for (const { close } of loads) close();
    await Promise.all(swarms.map(({ close }) => close(keepData)));
  }
}

/** Spreads the banks over the gateways. They keep their connections until the transport changes. */
function createLoad({ banks, pods }: Swarm, setup: Setup) {
  const gateways = pods.filter(({ container }) => container === "gateway");
  const used = setup === "replicated" ? 1 : gateways.length;
  const states = banks.map((bank, at) => ({
    ...bank,
    ports: gateways[at % used]!.ports,
    cursors: { deliveries: "", reports: "" },
  }));
  const connect = (transport: keyof typeof transports) => ({
    transport,
    ...connectBanks(states, transports[transport], transport === "held"),
  });
  let connected: ReturnType<typeof connect> | undefined;
  const run: RunLoad = (transport, options) => {
    if (connected?.transport !== transport) {
      connected?.close();
      connected = connect(transport);
    }
    return runRound(connected, pods, options);
  };
  return { run, close: () => connected?.close() };
}

export function describeRound({
  rate,
  p50,
  p99,
  gateways,
  validators,
  archivers,
  generator,
  throttled,
}: Round): string {
  const n = formatNumber;
  return (
    `${n(rate)}/s, p50 ${n(p50)} ms, p99 ${n(p99)} ms; µs: gateways ${gateways.map(n).join(" + ")}, ` +
    `validators ${n(validators)}, archivers ${n(archivers)}, generator ${n(generator)}; ${throttled} throttled`
  );
}

/** The working tree is the first of `builds`. A set-up that fails is not counted; the others are kept. */
export async function measureScenarios(context: Context, builds: readonly Build[]) {
  const failures: string[] = [];
  const series: Series[] = [];
  for (const [setup, names] of Map.groupBy(context.scenarios, (name) => scenarios[name].setup)) {
    if (context.signal.aborted) break;
    const needed = names.some((name) => scenarios[name].peerWindow) ? builds : builds.slice(0, 1);
    await withSwarms(context, needed, setup, async (loads) => {
      const turns = loads.flatMap((run, at) =>
        names.flatMap((scenario): Turn[] => {
          const window = at === 0 ? (context.window ?? scenarios[scenario].window) : scenarios[scenario].peerWindow;
          return window === undefined ? [] : [{ run, scenario, build: needed[at]!.name, window, rounds: [] }];
        }),
      );
      await takeTurns(context, turns);
      series.push(...turns);
    }).catch(({ message }: Error) => failures.push(`The set-up ${setup} failed and is not counted: ${message}`));
  }
  return { series, failures };
}

type Turn = Series & { readonly run: RunLoad };

async function takeTurns(context: Context, turns: readonly Turn[]): Promise<void> {
  const { runs, warmupMs, measureMs, signal, progress } = context;
  let previous: Turn | undefined;
  for (let round = 1; round <= runs; round++)
    // The order alternates, so that a drift of the machine favours no build.
    for (const turn of round % 2 === 1 ? turns : turns.toReversed()) {
      const { run, scenario, build, window, rounds } = turn;
      const { transport } = scenarios[scenario];
      const isNewBuild = previous?.build !== build;
      // The other swarm's archivers finish their work.
      if (previous && isNewBuild) await delay(1000 * archiveIntervalSeconds - rampMs / 2);
      previous = turn;
      const warmMs = round > 1 ? 0 : isNewBuild ? warmupMs : warmupMs / 4;
      const isProfiled = round === runs && build === turns[0]?.build;
      const profile = isProfiled ? context.profile && join(context.profile, scenario) : undefined;
      const load = { window };
      const result = await run(transport, { load, rampMs: Math.max(rampMs, warmMs), measureMs, profile, signal });
      progress(`round ${round}, ${scenario}, ${build}: ${describeRound(result)}`);
      rounds.push(result);
    }
}
