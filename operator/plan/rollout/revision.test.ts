/** Resolves the spec of a revision's pods, and distinguishes trials. */
import { describe, expect, test } from "vitest";
import { withEdits } from "../../api/testing/invalid-specs.ts";
import { quickstartText } from "../../api/testing/quickstart.ts";
import { parseValidatorSwarm, type ValidatorSwarmSpec } from "../../api/validator-swarm.ts";
import { canaryOf, resourcesOf, revisionAliases, revisionOf, revisionText, specOfRevision } from "./revision.ts";

const text = quickstartText;
const trial =
  "  canary: { seats: 1, durationSeconds: 60, overrides: { image: bundle-2, timeoutPolicy: learned, minTimeout: 50 } }\n";
const parsed = parseValidatorSwarm(text.replace("spec:\n", `spec:\n${trial}`));
if (parsed.kind !== "ok") throw new Error(JSON.stringify(parsed.problems));
const { spec } = parsed.swarm;
const canary = canaryOf(spec);
if (!canary) throw new Error("it has a canary");
const madeFrom = (now: ValidatorSwarmSpec, revision: string, record?: string) => {
  const made = specOfRevision(now, revision, record);
  if (!made) throw new Error(`unknown revision ${revision}`);
  return made;
};
const changed = (change: Readonly<Record<string, unknown>>) => withEdits(spec, change) as ValidatorSwarmSpec;

describe("a pod is made from", () => {
  test("the spec with overrides, verbose logs and traces, during the trial", () => {
    const { image, consensus, monitoring } = madeFrom(spec, canary.revision);
    expect([image, consensus.timeoutPolicy, consensus.minTimeout]).toEqual(["bundle-2", "learned", 50]);
    expect([monitoring.logLevel, monitoring.tracing.samplePercent]).toEqual(["debug", 100]);
  });

  test("the overrides alone once they are promoted", () => {
    const { image, consensus, monitoring } = madeFrom(spec, canary.promotedRevision);
    expect([image, consensus.timeoutPolicy, consensus.minTimeout]).toEqual(["bundle-2", "learned", 50]);
    expect(monitoring).toEqual(spec.monitoring);
  });

  test("the spec as it stands otherwise", () => {
    expect(specOfRevision(spec, revisionOf(spec), undefined)).toBe(spec);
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
    expect([made.monitoring.logLevel, made.podTemplate.env]).toEqual(["warn", env]);
    expect([made.replicas, made.regions, made.genesis]).toEqual([7, now.regions, now.genesis]);
    expect(revisionOf(made)).toBe(revision);
  });

  test("nothing when there is no record, or another one", () => {
    expect(specOfRevision(now, revision, undefined)).toBeUndefined();
    expect(specOfRevision(now, revision, revisionText(spec))).toBeUndefined();
    expect(specOfRevision(now, revision, record.replace("payments", "others"))).toBeUndefined();
  });
});

// Most defaults are not stored in the spec, so an operator with another default would replace or resize every validator.
test("the defaults that running validators depend on stay as they are", () => {
  const { canary: _, ...plain } = spec;
  expect([revisionText(plain), resourcesOf(plain)]).toMatchInlineSnapshot(`
    [
      "{"capacity":{"paymentsPerDay":100000},"consensus":{"advanced":{"gossip":"proposals","idleInterval":10000,"maxTimeout":10000,"settleInterval":200,"silentViews":3,"tickInterval":1000},"minTimeout":150,"timeoutPolicy":"jacobson"},"monitoring":{"logLevel":"info"},"security":{"fsGroup":65532}}",
      "4f0d3d87572376dc",
    ]
  `);
});

test("revisions recorded in another format are recognised by their content", () => {
  const { canary: _, ...plain } = spec;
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
  const other = JSON.stringify({ ...rolled, monitoring: { logLevel: "debug" } });
  expect([...revisionAliases(plain, [former, other]).values()]).toEqual([revisionOf(plain)]);
  const debug = { ...plain, monitoring: { ...plain.monitoring, logLevel: "debug" as const } };
  expect([...revisionAliases(plain, [other, revisionText(debug)]).values()]).toEqual([revisionOf(debug)]);
});

test("after a rollback pods of a newer operator are known by what they share with the spec, and not restarted", () => {
  const { canary: _, ...plain } = spec;
  const newer = JSON.stringify({ ...JSON.parse(revisionText(plain)), colour: "blue" });
  expect([...revisionAliases(plain, [newer]).values()]).toEqual([revisionOf(plain)]);
});

test("what was promoted is the revision of a spec that says so", () => {
  const written = changed({ image: "bundle-2", "consensus.timeoutPolicy": "learned", "consensus.minTimeout": 50 });
  expect(revisionOf(written)).toBe(canary.promotedRevision);
  expect(canaryOf(written)?.promotedRevision).toBe(canary.promotedRevision);
});

test("there are three revisions, and each pod identifies its own", () => {
  expect(new Set([revisionOf(spec), canary.revision, canary.promotedRevision]).size).toBe(3);
});

describe("another trial", () => {
  test.each<[string, Readonly<Record<string, unknown>>]>([
    ["other overrides", { "canary.overrides.minTimeout": 60 }],
    ["other seats", { "canary.seats": 2 }],
    ["another revision under it", { "monitoring.logLevel": "warn" }],
  ])("%s", (_, change) => {
    expect(canaryOf(changed(change))?.trial).not.toBe(canary.trial);
  });

  test.each<[string, Readonly<Record<string, unknown>>]>([
    ["another description", { "canary.description": "Words." }],
    ["more seats elsewhere", { replicas: 7 }],
    ["a pause", { paused: true }],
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
