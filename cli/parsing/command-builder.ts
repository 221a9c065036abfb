/** Declares commands: their shared options, and the API server that they run against. */
import { type Command, Option } from "commander";
import type { OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import type { AccessOptions, ClusterAccess, FoundAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes, exitMeanings } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { type OutputOptions, parseName, parseUrl } from "./arguments.ts";
import { addKubectlFlags } from "./kubectl-flags.ts";

/** Options of a command on a cluster, together with its own. */
export type ClusterCommandOptions<Own = object> = Own & OutputOptions & AccessOptions;

export interface BuilderOptions {
  /** Whether kubectl called the program. */
  readonly plugin: boolean;
  readonly outputOf: (options: OutputOptions) => Output;
  /** Called when a command is done. */
  readonly end: (code: ExitCode) => void;
}

export const exitCodeHelp = `
Exit codes:
${exitMeanings.map(([code, meaning]) => `  ${code}  ${meaning}`).join("\n")}`;

export type CommandBuilder = ReturnType<typeof createCommandBuilder>;

/** Returns the functions with which a folder declares its commands as subcommands of `parent`. */
export function createCommandBuilder(parent: Command, { plugin, outputOf, end }: BuilderOptions) {
  /** Finds the API server first; without one the command does not run. */
  async function inCluster<O extends ClusterCommandOptions>(
    options: O,
    use: (cluster: ClusterAccess, output: Output) => Promise<ExitCode>,
  ): Promise<void> {
    const output = outputOf(options);
    const { openAccess } = await import("../cluster/select-api-server.ts");
    const found = openAccess(options, plugin);
    if (found.kind === "none") return end(output.fail(found.code, found.reason));
    end(await use(found.cluster, output));
    found.cluster.api.close();
  }

  /** Runs commands that may not need an API server: they connect only if their arguments are insufficient. */
  async function withLazyCluster<O extends ClusterCommandOptions>(
    options: O,
    use: (open: OpenAccess, output: Output) => Promise<ExitCode>,
  ): Promise<void> {
    const { openAccess } = await import("../cluster/select-api-server.ts");
    // One access for the whole command, so that a person logs in once.
    let found: FoundAccess | undefined;
    end(await use(() => (found ??= openAccess(options, plugin)), outputOf(options)));
    if (found?.kind === "found") found.cluster.api.close();
  }

  /** Runs commands that need no API server. */
  const run = async (options: OutputOptions, use: (output: Output) => Promise<ExitCode>): Promise<void> =>
    end(await use(outputOf(options)));

  /** Like `run`, for commands whose default is a folder of the devnet. `missing` is what the user has not named. */
  const withDevnetDefault = (options: OutputOptions, missing: string | undefined, use: Parameters<typeof run>[1]) =>
    run(options, async (output) => (await refuseDevnetDefault(missing, plugin, output)) ?? use(output));

  const command = (name: string, description: string) =>
    parent
      .command(name)
      .description(description)
      .addHelpText("after", exitCodeHelp)
      .addOption(new Option("--output <format>", "output format").choices(["text", "json"]).default("text"))
      .addOption(new Option("--json", "short for --output json").implies({ output: "json" }));
  const onCluster = (target: Command) =>
    target
      .option(
        "--kubeconfig <file>",
        `kubeconfig with the API server and credentials; default: ${describeDefaultKubeconfig(plugin)}`,
      )
      .option("--context <name>", "context in the kubeconfig")
      .option("-n, --namespace <name>", "namespace; default: that of the context", parseName);
  const onSwarm = (target: Command) =>
    onCluster(target).option("--swarm <name>", "name of the swarm, if the namespace has several", parseName);

  const onGateway = (target: Command) =>
    onSwarm(target)
      .addOption(new Option("--gateway <url>", "URL of a cluster's gateway").argParser(parseUrl).conflicts("swarm"))
      .option("--cert <file>", "client certificate for the gateway, PEM")
      .option("--key <file>", "private key of the client certificate, PEM")
      .option("--ca <file>", "certificate authority of the gateway, PEM");
  return { command, onCluster, onSwarm, onGateway, inCluster, withLazyCluster, run, withDevnetDefault, plugin };
}

/** A result about the devnet would pass for one about the cluster. */
async function refuseDevnetDefault(
  missing: string | undefined,
  plugin: boolean,
  output: Output,
): Promise<ExitCode | undefined> {
  if (missing === undefined) return undefined;
  const { isClusterSelected } = await import("../cluster/select-api-server.ts");
  if (!isClusterSelected(plugin)) return undefined;
  const selected = plugin ? "`kubectl swarm` is for a cluster" : "KUBECONFIG names a cluster";
  return output.fail(exitCodes.usage, `${selected}, so the devnet's files are not the default. Name ${missing}.`);
}

/** Completes the commands that use an API server, once all are declared. */
export function finishClusterCommands(command: Command): void {
  if (command.options.some(({ long }) => long === "--kubeconfig")) addKubectlFlags(command);
  for (const each of command.commands) finishClusterCommands(each);
}

const describeDefaultKubeconfig = (plugin: boolean) =>
  plugin ? "kubectl's" : "KUBECONFIG, the local devnet, ~/.kube/config";
