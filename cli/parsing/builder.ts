/** Declares commands: their shared options, and the API server that they run against. */
import { type Command, Option } from "commander";
import type { AccessOptions, ClusterAccess } from "../cluster/cluster.ts";
import type { OpenAccess } from "../cluster/find.ts";
import { type ExitCode, exitMeanings } from "../output/exit.ts";
import type { Output } from "../output/output.ts";
import { nameOf, type OutputOptions, urlOf } from "./arguments.ts";

/** Options of a command on a cluster, together with its own. */
export type On<Own = object> = Own & OutputOptions & AccessOptions;

export interface BuilderOptions {
  /** Whether kubectl called the program. */
  readonly plugin: boolean;
  readonly outputOf: (options: OutputOptions) => Output;
  /** Called when a command is done. */
  readonly end: (code: ExitCode) => void;
}

export const help = `
Exit codes:
${exitMeanings.map(([code, meaning]) => `  ${code}  ${meaning}`).join("\n")}`;

export type Builder = ReturnType<typeof createBuilder>;

export function createBuilder(program: Command, { plugin, outputOf, end }: BuilderOptions) {
  /** Finds the API server first; without one the command does not run. */
  async function inCluster<O extends On>(
    options: O,
    use: (cluster: ClusterAccess, output: Output) => Promise<ExitCode>,
  ): Promise<void> {
    const output = outputOf(options);
    const { openAccess } = await import("../cluster/cluster.ts");
    const found = openAccess(options, plugin);
    if (found.kind === "none") {
      output.error(found.reason);
      return end(found.code);
    }
    end(await use(found.cluster, output));
    found.cluster.api.close();
  }

  /** Runs commands that may not need an API server: they open it themselves if their arguments leave something open. */
  async function mayAsk<O extends On>(
    options: O,
    use: (open: OpenAccess, output: Output) => Promise<ExitCode>,
  ): Promise<void> {
    const { openAccess } = await import("../cluster/cluster.ts");
    end(await use(() => openAccess(options, plugin), outputOf(options)));
  }

  /** Runs commands that need no API server. */
  const run = async (options: OutputOptions, use: (output: Output) => Promise<ExitCode>): Promise<void> =>
    end(await use(outputOf(options)));

  const command = (word: string, description: string, parent: Command = program) =>
    parent
      .command(word)
      .description(description)
      .addHelpText("after", help)
      .addOption(new Option("--output <format>", "output format").choices(["text", "json"]).default("text"))
      .addOption(new Option("--json", "short for --output json").implies({ output: "json" }));
  const onCluster = (made: Command) =>
    made
      .option("--kubeconfig <file>", `kubeconfig with the API server and credentials; default: ${whereDefault(plugin)}`)
      .option("--context <name>", "context in the kubeconfig")
      .option("-n, --namespace <name>", "namespace; default: that of the context", nameOf);
  const onSwarm = (made: Command) =>
    onCluster(made).option("--swarm <name>", "name of the swarm, if the namespace has several", nameOf);

  const onGateway = (made: Command) =>
    onSwarm(made)
      .addOption(new Option("--gateway <url>", "URL of a cluster's gateway").argParser(urlOf).conflicts("swarm"))
      .option("--cert <file>", "client certificate for the gateway, PEM")
      .option("--key <file>", "private key of the client certificate, PEM")
      .option("--ca <file>", "certificate authority of the gateway, PEM");
  return { command, onCluster, onSwarm, onGateway, inCluster, mayAsk, run };
}

const whereDefault = (plugin: boolean) =>
  plugin ? "kubectl's" : "KUBECONFIG, a swarm of this machine, ~/.kube/config";
