/**
 * What a test file's result depends on. A pass that outlives a relevant change is far worse than a needless run, so the
 * rules do not try to prove what a test reads. They start from the whole repository, and leave out what it cannot read:
 *
 * 1. If neither a test nor anything that it imports can open a file or start a process, it depends on its imports.
 * 2. Any other unit test depends on every file, because running it again is cheap. So does a slow test that walks
 *    through the repository's folders.
 * 3. Any other test depends on every file except pages, findings, other tests and `e2e/`. That covers every program and
 *    manifest, however it is found. Of the exceptions, it depends on those that it imports or names, directly or
 *    through other files.
 * 4. What no test imports or names in `e2e/` is a fixture, such as a Java client. It belongs to the nearest folder with
 *    TypeScript. A test of its suite depends on it if it uses code in that folder, or code with the fixture's name in it.
 *
 * Every test also depends on the lock file, and on vitest's configuration with its setup files.
 */
import { basename, dirname } from "node:path/posix";
import { memoize } from "../../lib/memoize.ts";
import { commandsOf, createReferenceFinder, isPage, isShared } from "./references.ts";
import { configOf, suiteOf } from "./suites.ts";
import { digestOf, type Tree } from "./tree.ts";

export interface Inputs {
  /** Paths from the root. `PAGE#commands` stands for only the headings and fenced blocks of a page. */
  readonly files: readonly string[];
  /** Names of the environment's variables that the test's code reads. */
  readonly variables: readonly string[];
}

const packageFiles = ["package.json", "package-lock.json", "tsconfig.json", ".npmrc", "tools/image/node.json"];
const commandsSuffix = "#commands";

const suiteFolderOf = (path: string) => /^e2e\/[^/]+\//.exec(path)?.[0];

/** The digest of each file, and of each page's commands, by the names that `Inputs` uses. */
export type Digests = ReadonlyMap<string, string>;

export function digestsOf(tree: Tree): Digests {
  const digests = new Map<string, string>();
  for (const [path, { text, digest }] of tree) {
    digests.set(path, digest);
    if (isPage(path)) digests.set(path + commandsSuffix, digestOf(commandsOf(text)));
  }
  return digests;
}

export const pathOfInput = (input: string): string => input.replace(commandsSuffix, "");

/** Returns a function that finds the inputs of a test file. Anything else, such as a command, depends on every file. */
export function createInputFinder(tree: Tree): (test: string) => Inputs {
  const referencesOf = createReferenceFinder(tree);
  const paths = [...tree.keys()];
  const shared = paths.filter(isShared);

  const importsOf = (path: string) => referencesOf(path).imports;
  function usesOf(input: string): readonly string[] {
    // Only a page that is executed can start something.
    if (isPage(input)) return [];
    const { imports, named, executedPages } = referencesOf(pathOfInput(input));
    return [...imports, ...named, ...executedPages.map((page) => page + commandsSuffix)];
  }

  const endToEnd = paths.filter((path) => path.startsWith("e2e/") && !isPage(path));
  const usedByTests = reach(endToEnd.filter(suiteOf), usesOf);
  const fixtures = endToEnd.filter((path) => !usedByTests.has(path));
  const codeFolders = new Set([...usedByTests].filter((path) => path.endsWith(".ts")).map(dirname));
  const nearestCodeFolder = (path: string): string =>
    path === "e2e" || codeFolders.has(path) ? path : nearestCodeFolder(dirname(path));
  const fixturesOf = memoize((input: string) => {
    const text = tree.get(pathOfInput(input))?.text ?? "";
    return fixtures.filter((path) => input.startsWith(`${nearestCodeFolder(path)}/`) || text.includes(basename(path)));
  });

  function setupOf(config: string): readonly string[] {
    const setupFiles = referencesOf(config).named.filter((path) => suiteOf(path) === undefined);
    return [...packageFiles, ...reach([config, ...setupFiles], importsOf)];
  }

  function filesOf(test: string, imported: ReadonlySet<string>): readonly string[] {
    const setup = setupOf(configOf(test));
    const opensFiles = [...imported].some((path) => referencesOf(path).opensFiles);
    if (!opensFiles) return [...new Set([...setup, ...imported])];
    if (suiteOf(test) === "unit") return paths;
    if (suiteOf(test) === "integration" && referencesOf(test).walksTree) return paths;
    // No suite imports from another's folder, which tools/import-rules.test.ts checks.
    const isInReach = (fixture: string) => [undefined, suiteFolderOf(test)].includes(suiteFolderOf(fixture));
    const next = (input: string) => [...usesOf(input), ...fixturesOf(input).filter(isInReach)];
    const used = new Set([...setup, ...reach([test], next)]);
    return [...shared, ...[...used].filter((input) => !isShared(pathOfInput(input)))];
  }

  return (test) => {
    if (suiteOf(test) === undefined) return { files: paths, variables: [] };
    const imported = reach([test], importsOf);
    const variables = [...imported].flatMap((path) => referencesOf(path).variables);
    return { files: filesOf(test, imported), variables: [...new Set(variables)] };
  };
}

function reach(roots: readonly string[], next: (path: string) => readonly string[]): ReadonlySet<string> {
  const reached = new Set(roots);
  // A set's iterator also visits what is added meanwhile.
  for (const path of reached) for (const other of next(path)) reached.add(other);
  return reached;
}
