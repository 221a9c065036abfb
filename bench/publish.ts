/** Puts figures into the documentation. A page says when and on what they were measured, and one record names the build. */
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve, sep } from "node:path";
import { workingTree } from "./checkout.ts";
import type { Context } from "./options.ts";
import type { Origin } from "./report.ts";

const docs = join(workingTree, "docs");
const record = join(docs, "internals", "benchmark-builds.json");

/** The caption for a page or a plot, without a full stop. */
export const captionOf = ({ date, machine }: Origin) => `Measured on ${date}; ${machine}`;

/** Puts the text between the document's comments `<!-- bench FIGURE -->` and `<!-- /bench -->`. */
export function replaceTable(document: string, figure: string, text: string): string {
  const begin = `<!-- bench ${figure} -->`;
  const from = document.indexOf(begin);
  const to = document.indexOf("<!-- /bench -->", from);
  if (from < 0 || to < 0) throw new Error(`the document has no ${begin} … <!-- /bench -->`);
  return `${document.slice(0, from + begin.length)}\n${text}\n${document.slice(to)}`;
}

/** Updates the page that `--write` names, if any. */
export function writeTable({ write, figure }: Context, text: string, origin: Origin): void {
  if (write) publish(write, replaceTable(readFileSync(write, "utf8"), figure, text), figure, origin);
}

/** Writes the file. If it is part of the documentation, the record of builds gets `origin` under the name `figure`. */
export function publish(file: string, content: string, figure: string, origin: Origin): void {
  writeFileSync(file, content);
  if (!resolve(file).startsWith(docs + sep)) return;
  const builds = { ...JSON.parse(readFileSync(record, "utf8")), [figure]: origin };
  writeFileSync(record, `${JSON.stringify(builds, undefined, 2)}\n`);
}
