import { expect, test } from "vitest";
import { parameterClasses } from "../../../../operator/api/spec-change-effects.ts";
import { fieldChanges, unchangedFields } from "./field-changes.ts";

test("every field that can be changed is changed in a rollback window, or has a reason why it is not", () => {
  const changeable = parameterClasses.filter((row) => row.class !== "immutable").map(({ field }) => field);
  expect([...Object.keys(fieldChanges), ...Object.keys(unchangedFields)].sort()).toEqual(changeable.sort());
});
