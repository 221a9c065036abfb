/** Commands that found, join and restore a chain. Each command's code is loaded only when it runs. */
import { parseCount, parseName, parseSeconds } from "../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import type { CardOptions } from "./card.ts";
import type { FoundOptions } from "./found.ts";
import type { JoinOptions } from "./join.ts";

const keyHelp = "key files, or what a key file can contain (docs/operations/hardware-keys.md)";
const timeout = ["--timeout <seconds>", "how long to wait for the operator", parseSeconds, 600] as const;
const yes = ["--yes", "do not ask for confirmation", false] as const;

/** Adds the commands of `swarm site`. */
export function addSiteCommands({ command, onCluster, inCluster, run, plugin }: CommandBuilder): void {
  onCluster(command("card", "Print a site's signed card, with which it founds or joins a chain."))
    .argument("[name]", "name of a swarm that is applied already", parseName)
    .option("-f, --filename <file>", "the site's manifest, which is applied first")
    .requiredOption("--sign <file>", "key of spec.site.owner: a key file, or what a key file can contain")
    .option(...timeout)
    .action((named: string | undefined, options: ClusterCommandOptions<CardOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./card.ts")).printCard(cluster, named, options, output),
      ),
    );
  onCluster(
    command(
      "found",
      "Print the genesis of these terms and cards, offline. With --context A,B,C and --sign, also apply a manifest to each of these clusters, and join them all.",
    ),
  )
    .argument(
      "<terms>",
      "YAML file with the terms (docs/operations/sites.md); to restore a single cluster, its new manifest",
    )
    .argument(
      "[files...]",
      "the sites' cards; with --sign, their manifests in the order of the contexts, by default CONTEXT.yaml beside the terms",
    )
    .option("--sign <file...>", `the sites' owners, and for --from the governance keys: ${keyHelp}`)
    .option(
      "--from <checkpoint>",
      "continue from a .json file with a swarm's status.restorePoint or a line of `checkpoint list`, or from a verified SwarmCheckpoint; default for a single cluster: the last block of its archive",
    )
    .option(
      "--settled-height <height>",
      "last height that is known to be settled; default: the archive's last, or else the checkpoint's",
      parseCount,
    )
    .option(
      "--corrections <file>",
      "for a restore: YAML list of the revocations, suspensions and limits decided after the restored height, which are lost otherwise",
    )
    .option(
      "--shards <names>",
      "for --from: the hub's shards, such as p1,p2, which it then waits for; a single cluster's restore also finds those that have a swarm",
    )
    .option(...yes)
    .option(...timeout)
    .action((terms: string, files: string[], options: ClusterCommandOptions<FoundOptions>) =>
      run(options, async (output) =>
        (await import("./found.ts")).foundChain(terms, files, { ...options, plugin }, output),
      ),
    );
  onCluster(command("join", "Show who holds power, who governs and what money there is, then join that chain."))
    .argument("<name>", "name of the swarm", parseName)
    .argument("<file>", "genesis from swarm site found, or invitation from swarm site invite")
    .option("--recovery <file...>", "for a restore: statements from swarm site sign-recovery")
    .option(...yes)
    .option(...timeout)
    .action((named: string, file: string, options: ClusterCommandOptions<JoinOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./join.ts")).joinFromFile(cluster, named, file, options, output),
      ),
    );
  onCluster(command("invite", "Print the file with which another site joins this swarm's chain. It holds no secret."))
    .argument("<name>", "name of the swarm", parseName)
    .action((named: string, options: ClusterCommandOptions) =>
      inCluster(options, async (cluster, output) =>
        (await import("./join.ts")).printInvitation(cluster, named, output),
      ),
    );
  command("sign-recovery", "Print a signed statement that allows one genesis to continue a chain from its checkpoint.")
    .argument("<file>", "a restore's genesis from swarm site found")
    .requiredOption(
      "--sign <file...>",
      `governance keys at the restored height, and those that a correction names: ${keyHelp}`,
    )
    .action((file: string, options: ClusterCommandOptions<{ sign: string[] }>) =>
      run(options, async (output) => (await import("./recovery.ts")).printRecovery(file, options.sign, output)),
    );
}
