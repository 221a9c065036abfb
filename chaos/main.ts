/** `npm run chaos -- FILE…`: runs experiments on the devnet, or in a cluster that has Chaos Mesh. */
import { Command, Option } from "commander";
import { stopSignal } from "../cli/client/stop-signal.ts";
import { openCluster } from "./runner/cluster/connect.ts";
import { openDevnet } from "./runner/devnet/connect.ts";
import { validateForDevnet } from "./runner/devnet/injector.ts";
import { readExperiments } from "./runner/experiment-parser.ts";
import { retargetSpec } from "./runner/pod-selector.ts";
import { formatResultJson, formatResultLines } from "./runner/result.ts";
import { runExperiment } from "./runner/run.ts";
import type { TargetSwarm } from "./runner/target-swarm.ts";

/** Exit codes, which `--help` explains. */
const exit = { held: 0, failed: 1, usage: 2, unsteady: 3 } as const;

interface ChaosOptions {
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly namespace?: string;
  readonly swarm?: string;
  readonly output: string;
}

const command = new Command("npm run chaos --")
  .description("Runs experiments on a swarm under load, one after the other, and says whether their hypotheses held.")
  .argument("<files...>", "experiments, such as chaos/region-partition.yaml")
  .option("--kubeconfig <file>", "a cluster with Chaos Mesh; default: the devnet")
  .option("--context <name>", "context of the kubeconfig")
  .option("-n, --namespace <name>", "namespace of the swarm; default: the context's")
  .option("--swarm <name>", "target swarm; overrides the name in the files' selectors")
  .addOption(
    new Option("--output <format>", "report format; json prints one document per line")
      .choices(["text", "json"])
      .default("text"),
  )
  .addHelpText(
    "after",
    `
Without --kubeconfig the swarm that npm start runs is experimented on; when none runs, the quickstart is started for the
experiments alone. A cluster is never guessed. Payments of 0.01 EUR are made meanwhile, from the first institution.

Ctrl-C removes the injected faults and exits.

Exit codes:
  0  every hypothesis held
  1  one did not, or something was not injected; the report says which and why
  2  wrong arguments or files, or a fault that cannot be injected there: nothing was done
  3  the swarm was not in its steady state: the remaining experiments were skipped`,
  );
command.exitOverride((error) => process.exit(error.exitCode === 0 ? exit.held : exit.usage));
command.parse();
process.exit(await main(command.args, command.opts<ChaosOptions>()));

async function main(files: readonly string[], options: ChaosOptions): Promise<number> {
  const json = options.output === "json";
  const progress = (line: string) => console.error(`${new Date().toISOString().slice(11, 19)}  ${line}`);
  const refuse = (reasons: readonly string[]) => {
    for (const reason of reasons) console.error(reason);
    return exit.usage;
  };
  const read = readExperiments(files);
  if (read.kind === "invalid") return refuse(read.problems);
  const { kubeconfig, swarm } = options;
  const experiments =
    swarm === undefined
      ? read.experiments
      : read.experiments.map((each) => ({ ...each, spec: retargetSpec(swarm, each.spec) }));
  const unsupported = kubeconfig === undefined ? experiments.flatMap(validateForDevnet) : [];
  if (unsupported.length > 0) return refuse(["Not supported on the devnet:", ...unsupported]);
  const signal = stopSignal();
  const opened =
    kubeconfig === undefined
      ? await openDevnet(swarm, progress, signal)
      : await openCluster({ ...options, kubeconfig });
  if (opened.kind === "failed") {
    console.error(opened.reason);
    return exit.failed;
  }
  const { subject } = opened;
  let code: number = exit.failed;
  try {
    code = await runAll(subject);
    return code;
  } finally {
    const kept = await subject.close(code === exit.failed || code === exit.unsteady);
    if (kept !== "") console.error(kept);
  }

  async function runAll(subject: TargetSwarm): Promise<number> {
    const refusals = await Promise.all(experiments.map(subject.injector.validate));
    if (refusals.flat().length > 0) return refuse([`Not injected in ${subject.injector.name}:`, ...refusals.flat()]);
    let worst: number = exit.held;
    for (const experiment of experiments) {
      progress(`${experiment.name}: ${subject.swarm}, ${subject.injector.name}`);
      const result = await runExperiment(experiment, subject, progress, signal);
      for (const line of json ? [formatResultJson(result)] : formatResultLines(result)) console.log(line);
      if (result.kind === "not-steady") return exit.unsteady;
      if (result.kind !== "done" || !result.held) worst = exit.failed;
      if (signal.aborted) return exit.failed;
    }
    return worst;
  }
}
