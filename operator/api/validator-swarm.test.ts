import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { withEdits } from "./testing/invalid-specs.ts";
import { quickstartText, readQuickstart } from "./testing/quickstart.ts";
import { faultBudget, parseValidatorSwarm } from "./validator-swarm.ts";

const quickstart = quickstartText;

/** Problems of the quickstart after one change; `undefined` removes the field. */
function problemsWith(path: string, value: unknown): readonly string[] {
  const result = parseValidatorSwarm(stringify(withEdits(parse(quickstart), { [path]: value })));
  return result.kind === "ok" ? [] : result.problems.map(({ field, message }) => `${field}: ${message}`);
}

test("the quickstart's manifest is valid, and any one of its regions may be lost", () => {
  const { spec } = readQuickstart();
  expect(spec.regions.map(({ name }) => name)).toEqual(["eu-west", "us-east", "ap-south", "eu-north"]);
  expect(Object.keys(spec.consensus.coverage.requiredRegions ?? {})).toHaveLength(4);
  expect(faultBudget(48, "Byzantine")).toEqual({ F: 15, Q: 33 });
});

test("a map's key may be named like a property of every JavaScript object", () => {
  expect(problemsWith("spec.podTemplate.labels", { constructor: "a" })).toEqual([]);
  expect(problemsWith("spec.consensus.coverage.requiredRegions", { constructor: 1 })).toEqual([
    expect.stringContaining("No region is named constructor."),
  ]);
});

describe("a mistake is named with its field and its fix", () => {
  test.each<[string, unknown, string]>([
    ["kind", "Swarm", "kind: Must be ValidatorSwarm."],
    ["apiVersion", "v1", "apiVersion: Must be validatorswarm.io/v1alpha1."],
    [
      "metadata.name",
      "Quick Start",
      ": metadata.name must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.",
    ],
    ["spec", undefined, "spec: Missing. Add a map of fields."],
    ["spec", null, "spec: Missing. Add a map of fields."],
    ["spec.regions.0", null, "spec.regions.0: Must be a map of fields."],
  ])("%s = %j", (path, value, expected) => {
    expect(problemsWith(path, value)).toContain(expected);
  });

  test("text that is not YAML", () => {
    expect(parseValidatorSwarm("a: [1,\nb: }")).toMatchObject({
      kind: "invalid",
      problems: [
        {
          field: "",
          message: expect.stringMatching(/^The manifest is not valid YAML \(line \d+\): .+ Correct it there\.$/),
        },
      ],
    });
  });

  test("a YAML alias bomb, and a document of the wrong type", () => {
    const bomb = `a: &a [x]\n${"bcdefghijk"
      .split("")
      .map((k, i) => `${k}: &${k} [${"*".concat("abcdefghijk"[i]!, ",").repeat(9)}]`)
      .join("\n")}`;
    expect(parseValidatorSwarm(bomb).kind).toBe("invalid");
    expect(parseValidatorSwarm("- 1\n- 2").kind).toBe("invalid");
    expect(parseValidatorSwarm("").kind).toBe("invalid");
  });
});

test("the swarm in the README is valid", () => {
  const [, manifest = ""] =
    /```yaml\n(.*?)```/s.exec(readFileSync(new URL("../../README.md", import.meta.url), "utf8")) ?? [];
  expect(parseValidatorSwarm(manifest)).toMatchObject({ swarm: { spec: { replicas: 4 } } });
});
