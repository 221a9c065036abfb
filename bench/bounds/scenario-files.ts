/** Finds the test files that measure each bound, so that no list has to follow when a file is moved or split. */
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { memoize } from "../../lib/memoize.ts";

export const root = join(import.meta.dirname, "../..");

const read = memoize((file: string) => readFileSync(join(root, file), "utf8"));

const matchesOf = (text: string, pattern: RegExp) => Array.from(text.matchAll(pattern), ([, match]) => match!);

/** Returns the text of a test file, and of the code in `e2e/` and `testkit/` that it imports, directly or not. */
export function readScenarios(testFile: string): string {
  const files = new Set([testFile]);
  let all = "";
  for (const file of files) {
    const text = read(file);
    all += text;
    // A line that begins with a brace ends an import of several lines.
    for (const name of matchesOf(text, /^(?:import (?!type)|\}).*from "(\.[^"]+\.ts)";$/gm)) {
      const imported = join(dirname(file), name);
      if (/^(e2e|testkit)\//.test(imported)) files.add(imported);
    }
  }
  return all;
}

/** Returns the test files that record each name, as paths from the repository's root. */
export function findScenarioFiles(): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>();
  const exclude = ["**/node_modules", "dist"];
  for (const file of globSync("**/*.{test,e2e}.ts", { cwd: root, exclude }).sort())
    for (const name of new Set(matchesOf(readScenarios(file), /\b(?:recordBound|timeBound)\(\s*"([^"]+)"/g)))
      found.set(name, [...(found.get(name) ?? []), file]);
  return found;
}
