/** Runs experiments one after the other, after checking all of them, and reports each. */
import { regionsByRole } from "../../operator/api/spec/regions.ts";
import { messageOf } from "../../operator/kube/api-client.ts";
import { findPayer } from "../live/load/payer.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { type Experiment, readExperiments } from "./experiment/parser.ts";
import { describeMismatch, regionsOf, retarget } from "./experiment/retarget.ts";
import { readShippedExperiments } from "./experiment/shipped-experiments.ts";
import type { ChaosOptions } from "./options.ts";
import { formatResultJson, formatResultLines } from "./result.ts";
import { runExperiment } from "./run.ts";
import type { TargetSwarm } from "./target-swarm.ts";

export const printProgress = (output: Output, line: string): void =>
  output.error(`${new Date().toISOString().slice(11, 19)}  ${line}`);

/** The first that applies to any experiment is the exit code, so nothing hides a hypothesis that failed. */
const codeOfOutcome = {
  failed: exitCodes.failed,
  "not-steady": exitCodes.refused,
  "not-injected": exitCodes.usage,
  inconclusive: exitCodes.inconclusive,
  held: exitCodes.ok,
} as const;

export async function runAll(
  written: readonly Experiment[],
  subject: TargetSwarm,
  options: ChaosOptions,
  output: Output,
  signal: AbortSignal,
): Promise<ExitCode> {
  const { swarm, injector } = subject;
  const regions = new Map<string, string>([
    ...regionsByRole(subject.view.swarm.spec.regions),
    ...(options.region ?? []),
  ]);
  const target = { swarm, isNamed: options.swarm !== undefined, regions };
  const experiments = written.map((each) => retarget(each, target));
  const progress = (line: string) => printProgress(output, line);
  try {
    const refusals = await findRefusals(experiments, subject);
    if (refusals.length > 0)
      return output.fail(exitCodes.usage, [`Nothing was injected in ${injector.name}:`, ...refusals].join("\n  "));
    const codes = new Set<ExitCode>();
    for (const experiment of experiments) {
      progress(
        `${experiment.name} ${options.dryRun ? "would disturb" : "disturbs"} swarm ${swarm} in ${injector.name}`,
      );
      if (options.dryRun) continue;
      const result = await runExperiment(experiment, subject, progress, signal);
      for (const line of output.json ? [formatResultJson(result)] : formatResultLines(result)) output.line(line);
      codes.add(codeOfOutcome[result.kind === "done" ? result.verdict : result.kind]);
      if (result.kind === "not-steady") break;
      if (signal.aborted) return exitCodes.failed;
    }
    return Object.values(codeOfOutcome).find((code) => codes.has(code)) ?? exitCodes.ok;
  } catch (error) {
    return output.fail(exitCodes.failed, `The experiment has no result: ${messageOf(error)}`);
  }
}

async function findRefusals(experiments: readonly Experiment[], subject: TargetSwarm): Promise<readonly string[]> {
  const regions = subject.view.swarm.spec.regions.map(({ name }) => name);
  const found = experiments.map((experiment) => {
    const mismatch = describeMismatch(experiment, subject.swarm, regions, listWithoutRegions);
    return mismatch === "" ? subject.injector.validate(experiment) : [mismatch];
  });
  return (await Promise.all([...found, checkPayer(subject)])).flat();
}

const checkPayer = (subject: TargetSwarm): Promise<readonly string[]> =>
  findPayer(subject).then(
    () => [],
    (error: unknown) => [`No payments can be made: ${messageOf(error)}.`],
  );

function listWithoutRegions(): readonly string[] {
  const read = readExperiments([...readShippedExperiments().keys()]);
  const shipped = read.kind === "read" ? read.experiments : [];
  return shipped.filter((each) => regionsOf(each).length === 0).map(({ name }) => name);
}
