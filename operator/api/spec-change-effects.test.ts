import { describe, expect, test } from "vitest";
import { kinds } from "./crd/definitions.ts";
import { fieldsOf } from "./crd/reference-docs.ts";
import { changeRules, objectChangeRules } from "./rules/swarm-rules.ts";
import { classifyChange, parameterClasses, rowOf } from "./spec-change-effects.ts";
import { site } from "./testing/invalid-fields.ts";
import type { Edits } from "./testing/invalid-spec-types.ts";
import { withEdits } from "./testing/invalid-specs.ts";
import { readQuickstartDocument } from "./testing/quickstart.ts";
import { checkChange, checkValidatorSwarm, type ValidatorSwarmSpec } from "./validator-swarm.ts";

const quickstart: unknown = readQuickstartDocument();
const spec = kinds[0]!.schema.properties!["spec"]!;
const fields = fieldsOf(spec);

function specWith(edits: Edits): ValidatorSwarmSpec {
  const result = checkValidatorSwarm(withEdits(quickstart, { "spec.placement.surviveRegionLoss": false, ...edits }));
  if (result.kind !== "ok") throw new Error(JSON.stringify(result.problems));
  return result.swarm.spec;
}
const changed = (edits: Edits, before: Edits = {}) =>
  classifyChange(specWith(before), specWith(edits)).map((change) => `${change.field}: ${change.class}`);

describe("the table", () => {
  test("has a class for every field", () => {
    const leaves = fields.filter(
      ({ path }) => !fields.some((other) => other.path.startsWith(`${path}.`) || other.path.startsWith(`${path}[].`)),
    );
    expect(leaves.length).toBeGreaterThan(100);
    expect(leaves.filter(({ path }) => rowOf(path) === undefined).map(({ path }) => path)).toEqual([]);
  });

  test("names only fields that exist, each once", () => {
    const paths = fields.map(({ path }) => path);
    expect(parameterClasses.filter(({ field }) => !paths.includes(field))).toEqual([]);
    expect(new Set(parameterClasses.map(({ field }) => field)).size).toBe(parameterClasses.length);
  });

  test("calls immutable exactly what admission refuses to change", () => {
    const refused = [...changeRules, ...objectChangeRules]
      .filter(({ sentence }) => sentence.startsWith("This cannot change"))
      .map(({ field }) => field.replace(/^spec\./, ""));
    const immutable = parameterClasses.filter((row) => row.class === "immutable").map(({ field }) => field);
    expect(immutable.toSorted()).toEqual(refused.toSorted());
  });
});

describe("a change", () => {
  test("is empty for equal specs", () => {
    expect(changed({})).toEqual([]);
  });

  test("names each field once, in the table's order", () => {
    expect(
      changed({
        "spec.paused": true,
        "spec.image": "validator:2",
        "spec.replicas": 8,
        "spec.regions.0.weight": 24,
        "spec.consensus.advanced.maxBlockBatches": 8,
        "spec.consensus.minTimeout": 200,
      }),
    ).toEqual([
      "image: rollout",
      "replicas: chain-governed",
      "regions[].weight: chain-governed",
      "consensus.minTimeout: restart",
      "consensus.advanced.maxBlockBatches: chain-governed",
      "paused: live",
    ]);
  });

  test("that adds or removes an optional group is one of its fields", () => {
    expect(changed({ "spec.site": site, "spec.exposure.type": "LoadBalancer" })).toEqual([
      "site: live",
      "exposure.type: live",
    ]);
    const canary = { "spec.canary": { seats: 1 } };
    expect(changed(canary)).toEqual([
      "canary.seats: restart",
      "canary.overrides.tracingPercent: restart",
      "canary.overrides.logLevel: live",
      "canary.durationSeconds: live",
      "canary.analysis: live",
      "canary.description: live",
    ]);
    expect(changed({}, canary)).toEqual(changed(canary));
    expect(changed({ "spec.consensus.coverage.requiredRegions": undefined })).toEqual([
      "consensus.coverage.requiredRegions: chain-governed",
    ]);
  });

  test("of where a restored chain finds its checkpoint is possible after its start: it may have been mistyped", () => {
    const from = (checkpoint: string) => ({ "spec.restoreFrom": { checkpoint } });
    expect(changed(from("two"), from("one"))).toEqual(["restoreFrom.checkpoint: live"]);
    const started = { spec: specWith(from("one")), status: { chainId: "ab".repeat(32) } };
    expect(checkChange({ spec: specWith(from("two")) }, started)).toEqual([]);
  });
});
