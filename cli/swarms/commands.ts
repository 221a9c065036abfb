/** Commands on swarms. Each command's code is loaded only when it runs. */

import type { GovernOptions } from "../governance/govern.ts";
import type { SignRecoveryOptions } from "../governance/sign-recovery.ts";
import { countOf, nameOf, positive } from "../parsing/arguments.ts";
import type { Builder, On } from "../parsing/builder.ts";
import type { ApplyOptions } from "./apply.ts";
import type { DeleteOptions } from "./delete.ts";
import type { LogsOptions } from "./logs.ts";
import type { SteerOptions } from "./rollout.ts";
import type { ScaleOptions } from "./scale.ts";
import type { StatusOptions } from "./status.ts";

/** Adds the commands on a swarm's spec and status. */
export function addSwarms({ command, onCluster, inCluster }: Builder): void {
  onCluster(command("apply", "Create or change the swarms and checkpoints that files describe."))
    .requiredOption("-f, --filename <files...>", "YAML files, - for standard input")
    .option("--dry-run", "let the server check the files and show what would change, without changing anything", false)
    .option("--force-conflicts", "overwrite fields that other managers have set", false)
    .action((options: On<ApplyOptions>) =>
      inCluster(options, async (cluster, output) => (await import("./apply.ts")).apply(cluster, options, output)),
    );
  onCluster(command("status", "Show the state of one swarm by region and seat, or of all swarms."))
    .argument("[name]", "name of the swarm; default: all swarms of the namespace, one line each", nameOf)
    .option("--watch", "show the state again whenever it changes", false)
    .action((named: string | undefined, options: On<StatusOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./status.ts")).status(cluster, named, options, output),
      ),
    );
  onCluster(command("scale", "Change the number of seats of a swarm."))
    .argument("<name>", "name of the swarm", nameOf)
    .requiredOption("--replicas <count>", "number of seats in all regions together", countOf)
    .option("--wait", "wait until all seats vote, and show epochs and power meanwhile", false)
    .option("--timeout <seconds>", "how long to wait", positive, 600)
    .action((named: string, options: On<ScaleOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./scale.ts")).scale(cluster, named, options, output),
      ),
    );
  onCluster(command("replace", "Replace a seat's validator by a new one, with new keys on a new volume."))
    .argument(
      "<seat>",
      "name of the seat, such as quickstart-eu-west-0; or of the new validator that is to take it, but never does",
      nameOf,
    )
    .action((seat: string, options: On) =>
      inCluster(options, async (cluster, output) =>
        (await import("./order.ts")).orderReplacement(cluster, seat, output),
      ),
    );
  onCluster(command("restart", "Restart all validators of a swarm, a few at a time, so that payments continue."))
    .argument("<name>", "name of the swarm", nameOf)
    .action((named: string, options: On) =>
      inCluster(options, async (cluster, output) => (await import("./order.ts")).orderRestart(cluster, named, output)),
    );
  const sleeps = {
    hibernate: "Stop all pods of a swarm and keep its volumes.",
    wake: "Start a hibernating swarm again, on its volumes.",
  };
  for (const word of ["hibernate", "wake"] as const)
    onCluster(command(word, sleeps[word]))
      .argument("<name>", "name of the swarm", nameOf)
      .action((named: string, options: On) =>
        inCluster(options, async (cluster, output) =>
          (await import("./order.ts")).orderSleep(cluster, named, word, output),
        ),
      );
}

/** Adds the commands on blue-green rollouts. */
export function addRollouts({ command, onCluster, inCluster }: Builder): void {
  const rollouts = {
    promote: "Promote the green fleet as soon as it has proven itself, even if promotion.auto is false.",
    pause: "Pause a rollout.",
    resume: "Continue a paused rollout.",
    rollback: "Roll back: give every seat back to the former revision.",
  };
  const outcomes = {
    promote: "the green fleet holds every seat, or the rollout was rolled back",
    pause: "the operator has paused the rollout",
    resume: "the green fleet holds every seat, or the rollout was rolled back",
    rollback: "the former revision holds every seat again",
  };
  for (const word of ["promote", "pause", "resume", "rollback"] as const)
    onCluster(command(word, rollouts[word]))
      .argument("<name>", "name of the swarm", nameOf)
      .option("--wait", `wait until ${outcomes[word]}, and show the stages meanwhile`, false)
      .option("--timeout <seconds>", "how long to wait", positive, 3_600)
      .action((named: string, options: On<SteerOptions>) =>
        inCluster(options, async (cluster, output) =>
          (await import("./rollout.ts")).steerRollout(cluster, named, word, options, output),
        ),
      );
}

/** Adds `explain`, `logs` and `delete`. */
export function addPods({ command, onCluster, inCluster }: Builder): void {
  onCluster(command("explain", "Show what the operator will do next and why, and what blocks it."))
    .argument("<name>", "name of the swarm", nameOf)
    .action((named: string, options: On) =>
      inCluster(options, async (cluster, output) => (await import("./explain.ts")).explain(cluster, named, output)),
    );
  onCluster(command("logs", "Show the log of a validator or a gateway."))
    .argument("<seat|pod>", "name of a seat, such as quickstart-eu-west-0, or of a pod", nameOf)
    .option("--follow", "show new lines as they come, until the container ends", false)
    .option("--previous", "show the log of the container before the last restart", false)
    .option("--tail <lines>", "show only this many lines from the end", countOf)
    .action((target: string, options: On<LogsOptions>) =>
      inCluster(options, async (cluster, output) => (await import("./logs.ts")).logs(cluster, target, options, output)),
    );
  onCluster(command("delete", "Delete a swarm. Its volumes are kept unless storage.retainPolicy is Delete."))
    .argument("<name>", "name of the swarm", nameOf)
    .option("--delete-volumes", "confirm that the volumes are deleted too, if retainPolicy is Delete", false)
    .option("--wait", "wait until the swarm is deleted", false)
    .option("--timeout <seconds>", "how long to wait", positive, 600)
    .action((named: string, options: On<DeleteOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./delete.ts")).remove(cluster, named, options, output),
      ),
    );
}

/** Adds the commands that need keys of the governance set. */
export function addGovernance({ command, onCluster, inCluster }: Builder): void {
  onCluster(
    command(
      "sign-recovery",
      "Print a statement, signed by the governance keys, that allows a new swarm to continue from a checkpoint.",
    ),
  )
    .argument("<checkpoint>", "name of a verified SwarmCheckpoint", nameOf)
    .requiredOption("--for <swarm>", "name of the new swarm", nameOf)
    .requiredOption(
      "--sign <file...>",
      "governance keys: key files (docs/operations/hardware-keys.md); if the old swarm is gone, each with its position: 0:FILE",
    )
    .option("--settled-height <height>", "last height that is known to be settled; default: the checkpoint's", countOf)
    .option("--recovery <file>", "the same statement with other people's signatures, to which yours are added")
    .action((checkpoint: string, options: On<SignRecoveryOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("../governance/sign-recovery.ts")).signRecoveryOf(cluster, checkpoint, options, output),
      ),
    );
  onCluster(
    command(
      "govern",
      "Change the chain's institutions, money, limits or keys, with a transaction signed by the governance keys.",
    ),
  )
    .argument("<name>", "name of the swarm", nameOf)
    .option(
      "--sign <file...>",
      "governance keys: key files, or what a key file can contain (docs/operations/hardware-keys.md)",
    )
    .option("-f, --filename <file>", "YAML file with the change (docs/operations/governance.md), - for standard input")
    .option("--transaction <file>", "transaction that others have signed, to which your signatures, if any, are added")
    .option("--as-owner", "sign as the owner of the seat, or as the institution, that the change names", false)
    .option("--print", "print the signed transaction, for others to hand in", false)
    .option("--timeout <seconds>", "how long to wait for the chain's answer", positive, 60)
    .action((named: string, options: On<GovernOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("../governance/govern.ts")).govern(cluster, named, options, output),
      ),
    );
}
