/**
 * A second opinion on messages whose schema no package has. Prowide's types are generated from the schemas, so reading
 * and writing a document loses unknown elements and moves misplaced ones. Missing elements and formats go unnoticed.
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { install } from "../../../testkit/programs/programs.ts";

/** Returns for each document the first element that Prowide loses or moves; undefined if there is none. */
export function validateWithProwide(documents: readonly string[]): readonly (string | undefined)[] {
  const args = [
    "-XX:TieredStopAtLevel=1",
    "-cp",
    install("prowide"),
    join(import.meta.dirname, "RewriteDocuments.java"),
  ];
  const options = { input: documents.join("\0"), encoding: "utf8", stdio: "pipe", maxBuffer: 1 << 28 } as const;
  const rewritten = execFileSync("java", args, options).split("\0");
  return documents.map((document, at) => {
    const kept = elementsWithText(rewritten[at] ?? "");
    const lost = elementsWithText(document).find((name, position) => name !== kept[position]);
    return lost && `Prowide does not read ${lost} there`;
  });
}

/** Names without prefixes, in the document's order. */
const elementsWithText = (xml: string) =>
  Array.from(xml.matchAll(/<(?:\w+:)?(\w+)(?: [^>]*)?>\s*[^<\s]/g), ([, name]) => name);
