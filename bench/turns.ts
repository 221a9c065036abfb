/** Measures several systems in turns, so that a drift of the machine favours none. */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { SwarmOptions } from "../testkit/swarm/swarm.ts";
import { loadAverage } from "./host-info.ts";
import { formatNumber } from "./markdown.ts";
import type { Context } from "./options.ts";

/** What one round measured, by name. */
export type Values = Readonly<Record<string, number>>;

export interface Turn {
  readonly system: string;
  /** Returns the values of each scenario. The context's directory is empty, and this turn's own. */
  readonly run: (context: Context) => Promise<Readonly<Record<string, Values>>>;
}

/** The rounds of one scenario on one system. */
export interface Series {
  readonly scenario: string;
  readonly system: string;
  readonly rounds: Values[];
}

/** Runs every turn in each run. The first failure rejects. */
export async function takeTurns(context: Context, turns: readonly Turn[]): Promise<readonly Series[]> {
  const { runs, progress } = context;
  const all = new Map<string, Series>();
  for (let run = 1; run <= runs; run++)
    for (const turn of run % 2 === 1 ? turns : turns.toReversed()) {
      const { system } = turn;
      progress(`run ${run} of ${runs}, ${system}; load average ${loadAverage().toFixed(1)}`);
      for (const [scenario, values] of Object.entries(await inOwnDirectory(context, turn.run))) {
        const key = `${scenario} ${system}`;
        if (!all.has(key)) all.set(key, { scenario, system, rounds: [] });
        all.get(key)!.rounds.push(values);
        progress(`  ${scenario}: ${describeValues(values)}`);
      }
    }
  return [...all.values()];
}

export const describeValues = (values: Values): string =>
  Object.entries(values)
    .map(([name, value]) => `${name} ${formatNumber(value)}`)
    .join("; ");

/** Gives `work` an empty directory, which is kept after a failure. */
export async function inOwnDirectory<Result>(context: Context, work: (context: Context) => Promise<Result>) {
  // Not mkdtemp, whose directories PostgreSQL's user cannot enter.
  const directory = join(context.directory, `${context.figure}-${Date.now()}`);
  mkdirSync(directory);
  const remove = () => rmSync(directory, { recursive: true, force: true });
  try {
    const result = await work({ ...context, directory });
    remove();
    return result;
  } catch (error) {
    if (context.signal.aborted) remove();
    else context.progress(`logs: ${directory}`);
    throw error;
  }
}

/** As in a cluster. The devnet's operator asks validators more often, which takes CPU time from them. */
export const reporting = { statusEveryMs: 1_000, roundEveryMs: 3_000 };

/** What of the context a swarm is started with. */
export type SwarmContext = Pick<Context, "directory" | "signal" | "profile">;

/** Returns what the test kit needs to start a turn's swarm. */
export function swarmOptions({ directory, signal, profile }: SwarmContext): SwarmOptions {
  const env = profile ? { NODE_OPTIONS: `--cpu-prof --cpu-prof-dir="${profile}"` } : {};
  return { directory: join(directory, "swarm"), signal, env, reporting };
}
