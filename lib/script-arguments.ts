/** The command line of a development script. */
import { type ParseArgsConfig, parseArgs } from "node:util";
import { exitCodes } from "./service/exit.ts";

/** Like `parseArgs`, but prints `help` and ends the process: with 0 for `--help`, and with 2 for a wrong argument. */
export function parseScriptArguments<Config extends ParseArgsConfig>(help: string, config: Config) {
  if (process.argv.includes("--help") || process.argv.includes("-h")) {
    console.log(help);
    process.exit();
  }
  try {
    return parseArgs(config);
  } catch (error) {
    const [fault] = (error as Error).message.split(". ");
    return exitWithUsage(fault!);
  }
}

export function exitWithUsage(fault: string): never {
  console.error(`${fault}. See --help.`);
  process.exit(exitCodes.usage.code);
}
