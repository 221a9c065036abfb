/** Commands that sign and submit governance transactions. Each command's code is loaded only when it runs. */
import { Option } from "commander";
import { exitCodes } from "../output/exit-codes.ts";
import {
  type OutputOptions,
  parseCount,
  parseDay,
  parseName,
  parseSeconds,
  parseTimeOfDay,
  parseTimeZone,
} from "../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import type { ApproveKeysOptions } from "./approve-keys.ts";
import type { CalendarOptions } from "./calendar.ts";
import { knownCalendars } from "./known-calendars.ts";
import type { OrderOptions } from "./orders.ts";
import type { ApproveOptions, ProposeOptions } from "./proposals.ts";
import type { WithdrawOptions } from "./withdraw-approval.ts";

export const keysHelp =
  "governance keys: key files, or what a key file can contain (docs/operations/hardware-keys.md); without any, the proposal is only shown";
const changeHelp = "YAML file with the change (docs/operations/governance.md), - for standard input";
/** `what`: the start of its help. */
export const exportOption = (what = "print the proposal") =>
  new Option("--export", `${what} as a file for \`swarm governance approve -f\`, which works offline`)
    .default(false)
    .conflicts("sign");
const proposalUsage = "Name either a swarm and a proposal's ID, or an exported proposal with -f.";
const timeout = () =>
  new Option("--timeout <seconds>", "how long to wait for the chain's answer").argParser(parseSeconds).default(60);

/** Adds the commands of `swarm governance`. */
export function addGovernanceCommands(builder: CommandBuilder): void {
  addProposalCommands(builder);
  addWithdrawCommand(builder);
  addOrderCommands(builder);
  addApproveKeysCommand(builder);
  addCalendarCommand(builder);
}

/** Adds the commands of `swarm key`. */
export function addKeyCommands({ command, run }: CommandBuilder): void {
  command("generate", "Create a key file with an Ed25519 and a post-quantum ML-DSA-65 key, and print its public key.")
    .argument("<file>", "key file to create; an existing one is never replaced")
    .option("--device <uri>", "use this Ed25519 key: a pkcs11: URI or the ARN of a KMS key")
    .action((file: string, options: ClusterCommandOptions<{ device?: string }>) =>
      run(options, async (output) => (await import("./keygen.ts")).generateKey(file, options.device, output)),
    );
  command(
    "fill",
    "Create the keys that a new swarm's manifest lacks, and write their public keys and governors' proofs into it.",
  )
    .argument("<manifest>", "YAML file with one ValidatorSwarm; key files go beside it, and none is ever replaced")
    .action((file: string, options: OutputOptions) =>
      run(options, async (output) => (await import("./fill-keys.ts")).fillKeys(file, output)),
    );
  command("prove", "Print the proof that a key can sign, without which it cannot become a governor's.")
    .argument("<file>", "key file, or what a key file can contain: a pkcs11: URI or the ARN of a KMS key")
    .requiredOption("--chain <id>", "the chain's id (`status.chainId`) or, if it is not founded yet, its name")
    .action((key: string, options: ClusterCommandOptions<{ chain: string }>) =>
      run(options, async (output) => (await import("./prove-key.ts")).showKeyProof(key, options.chain, output)),
    );
  command("public", "Print the public key of a private key, and check that the private key can sign.")
    .argument(
      "<file>",
      "key file, or what a key file can contain: a pkcs11: URI or the ARN of a KMS key (docs/operations/hardware-keys.md)",
    )
    .action((key: string, options: OutputOptions) =>
      run(options, async (output) => (await import("./public-key.ts")).showPublicKey(key, output)),
    );
}

function addCalendarCommand({ command, run }: CommandBuilder): void {
  command("calendar", "Print the rule of a currency's business days, as a change for `swarm governance propose`.")
    .argument("<currency>", "ISO 4217 code, such as EUR")
    .addOption(
      new Option("--days <calendar>", "opening days").choices(Object.keys(knownCalendars)).makeOptionMandatory(),
    )
    .option("--closes <time>", "local time at which a day closes; default: the calendar's, or midnight", parseTimeOfDay)
    .option(
      "--cut-off <time>",
      "local time from which customer payments are late; default: the calendar's, unless --closes is given",
      parseTimeOfDay,
    )
    .option("--time-zone <name>", "IANA time zone; default: the calendar's, or UTC", parseTimeZone)
    .option("--holiday <dates...>", "further closing days", (text, before: number[] = []) => [
      ...before,
      parseDay(text),
    ])
    .action((currency: string, options: ClusterCommandOptions<CalendarOptions>) =>
      run(options, async (output) => (await import("./calendar.ts")).showCalendar(currency, options, output)),
    );
}

function addProposalCommands({ command, onCluster, inCluster, run }: CommandBuilder): void {
  onCluster(command("propose", "Propose a change of the chain's sites, institutions, money or keys, and approve it."))
    .argument("<name>", "name of the swarm", parseName)
    .argument("[change...]", "`admit CARD`, `expel SITE` or `cancel ID`; any other change is given with -f")
    .option("-f, --filename <file>", changeHelp)
    .option("--sign <file...>", keysHelp)
    .option("--proof <file...>", "with set-governance or change-site: what new governors made with `swarm key prove`")
    .option("--account <account...>", "with admit: accounts to open, as BIC:CURRENCY or BIC:CURRENCY:BALANCE")
    .option("--threshold <count>", "with admit or expel: approvals that later proposals need", parseCount)
    .option(
      "--expires-in <hours>",
      "how long it stays open; default: 167, or 1 if your keys reach the threshold",
      parseCount,
    )
    .addOption(exportOption())
    .addOption(timeout())
    .action((name: string, words: string[], options: ClusterCommandOptions<ProposeOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./proposals.ts")).propose(cluster, name, words, options, output),
      ),
    );
  onCluster(command("proposals", "Show the open proposals, with voting power before and after each."))
    .argument("<name>", "name of the swarm", parseName)
    .argument("[id]", "one proposal, to show with all its fields")
    .addOption(exportOption())
    .action((name: string, id: string | undefined, options: ClusterCommandOptions<{ export: boolean }>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./proposals.ts")).showProposals(cluster, name, id, options, output),
      ),
    );
  onCluster(command("approve", "Approve a proposal. The chain executes it once it has enough approvals."))
    .argument("[name]", "name of the swarm", parseName)
    .argument("[id]", "ID of the proposal, at least 40 characters")
    .option(
      "-f, --filename <file>",
      "exported proposal: sign it offline, and print the approval for `swarm governance relay`",
    )
    .option("--sign <file...>", keysHelp)
    .addOption(timeout())
    .action(
      async (
        name: string | undefined,
        id: string | undefined,
        options: ClusterCommandOptions<ApproveOptions & { filename?: string }>,
      ) => {
        const { approve, approveOffline } = await import("./proposals.ts");
        const { filename } = options;
        if (name && id && !filename)
          return inCluster(options, (cluster, output) => approve(cluster, name, id, options, output));
        return run(options, async (output) =>
          filename && !name ? approveOffline(filename, options, output) : output.fail(exitCodes.usage, proposalUsage),
        );
      },
    );
}

function addWithdrawCommand({ command, onCluster, inCluster, run }: CommandBuilder): void {
  onCluster(command("withdraw-approval", "Take back your approval of a proposal, for good."))
    .argument("[name]", "name of the swarm", parseName)
    .argument("[id]", "ID of the proposal, at least 40 characters")
    .option(
      "-f, --filename <file>",
      "exported proposal: sign offline, and print the withdrawal for `swarm governance relay`",
    )
    .requiredOption("--sign <file>", "the governance key that approved: a key file, or what one can contain")
    .addOption(timeout())
    .action(
      async (
        name: string | undefined,
        id: string | undefined,
        options: ClusterCommandOptions<WithdrawOptions & { filename?: string }>,
      ) => {
        const { withdrawApproval, withdrawOffline } = await import("./withdraw-approval.ts");
        const { filename } = options;
        if (name && id && !filename)
          return inCluster(options, (cluster, output) => withdrawApproval(cluster, name, id, options, output));
        return run(options, async (output) =>
          filename && !name ? withdrawOffline(filename, options, output) : output.fail(exitCodes.usage, proposalUsage),
        );
      },
    );
}

function addOrderCommands({ command, onCluster, inCluster }: CommandBuilder): void {
  onCluster(command("order", "Make a change that an institution, or a site's owner, decides alone."))
    .argument("<name>", "name of the swarm", parseName)
    .requiredOption("-f, --filename <file>", changeHelp)
    .requiredOption("--sign <file>", "the institution's or the owner's key: a key file, or what one can contain")
    .option("--site <name>", "the owner's site; default: the one that the change names, or else the swarm's", parseName)
    .option("--print", "print the signed transaction, for `swarm governance relay`", false)
    .addOption(timeout())
    .action((name: string, options: ClusterCommandOptions<OrderOptions>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./orders.ts")).order(cluster, name, options, output),
      ),
    );
  onCluster(command("relay", "Submit an approval or an order that was signed elsewhere."))
    .argument("<name>", "name of the swarm", parseName)
    .argument("<file>", "the signed transaction, - for standard input")
    .addOption(timeout())
    .action((name: string, file: string, options: ClusterCommandOptions<{ timeout: number }>) =>
      inCluster(options, async (cluster, output) =>
        (await import("./orders.ts")).relay(cluster, name, file, options.timeout, output),
      ),
    );
}

function addApproveKeysCommand({ command, onCluster, inCluster, run }: CommandBuilder): void {
  onCluster(command("approve-keys", "Approve the swarm's new validator keys, as its owner."))
    .argument("[name]", "name of the swarm", parseName)
    .option(
      "--sign <file>",
      "the owner's key: a key file, or what one can contain; without it, the keys are only shown",
    )
    .addOption(new Option("--export", "print the keys as a file for -f").default(false).conflicts(["sign", "filename"]))
    .option(
      "-f, --filename <file>",
      "exported keys: sign them offline, and print the approval for `swarm governance relay`",
    )
    .addOption(timeout())
    .action(async (name: string | undefined, options: ClusterCommandOptions<ApproveKeysOptions>) => {
      const { approveKeys, approveKeysOffline } = await import("./approve-keys.ts");
      const { filename } = options;
      if (name && !filename)
        return inCluster(options, (cluster, output) => approveKeys(cluster, name, options, output));
      return run(options, async (output) =>
        filename && !name
          ? approveKeysOffline(filename, options, output)
          : output.fail(exitCodes.usage, "Name either a swarm, or exported keys with -f."),
      );
    });
}
