import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const root = join(import.meta.dirname, "..");

test("every guarantee in docs/concepts/trust.md is backed by the test that it names", () => {
  const page = readFileSync(join(root, "docs/concepts/trust.md"), "utf8");
  const named = [...page.matchAll(/`([\w./-]+\.ts)`: ([^|\n]+?)(?: \|$|; (?=`))/gm)];
  expect(named.length).toBeGreaterThan(15);
  const missing = named.filter(([, file = "", title = ""]) => !readFileSync(join(root, file), "utf8").includes(title));
  expect(missing.map(([text]) => text)).toEqual([]);
});
