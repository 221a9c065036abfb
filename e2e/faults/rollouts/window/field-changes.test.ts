import { expect, test } from "vitest";
import { parameterClasses } from "../../../../operator/api/spec-change-effects.ts";
import { checkChange, checkValidatorSwarm } from "../../../../operator/api/validator-swarm.ts";
import { deriveManifest } from "../../../../testkit/swarm/manifests.ts";
import { fieldChanges, parts, rowsOf, unchangedFields } from "./field-changes.ts";

test("every field that can be changed is changed in a rollback window, or has a reason why it is not", () => {
  const changeable = parameterClasses.filter((row) => row.class !== "immutable").map(({ field }) => field);
  expect([...Object.keys(fieldChanges), ...Object.keys(unchangedFields)].sort()).toEqual(changeable.sort());
});

function accept(document: object, field: string) {
  const result = checkValidatorSwarm(document);
  if (result.kind === "invalid") throw new Error(`${field}: ${JSON.stringify(result.problems)}`);
  return { ...result.swarm, status: { chainId: "ab".repeat(32) } };
}

test.each(parts)("every change of the walk through %s is accepted, and changes the spec", (part) => {
  let before = accept(deriveManifest("quickstart", {}), "the start");
  for (const { field } of rowsOf(part)) {
    const now = accept(deriveManifest(before, fieldChanges[field]!(before.spec)), field);
    expect.soft(checkChange(now, before), field).toEqual([]);
    expect.soft(now.spec, field).not.toEqual(before.spec);
    before = now;
  }
});
