/** The command line of `npm run verify`, and the files that it selects. */
import { Command, InvalidArgumentError, Option } from "commander";
import { gateCommands, gateFiles } from "./gate.ts";
import { usualLimitMinutes } from "./sources.ts";
import { checkCommand, suiteOf, suites } from "./suites.ts";

export interface VerifyOptions {
  /** Empty for all. */
  readonly suites: readonly string[];
  /** Text that a file's path must contain. Empty for all. */
  readonly file: string;
  /** Selects tests by name. Empty for all. */
  readonly pattern: string;
  readonly isGate: boolean;
  readonly isLong: boolean;
  readonly isAgain: boolean;
  readonly isDryRun: boolean;
  /** Why the selected flaky file failed. */
  readonly cause: string | undefined;
  /** Replaces the usual time that one file may take. */
  readonly limitMinutes: number | undefined;
  /** The seed for every file, if there is one. */
  readonly seed: string | undefined;
}

const epilogue = `
Suites:
${Object.entries(suites)
  .map(([name, about]) => `  ${name.padEnd(13)}${about}`)
  .join("\n")}

Example: npm run verify -- payments -t resend

Suites install the third-party programs of testkit/programs/programs.ts on first use.
SEED selects random inputs. By default it is that of a file's last failure, or else today's date; in the gate it is 1.
Results and logs are in .cache/verify.`;

interface Flags {
  readonly test?: string;
  readonly file?: string;
  readonly long?: true;
  readonly gate?: true;
  readonly again?: true;
  readonly dryRun?: true;
  readonly cause?: string;
  readonly maxMinutes?: number;
}

/** Exits with 0 after `--help`, and with 2 for wrong arguments. */
export function parseOptions(): VerifyOptions {
  const gate = new Option("--gate", "what every change must pass, afresh; stops at the first part that fails");
  const cause = new Option("--cause <text>", "record why the flaky file of --file failed, so that it can pass again");
  const command = new Command("npm run verify --")
    .description("Runs the test files that have no passing result for their present inputs, earlier failures first.")
    .argument("[suite...]")
    .option("-f, --file <text>", "only the files whose path contains this")
    .option("-t, --test <pattern>", "only the tests whose name matches; this never counts as a file's pass")
    .option("--again", "also run the files that have passed, as a release must")
    .option("--dry-run", "list the files that would run, and why")
    .option("--long", "the nightly sizes: more payments, rounds, seeds and versions")
    .addOption(gate.conflicts(["file", "test", "long"]))
    .addOption(cause.conflicts(["test", "gate", "again", "dryRun"]))
    .option("--max-minutes <n>", `end a file after this time instead of ${usualLimitMinutes} minutes`, parseMinutes)
    .addHelpText("after", epilogue)
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
    .parse();
  const flags = command.opts<Flags>();
  const known = Object.keys(suites);
  const unknown = command.args.find((name) => !known.includes(name));
  if (unknown !== undefined) command.error(`There is no suite ${unknown}. Choose from: ${known.join(", ")}.`);
  if (flags.gate && command.args.length > 0) command.error("--gate takes no suites.");
  if (flags.test && !flags.file && command.args.length === 0) command.error("--test needs a suite or --file.");
  if (flags.cause?.trim() === "") command.error("--cause needs a sentence that says what you found.");

  return {
    suites: command.args,
    file: flags.file ?? "",
    pattern: flags.test ?? "",
    isGate: flags.gate === true,
    isLong: flags.long === true,
    isAgain: flags.again === true,
    isDryRun: flags.dryRun === true,
    cause: flags.cause,
    limitMinutes: flags.maxMinutes,
    // With a fixed seed, only the change under test can fail the gate.
    seed: process.env["SEED"] || (flags.gate ? "1" : undefined),
  };
}

function parseMinutes(text: string): number {
  const minutes = Number(text);
  if (!(minutes > 0 && minutes <= 10_000)) throw new InvalidArgumentError("It must be above 0 and at most 10000.");
  return minutes;
}

/** Returns the selected test files and commands in the order in which they run, each with its suite or part. */
export function selectFiles(paths: readonly string[], options: VerifyOptions): ReadonlyMap<string, string> {
  const tests = paths.filter((path) => suiteOf(path) !== undefined);
  if (options.isGate) {
    // A listed file that is missing stays selected, so that it fails the gate.
    const slow = gateFiles.flatMap((entry) =>
      entry.endsWith("/") ? tests.filter((test) => test.startsWith(entry)) : [entry],
    );
    const commands = Object.entries(gateCommands).map(([part, command]) => [command, part] as const);
    const io = tests.filter((test) => test.endsWith(".io.test.ts"));
    return new Map([...commands, ...[...io, ...slow].map((test) => [test, "integration"] as const)]);
  }
  const order = Object.keys(suites);
  const selected = [...(options.pattern === "" ? [checkCommand] : []), ...tests]
    .map((name) => [name, suiteOf(name) ?? "unit"] as const)
    .filter(([, suite]) => options.suites.length === 0 || options.suites.includes(suite))
    .filter(([name]) => name.includes(options.file));
  return new Map(selected.toSorted(([, a], [, b]) => order.indexOf(a) - order.indexOf(b)));
}
