/** The commands of `swarm` and their options. Each command's code is loaded only when it runs. */

import { Argument, Command, CommanderError } from "commander";
import { addAuditCommands } from "./audit/commands.ts";
import { addChaosCommand } from "./chaos/command.ts";
import { addConsoleCommand } from "./console/command.ts";
import { addGovernanceCommands } from "./governance/commands.ts";
import { addLinkCommands } from "./links/commands.ts";
import { addNettingCommands } from "./netting/commands.ts";
import { type ExitCode, exitCodes } from "./output/exit-codes.ts";
import { type Output, sanitizeForTerminal } from "./output/output.ts";
import type { OutputOptions } from "./parsing/arguments.ts";
import {
  type CommandBuilder,
  createCommandBuilder,
  exitCodeHelp,
  finishClusterCommands,
} from "./parsing/command-builder.ts";
import {
  completeCommandLine,
  completeWord,
  completionScripts,
  filesLine,
  type Shell,
  shells,
} from "./parsing/completion.ts";
import {
  addAnchorCommands,
  addArchiveCommands,
  addHoldCommands,
  addPaymentCommands,
  addProofCommands,
  addWebhookCommands,
} from "./payments/commands.ts";
import { addSiteCommands } from "./sites/commands.ts";
import { addObjectCommands, addRolloutCommands, addSwarmCommands } from "./swarms/commands.ts";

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
    .addHelpText("after", exitCodeHelp);

  const builder = createCommandBuilder(program, {
    plugin,
    outputOf,
    end(given) {
      code = given;
    },
  });
  addCommands(program, builder);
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
        // Help and version succeed; other errors are wrong arguments, which commander has already explained.
        return error.exitCode === 0 ? exitCodes.ok : exitCodes.usage;
      }
      return code;
    },
  };
}

/** Adds the commands, grouped by the role that uses them. */
function addCommands(program: Command, builder: CommandBuilder): void {
  const { command, run } = builder;
  program.commandsGroup("Operating a swarm:");
  addSwarmCommands(builder);
  addObjectCommands(builder);
  addConsoleCommand(builder);
  addChaosCommand(builder);
  program.commandsGroup("Sites and restores:");
  addSiteCommands(builder);
  program.commandsGroup("Shards:");
  addLinkCommands(program, builder);
  program.commandsGroup("Rollouts:");
  addRolloutCommands(builder);
  program.commandsGroup("Governance and keys:");
  addGovernanceCommands(builder);
  command("public-key", "Print the public key of a private key, and check that the private key can sign.")
    .argument(
      "<file>",
      "key file, or what a key file can contain: a pkcs11: URI or the ARN of a KMS key (docs/operations/hardware-keys.md)",
    )
    .action((key: string, options: OutputOptions) =>
      run(options, async (output) => (await import("./governance/public-key.ts")).showPublicKey(key, output)),
    );
  command(
    "make-keys",
    "Create trial keys for a swarm's file that names none, and print the file with them and their Secrets.",
  )
    .argument("<file>", "YAML file of a swarm, or - for standard input")
    .action((file: string, options: OutputOptions) =>
      run(options, async (output) => (await import("./governance/make-trial-keys.ts")).makeKeys(file, output)),
    );
  program.commandsGroup("Payments:");
  addPaymentCommands(builder);
  addHoldCommands(program, builder);
  addWebhookCommands(program, builder);
  addNettingCommands(program, builder);
  program.commandsGroup("Proofs and audits:");
  addProofCommands(builder);
  addAnchorCommands(program, builder);
  addArchiveCommands(program, builder);
  addAuditCommands(program, builder);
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
