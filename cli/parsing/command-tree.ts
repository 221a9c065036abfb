/** Walks the tree of commands, whose inner nodes are nouns such as `proof`, and whose leaves can be run. */
import type { Command } from "commander";

/** Returns all commands that can be run, without those that only group others. */
export const commandsOf = ({ commands }: Command): readonly Command[] =>
  commands.flatMap((each) => (each.commands.length > 0 ? commandsOf(each) : [each]));

/** Returns a command's full name without the program's, such as `proof anchor create`. */
export const nameOf = (command: Command): string =>
  command.parent?.parent ? `${nameOf(command.parent)} ${command.name()}` : command.name();

/** Follows `words` down from `command` for as long as they name subcommands. `rest` has the words that are left. */
export function findCommand(
  command: Command,
  words: readonly string[],
): { readonly command: Command; readonly rest: readonly string[] } {
  const inner = command.commands.find((each) => each.name() === words[0]);
  return inner ? findCommand(inner, words.slice(1)) : { command, rest: words };
}

/**
 * Says where to look after `args` have named an unknown command. People remember a verb and forget its noun, so
 * advice for `swarm governance approve` lists `swarm governance approve`.
 */
export function adviseOnUnknownCommand(program: Command, args: readonly string[]): string {
  const { command: group, rest } = findCommand(program, args);
  const typed = (rest[0] ?? "").split("-");
  const fullName = (command: Command) => (command.parent ? `${program.name()} ${nameOf(command)}` : program.name());
  const similar = commandsOf(program).filter((command) => {
    const words = nameOf(command).split(/[ -]/);
    return typed.every((word) => words.includes(word));
  });
  if (similar.length === 0) return `\`${fullName(group)} --help\` lists the commands.`;
  return ["These commands have that in their name:", ...similar.map((command) => `  ${fullName(command)}`)].join("\n");
}
