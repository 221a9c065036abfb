/** A third-party schema checker, xmllint of libxml2, run over many documents at once. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { install } from "../../../testkit/programs/programs.ts";
import { findRuleViolations } from "./iso20022-cross-element-rules.ts";
import { hasSchema, loadSchema } from "./official-schemas.ts";
import { validateWithProwide } from "./prowide.ts";

const xmllint = install("xmllint");

/** Returns each document's first schema error; undefined for a valid one. */
export function validateWithXmllint(
  message: string,
  documents: readonly string[],
  schema = loadSchema(message),
): readonly (string | undefined)[] {
  const folder = mkdtempSync(join(tmpdir(), "schemas-"));
  try {
    writeFileSync(join(folder, "schema.xsd"), schema);
    const names = documents.map((_, at) => `${at}.xml`);
    for (const [at, document] of documents.entries()) writeFileSync(join(folder, names[at]!), document);
    const options = { cwd: folder, encoding: "utf8", maxBuffer: 1 << 30 } as const;
    const { stderr, error } = spawnSync(xmllint, ["--noout", "--schema", "schema.xsd", ...names], options);
    if (error) throw error;
    const faults = new Map<string, string>();
    const verdicts = new Map<string, boolean>();
    for (const line of stderr.split("\n")) {
      const [, name = "", verdict] = /^(\d+\.xml) (validates|fails to validate)$/.exec(line) ?? [];
      if (verdict !== undefined) verdicts.set(name, verdict === "validates");
      const [, at = "", fault = ""] = /^(\d+\.xml):\d+: (.*)$/.exec(line) ?? [];
      if (at !== "" && !faults.has(at)) faults.set(at, fault);
    }
    return names.map((name) =>
      verdicts.get(name) === true ? undefined : (faults.get(name) ?? "it is not well-formed"),
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Like `validateWithXmllint`, but Prowide reads the messages whose schema is not at hand. */
export const validateDocuments = (message: string, documents: readonly string[]) =>
  hasSchema(message) ? validateWithXmllint(message, documents) : validateWithProwide(documents.map(withoutSupplements));

/** Returns the schema and message rule violations in documents that a gateway wrote. */
export function validateGatewayOutput(message: string, written: readonly string[]): readonly string[] {
  const plain = written.map(withoutSupplements);
  return validateDocuments(message, plain).flatMap((fault, at) => {
    const all = [...(fault === undefined ? [] : [fault]), ...findRuleViolations(plain[at]!)];
    return all.length === 0 ? [] : [`${all.join(", ")}\n${written[at]}`];
  });
}

/** Supplementary data is unchanged from its sender, and has a schema of its own. */
function withoutSupplements(xml: string): string {
  const kept: string[] = [];
  let depth = 0;
  for (const part of xml.split(/(?=<Envlp>)|(?<=<\/Envlp>)/)) {
    if (part.startsWith("<Envlp>") && depth++ === 0) kept.push("<Envlp><Own/></Envlp>");
    if (depth === 0) kept.push(part);
    if (part.endsWith("</Envlp>")) depth--;
  }
  return kept.join("");
}
