/** Generates the gateway's tables from the official schemas. */
import { loadSchema, supportedMessages } from "./official-schemas.ts";
import { addSchema, type Tables } from "./xsd.ts";

/** Path of the generated file. */
export const tablesFile = "gateway/iso20022/schema/tables.ts";

/** Returns the file's text. */
export function renderTables(): string {
  const tables: Tables = { types: [], roots: new Map() };
  for (const message of supportedMessages) addSchema(tables, loadSchema(message));
  const roots = [...tables.roots].map(([namespace, { element, type }]) => `  "${namespace}": "${element}:${type}",`);
  return `/**
 * What the official schemas say, as facts: made by \`node e2e/schemas/main.ts --write\`. A line is a type; elements name theirs
 * by its number, from 0. \`?\` none or one, \`*\` any number, \`+\` at least one, \`{2}\` up to two.
 */
export const TYPES = String.raw\`
${tables.types.join("\n")}\`;

/** Root element of each message and of the header, by namespace. */
export const ROOTS: Readonly<Record<string, string>> = {
${roots.join("\n")}
};
`;
}
