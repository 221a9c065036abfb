/**
 * Reads a command line, without the program's name. Both readers throw a `UsageError` for a wrong one, and for `--help`
 * an `ExitError` with the text.
 */
import { parseArgs } from "node:util";
import type { Command } from "commander";
import { type ConfigFile, openConfigFile, type Program } from "./config.ts";
import { ExitError, exitCodes, UsageError } from "./exit.ts";
import { exitCodesHelp, helpText, usageLine } from "./help.ts";

export interface Invocation<Config> extends ConfigFile<Config> {
  /** One of the program's commands; "" if none was given. */
  readonly command: string;
}

/** Returns the reader of `[COMMAND] --config FILE`. */
export function fromConfigFile<Config>(program: Program<Config>): (args: readonly string[]) => Invocation<Config> {
  return (args) => {
    const { values, positionals } = splitArguments(args);
    if (values.help) throw new ExitError(exitCodes.stopped, helpText(program));
    const command = positionals.join(" ");
    const isKnown = program.commands ? Object.hasOwn(program.commands, command) : command === "";
    if (!isKnown || values.config === undefined) throw new UsageError(`Usage: ${usageLine(program)}. See --help.`);
    const { config, reload } = openConfigFile(program, values.config);
    return { command, config, reload };
  };
}

function splitArguments(args: readonly string[]) {
  const options = { config: { type: "string" }, help: { type: "boolean", short: "h" } } as const;
  try {
    return parseArgs({ args, options, allowPositionals: true });
  } catch (error) {
    const [fault] = (error as Error).message.split(". ");
    throw new UsageError(`${fault}. See --help.`);
  }
}

/** Returns the options of a program that has no configuration file. */
export function parseFlags<Flags extends object>(command: Command, args: readonly string[]): Flags {
  command.configureOutput({ writeOut: () => {}, writeErr: () => {} });
  command.exitOverride(({ exitCode, message }) => {
    if (exitCode === 0) throw new ExitError(exitCodes.stopped, command.helpInformation() + exitCodesHelp());
    throw new UsageError(`${message}. See --help.`);
  });
  return command.parse(args, { from: "user" }).opts<Flags>();
}
