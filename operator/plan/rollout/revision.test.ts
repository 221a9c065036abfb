/** Resolves the spec of a revision's pods, and distinguishes trials. */
import { describe, expect, test } from "vitest";
import { withEdits } from "../../api/testing/invalid-specs.ts";
import { quickstartText } from "../../api/testing/quickstart.ts";
import { parseValidatorSwarm, type ValidatorSwarmSpec } from "../../api/validator-swarm.ts";
import { releaseIdOf, withRelease } from "../revision-name.ts";
import {
  canaryOf,
  resourcesOf,
  revisionAliases,
  revisionOf,
  revisionOfRecord,
  revisionText,
  specOfRevision,
} from "./revision.ts";

const text = quickstartText;
const trial =
  "  canary: { seats: 1, durationSeconds: 60, overrides: { image: bundle-2, timeoutPolicy: learned, minTimeout: 50 } }\n";
const traced = "  monitoring: { tracing: { endpoint: 'http://traces:4318' } }\n";
const parsed = parseValidatorSwarm(text.replace("spec:\n", `spec:\n${trial}${traced}`));
if (parsed.kind !== "ok") throw new Error(JSON.stringify(parsed.problems));
const { spec } = parsed.swarm;
const canary = canaryOf(spec);
if (!canary) throw new Error("it has a canary");
const madeFrom = (now: ValidatorSwarmSpec, revision: string, ...records: readonly string[]) => {
  const made = specOfRevision(now, revision, records);
  if (!made) throw new Error(`unknown revision ${revision}`);
  return made;
};
const changed = (change: Readonly<Record<string, unknown>>) => withEdits(spec, change) as ValidatorSwarmSpec;

describe("a pod is made from", () => {
  test("the spec with overrides and more traces, during the trial", () => {
    const { image, consensus, monitoring } = madeFrom(spec, canary.revision);
    expect([image, consensus.timeoutPolicy, consensus.minTimeout]).toEqual(["bundle-2", "learned", 50]);
    expect(monitoring.tracing.samplePercent).toBe(100);
  });

  test("the overrides alone once they are promoted", () => {
    const { image, consensus, monitoring } = madeFrom(spec, canary.promotedRevision);
    expect([image, consensus.timeoutPolicy, consensus.minTimeout]).toEqual(["bundle-2", "learned", 50]);
    expect(monitoring).toEqual(spec.monitoring);
  });

  test("the spec as it stands otherwise", () => {
    expect(specOfRevision(spec, revisionOf(spec), [])).toBe(spec);
  });
});

describe("a pod of a former revision is made from", () => {
  const env = [{ name: "TZ", value: "payments" }];
  const then = changed({ "monitoring.logLevel": "warn", "podTemplate.env": env });
  const [revision, record] = [revisionOf(then), revisionText(then)];
  const region = { "regions.0.nodeSelector": { pool: "new" } };
  const now = changed({ image: "bundle-3", replicas: 7, ...region });

  test("what was rolled then, and all the rest as it is now", () => {
    const made = madeFrom(now, revision, record);
    expect(made.image).toBeUndefined();
    expect([made.monitoring.logLevel, made.podTemplate.env]).toEqual(["info", env]);
    expect([made.replicas, made.regions, made.genesis]).toEqual([7, now.regions, now.genesis]);
    expect(revisionOf(made)).toBe(revision);
  });

  test("the release of one record and the settings of another", () => {
    const other = changed({ image: "bundle-4" });
    const made = madeFrom(now, withRelease(revision, releaseIdOf(revisionOf(other))), record, revisionText(other));
    expect([made.image, made.podTemplate.env]).toEqual(["bundle-4", env]);
  });

  test("its proxy and role, though the spec has lost their whole group", () => {
    const outgoing = { proxy: { url: "http://proxy:3128" }, kms: { validatorRoleArn: "arn:aws:iam::1:role/a" } };
    const former = changed({ outgoing });
    expect(madeFrom(now, revisionOf(former), revisionText(former)).outgoing).toEqual(outgoing);
  });

  test("nothing when there is no record, or another one", () => {
    expect(specOfRevision(now, revision, [])).toBeUndefined();
    expect(specOfRevision(now, revision, [revisionText(spec)])).toBeUndefined();
    expect(specOfRevision(now, revision, [record.replace("payments", "others")])).toBeUndefined();
    const forged = JSON.stringify({ ...JSON.parse(record), image: "foreign" });
    expect(specOfRevision(now, revision, [forged])).toBeUndefined();
  });
});

const plain = changed({ canary: undefined, "monitoring.tracing.endpoint": undefined });

// Most defaults are not stored in the spec, so an operator with another default would replace or resize every validator.
test("the defaults that running validators depend on stay as they are", () => {
  expect([revisionText(plain), resourcesOf(plain)]).toMatchInlineSnapshot(`
    [
      "{"capacity":{"paymentsPerDay":100000},"consensus":{"advanced":{"gossip":"proposals","idleInterval":10000,"maxTimeout":10000,"settleInterval":200,"silentViews":3,"tickInterval":1000},"minTimeout":150,"timeoutPolicy":"jacobson"},"security":{"fsGroup":65532}}",
      "4f0d3d87572376dc",
    ]
  `);
});

test("revisions recorded in another format are recognised by their content", () => {
  const rolled = {
    consensus: { ...plain.consensus, coverage: {} },
    exposure: { announce: [] },
    monitoring: { logLevel: "info", tracing: { samplePercent: 1 } },
    podTemplate: plain.podTemplate,
    regions: [{}, {}, {}, {}],
    security: plain.security,
    tls: {},
  };
  const former = JSON.stringify(rolled);
  const other = JSON.stringify({ ...rolled, image: "bundle-4", tls: { keyExchange: "RequireHybrid" } });
  const hybrid = {
    ...plain,
    image: "bundle-4",
    tls: { ...plain.tls, keyExchange: "RequireHybrid" },
  } as ValidatorSwarmSpec;
  const names = [former, other].map(revisionOfRecord);
  expect(names.map(revisionAliases(plain, [former, other]))).toEqual([revisionOf(plain), names[1]]);
  expect(revisionAliases(plain, [other, revisionText(hybrid)])(names[1]!)).toBe(revisionOf(hybrid));
});

test("after a rollback pods of a newer operator are known by what they share with the spec, and not restarted", () => {
  const newer = JSON.stringify({ ...JSON.parse(revisionText(plain)), colour: "blue" });
  expect(revisionAliases(plain, [newer])(revisionOfRecord(newer))).toBe(revisionOf(plain));
});

test("what was promoted is the revision of a spec that says so", () => {
  const written = changed({ image: "bundle-2", "consensus.timeoutPolicy": "learned", "consensus.minTimeout": 50 });
  expect(revisionOf(written)).toBe(canary.promotedRevision);
  expect(canaryOf(written)?.promotedRevision).toBe(canary.promotedRevision);
});

test("a setting does not take a promoted canary's release back", () => {
  const { trial, terms } = canaryOf(changed({ "consensus.advanced.maxTimeout": 9_000 }))!;
  expect([trial === canary.trial, terms === canary.terms]).toEqual([true, false]);
});

test("there are three revisions, and each pod identifies its own", () => {
  expect(new Set([revisionOf(spec), canary.revision, canary.promotedRevision]).size).toBe(3);
});

describe("another trial", () => {
  test.each<[string, Readonly<Record<string, unknown>>]>([
    ["other overrides", { "canary.overrides.minTimeout": 60 }],
    ["other seats", { "canary.seats": 2 }],
    ["another release under it", { image: "bundle-3" }],
  ])("%s", (_, change) => {
    expect(canaryOf(changed(change))?.trial).not.toBe(canary.trial);
  });

  test.each<[string, Readonly<Record<string, unknown>>]>([
    ["another description", { "canary.description": "Words." }],
    ["more seats elsewhere", { replicas: 7 }],
    ["a pause", { paused: true }],
    ["another log level", { "monitoring.logLevel": "warn", "canary.overrides.logLevel": "trace" }],
  ])("not %s", (_, change) => {
    expect(canaryOf(changed(change))).toEqual(canary);
  });

  test.each<[string, Readonly<Record<string, unknown>>]>([
    ["another duration", { "canary.durationSeconds": 61 }],
    ["another analysis", { "canary.analysis": [{ metric: "ExecutionLag", maxIncreasePercent: 10, minSamples: 300 }] }],
  ])("but other terms: %s", (_, change) => {
    const { trial, terms, revision } = canaryOf(changed(change)) ?? {};
    expect([trial, revision]).toEqual([canary.trial, canary.revision]);
    expect(terms).not.toBe(canary.terms);
  });
});
