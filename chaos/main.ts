/** `npm run chaos -- EXPERIMENT…`: runs experiments on the devnet. For a cluster it stands for `swarm chaos`. */
import { Command, Option } from "commander";
import { readExperiments } from "../cli/chaos/experiment/parser.ts";
import { type ChaosOptions, withExperiments } from "../cli/chaos/options.ts";
import { printProgress, runAll } from "../cli/chaos/run-all.ts";
import { stopSignal } from "../cli/client/stop-signal.ts";
import { isClusterSelected } from "../cli/cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../cli/output/exit-codes.ts";
import type { OutputOptions } from "../cli/parsing/arguments.ts";
import { createProgram, outputOf } from "../cli/program.ts";
import { hostSpeed } from "../lib/testing/cpu-speed.ts";
import { openDevnet } from "./devnet/connect.ts";
import { validateForDevnet } from "./devnet/injector.ts";

const command = withExperiments(new Command("npm run chaos --"))
  .description(
    "Runs experiments on the devnet under load, one after the other, and says whether their hypotheses held.",
  )
  .option("--swarm <name>", "name of the swarm, if the devnet has several")
  .addOption(
    new Option("--output <format>", "report format; json prints one document per line")
      .choices(["text", "json"])
      .default("text"),
  )
  .addHelpText(
    "after",
    `
The swarm that npm start runs is experimented on; when none runs, the quickstart is started for the experiments alone.
Ctrl-C removes the injected faults and exits. docs/operations/chaos.md explains the report and the exit codes.

For a cluster use kubectl swarm chaos. With --kubeconfig or --context, this command stands for that one.`,
  )
  .exitOverride((error) => process.exit(error.exitCode === 0 ? exitCodes.ok : exitCodes.usage));

const args = process.argv.slice(2);
const namesCluster = args.some((arg) => /^--(kubeconfig|context)(=|$)/.test(arg));
if (namesCluster) process.exitCode = await createProgram().run(["chaos", ...args]);
else process.exit(await runOnDevnet(command.parse().args, command.opts()));

async function runOnDevnet(names: readonly string[], options: ChaosOptions & OutputOptions): Promise<ExitCode> {
  const output = outputOf(options);
  const refuse = (...lines: readonly string[]) => output.fail(exitCodes.usage, lines.join("\n"));
  const read = readExperiments(names);
  if (read.kind === "invalid") return refuse(...read.problems);
  // Neither guess is harmless: one disturbs a cluster, and the other says that it held when it was never tried.
  if (isClusterSelected(false))
    return refuse(
      "KUBECONFIG names a cluster, but this command experiments on this machine. Choose one:",
      `  in the cluster:   kubectl swarm chaos ${names.join(" ")}`,
      `  on this machine:  KUBECONFIG= npm run chaos -- ${names.join(" ")}`,
    );
  const unsupported = read.experiments.flatMap(validateForDevnet);
  if (unsupported.length > 0) return refuse("Not supported on the devnet:", ...unsupported);
  // The load is scaled by it, so it is measured before a swarm starts.
  hostSpeed();
  const signal = stopSignal();
  const opened = await openDevnet(read.experiments, options.swarm, (line) => printProgress(output, line), signal);
  if (opened.kind === "failed") return output.fail(opened.code, opened.reason);
  const code = await runAll(read.experiments, opened.subject, options, output, signal);
  const kept = await opened.subject.close(code !== exitCodes.ok);
  if (kept !== "") output.error(kept);
  return code;
}
