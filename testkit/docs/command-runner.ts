/**
 * Runs the commands in docs/ verbatim. A block marked `sh` is run; an unmarked block right after it is the expected
 * output, in which `…` is a wildcard. `sh untried: WHY` marks commands that no suite can run; documented-commands.test.ts counts
 * those, and sections that no suite runs.
 */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";

export const docsDirectory = join(import.meta.dirname, "../../docs");

/** Arguments of `timeout`: a hanging section is ended after 15 minutes, and killed 10 s later. */
const timeoutArgs = ["--kill-after=10", "900"];

export interface CodeBlock {
  readonly commands: string;
  /** Undefined when any output is accepted. */
  readonly expectedOutput: string | undefined;
  /** Why no suite can run it. */
  readonly skipReason: string | undefined;
}

export interface Section {
  /** The section as a link names it: `operations/on-call.md#back-up`. */
  readonly link: string;
  readonly text: string;
  readonly blocks: readonly CodeBlock[];
}

const anchorOf = (title: string) =>
  title
    .toLowerCase()
    .replace(/[^\w\s-]/g, "")
    .replaceAll(" ", "-");

const pageOf = (link: string) => link.replace(/#.*/, "");

/** Splits a page at headings of any level. */
export function readSections(name: string): readonly Section[] {
  const parts: string[] = [""];
  let fenced = false;
  for (const line of readFileSync(join(docsDirectory, name), "utf8").split("\n")) {
    if (line.startsWith("```")) fenced = !fenced;
    // Inside a block `#` begins a shell comment.
    if (!fenced && line.startsWith("#")) parts.push("");
    parts.push(`${parts.pop()}${line}\n`);
  }
  return parts.map((part) => {
    const [, title = ""] = /^#+ (.*)/.exec(part) ?? [];
    return { link: `${name}#${anchorOf(title)}`, text: part, blocks: parseCodeBlocks(part) };
  });
}

function parseCodeBlocks(section: string): readonly CodeBlock[] {
  return [...section.matchAll(/^```sh(?: untried: ([^\n]*))?\n(.*?)^```$(?:\s*^```\n(.*?)^```$)?/gms)].map(
    ([, skipReason, commands = "", expectedOutput]) => ({ commands, expectedOutput, skipReason }),
  );
}

export interface Terminal {
  readonly directory: string;
  readonly env: NodeJS.ProcessEnv;
  /** Section that sets shell variables; its commands run before those of every section. */
  readonly names?: string;
}

/**
 * Runs the commands of a section (`operations/on-call.md#section`), or of all sections of a page (`operations/on-call.md`), each section in
 * its own shell. Resolves with the output. Throws the output when a command fails or prints something other than the
 * page says.
 */
export async function runDocCommands(link: string, terminal: Terminal): Promise<string> {
  const wanted = readSections(pageOf(link)).filter((section) => link === pageOf(link) || section.link === link);
  const runs = wanted.filter(({ blocks }) => blocks.some(({ skipReason }) => skipReason === undefined));
  if (runs.length === 0) throw new Error(`docs/${link} has no commands`);
  const outputs: string[] = [];
  for (const section of runs) outputs.push(await runSection(section, terminal));
  return outputs.join("");
}

async function runSection({ link, blocks }: Section, { directory, env, names }: Terminal): Promise<string> {
  const before = names === undefined ? [] : readSections(pageOf(names)).filter((section) => section.link === names);
  const runnable = blocks.filter(({ skipReason }) => skipReason === undefined);
  const end = randomUUID();
  const script = [
    ...before.flatMap((section) => section.blocks).map(({ commands }) => `{\n${commands}} > /dev/null`),
    // A terminal shows standard error too.
    "exec 2>&1",
    ...runnable.map(({ commands }) => `${commands}echo ${end}`),
  ].join("\n");
  const shell = spawn("timeout", [...timeoutArgs, "bash", "-euo", "pipefail", "-c", script], {
    cwd: directory,
    env,
    // No standard input, so a command that asks a question fails.
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [output, [code]] = await Promise.all([text(shell.stdout), once(shell, "close")]);
  const printed = output.split(`${end}\n`);
  if (code !== 0) throw new Error(`docs/${link}: ${runnable[printed.length - 1]?.commands}${printed.at(-1)}`);
  for (const [index, { commands, expectedOutput }] of runnable.entries())
    if (expectedOutput !== undefined && !matchesOutput(printed[index] ?? "", expectedOutput))
      throw new Error(`docs/${link}: ${commands}printed\n${printed[index]}and not\n${expectedOutput}`);
  return printed.join("");
}

/** The width of columns depends on their longest word, so spaces are not compared. */
export function matchesOutput(printed: string, expected: string): boolean {
  const normalize = (text: string) => text.replace(/\s+/g, " ").trim();
  const parts = normalize(expected).split(/ ?… ?/);
  return new RegExp(`^${parts.map(RegExp.escape).join(".*")}$`, "s").test(normalize(printed));
}
