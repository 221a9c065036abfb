import { readFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { describe, expect, test } from "vitest";
import { patch } from "../../../lib/testing/source-text-patch.ts";
import { mutants } from "./mutants.ts";
import { copiedPaths } from "./run.ts";
import { scenarios } from "./scenarios/all.ts";

const read = (file: string) => readFileSync(join(import.meta.dirname, "../../..", file), "utf8");

describe("mutants", () => {
  test.each(mutants)("$name still fits the source, each edit exactly once", ({ edits, scenario }) => {
    expect(patch(edits, read)).toMatchObject({ kind: "patched" });
    expect(scenarios.map(({ name }) => name)).toContain(scenario);
  });

  test("the sections and rules that they name are in docs/internals/consensus.md", () => {
    const page = read("docs/internals/consensus.md");
    const named = mutants.flatMap(({ breaks }) => {
      const [section] = /^[A-Z].*?(?=: )/.exec(breaks) ?? [];
      const [rules = ""] = /^rules? [^:]*/.exec(breaks) ?? [];
      return [...(section ? [`## ${section}\n`] : []), ...(rules.match(/\d+/g) ?? []).map((rule) => `\n| ${rule} | `)];
    });
    expect(named.filter((each) => !page.includes(each))).toEqual([]);
  });

  test("an edit that fits twice or nowhere is refused", () => {
    const source = () => "a b a";
    expect(patch([{ file: "x", search: "a", replace: "c" }], source).kind).toBe("stale");
    expect(patch([{ file: "x", search: "d", replace: "c" }], source).kind).toBe("stale");
    expect(patch([{ file: "x", search: "b", replace: "c" }], source)).toEqual({
      kind: "patched",
      files: new Map([["x", "a c a"]]),
    });
  });

  test("a scenario imports nothing that is not copied with it", () => {
    const files = new Set(["validator/simulator/mutants/run-one-scenario.ts"]);
    for (const file of files)
      for (const [, name = ""] of read(file).matchAll(/^(?:import|export)\s[^;]*?from\s+"(\.[^"]+)"/gm))
        files.add(normalize(join(dirname(file), name)));
    expect(files.size).toBeGreaterThan(200);
    expect([...files].filter((file) => !copiedPaths.some((part) => file.startsWith(`${part}/`)))).toEqual([]);
  });
});
