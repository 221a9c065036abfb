import { expect, test } from "vitest";
import { status as statusSchema } from "../api/status.ts";
import { readSample, readSites } from "../api/testing/samples.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { cardInputOf } from "../sites/testing/cards.ts";
import { withAuditWarning } from "./audit-status.ts";

const ownKey = Buffer.alloc(1_216, 1).toString("base64");
const trial = cardInputOf(readSample("trial")).spec;

function warningsOf(spec: ValidatorSwarmSpec, platformKey?: string): readonly string[] {
  const status = withAuditWarning(statusSchema.parse({}), { spec, platformKey, before: undefined, now: 0 });
  return statusSchema.parse(status).conditions.map(({ type, status, reason }) => `${type} ${status} ${reason}`);
}

test("status warns of trails without an auditor's key", () => {
  expect(warningsOf(trial)).toEqual(["AuditSealed False NoAuditorKey"]);
  expect(warningsOf(trial, ownKey)).toEqual([]);
  expect(warningsOf({ ...trial, audit: { gigabytes: 2, auditorKey: ownKey } })).toEqual([]);
  expect(warningsOf({ ...trial, audit: { gigabytes: 0 } })).toEqual([]);
});

test.each(["production", "consortium"] as const)("every site of %s names a key, and warns if it is kept", (sample) => {
  for (const manifest of readSites(sample).sites.values()) {
    const { spec } = cardInputOf(manifest);
    expect(warningsOf(spec)).toEqual(["AuditSealed False SampleAuditorKey"]);
    expect(warningsOf(spec, ownKey)).toEqual([]);
  }
});
