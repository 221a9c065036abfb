/** The figures `singles`, `files` and `alone`: one generator loads this ledger and its peers, without gateways. */
import type { LoadResult } from "../load/generator-ipc-messages.ts";
import { type LoadGenerator, messagesFor, paymentsPerFile, startGenerator } from "../load/generator-process-control.ts";
import type { Context } from "../options.ts";
import { prepareCometBft } from "../peers/cometbft/network.ts";
import { preparePostgres } from "../peers/postgresql/cluster.ts";
import { measureAndReport } from "../report.ts";
import type { LedgerFigure, System } from "../system.ts";
import type { Values } from "../turns.ts";
import { validatorSwarm } from "./validator-swarm.ts";

const filesWindow = 128;
/** Payments per second for which messages are prepared. */
const expectedRate = 200_000;
/** Enough to fill the pipeline of a peer without a JIT. Its rate only falls as its ledger grows. */
const compiledWarmupMs = 3_000;
/** About the time of a lone payment with the pause after it. */
const alonePaymentMs = 50;

export async function measureLedgers(context: Context, figure: LedgerFigure): Promise<void> {
  const peers = context.peer?.split(",").flatMap((name) => preparePeer(name, context)) ?? [];
  const systems = [validatorSwarm, ...peers].filter(({ figures }) => figures.includes(figure));
  const turns = systems.map((system) => ({
    system: system.name,
    run: async (turn: Context) => ({ [figure]: await measureSystem(system, figure, turn) }),
  }));
  await measureAndReport(context, turns);
  for (const { name, description } of systems) console.log(`- ${name}: ${description}`);
}

/** Returns the peer's variants. Installs it first if necessary. */
function preparePeer(name: string, { progress }: Context): readonly System[] {
  if (name === "cometbft") return prepareCometBft();
  if (name === "postgresql") return preparePostgres(progress);
  throw new Error(`--peer ${name}: neither cometbft nor postgresql`);
}

async function measureSystem(system: System, figure: LedgerFigure, context: Context): Promise<Values> {
  const { window, measureMs, signal } = context;
  const warmupMs = system.isCompiled ? Math.min(context.warmupMs, compiledWarmupMs) : context.warmupMs;
  await using chain = await system.start(context);
  await using load = await startGenerator(chain.target, { signal });
  if (figure === "alone") return latencyOf(await payAlone(load, warmupMs, measureMs));

  const payments = figure === "singles" ? 1 : paymentsPerFile;
  const inFlight = window ?? (figure === "singles" ? system.singlesWindow : filesWindow);
  await load.prepare(messagesFor(expectedRate, warmupMs + measureMs, payments) + inFlight, payments);
  const result = await load.run({ kind: "closed", window: inFlight, warmupMs, measureMs });
  for (const entry of result.entries) await chain.verifyEntry?.(entry);
  return {
    "payments/s": result.paymentsPerSecond,
    ...latencyOf(result),
    "repeated submissions": result.retries,
    "generator's CPU, % of a core": 100 * result.generatorCpu,
  };
}

/** Warms up with payments back to back: the JIT needs a thousand blocks, and until then each costs 50 % more. */
async function payAlone(load: LoadGenerator, warmupMs: number, measureMs: number): Promise<LoadResult> {
  await load.prepare(0, 1);
  await load.run({ kind: "closed", window: 1, warmupMs: 0, measureMs: warmupMs });
  return load.run({ kind: "alone", count: Math.ceil(measureMs / alonePaymentMs), warmup: 5 });
}

const latencyOf = ({ total }: LoadResult): Values => ({ "p50, ms": total.p50, "p99, ms": total.p99 });
