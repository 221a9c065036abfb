/**
 * Runs commands of docs/ exactly as written. A block marked `sh` is run; an unmarked block right after it is the
 * expected output, in which `…` stands for anything. `sh untried: WHY` marks commands that no suite can run;
 * pages.test.ts counts those, and sections that no suite runs.
 */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";

export const docs = join(import.meta.dirname, "../docs");

/** Arguments of `timeout`: a hanging section is ended after 15 minutes, and killed 10 s later. */
const patience = ["--kill-after=10", "900"];

export interface Block {
  readonly commands: string;
  /** Expected output; undefined when any output is right. */
  readonly prints: string | undefined;
  /** Why no suite can run it. */
  readonly untried: string | undefined;
}

export interface Section {
  /** The section as a link names it: `operations/on-call.md#back-up`. */
  readonly link: string;
  readonly text: string;
  readonly blocks: readonly Block[];
}

const anchorOf = (title: string) =>
  title
    .toLowerCase()
    .replace(/[^\w\s-]/g, "")
    .replaceAll(" ", "-");

const page = (link: string) => link.replace(/#.*/, "");

/** Splits a page at headings of any level. */
export function sectionsOf(name: string): readonly Section[] {
  const parts: string[] = [""];
  let fenced = false;
  for (const line of readFileSync(join(docs, name), "utf8").split("\n")) {
    if (line.startsWith("```")) fenced = !fenced;
    // Inside a block `#` begins a shell comment.
    if (!fenced && line.startsWith("#")) parts.push("");
    parts.push(`${parts.pop()}${line}\n`);
  }
  return parts.map((part) => {
    const [, title = ""] = /^#+ (.*)/.exec(part) ?? [];
    return { link: `${name}#${anchorOf(title)}`, text: part, blocks: blocksOf(part) };
  });
}

function blocksOf(section: string): readonly Block[] {
  return [...section.matchAll(/^```sh(?: untried: ([^\n]*))?\n(.*?)^```$(?:\s*^```\n(.*?)^```$)?/gms)].map(
    ([, untried, commands = "", prints]) => ({ commands, prints, untried }),
  );
}

export interface Terminal {
  readonly directory: string;
  readonly env: NodeJS.ProcessEnv;
  /** Section whose commands run before those of each section: they set the names. */
  readonly names?: string;
}

/**
 * Runs the commands of a section (`operations/on-call.md#section`), or of all sections of a page (`operations/on-call.md`), each section in
 * its own shell. Resolves with the output. Throws the output when a command fails or prints something other than the
 * page says.
 */
export async function follow(link: string, terminal: Terminal): Promise<string> {
  const wanted = sectionsOf(page(link)).filter((section) => link === page(link) || section.link === link);
  const runs = wanted.filter(({ blocks }) => blocks.some(({ untried }) => untried === undefined));
  if (runs.length === 0) throw new Error(`docs/${link} has no commands`);
  const said: string[] = [];
  for (const section of runs) said.push(await runSection(section, terminal));
  return said.join("");
}

async function runSection({ link, blocks }: Section, { directory, env, names }: Terminal): Promise<string> {
  const before = names === undefined ? [] : sectionsOf(page(names)).filter((section) => section.link === names);
  const tried = blocks.filter(({ untried }) => untried === undefined);
  const end = randomUUID();
  const script = [
    ...before.flatMap((section) => section.blocks).map(({ commands }) => `{\n${commands}} > /dev/null`),
    // A person sees standard error too.
    "exec 2>&1",
    ...tried.map(({ commands }) => `${commands}echo ${end}`),
  ].join("\n");
  const shell = spawn("timeout", [...patience, "bash", "-euo", "pipefail", "-c", script], {
    cwd: directory,
    env,
    // No standard input, so a command that asks a question fails.
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [said, [code]] = await Promise.all([text(shell.stdout), once(shell, "close")]);
  const printed = said.split(`${end}\n`);
  if (code !== 0) throw new Error(`docs/${link}: ${tried[printed.length - 1]?.commands}${printed.at(-1)}`);
  for (const [index, { commands, prints }] of tried.entries())
    if (prints !== undefined && !isLike(printed[index] ?? "", prints))
      throw new Error(`docs/${link}: ${commands}printed\n${printed[index]}and not\n${prints}`);
  return printed.join("");
}

/** The width of columns depends on their longest word, so spaces are not compared. */
export function isLike(printed: string, expected: string): boolean {
  const plain = (text: string) => text.replace(/\s+/g, " ").trim();
  const parts = plain(expected).split(/ ?… ?/);
  return new RegExp(`^${parts.map(RegExp.escape).join(".*")}$`, "s").test(plain(printed));
}
