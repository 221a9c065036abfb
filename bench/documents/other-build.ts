/** Measures a checkout with its own benchmark, which knows how to start that build. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Context } from "../options.ts";
import type { Series, Values } from "../turns.ts";
import { sum } from "./round.ts";

/** Returns one round of each scenario. Later builds run this one likewise, so keep these options and the JSON. */
export async function measureBuild(root: string, context: Context): Promise<Record<string, Values>> {
  const { directory, scenario, window, rate, measureMs, warmupMs, signal } = context;
  const json = join(directory, "results.json");
  const times = { runs: 1, seconds: measureMs / 1000, warmup: warmupMs / 1000 };
  const options = { figure: "documents", scenario, window, rate, directory, json, ...times };
  const args = Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${value}`));
  const node = join(root, "node_modules/.bin/node");
  const child = spawn(node, ["bench/main.ts", ...args], { cwd: root, stdio: ["ignore", "ignore", "inherit"] });
  const interrupt = () => child.kill();
  signal.addEventListener("abort", interrupt);
  const [code] = await once(child, "exit").finally(() => signal.removeEventListener("abort", interrupt));
  if (code !== 0) throw new Error(`the benchmark of ${root} ended with code ${code}`);
  const series: readonly Series[] = JSON.parse(readFileSync(json, "utf8")).series;
  return Object.fromEntries(series.map(({ scenario, rounds }) => [scenario, sumGateways(rounds[0]!)]));
}

/** Builds up to 51b50dd4 list the CPU time of each gateway. */
const sumGateways = (round: Values): Values => ({ ...round, gateways: sum([round["gateways"] ?? []].flat()) });
