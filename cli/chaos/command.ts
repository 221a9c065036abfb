import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import { type ChaosOptions, withExperiments } from "./options.ts";

export function addChaosCommand({ command, onSwarm, inCluster }: CommandBuilder): void {
  const description = "Inject faults into a swarm with Chaos Mesh while making payments, and say whether it held.";
  withExperiments(onSwarm(command("chaos", description))).action(
    (experiments: readonly string[], options: ClusterCommandOptions<ChaosOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./cluster/connect.ts")).runInCluster(cluster, experiments, options, output),
      ),
  );
}
