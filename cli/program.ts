/** The commands of `swarm` and their options. Each command's code is loaded only when it runs. */

import { Argument, Command, CommanderError } from "commander";
import { addAuditCommands } from "./audit/commands.ts";
import { addChaosCommand } from "./chaos/command.ts";
import { addConsoleCommand } from "./console/command.ts";
import {
  addDeskCommand,
  addFollowUpCommands,
  addLiquidityCommands,
  addQueueCommands,
} from "./desk/commands/commands.ts";
import { addGovernanceCommands, addKeyCommands } from "./governance/commands.ts";
import { addLinkCommands } from "./links/commands.ts";
import { addNettingCommands } from "./netting/commands.ts";
import { type ExitCode, exitCodes } from "./output/exit-codes.ts";
import { type Output, sanitizeForTerminal } from "./output/output.ts";
import type { OutputOptions } from "./parsing/arguments.ts";
import {
  type BuilderOptions,
  createCommandBuilder,
  exitCodeHelp,
  finishClusterCommands,
} from "./parsing/command-builder.ts";
import { adviseOnUnknownCommand } from "./parsing/command-tree.ts";
import {
  completeCommandLine,
  completeWord,
  completionScripts,
  filesLine,
  type Shell,
  shells,
} from "./parsing/completion.ts";
import {
  addApprovalCommands,
  addBankCommands,
  addFunderCommands,
  addHoldCommands,
  addPaymentCommands,
  addPolicyCommands,
  addWebhookCommands,
} from "./payments/commands.ts";
import {
  addAnchorCommands,
  addProofCommands,
  addVerifyArchiveCommand,
  addVerifyChainCommand,
} from "./proofs/commands.ts";
import { addSiteCommands } from "./sites/commands.ts";
import {
  addConfirmDateCommand,
  addInspectionCommands,
  addLifecycleCommands,
  addRolloutCommands,
} from "./swarms/commands.ts";

export interface Program {
  /** Runs one command line and resolves with the exit code. */
  readonly run: (args: readonly string[]) => Promise<ExitCode>;
  /** Answers kubectl, which runs a separate program for completion: the candidates, then whether to add file names. */
  readonly completeForKubectl: (words: readonly string[]) => Promise<void>;
  /** The commands, for the documentation. */
  readonly commands: Command;
}

const write = (text: string): void => void process.stdout.write(text);
const printError = (text: string): void => void process.stderr.write(`${sanitizeForTerminal(text)}\n`);

export const outputOf = ({ output }: OutputOptions): Output => ({
  json: output === "json",
  line: (text) => write(`${sanitizeForTerminal(text)}\n`),
  redraw: (text) =>
    write(process.stdout.isTTY ? `\u001b[H\u001b[J${sanitizeForTerminal(text)}\n` : `${sanitizeForTerminal(text)}\n\n`),
  error: printError,
  fail(code, reason) {
    printError(reason);
    return code;
  },
});

/** `name` is `swarm` or `kubectl swarm`. */
export function createProgram({ name = "swarm" } = {}): Program {
  const plugin = name.startsWith("kubectl");
  let code: ExitCode = exitCodes.ok;

  const program = new Command(name)
    .description("Manage swarms of validators, send payments and prove that they settled.")
    .option("-V, --version", "print the release, the commit and the protocol version")
    .enablePositionalOptions()
    .exitOverride()
    // Commander stops wrapping descriptions when a long usage, as under `governance`, leaves them under 40 columns.
    .configureHelp({ minWidthToWrap: 30 })
    .addHelpText("after", exitCodeHelp);

  addCommands(program, {
    plugin,
    outputOf,
    end(given) {
      code = given;
    },
  });
  finishClusterCommands(program);

  /**
   * Prints the candidates for the last word, one per line, with a tab before the description. Resolves with whether
   * file names are candidates too.
   */
  async function printCompletions(words: readonly string[]): Promise<boolean> {
    const found = completeCommandLine(program, words);
    if (found.kind === "files") return true;
    const last = words.at(-1) ?? "";
    const candidates =
      found.kind === "words"
        ? found.words
        : (await (await import("./parsing/complete-names.ts")).listCompletionNames(found.of, found.options, plugin))
            .filter((word) => word.startsWith(last))
            .map((word) => ({ word, description: "" }));
    for (const { word, description } of candidates)
      write(description === "" ? `${word}\n` : `${word}\t${description}\n`);
    return false;
  }

  return {
    commands: program,
    // Directives of kubectl's completion library: 0 lets the shell add files, 4 does not.
    completeForKubectl: async (words) => write((await printCompletions(words)) ? ":0\n" : ":4\n"),
    run: async (args) => {
      code = exitCodes.ok;
      // Commander's own option needs the text in advance, which would run git and load the ledger for every command.
      if (args[0] === "--version" || args[0] === "-V") {
        write(`${(await import("./version.ts")).describeVersion()}\n`);
        return exitCodes.ok;
      }
      if (args[0] === completeWord) {
        if (await printCompletions(args.slice(1))) write(`${filesLine}\n`);
        return exitCodes.ok;
      }
      try {
        await program.parseAsync(args, { from: "user" });
      } catch (error) {
        if (!(error instanceof CommanderError)) throw error;
        if (error.code === "commander.unknownCommand") printError(adviseOnUnknownCommand(program, args));
        // Help and version succeed; other errors are wrong arguments, which commander has already explained.
        return error.exitCode === 0 ? exitCodes.ok : exitCodes.usage;
      }
      return code;
    },
  };
}

/**
 * Declares the tree of commands. A first payment and the first minutes of an incident need one word, as in
 * `swarm submit` and `swarm status`. Every other command follows the noun that it is about.
 */
function addCommands(program: Command, options: BuilderOptions): void {
  const top = createCommandBuilder(program, options);
  function group(name: string, description: string, parent = program) {
    const noun = parent.command(name).description(description);
    return { noun, ...createCommandBuilder(noun, options) };
  }

  program.commandsGroup("Payments:");
  addPaymentCommands(top);
  addDeskCommand(top);
  const bank = group(
    "bank",
    "Act for a bank: pay, manage its queue, recalls and liquidity, and reach its statements, holds, policy and webhook.",
  );
  addQueueCommands(bank);
  addFollowUpCommands(bank);
  addBankCommands(bank);
  addLiquidityCommands(group("liquidity", "Move, fund and reserve money, and set a floor or a ceiling.", bank.noun));
  addApprovalCommands(group("approvals", "List, approve and reject payments that people have entered.", bank.noun));
  addHoldCommands(group("holds", "List, release and reject payments that screening has held.", bank.noun));
  addFunderCommands(group("funding", "As a funder: list, confirm and refuse what banks ask for.", bank.noun));
  addPolicyCommands(group("policy", "Show and change who acts for a bank, and its controls.", bank.noun));
  addWebhookCommands(group("webhook", "Inspect and replay a bank's webhook.", bank.noun));
  const proof = group("proof", "Fetch, verify and refresh proofs of settlement, and keep a trust anchor for them.");
  addProofCommands(proof);
  addAnchorCommands(
    group("anchor", "Keep a trust anchor: the recent validator set against which proofs are verified.", proof.noun),
  );
  addNettingCommands(group("netting", "Manage netting groups, and verify netted payments."));

  program.commandsGroup("Looking at a swarm:");
  addInspectionCommands(top);
  addConsoleCommand(top);
  const chain = group("chain", "Check whether the chain has forked, or confirm the date after a long outage.");
  addVerifyChainCommand(chain);
  addConfirmDateCommand(chain);
  const audit = group("audit", "Verify and read the validators' audit trails, the archive, and an auditor's totals.");
  addAuditCommands(audit);
  addVerifyArchiveCommand(audit);

  program.commandsGroup("Changing a swarm:");
  addLifecycleCommands(top);
  addRolloutCommands(
    group("rollout", "Promote, pause, resume, roll back or retry an upgrade, or restart all validators."),
  );
  addChaosCommand(top);

  program.commandsGroup("Running a chain with others:");
  addGovernanceCommands(group("governance", "Propose, approve and order changes of sites, banks, money and keys."));
  addKeyCommands(group("key", "Create signing keys, and print their public keys."));
  addSiteCommands(group("site", "Found a chain, join one, or restore one from a checkpoint."));
  addLinkCommands(group("link", "Add shards to a hub, move banks, and check the links (alpha)."));

  program.commandsGroup("Other:").helpCommand(true);
  program
    .command("completion")
    .description("Print a shell script that completes `swarm` commands.")
    .addArgument(new Argument("<shell>", "name of the shell").choices(shells))
    .addHelpText("after", completionHelp)
    .action((shell: Shell) => write(completionScripts[shell]));
}

const completionHelp = `
  bash  source <(swarm completion bash)
  zsh   source <(swarm completion zsh)
  fish  swarm completion fish | source

kubectl completes the plugin by itself when kubectl_complete-swarm is in the PATH.`;
