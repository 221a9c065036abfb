/** The repository at one moment, and the fingerprints under which results on it are kept. */
import { availableParallelism } from "node:os";
import { memoize } from "../../lib/memoize.ts";
import { createInputFinder, type Digests, digestsOf, type Inputs, pathOfInput } from "./inputs.ts";
import { digestOf, findWrittenPaths, type Tree } from "./tree.ts";

/** What can change a result, apart from files. */
export interface Conditions {
  readonly env: NodeJS.ProcessEnv;
  /** The time that one file may take. */
  readonly limitMinutes: number;
}

export const usualLimitMinutes = 10;
/** The long sizes have no budget, so this only ends a file that hangs. */
const longLimitMinutes = 360;

/** The conditions of a run that this process starts. Its tests get `env`. */
export function conditionsOf(run: {
  readonly isLong: boolean;
  readonly limitMinutes?: number | undefined;
}): Conditions {
  return {
    env: { ...process.env, VERIFY_LONG: run.isLong ? "1" : "0" },
    limitMinutes: run.limitMinutes ?? (run.isLong ? longLimitMinutes : usualLimitMinutes),
  };
}

export interface Sources {
  readonly tree: Tree;
  readonly digests: Digests;
  inputsOf(test: string): Inputs;
  /** Equal on two trees only if the test's inputs, the conditions and the kind of host are equal. */
  fingerprintOf(test: string): string;
}

/** These differ between two runs of one command. A failure's seed is kept with the failure instead. */
const ignoredVariables = ["SEED", "HOST_SPEED", "PATH", "VERIFY_MEASUREMENTS"];

export function describeSources(tree: Tree, { env, limitMinutes }: Conditions): Sources {
  const digests = digestsOf(tree);
  const inputsOf = memoize(createInputFinder(tree));
  // The number of cores decides which scenarios run.
  const host = [process.version, process.platform, process.arch, availableParallelism(), limitMinutes];
  // Hundreds of tests depend on every file, and share one list.
  const digestOfFiles = memoize((files: readonly string[]) =>
    digestOf(files.map((file) => `${file}\0${digests.get(file)}`).join("\0")),
  );
  const fingerprintOf = memoize((test: string) => {
    const { files, variables } = inputsOf(test);
    const values = variables.filter((name) => !ignoredVariables.includes(name)).map((name) => [name, env[name]]);
    return digestOf(JSON.stringify([host, values, digestOfFiles(files)]));
  });
  return { tree, digests, inputsOf, fingerprintOf };
}

/** Returns a function that names an input of a test which was written between two readings, if there is one. */
export function compareSources(before: Sources, after: Sources): (test: string) => string | undefined {
  const written = new Set(findWrittenPaths(before.tree, after.tree));
  if (written.size === 0) return () => undefined;
  return (test) =>
    [...before.inputsOf(test).files, ...after.inputsOf(test).files].map(pathOfInput).find((path) => written.has(path));
}
