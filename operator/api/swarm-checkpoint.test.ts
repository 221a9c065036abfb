import { describe, expect, test } from "vitest";
import { kinds } from "./crd/definitions.ts";
import { withDefaults } from "./crd/structural-schema.ts";
import { checkCheckpointChange, checkSwarmCheckpoint, readCheckpointStatus } from "./swarm-checkpoint.ts";
import { findViolations } from "./testing/crd-violations.ts";
import type { Edits } from "./testing/invalid-spec-types.ts";
import { withEdits } from "./testing/invalid-specs.ts";

const schema = kinds[1]!.schema;
const daily = {
  apiVersion: "validatorswarm.io/v1alpha1",
  kind: "SwarmCheckpoint",
  metadata: { name: "daily-1" },
  spec: { swarm: "quickstart" },
};

function specOf(edits: Edits) {
  const result = checkSwarmCheckpoint(withEdits(daily, edits));
  if (result.kind !== "ok") throw new Error(JSON.stringify(result.problems));
  return result.checkpoint.spec;
}

test("only the swarm's name is required", () => {
  expect(specOf({})).toEqual({ swarm: "quickstart", verifyByRestore: true, deletionPolicy: "Retain" });
});

test("a complete checkpoint stays readable after a rollback, whatever a newer release added to its status", () => {
  const about = { status: "True", reason: "Written", message: "", observedGeneration: 1 };
  const condition = { type: "Complete", ...about, lastTransitionTime: "2030-01-01T00:00:00Z" };
  const written = { height: 8, copies: 2, conditions: [condition, { ...condition, type: "Copied" }] };
  expect(readCheckpointStatus(written)).toMatchObject({ height: 8, conditions: [condition] });
  expect(readCheckpointStatus({ ...written, height: "8" })).toBeUndefined();
});

describe("rejected offline and by CEL with the same message", () => {
  test.each<[string, Edits, string]>([
    [
      "spec.destination",
      { "spec.destination": {} },
      "Set exactly one of pvc and s3, or remove destination to use the swarm's.",
    ],
    [
      "spec.destination.s3",
      { "spec.destination.s3": { bucket: "checkpoints", credentialsSecret: "bucket" } },
      "The store has no address. Set region for AWS, or endpoint for another store.",
    ],
    [
      "spec.swarm",
      { "spec.swarm": "Quick Start" },
      "Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.",
    ],
  ])("%s", (field, edits, message) => {
    const object = withEdits(daily, edits);
    expect(checkSwarmCheckpoint(object)).toEqual({ kind: "invalid", problems: [{ field, message }] });
    expect(findViolations(schema, withDefaults(schema, object), undefined)).toEqual([{ field, message }]);
  });

  test.each<[string, Edits, boolean]>([
    ["spec.swarm", { "spec.swarm": "other" }, true],
    ["spec.height", { "spec.height": 2_000 }, true],
    ["spec.destination", { "spec.destination.pvc": { size: "1Gi" } }, true],
    ["spec.verifyByRestore", { "spec.verifyByRestore": false }, false],
    ["spec.deletionPolicy", { "spec.deletionPolicy": "Delete" }, false],
  ])("%s later: %j", (field, edits, refused) => {
    const message =
      "This cannot change: a checkpoint has one swarm, height and destination. Create another SwarmCheckpoint.";
    const expected = refused ? [{ field, message }] : [];
    expect(checkCheckpointChange(specOf(edits), specOf({}))).toEqual(expected);
    expect(findViolations(schema, withDefaults(schema, withEdits(daily, edits)), withDefaults(schema, daily))).toEqual(
      expected,
    );
  });
});
