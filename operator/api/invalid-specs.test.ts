/**
 * Every rule refuses its cases: offline, where a spec has all its defaults, and in the generated CRD, where it has only
 * the stored ones.
 */
import { describe, expect, test } from "vitest";
import { kinds } from "./crd/definitions.ts";
import { withDefaults } from "./crd/structural-schema.ts";
import type { SwarmVersion } from "./rules/swarm-rules.ts";
import { findViolations } from "./testing/crd-violations.ts";
import type { InvalidSpec } from "./testing/invalid-spec-types.ts";
import { invalidSpecs, withEdits } from "./testing/invalid-specs.ts";
import { readQuickstartDocument } from "./testing/quickstart.ts";
import { checkChange, checkValidatorSwarm } from "./validator-swarm.ts";

const quickstart: unknown = readQuickstartDocument();
const schema = kinds[0]!.schema;
const admitted = (object: unknown, old?: unknown) =>
  findViolations(schema, withDefaults(schema, object), old === undefined ? undefined : withDefaults(schema, old));

function runningOf(object: unknown): SwarmVersion {
  const result = checkValidatorSwarm(object);
  if (result.kind !== "ok") throw new Error(JSON.stringify(result.problems));
  return { spec: result.swarm.spec, status: Object(object).status };
}

function offline({ set, before }: InvalidSpec) {
  const object = withEdits(quickstart, set);
  if (before !== undefined) return checkChange(runningOf(object), runningOf(withEdits(quickstart, before)));
  const result = checkValidatorSwarm(object);
  return result.kind === "ok" ? [] : result.problems;
}

describe("each invalid spec gets one distinct message", () => {
  test.each(invalidSpecs.map((each) => [each.name, each] as const))("%s", (_, each) => {
    expect(offline(each)).toEqual([{ field: each.field, message: each.message }]);
  });

  test("there are enough of them, and their names differ", () => {
    expect(invalidSpecs.length).toBeGreaterThanOrEqual(40);
    expect(new Set(invalidSpecs.map(({ name }) => name)).size).toBe(invalidSpecs.length);
    expect(new Set(invalidSpecs.map(({ message }) => message)).size).toBeGreaterThanOrEqual(40);
  });
});

describe("the CRD's CEL rules give the same message", () => {
  const byRule = invalidSpecs.filter(({ layer, server }) => layer === "schema" && server === undefined);
  test.each(byRule.map((each) => [each.name, each] as const))("%s", (_, { set, before, field, message }) => {
    const old = before === undefined ? undefined : withEdits(quickstart, before);
    expect(admitted(withEdits(quickstart, set), old)).toEqual([{ field, message }]);
  });

  test.each(invalidSpecs.filter(({ layer }) => layer === "planner").map((each) => [each.name, each] as const))(
    "%s is admitted",
    (_, { set }) => {
      expect(admitted(withEdits(quickstart, set))).toEqual([]);
    },
  );

  test("the quickstart is admitted, again and unchanged", () => {
    expect(admitted(quickstart, quickstart)).toEqual([]);
  });

  test("the defaults that the CRD stores are those of the types", () => {
    const stored = withDefaults(schema, quickstart);
    expect(stored).not.toEqual(quickstart);
    expect(runningOf(stored).spec).toEqual(runningOf(quickstart).spec);
  });

  test("fields that differ from the chain's genesis can be reverted", () => {
    const conditions = [{ type: "GenesisMatches", status: "False" }];
    const differs = { "status.chainId": "ab".repeat(32), "status.conditions": conditions };
    const other = withEdits(quickstart, { "spec.genesis.accounts.0.balance": "1.00", ...differs });
    expect(admitted(quickstart, other)).toEqual([]);
    expect(checkChange(runningOf(quickstart), runningOf(other))).toEqual([]);
  });

  test("defaults previously filled in inside lists do not count as a genesis change", () => {
    const running = { "status.chainId": "ab".repeat(32) };
    const former = { "spec.genesis.institutions.0.name": "", "spec.genesis.accounts.0.debitCap": "0", ...running };
    const named = withEdits(quickstart, { "spec.genesis.institutions.0.name": undefined, ...running });
    expect(admitted(named, withEdits(named, former))).toEqual([]);
  });

  test("every rule is broken by one of them", () => {
    const spec = schema.properties?.["spec"];
    const messages = [...(schema["x-kubernetes-validations"] ?? []), ...(spec?.["x-kubernetes-validations"] ?? [])];
    // Most rules are broken by the case with their message, so that one is tried first.
    const casesFor = (message?: string) => [...byRule.filter((each) => each.message === message), ...byRule];
    const withoutCase = messages.filter(({ rule, message }) => !casesFor(message).some((each) => breaks(rule, each)));
    expect(withoutCase.map(({ message }) => message)).toEqual([]);
  });

  function breaks(rule: string, { set, before }: InvalidSpec): boolean {
    const spec = schema.properties?.["spec"] ?? {};
    const only = ({ "x-kubernetes-validations": rules = [], ...rest }: typeof schema) => ({
      ...rest,
      "x-kubernetes-validations": rules.filter((each) => each.rule === rule),
    });
    const alone = { ...only(schema), properties: { spec: { ...only(spec), properties: {} } } };
    const object = withDefaults(schema, withEdits(quickstart, set));
    const old = before === undefined ? undefined : withDefaults(schema, withEdits(quickstart, before));
    return findViolations(alone, object, old).length > 0;
  }
});
