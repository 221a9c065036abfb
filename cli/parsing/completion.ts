/** Completes command lines: one engine over the command tree, and for each shell a script that calls it. */
import type { Argument, Command, Option } from "commander";

/** Candidates for the last word. */
export type Completion =
  | { readonly kind: "words"; readonly words: readonly Candidate[] }
  /** The name of a file, which shells complete best. */
  | { readonly kind: "files" }
  /** A name that the API server knows. */
  | { readonly kind: "names"; readonly of: "swarm" | "pod"; readonly options: Readonly<Record<string, string>> };

export interface Candidate {
  readonly word: string;
  readonly description: string;
}

const noCompletion: Completion = { kind: "words", words: [] };

/** `words` follow the program's name; the last one is unfinished. */
export function completeCommandLine(program: Command, words: readonly string[]): Completion {
  const last = words.at(-1) ?? "";
  let command = program;
  let pendingOption: Option | undefined;
  let positionalCount = 0;
  const used = new Map<string, string>();
  for (const word of words.slice(0, -1)) {
    if (pendingOption) {
      used.set(pendingOption.attributeName(), word);
      pendingOption = pendingOption.variadic ? pendingOption : undefined;
      if (!word.startsWith("-") || word === "-") continue;
    }
    if (word.startsWith("-") && word !== "-") {
      const [flag = "", value] = word.split("=", 2);
      const option = command.options.find((each) => each.long === flag || each.short === flag);
      if (option) used.set(option.attributeName(), value ?? "");
      pendingOption = option && value === undefined && (option.required || option.optional) ? option : undefined;
      continue;
    }
    const inner = command.commands.find((each) => each.name() === word);
    if (inner) command = inner;
    else positionalCount++;
  }
  if (pendingOption && !(pendingOption.variadic && last.startsWith("-"))) return valuesOf(pendingOption, last);
  if (last.startsWith("-")) return filterByPrefix(last, flagsOf(command, used));
  if (command.commands.length > 0)
    return filterByPrefix(
      last,
      command.commands.map((each) => ({ word: each.name(), description: each.description() })),
    );
  const argument = command.registeredArguments[positionalCount];
  return argument ? argumentOf(argument, last, Object.fromEntries(used)) : noCompletion;
}

function filterByPrefix(last: string, words: readonly Candidate[]): Completion {
  return { kind: "words", words: words.filter(({ word }) => word.startsWith(last)) };
}

function flagsOf(command: Command, used: ReadonlyMap<string, string>): readonly Candidate[] {
  const own = command.options.filter((each) => !each.hidden && (each.variadic || !used.has(each.attributeName())));
  return [
    ...own.map(({ long, short, description }) => ({ word: long ?? short ?? "", description })),
    { word: "--help", description: "display help for command" },
  ];
}

function valuesOf({ argChoices, flags }: Option, last: string): Completion {
  if (argChoices) return filterByPrefix(last, argChoices.map(toCandidate));
  return /<file(s\.\.\.)?>/.test(flags) ? { kind: "files" } : noCompletion;
}

function argumentOf(argument: Argument, last: string, options: Readonly<Record<string, string>>): Completion {
  if (argument.argChoices) return filterByPrefix(last, argument.argChoices.map(toCandidate));
  switch (argument.name()) {
    case "file":
      return { kind: "files" };
    case "name":
      return { kind: "names", of: "swarm", options };
    case "seat|pod":
      return { kind: "names", of: "pod", options };
    default:
      return noCompletion;
  }
}

const toCandidate = (word: string): Candidate => ({ word, description: "" });

export const shells = ["bash", "zsh", "fish"] as const;
export type Shell = (typeof shells)[number];

/**
 * The scripts call the program with this first word. It is not a declared command, because the words after it may be
 * options of others.
 */
export const completeWord = "__complete";
/** Output line that asks the shell to complete file names. */
export const filesLine = ":files";

/** The scripts for `source <(swarm completion SHELL)`. */
export const completionScripts: Readonly<Record<Shell, string>> = {
  bash: `# swarm completion: source <(swarm completion bash)
_swarm() {
  local IFS=$'\\n' line
  COMPREPLY=()
  for line in $(swarm ${completeWord} "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null); do
    if [[ $line == ${filesLine} ]]; then
      compopt -o default
      return
    fi
    COMPREPLY+=("\${line%%$'\\t'*}")
  done
}
complete -F _swarm swarm
`,
  zsh: `#compdef swarm
# swarm completion: source <(swarm completion zsh)
_swarm() {
  local line
  local -a found
  for line in "\${(@f)$(swarm ${completeWord} "\${(@)words[2,CURRENT]}" 2>/dev/null)}"; do
    case $line in
      ${filesLine}) _files; return ;;
      *$'\\t'*) found+=("\${\${line%%$'\\t'*}//:/\\\\:}:\${line#*$'\\t'}") ;;
      ?*) found+=("\${line//:/\\\\:}") ;;
    esac
  done
  _describe 'swarm' found
}
if [[ $funcstack[1] == _swarm ]]; then
  _swarm
else
  compdef _swarm swarm
fi
`,
  fish: `# swarm completion: swarm completion fish | source
function __swarm_complete
  set -l words (commandline -opc)
  set -e words[1]
  set -l last (commandline -ct)
  for line in (swarm ${completeWord} $words "$last" 2>/dev/null)
    if test "$line" = "${filesLine}"
      __fish_complete_path "$last"
    else
      echo $line
    end
  end
end
complete -c swarm -f -a '(__swarm_complete)'
`,
};
