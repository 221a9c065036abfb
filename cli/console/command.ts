import { InvalidArgumentError } from "commander";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import type { ConsoleOptions } from "./serve-cluster.ts";

function parsePort(text: string): number {
  if (!/^\d+$/.test(text) || Number(text) > 65_535) throw new InvalidArgumentError("Use a port up to 65535.");
  return Number(text);
}

export function addConsoleCommand({ command, onSwarm, inCluster }: CommandBuilder): void {
  onSwarm(command("console", "Show a swarm's seats, blocks, payments and proofs in a browser, read-only."))
    .option("--port <port>", "port on 127.0.0.1; default: a free one", parsePort)
    .action((options: ClusterCommandOptions<ConsoleOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./serve-cluster.ts")).serveConsole(cluster, options, output),
      ),
    );
}
