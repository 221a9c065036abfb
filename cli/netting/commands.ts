/** The commands of `swarm netting`. Each command's code is loaded only when it runs. */

import type { ValidatorOptions } from "../cluster/find-swarm-endpoints.ts";
import type { TrustOptions } from "../cluster/trusted-chain.ts";
import { parseCount, parseName, parseSeconds, parseUrl } from "../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import { onValidators, withProofToVerify, withTrust } from "../parsing/shared-options.ts";
import type { AuditOptions } from "./audit.ts";
import type { GroupOptions } from "./group-changes.ts";
import type { OrderOptions } from "./orders.ts";

export function addNettingCommands(builder: CommandBuilder): void {
  addGroupCommands(builder);
  addMemberCommands(builder);
  addAuditCommand(builder);
}

function addAuditCommand({ command, onSwarm, withLazyCluster }: CommandBuilder): void {
  withTrust(onValidators(onSwarm(command("audit", "List a cycle's payments, verified against the chain."))))
    .argument("<group>", "name of the group", parseName)
    .requiredOption("--auditor-key <file>", "the auditor's trail.key")
    .option("--cycle <number>", "the cycle; default: the newest", parseCount)
    .option("--since <number>", "also list earlier cycles, back to this one", parseCount)
    .option("--agent <url>", "address of the agent; default: the group's", parseUrl)
    .option("--archive <url>", "address of the archiver, for blocks that validators no longer keep", parseUrl)
    .action((group: string, options: ClusterCommandOptions<AuditOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./audit.ts")).auditCycles(open, group, options, output),
      ),
    );
}

function addGroupCommands({ command, run }: CommandBuilder): void {
  const change = (verb: string) =>
    command(verb, `Print the document for \`swarm governance propose\` that ${verb}s a group.`)
      .argument("<group>", "name of the group", parseName)
      .action((group: string, options: ClusterCommandOptions<GroupOptions>) =>
        run(options, async (output) =>
          (await import("./group-changes.ts")).printGroupChange(verb, group, options, output),
        ),
      );
  for (const verb of ["open", "change"])
    change(verb)
      .requiredOption("--currency <code>", "the group's currency, such as EUR")
      .option("--agent <url>", "address of the agent")
      .option("--agent-key <hex>", "public key of the agent")
      .option("--auditor-key <file>", "the auditor's trail.pub, from `swarm audit keys`")
      .option("--member <member...>", "all members in order, as BIC:PAYMENT-LIMIT:CYCLE-LIMIT or BIC:retired")
      .option("--verifying-key <file>", "with --member: verifying.key of the ceremony; default: no proven cycles")
      .option("--require-proof", "with --member: refuse cycles without a proof")
      .option("--notice <seconds>", "with --member: the notice period; default: 600", parseSeconds);
  change("close");
  command("retire", "Print the document for `swarm governance propose` that retires a member at once.")
    .argument("<group>", "name of the group", parseName)
    .argument("<bic>", "the member; its open payments end, and its prefunding returns")
    .action((group: string, member: string, options: ClusterCommandOptions<object>) =>
      run(options, async (output) =>
        (await import("./group-changes.ts")).printChange({ kind: "retire-netting-member", group, member }, output),
      ),
    );
}

function addMemberCommands({ command, onSwarm, withLazyCluster }: CommandBuilder): void {
  const orders = [
    ["prefund", "Reserve money of a bank's main account for a group.", "<amount>", "such as 250000.00"],
    [
      "notice",
      "Void a bank's unsettled payments and release prefunding, after the notice period.",
      "<amount>",
      "the most to release, or `all`",
    ],
  ] as const;
  for (const [verb, description, argument, help] of orders)
    onValidators(onSwarm(command(verb, description)))
      .argument("<group>", "name of the group", parseName)
      .argument(argument, help)
      .requiredOption("--as <bic>", "the member")
      .requiredOption("--sign <file>", "the bank's key: a key file, or what one can contain")
      .option("--timeout <seconds>", "how long the order is valid, and the command waits", parseSeconds, 60)
      .action((group: string, amount: string, options: ClusterCommandOptions<OrderOptions>) =>
        withLazyCluster(options, async (open, output) =>
          (await import("./orders.ts")).sendOrder(open, { verb, group, amount }, options, output),
        ),
      );
  onValidators(onSwarm(command("status", "Show groups with their prefunding, notices and last cycle.")))
    .argument("[group]", "name of the group; default: all", parseName)
    .action((group: string | undefined, options: ClusterCommandOptions<ValidatorOptions>) =>
      withLazyCluster(options, async (open, output) =>
        (await import("./status.ts")).showGroups(open, group ?? "", options, output),
      ),
    );
  withProofToVerify(
    withTrust(onSwarm(command("verify", "Verify a netted payment's proof offline, from a trust anchor alone."))),
  ).action((file: string, options: ClusterCommandOptions<TrustOptions>) =>
    withLazyCluster(options, async (open, output) =>
      (await import("./verify.ts")).verifyNettedFile(open, file, options, output),
    ),
  );
}
