/** Describes a program from its schema, for `--help` and for the reference. */
import { z } from "zod";
import { keyExchangeVariable } from "../net/key-exchange.ts";
import type { Program } from "./config.ts";
import { type Exit, exitCodes } from "./exit.ts";

/** Meanings of the environment variables that all programs read. */
export const commonEnvironment = {
  LOG_LEVEL: "Lowest level that is logged, in a program without a setting for it. Default: info.",
  [keyExchangeVariable]: "PreferHybrid (default) or RequireHybrid: whether TLS needs a post-quantum key exchange.",
};

/** One line of the configuration reference. */
interface ConfigField {
  /** Dotted path, `[]` after a list, `*` for any key. */
  readonly name: string;
  readonly type: string;
  /** JSON of the default, or "required", or "optional". */
  readonly fallback: string;
  readonly help: string;
}

interface JsonSchema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: JsonSchema | false;
  readonly items?: JsonSchema;
}

/** Returns every field of the configuration in the schema's order. */
export function configFields({ schema }: Program<unknown>): readonly ConfigField[] {
  return fieldsOf(z.toJSONSchema(schema, { io: "input" }) as JsonSchema, "");
}

function fieldsOf(schema: JsonSchema, prefix: string): ConfigField[] {
  if (schema.items) return fieldsOf(schema.items, `${prefix}[]`);
  if (schema.additionalProperties) return fieldsOf(schema.additionalProperties, `${prefix}.*`);
  return Object.entries(schema.properties ?? {}).flatMap(([key, field]) => {
    const name = prefix === "" ? key : `${prefix}.${key}`;
    const fallback = schema.required?.includes(key) ? "required" : (JSON.stringify(field.default) ?? "optional");
    const inner = fieldsOf(field, name);
    const isMereGroup = field.properties && !field.description && fallback !== "optional";
    return isMereGroup ? inner : [{ name, type: typeName(field), fallback, help: field.description ?? "" }, ...inner];
  });
}

function typeName({ type = "value", enum: choices, items, minimum, maximum }: JsonSchema): string {
  if (choices) return choices.join(" | ");
  if (items) return `list of ${items.type}`;
  if (minimum === undefined || maximum === undefined) return type;
  return maximum === Number.MAX_SAFE_INTEGER ? `${type} from ${minimum}` : `${type} ${minimum} … ${maximum}`;
}

export function usageLine({ name, commands }: Program<unknown>): string {
  if (!commands) return `${name} --config FILE`;
  return `${name} ${"" in commands ? "[COMMAND]" : "COMMAND"} --config FILE`;
}

/** Says what the program does, and which changes to its file it follows. */
export function summaryOf({ summary, reloaded }: Program<unknown>): string {
  if (!reloaded) return summary;
  const fields = reloaded.map((field) => `\`${field}\``).join(", ");
  return `${summary} Restart it after a change to its file, except to these fields: ${fields}.`;
}

function section(title: string, meanings: Readonly<Record<string, string>> = {}): string {
  const rows = Object.entries(meanings).map(([name, meaning]) => `  ${name || "(none)"}  ${meaning}\n`);
  return rows.length === 0 ? "" : `\n${title}:\n${rows.join("")}`;
}

export function exitCodesHelp(own: readonly Exit[] = []): string {
  const exits = [...Object.values(exitCodes), ...own];
  return section("Exit codes", Object.fromEntries(exits.map(({ code, meaning }) => [code, meaning])));
}

export function helpText(program: Program<unknown>): string {
  return [
    `Usage: ${usageLine(program)}\n\n${summaryOf(program)}\n`,
    section("Commands", program.commands),
    "\nFILE contains a JSON object with these fields:\n",
    ...configFields(program).map(
      ({ name, type, fallback, help }) => `  ${name}  (${type}, ${fallback})\n      ${help}\n`,
    ),
    section("Environment", { ...commonEnvironment, ...program.environment }),
    exitCodesHelp(program.exits),
  ].join("");
}
