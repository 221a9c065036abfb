/** A guide, an alert or an error message that tells people to run a command must name one that exists. */
import { join, relative } from "node:path";
import { expect, test } from "vitest";
import { commandsOf, findCommand } from "../cli/parsing/command-tree.ts";
import { createProgram } from "../cli/program.ts";
import { readTree } from "./verify/tree.ts";

const root = join(import.meta.dirname, "..");
const { commands: program } = createProgram();
const firstWords = new Set(["help", ...program.commands.map((command) => command.name())]);
const verbs = new Set(commandsOf(program).map((command) => command.name()));

/** The word "swarm" with the words that follow it, and what precedes it if that marks it as the program's name. */
const mention = /(?:(`|^\$? ?|npx |kubectl[ -]|run\(")|(?<![\w./-]|\bthe ))swarm((?: [a-z][a-z-]*)+)/g;

/** Returns the mentions in a line that name no command. */
function findUnknownCommands(line: string): string[] {
  return [...line.matchAll(mention)].flatMap(([, marker, text = ""]) => {
    const words = text.trim().split(" ");
    const [first = ""] = words;
    // Without a marker this may be a sentence about a swarm, so only a verb that lacks its noun is a mistake.
    if (marker === undefined) return verbs.has(first) && !firstWords.has(first) ? [`swarm ${first}`] : [];
    const { command, rest } = findCommand(program, words);
    const exists = first === "help" || command.commands.length === 0 || rest.length === 0;
    return exists ? [] : [`swarm${text}`];
  });
}

test.each([
  ["Run `swarm proof verify FILE` or `swarm site`.", []],
  ["The swarm has no quorum. Use --swarm payments.", []],
  ["npx swarm verify-proof proof.bin", ["swarm verify-proof proof"]],
  ["kubectl swarm governance accept", ["swarm governance accept"]],
  ["It waits for swarm promote.", ["swarm promote"]],
])("unknown commands in %j", (line, expected) => {
  expect(findUnknownCommands(line)).toEqual(expected);
});

test("every command that a page, a message or a script names exists", () => {
  const lines = [...readTree(root)]
    .filter(([path]) => path !== relative(root, import.meta.filename))
    .flatMap(([path, { text }]) => (text.match(/^.*swarm [a-z].*$/gm) ?? []).map((line) => ({ path, line })));
  expect(lines.length).toBeGreaterThan(500);
  const unknown = lines.flatMap(({ path, line }) => findUnknownCommands(line).map((command) => `${path}: ${command}`));
  expect(unknown).toEqual([]);
});
