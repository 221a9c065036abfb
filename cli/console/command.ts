import { parsePort } from "../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import type { ConsoleOptions } from "./serve-cluster.ts";

export function addConsoleCommand({ command, onSwarm, inCluster }: CommandBuilder): void {
  onSwarm(command("console", "Show a swarm's seats, blocks, payments and proofs in a browser, read-only."))
    .option("--port <port>", "port on 127.0.0.1; default: a free one", parsePort)
    .action((options: ClusterCommandOptions<ConsoleOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./serve-cluster.ts")).serveConsole(cluster, options, output),
      ),
    );
}
