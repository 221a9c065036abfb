import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { patch } from "../../../lib/testing/source-text-patch.ts";
import { mutants } from "./mutants.ts";
import { selectMutants } from "./run.ts";
import { scenarios } from "./scenarios/all.ts";
import { randomStrategies } from "./scenarios/random-strategies.ts";

const read = (file: string) => readFileSync(join(import.meta.dirname, "../../..", file), "utf8");

describe("mutants", () => {
  test.each(mutants)("$name still fits the source, each edit exactly once", (mutant) => {
    expect(patch(mutant.edits, read)).toMatchObject({ kind: "patched" });
    if ("test" in mutant) expect(read(mutant.test.file)).toContain(mutant.test.title);
    else expect(scenarios.map(({ name }) => name)).toContain(mutant.scenario);
  });

  test("every directed scenario catches one", () => {
    const used = new Set(mutants.map((mutant) => ("scenario" in mutant ? mutant.scenario : "")));
    expect(scenarios.filter((each) => !used.has(each.name) && !randomStrategies.includes(each))).toEqual([]);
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

  test("a filter selects by name or by what catches the mutant", () => {
    expect(selectMutants([])).toEqual(mutants);
    expect(selectMutants(["quorum one"])).toMatchObject([{ name: "quorum one lower" }]);
    expect(selectMutants(["even-partition"])).toMatchObject([{ name: "quorum one lower" }]);
  });
});
