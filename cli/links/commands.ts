/** The commands of `swarm link`. Each command's code is loaded only when it runs. */
import { exportOption, keysHelp } from "../governance/commands.ts";
import { parseName, parseSeconds } from "../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import type { AddOptions, WaivingOptions } from "./add-and-renew.ts";
import type { MoveOptions } from "./move.ts";

const waiver = "let a restored hub go on without hearing from a shard that is gone for good";

export function addLinkCommands({ command, onCluster, inCluster }: CommandBuilder): void {
  const onHub = (verb: string, description: string) =>
    onCluster(command(verb, description)).argument("<hub>", "name of the hub's swarm", parseName);
  const governed = (verb: string, description: string) =>
    onHub(verb, `${description} Running it again continues.`)
      .option("--sign <file...>", keysHelp)
      .addOption(exportOption("go on until a proposal is needed, then stop with exit code 5 and print it"))
      .option("--timeout <seconds>", "how long to wait in all, also for other governors", parseSeconds, 1_800);

  governed("add", "Create a shard, open its link, and wait for packets both ways.")
    .argument("<name>", "name of the shard", parseName)
    .option("-f, --file <file>", "manifest of its swarm; default: the hub's spec without banks and gateways")
    .action((hub: string, name: string, options: ClusterCommandOptions<AddOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./add-and-renew.ts")).addShard(cluster, hub, name, options, output),
      ),
    );
  governed("renew", "Link chains again after a restore, or after their trust has expired.")
    .argument("[name]", "name of the shard; default: all that are not retired", parseName)
    .option("--assume-nothing-lost", `${waiver}; needs the shard's name`)
    .action((hub: string, name: string | undefined, options: ClusterCommandOptions<WaivingOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./add-and-renew.ts")).renewLinks(cluster, hub, name, options, output),
      ),
    );
  governed(
    "move",
    "Move banks to another home. They cannot pay until hub and old home have verified a checkpoint, and governors have approved again.",
  )
    .argument("<bic...>", "the banks")
    .requiredOption("--to <name>", "the new home: a shard, or `hub`", parseName)
    .option("--reject-waiting", "move although payments are queued, scheduled or under review; they end as bank-moved")
    .action((hub: string, bics: string[], options: ClusterCommandOptions<MoveOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./move.ts")).moveBanks(cluster, hub, bics, options, output),
      ),
    );
  governed("retire", "End the link to a shard that has no banks and no money any more, even if its swarm is gone.")
    .argument("<name>", "name of the shard", parseName)
    .option("--assume-nothing-lost", waiver)
    .action((hub: string, name: string, options: ClusterCommandOptions<WaivingOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./retire.ts")).retireShard(cluster, hub, name, options, output),
      ),
    );
  onHub(
    "status",
    "Show each link's state, ages and banks. Fails unless all are current, and no bank is moving or stopped by a shard.",
  ).action((hub: string, options: ClusterCommandOptions) =>
    inCluster(options, async (cluster, output) => (await import("./reports.ts")).showLinks(cluster, hub, output)),
  );
  onHub(
    "audit",
    "List what restores lost, debts, and what is in transit, withheld or owed. Fails unless all is square.",
  ).action((hub: string, options: ClusterCommandOptions) =>
    inCluster(options, async (cluster, output) => (await import("./reports.ts")).auditLinks(cluster, hub, output)),
  );
}
