/** Commands on swarms. Each command's code is loaded only when it runs. */

import { parseCount, parseName, parseSeconds } from "../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import type { ApplyOptions } from "./apply.ts";
import type { DeleteOptions } from "./delete.ts";
import type { LogsOptions } from "./logs.ts";
import type { PreflightOptions } from "./preflight/preflight.ts";
import type { ReportOptions } from "./report/report.ts";
import type { RolloutControlOptions } from "./rollout.ts";
import type { ScaleOptions } from "./scale.ts";
import type { StatusOptions } from "./status.ts";

/** Adds the commands that only read a swarm. */
export function addInspectionCommands({ command, onCluster, inCluster }: CommandBuilder): void {
  onCluster(command("status", "Show the state of one swarm by region and seat, or of all swarms."))
    .argument("[name]", "name of the swarm; default: all swarms of the namespace, one line each", parseName)
    .option("--watch", "show the state again whenever it changes", false)
    .action((named: string | undefined, options: ClusterCommandOptions<StatusOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./status.ts")).showStatus(cluster, named, options, output),
      ),
    );
  onCluster(command("explain", "Show what the operator will do next and why, and what blocks it."))
    .argument("<name>", "name of the swarm", parseName)
    .action((named: string, options: ClusterCommandOptions) =>
      inCluster(options, async (cluster, output) =>
        (await import("./explain-operator-plan.ts")).explainSwarm(cluster, named, output),
      ),
    );
  onCluster(command("logs", "Show the log of a validator or another pod of a swarm."))
    .argument(
      "<seat|pod>",
      "name of a seat, such as quickstart-eu-west-0, or of a pod, an export or an agent's group",
      parseName,
    )
    .option("--follow", "show new lines as they come, until the container ends", false)
    .option("--previous", "show the log of the container before the last restart", false)
    .option("--tail <lines>", "show only this many lines from the end", parseCount)
    .action((target: string, options: ClusterCommandOptions<LogsOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./logs.ts")).showLogs(cluster, target, options, output),
      ),
    );
  onCluster(command("report", "Write a support bundle of a swarm, without secrets or personal data."))
    .argument("<name>", "name of the swarm", parseName)
    .option("--file <path>", "the archive to create; default: NAME-report-TIME.tar.gz")
    .option("--tail <lines>", "how many lines to take from the end of each log; 0 for no logs", parseCount, 2_000)
    .option("--operator-namespace <name>", "namespace of the operator", parseName, "validator-swarm-system")
    .action((named: string, options: ClusterCommandOptions<ReportOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./report/report.ts")).writeReport(cluster, named, options, output),
      ),
    );
}

const preflightHelp = `
It founds nothing and changes no swarm. For each component that uses buckets it runs a pod, which writes, reads and
deletes a small object under preflight/ in each. It exits with 1 if something is missing or wrong, and otherwise with 7
if something could not be checked.`;

/** Adds the commands that change a swarm, from its creation to its deletion. */
export function addLifecycleCommands({ command, onCluster, inCluster }: CommandBuilder): void {
  onCluster(command("preflight", "List all that a swarm lacks, and try its buckets from inside the cluster."))
    .argument("[name]", "name of a swarm that exists; default: the only one of the namespace", parseName)
    .option("-f, --filename <files...>", "check the swarms of these YAML files instead, - for standard input")
    .option("--operator-namespace <name>", "where to look for the operator; default: in all namespaces", parseName)
    .option("--timeout <seconds>", "how long to wait for the pods that try the buckets", parseSeconds, 180)
    .addHelpText("after", preflightHelp)
    .action((named: string | undefined, options: ClusterCommandOptions<PreflightOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./preflight/preflight.ts")).runPreflight(cluster, named, options, output),
      ),
    );
  onCluster(command("apply", "Create or change the swarms, checkpoints, exports and agents that files describe."))
    .requiredOption("-f, --filename <files...>", "YAML files, - for standard input")
    .option("--dry-run", "let the server check the files and show what would change, without changing anything", false)
    .option("--force-conflicts", "overwrite fields that other managers have set", false)
    .action((options: ClusterCommandOptions<ApplyOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./apply.ts")).applyManifests(cluster, options, output),
      ),
    );
  onCluster(command("scale", "Change the number of seats of a swarm."))
    .argument("<name>", "name of the swarm", parseName)
    .requiredOption("--replicas <count>", "number of seats in all regions together", parseCount)
    .option("--wait", "wait until all seats vote, and show epochs and power meanwhile", false)
    .option("--timeout <seconds>", "how long to wait", parseSeconds, 600)
    .action((named: string, options: ClusterCommandOptions<ScaleOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./scale.ts")).scaleSwarm(cluster, named, options, output),
      ),
    );
  onCluster(command("replace", "Replace a seat's validator by a new one, with new keys on a new volume."))
    .argument(
      "<seat>",
      "name of the seat, such as quickstart-eu-west-0; or of the new validator that is to take it, but never does",
      parseName,
    )
    .action((seat: string, options: ClusterCommandOptions) =>
      inCluster(options, async (cluster, output) =>
        (await import("./lifecycle.ts")).requestReplacement(cluster, seat, output),
      ),
    );
  const descriptions = {
    hibernate: "Stop all pods of a swarm and keep its volumes.",
    wake: "Start a hibernating swarm again, on its volumes, and confirm today's date.",
  };
  for (const verb of ["hibernate", "wake"] as const)
    onCluster(command(verb, descriptions[verb]))
      .argument("<name>", "name of the swarm", parseName)
      .action((named: string, options: ClusterCommandOptions) =>
        inCluster(options, async (cluster, output) =>
          (await import("./lifecycle.ts")).setHibernation(cluster, named, verb, output),
        ),
      );
  onCluster(command("delete", "Delete a swarm. Its volumes are kept unless storage.retainPolicy is Delete."))
    .argument("<name>", "name of the swarm", parseName)
    .option("--delete-volumes", "confirm that the volumes are deleted too, if retainPolicy is Delete", false)
    .option("--wait", "wait until the swarm is deleted", false)
    .option("--timeout <seconds>", "how long to wait", parseSeconds, 600)
    .action((named: string, options: ClusterCommandOptions<DeleteOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./delete.ts")).deleteSwarm(cluster, named, options, output),
      ),
    );
}

/** Adds the commands of `swarm rollout`. */
export function addRolloutCommands({ command, onCluster, inCluster }: CommandBuilder): void {
  const rollouts = {
    promote: "Promote the new release: at once if promotion.auto is true, else as soon as it has proven itself.",
    pause: "Pause a rollout.",
    resume: "Continue a paused rollout.",
    rollback: "Roll back: give every seat back to the former release.",
    retry: "Roll out a release again that was rolled back.",
  };
  const outcomes = {
    promote: "the green fleet holds every seat, or the rollout was rolled back",
    pause: "the operator has paused the rollout",
    resume: "the green fleet holds every seat, or the rollout was rolled back",
    rollback: "every seat and gateway runs the former release again",
    retry: "the new release holds every seat, or was rolled back again",
  };
  for (const verb of ["promote", "pause", "resume", "rollback", "retry"] as const) {
    const order = onCluster(command(verb, rollouts[verb]));
    if (verb === "promote")
      order.option("--now", "do not wait for the time, blocks and payments of spec.rollout.shadow", false);
    order
      .argument("<name>", "name of the swarm", parseName)
      .option("--wait", `wait until ${outcomes[verb]}, and show the stages meanwhile`, false)
      .option("--timeout <seconds>", "how long to wait", parseSeconds, 3_600)
      .action((named: string, options: ClusterCommandOptions<RolloutControlOptions>) =>
        inCluster(options, async (cluster, output) =>
          (await import("./rollout.ts")).controlRollout(cluster, named, verb, options, output),
        ),
      );
  }
  onCluster(command("restart", "Restart all validators of a swarm, a few at a time, so that payments continue."))
    .argument("<name>", "name of the swarm", parseName)
    .action((named: string, options: ClusterCommandOptions) =>
      inCluster(options, async (cluster, output) =>
        (await import("./lifecycle.ts")).requestRestart(cluster, named, output),
      ),
    );
}

/** Adds `swarm chain confirm-date`. */
export function addConfirmDateCommand({ command, onCluster, inCluster }: CommandBuilder): void {
  onCluster(command("confirm-date", "Let a chain go on that has had no block for more than consensus.maxTimeGap days."))
    .argument("<name>", "name of the swarm", parseName)
    .argument("<date>", "today's date in UTC, such as 2027-03-01; the confirmation lasts a day")
    .action((named: string, date: string, options: ClusterCommandOptions) =>
      inCluster(options, async (cluster, output) =>
        (await import("./lifecycle.ts")).confirmDate(cluster, named, date, output),
      ),
    );
}
