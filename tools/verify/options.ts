/** The command line of `npm run verify`. */
import { Command } from "commander";
import { gate, type Suite, suites } from "./suites.ts";

export interface VerifyOptions {
  readonly suites: readonly Suite[];
  /** vitest's arguments that select files and scenarios; empty for whole suites. */
  readonly filters: readonly string[];
  readonly isGate: boolean;
  readonly isLong: boolean;
  /** Suites that have passed on these sources are not run again. */
  readonly resumes: boolean;
  readonly seed: string;
}

const epilogue = `
Suites, with their minutes on two fast cores:
${suites.map(({ name, minutes, about }) => `  ${name.padEnd(12)}${String(minutes).padStart(3)}  ${about}`).join("\n")}

Example: npm run verify -- payments -t resend

Suites install the third-party programs of testkit/programs.ts on first use.
SEED selects random inputs: today's date by default, 1 in the gate.
Logs are in .cache/verify.`;

/** Exits with 0 after `--help`, and with 2 for wrong arguments. */
export function parseOptions(): VerifyOptions {
  const command = new Command("npm run verify --")
    .description("Runs the named suites or, without a name, those that have not yet passed on these sources.")
    .argument("[suite...]")
    .option("-t, --test <pattern>", "only the scenarios whose name matches")
    .option("-f, --file <text>", "only the files whose path contains this")
    .option("--long", "the nightly sizes: more payments, rounds, seeds and versions")
    .option("--gate", "what every change must pass: unit, integration and 20 seeds")
    .option("--again", "also run the suites that have passed")
    .addHelpText("after", epilogue)
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
    .parse();
  const flags = command.opts<{ test?: string; file?: string; long?: true; gate?: true; again?: true }>();
  const names = command.args;
  const all = flags.gate ? gate : suites;
  const known = all.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) command.error(`There is no suite ${unknown}. Choose from: ${known.join(", ")}.`);

  const filters: string[] = [];
  if (flags.file !== undefined) filters.push(flags.file);
  if (flags.test !== undefined) filters.push(`--testNamePattern=${flags.test}`);
  if (filters.length > 0 && names.length !== 1) command.error("--test and --file need the name of one suite.");

  const today = new Date().toISOString().slice(0, 10).replaceAll("-", "");
  // With a fixed seed, only the change under test can fail the gate.
  const seed = process.env["SEED"] ?? (flags.gate ? "1" : today);
  return {
    suites: names.length === 0 ? all : all.filter(({ name }) => names.includes(name)),
    filters,
    isGate: flags.gate === true,
    isLong: flags.long === true,
    resumes: names.length === 0 && !flags.again && !flags.gate,
    seed,
  };
}
