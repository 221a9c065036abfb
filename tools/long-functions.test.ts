/**
 * The number, the total length and the longest of the functions above 70 lines may only decrease. When you split one,
 * lower the numbers.
 */
import { join } from "node:path";
import { expect, test } from "vitest";
import { runProcess } from "../lib/testing/run-process.ts";

const screen = 70;
/** Number of functions longer than a screen, their total lines, and the lines of the longest. */
const limits = { functions: 83, lines: 9_576, longest: 177 };

test(`functions above ${screen} lines only get fewer and shorter`, async () => {
  const lint = ["lint", "--only=complexity/noExcessiveLinesPerFunction", "--max-diagnostics=none", "--reporter=json"];
  const { stdout } = await runProcess("biome", lint, { cwd: join(import.meta.dirname, "..") });
  const { diagnostics } = JSON.parse(stdout) as Report;
  const long = diagnostics
    .map(({ message, location }) => ({
      lines: Number(/\((\d+)\)/.exec(message)?.[1]),
      at: `${location.path}:${location.start.line}`,
    }))
    .filter(({ lines }) => lines > screen);
  const found = { functions: long.length, lines: long.reduce((sum, { lines }) => sum + lines, 0) };
  const list = long.sort((a, b) => b.lines - a.lines).map(({ lines, at }) => `${lines} ${at}`);
  expect(long).not.toEqual([]);
  expect(found.functions, list.join("\n")).toBeLessThanOrEqual(limits.functions);
  expect(found.lines, list.join("\n")).toBeLessThanOrEqual(limits.lines);
  expect(long[0]?.lines).toBeLessThanOrEqual(limits.longest);
});

interface Report {
  readonly diagnostics: readonly {
    readonly message: string;
    readonly location: { readonly path: string; readonly start: { readonly line: number } };
  }[];
}
