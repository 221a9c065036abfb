/** The figure `documents`: from a bank's pacs.008 to its final pacs.002 and the delivery, with mutual TLS. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type Build, buildsOf } from "../checkout.ts";
import type { ScenarioName } from "../names.ts";
import type { Context } from "../options.ts";
import { captionOf, writeTable } from "../publish.ts";
import { originOf, reportOn } from "../report.ts";
import { inOwnDirectory, type Series, type Turn, takeTurns } from "../turns.ts";
import { type Deployment, deploy } from "./deployment.ts";
import { loadOf, scenariosByVariant, withBanks } from "./load.ts";
import { minRampMs } from "./round.ts";
import { scenarios, type VariantName } from "./scenarios.ts";
import { sweepLoad } from "./sweep.ts";
import { formatComparison, formatMedians, labels } from "./tables.ts";

const recoveryMs = 3_000;

export async function measureDocuments(context: Context): Promise<void> {
  if (context.sweep) return sweepLoad(context, context.sweep);
  const builds = buildsOf(context);
  async function measure(): Promise<Series[]> {
    const all: Series[] = [];
    for (const variant of scenariosByVariant(context).keys())
      all.push(...(await inOwnDirectory(context, (own) => measureVariant(own, variant, builds))));
    return all;
  }
  const origin = originOf(context.directory);
  const series = await reportOn(context, measure, labels);
  if (context.peer) console.log(`\n${formatComparison(series)}`);
  const caption = `${captionOf(origin)}. Medians of ${context.runs} runs, with the lowest and highest in brackets.`;
  writeTable(context, `${formatMedians(context, series)}\n\n${caption}`, origin);
}

/** Starts the variant once for each build, and measures its scenarios on them in turns. */
async function measureVariant(context: Context, variant: VariantName, builds: readonly Build[]): Promise<Series[]> {
  const { profile, progress, warmupMs } = context;
  await using stack = new AsyncDisposableStack();
  const deployments = new Map<string, Deployment>();
  for (const [at, { name, root }] of builds.entries()) {
    progress(`starting ${variant} of ${name}`);
    const directory = join(context.directory, String(at));
    mkdirSync(directory);
    const deployment = await deploy(root, variant, { ...context, directory }, stack);
    deployment.pause();
    deployments.set(name, deployment);
    if (profile)
      progress(`profiles by process id: ${deployment.pods.map(({ name, pid }) => `${name} ${pid}`).join(", ")}`);
  }
  const series: Series[] = [];
  for (const [at, name] of scenariosByVariant(context).get(variant)!.entries()) {
    // Later scenarios find most of the code compiled.
    const ownWarmupMs = at === 0 ? warmupMs : warmupMs / 4;
    const turns = [...deployments].map(([system, each]) => ({
      system,
      run: createRun(each, name, ownWarmupMs, system === context.peer ? context["peer-connections"] : undefined),
    }));
    series.push(...(await takeTurns(context, turns)));
  }
  return series;
}

/** The deployment runs only during a round. The first round's ramp is the warm-up. */
function createRun(deployment: Deployment, name: ScenarioName, warmupMs: number, connections?: number): Turn["run"] {
  let rampMs = Math.max(minRampMs, warmupMs);
  return async (context) => {
    const options = {
      load: loadOf(context, name),
      rampMs,
      measureMs: context.measureMs * (scenarios[name].stretch ?? 1),
    };
    rampMs = minRampMs;
    deployment.resume();
    // Validators that were stopped refuse payments until their next block, and would recover inside the window.
    await delay(recoveryMs, undefined, { signal: context.signal });
    return {
      [name]: await withBanks(context, deployment, name, (run) => run(options), connections).finally(deployment.pause),
    };
  };
}
