/** What one file's text refers to. It is read with patterns, not parsed, and each pattern errs towards finding more. */
import { dirname, join } from "node:path/posix";
import { memoize } from "../../lib/memoize.ts";
import { suiteOf } from "./suites.ts";
import type { Tree } from "./tree.ts";

export interface References {
  /** The repository's files that it imports, for types too. */
  readonly imports: readonly string[];
  /** Code and pages whose path it spells out, and the entry points of the npm scripts that it names. */
  readonly named: readonly string[];
  /** Pages that it names from `docs/`, as it must to have their commands run (testkit/docs/command-runner.ts). */
  readonly executedPages: readonly string[];
  /** The environment's variables that it reads by name. */
  readonly variables: readonly string[];
  /** Whether it can open a file or start a process. */
  readonly opensFiles: boolean;
  /** Whether it both knows where the repository is and walks through folders. */
  readonly walksTree: boolean;
}

const imported = /\b(?:from|import)\s*\(?\s*"(\.\.?\/[^"]+)"/g;
const commentLine = /^\s*(\/\/|\/\*|\*( |\/|$)).*$/gm;
/**
 * A whole string, or the value of an option. A sentence that sends its reader to a page does not read it. In the path,
 * `*` and `${…}` stand for anything.
 */
const pagePath = /(?<=["'`]|--[\w-]+ )(?:[\w./*-]|\$\{[^{}]*\})*\.md(?=["'`#]| --|$)/gm;
/** This tests the name of a file that was found in some other way. */
const comparedName = /\.endsWith\("\w+\.md"\)/g;
const codePath = /(?<![\w./-])(?!\.\w)[\w./-]*\w\.[cm]?[jt]s\b/g;
const scriptInShell = /\bnpm (?:run )?(?:-\S+ )*(\w+)/g;
const startedScript = /"npm",\s*\[\s*(?:"(?:run|-[^"]*)",\s*)*"(\w+)"/g;
const computedScript = /"npm",\s*(?:\[\s*(?:"(?:run|-[^"]*)",\s*)*)?[\w.]/;
const variable = /\benv(?:\["|\.)([A-Z]\w*)/g;
const unpackedVariables = /\{([^{}]*)\} = process\.env\b/g;
const opensFiles = [
  /"(node:)?(fs|child_process|cluster|module|sqlite|worker_threads)(\/promises)?"/,
  /"(esbuild|tar|vitest\/node)"/,
  /\bimport\.meta\.(?!main)|\bprocess\.(cwd|getBuiltinModule)\b|\bimport\(\s*[^"\s]|\brequire\(/,
  /\bto\w*Matc\w+(?<!Inline)Snapshot\(/,
];
const walksFolders = /\bglob(Sync)?\(|\breaddir.*\brecursive\b|\bls-files\b|\breadTree\(/;

export const isPage = (path: string): boolean => path.endsWith(".md");

/** Whether programs may be made of the file, or read it: it is no page, test or finding, and not in `e2e/`. */
export const isShared = (path: string): boolean =>
  !isPage(path) && suiteOf(path) === undefined && !/^(e2e|findings)\//.test(path);

/** A page's headings and fenced blocks, which is all that running its commands depends on. */
export function commandsOf(page: string): string {
  let isFenced = false;
  const kept: string[] = [];
  let previous = "";
  for (const line of page.split("\n")) {
    const isFence = line.startsWith("```");
    // A block is a command's expected output only if no prose stands between them.
    if (isFence && !isFenced && previous !== "```") kept.push("…");
    if (isFence) isFenced = !isFenced;
    if (isFence || isFenced || line.startsWith("#")) kept.push(line);
    if (line.trim() !== "") previous = line;
  }
  return kept.join("\n");
}

/** Returns a function that finds the references of a file of `tree`. Of a page it reads only the commands. */
export function createReferenceFinder(tree: Tree): (path: string) => References {
  const paths = [...tree.keys()];
  const allPages = paths.filter(isPage);
  const scripts: Readonly<Record<string, string>> = JSON.parse(tree.get("package.json")?.text ?? "{}").scripts ?? {};
  const existing = (...candidates: string[]) => candidates.filter((candidate) => tree.has(candidate));

  /** A path that begins neither beside the file nor at the root is joined to something unknown, so its ending counts. */
  function resolve(name: string, from: string, candidates: () => readonly string[]): readonly string[] {
    const exact = existing(join(dirname(from), name), join(name));
    if (exact.length > 0) return exact;
    const parts = name.replace(/^(\.*\/)+/, "").split(/(?:\*+|\$\{[^{}]*\})\/?/);
    const ending = new RegExp(`${/^\w/.test(parts[0]!) ? "(^|/)" : ""}${parts.map(RegExp.escape).join(".*")}$`);
    return candidates().filter((path) => ending.test(path));
  }

  function findScripts(code: string, from: string): readonly string[] {
    // Programs mention npm's scripts in their messages. To run one, they must start npm themselves.
    const names = [...matches(code, startedScript), ...(isShared(from) ? [] : matches(code, scriptInShell))];
    const isNamed = (name: string) => names.includes(name) || (computedScript.test(code) && code.includes(`"${name}"`));
    return Object.entries(scripts)
      .filter(([name]) => isNamed(name))
      .flatMap(([, command]) => existing(...matches(command, codePath).map((path) => join(path))));
  }

  function find(path: string): References {
    // Data starts nothing. Many files import package.json for its version, and not to run each of its scripts.
    const whole = path.endsWith(".json") ? "" : (tree.get(path)?.text ?? "");
    const text = isPage(path) ? commandsOf(whole) : whole;
    const code = text.replace(commentLine, "").replace(imported, "").replace(comparedName, "");
    // The ending alone stands for every page only where a folder is listed.
    const pages = matches(code, pagePath).filter((name) => name !== ".md" || /readdir|ls-files|listSources/.test(code));
    const isExecuted = (name: string) => tree.has(join("docs", name)) && !tree.has(join(name));
    const below = () => paths.filter((other) => other.startsWith(`${dirname(path)}/`));
    return {
      imports: matches(text, imported).map((name) => join(dirname(path), name)),
      named: [
        ...matches(code, codePath).flatMap((name) => resolve(name, path, below)),
        ...pages.flatMap((name) => resolve(name, path, () => (isExecuted(name) ? [] : allPages))),
        ...findScripts(code, path),
      ],
      executedPages: pages.filter(isExecuted).map((name) => join("docs", name)),
      variables: [...matches(code, variable), ...matches(matches(code, unpackedVariables).join(), /\b[A-Z]\w*/g)],
      opensFiles: opensFiles.some((pattern) => pattern.test(code)),
      walksTree: walksFolders.test(code) && code.includes("import.meta"),
    };
  }

  return memoize(find);
}

/** The distinct matches, or their first groups if the pattern has one. */
const matches = (text: string, pattern: RegExp): readonly string[] => [
  ...new Set([...text.matchAll(pattern)].map(([whole, group]) => group ?? whole)),
];
