/** Reads a program's configuration file. An error names the field, and never quotes the file: it may hold secrets. */
import { readFileSync } from "node:fs";
import type { Logger } from "pino";
import type { z } from "zod";
import { type Exit, UsageError } from "./exit.ts";

/** What a program that takes `--config FILE` states about itself. Its `--help` and its reference are made from this. */
export interface Program<Config> {
  readonly name: string;
  readonly summary: string;
  /** Each field has a description. */
  readonly schema: z.ZodType<Config>;
  /** Returns the faults that the schema cannot express, each beginning with its field, or throws one. */
  check?(config: Config): readonly string[];
  /** Its row of `reloadedFields`. */
  readonly reloaded?: readonly string[];
  /** Meanings by name. A command must be given unless one has the name "". */
  readonly commands?: Readonly<Record<string, string>>;
  /** Meanings of the program's own environment variables. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Exit codes besides those of all programs. */
  readonly exits?: readonly Exit[];
}

/** Returns the configuration with its defaults. Throws a `UsageError` with one line for each wrong field. */
export function parseConfig<Config>(program: Pick<Program<Config>, "schema" | "check">, value: unknown): Config {
  const parsed = program.schema.safeParse(value, { reportInput: true });
  if (!parsed.success) throw new UsageError(parsed.error.issues.flatMap(formatIssue).join("\n"));
  let problems: readonly string[];
  try {
    problems = program.check?.(parsed.data) ?? [];
  } catch (error) {
    problems = [(error as Error).message];
  }
  if (problems.length > 0) throw new UsageError(problems.join("\n"));
  return parsed.data;
}

function formatIssue(issue: z.core.$ZodIssue): string[] {
  const field = issue.path.map(String).join(".") || "(the file)";
  switch (issue.code) {
    case "unrecognized_keys":
      return issue.keys.map(
        (key) =>
          `${field === "(the file)" ? key : `${field}.${key}`}: unknown field. Remove it, or see --help for the names.`,
      );
    case "invalid_type":
      return [
        issue.input === undefined
          ? `${field}: missing. Add it (${issue.expected}).`
          : `${field}: must be ${issue.expected}.`,
      ];
    case "invalid_value":
      return [`${field}: must be one of ${issue.values.map(String).join(", ")}.`];
    case "too_small":
      return [`${field}: too small, ${issue.inclusive ? "at least" : "more than"} ${issue.minimum}.`];
    case "too_big":
      return [`${field}: too large, at most ${issue.maximum}.`];
    default:
      return [`${field}: ${issue.message}.`];
  }
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    // The rest of the parser's message quotes the text.
    const [place = ""] = / \(line \d+ column \d+\)$/.exec((error as Error).message) ?? [];
    throw new UsageError(`(the file): not JSON${place}. Write one JSON object.`);
  }
}

/** Reads the file that a field or an option names. Throws a `UsageError` if that fails. */
export function readNamedFile(path: string, field: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new UsageError(`${field}: cannot read ${path}: ${(error as NodeJS.ErrnoException).code}.`);
  }
}

export interface ConfigFile<Config> {
  /** The configuration at the start. */
  readonly config: Config;
  /**
   * Reads the file again, and returns the newest valid configuration: the same object until the text changes. A file
   * that is unreadable or invalid, perhaps half-written, is logged once and changes nothing.
   */
  readonly reload: (log: Logger) => Config;
}

/** Interval at which programs reload their configuration, ms. */
export const reloadMs = 2_000;

/** Throws a `UsageError` unless the file holds a valid configuration. */
export function openConfigFile<Config>(program: Program<Config>, path: string): ConfigFile<Config> {
  const read = () => readNamedFile(path, "--config").toString("utf8");
  let text = read();
  let config = parseConfig(program, parseJson(text));
  let refusal = "";

  function reload(log: Logger): Config {
    try {
      const next = read();
      if (next !== text) config = parseConfig(program, parseJson(next));
      text = next;
      refusal = "";
    } catch (error) {
      const { message } = error as Error;
      if (message !== refusal) log.error({ error: message }, "configuration-refused");
      refusal = message;
    }
    return config;
  }

  return { config, reload };
}
