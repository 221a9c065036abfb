/** CEL and TypeScript refuse the same random specs with the same messages. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { kinds } from "../crd/definitions.ts";
import { withDefaults } from "../crd/structural-schema.ts";
import { site } from "../testing/invalid-fields.ts";
import { withEdits } from "../testing/invalid-specs.ts";
import { findViolations } from "../testing/offline-cel-evaluator.ts";
import { readQuickstartDocument } from "../testing/quickstart.ts";
import { checkChange, checkValidatorSwarm } from "../validator-swarm.ts";
import { compareQuantities, toMillionths } from "./quantities.ts";
import { specRules } from "./swarm-rules.ts";

const quickstart: unknown = readQuickstartDocument();
const small = withEdits(quickstart, {
  "spec.genesis.institutions": [{ bic: "QSWADEFFXXX" }],
  "spec.genesis.accounts": [],
});
const { schema } = kinds[0]!;

const names = ["eu-west", "us-east", "ap-south", "eu-north", "uk"];
const upTo = (max: number) => fc.integer({ min: 1, max });
const hundreds = fc.integer({ min: 100, max: 200 });
const quantity = fc.oneof(upTo(5), fc.constantFrom("500m", "1.5", "1Gi", "1G", "2", "1000Mi"));
const optional = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined });

/** Only these regions may hold private data of a residency zone. */
const zonesOf = (region: string) => (region.startsWith("eu-") ? { zones: ["EU"] } : {});
const regions = fc
  .uniqueArray(fc.tuple(fc.constantFrom(...names), upTo(4)), { minLength: 1, maxLength: 4, selector: ([name]) => name })
  .map((all) => all.map(([name, weight]) => ({ name, weight, ...zonesOf(name) })));

const resources = fc.record({
  requests: fc.record({ cpu: quantity, memory: quantity }),
  limits: fc.record({ cpu: quantity, memory: quantity }),
});
const bucket = fc.record(
  {
    bucket: fc.constant("swarm"),
    credentialsSecret: fc.constant("bucket"),
    region: fc.constant("eu"),
    endpoint: fc.constant("https://s3.example.org"),
  },
  { requiredKeys: ["bucket", "credentialsSecret"] },
);
const destination = fc.record({ pvc: fc.constant({}), s3: bucket }, { requiredKeys: [] });

const tolerations = fc.array(
  fc.record(
    {
      key: fc.constant("a"),
      operator: fc.constantFrom("Exists", "Equal"),
      value: fc.constant("b"),
      effect: fc.constantFrom("NoExecute", "NoSchedule"),
      tolerationSeconds: upTo(5),
    },
    { requiredKeys: [] },
  ),
  { maxLength: 2 },
);
const volumes = fc.uniqueArray(
  fc.record(
    { name: fc.constantFrom("a", "b"), configMap: fc.constant({ name: "a" }), emptyDir: fc.constant({}) },
    { requiredKeys: ["name"] },
  ),
  { maxLength: 2, selector: ({ name }) => name },
);
const sidecars = fc
  .constantFrom("a", "b")
  .map((name) => [{ name: "agent", image: "agent:1", volumeMounts: [{ name, mountPath: "/a" }] }]);
const podTemplate = fc.record(
  { resources, tolerations, volumes, sidecars, serviceAccountName: fc.constant("signer") },
  { requiredKeys: [] },
);
const anyEdits = fc.record({
  "spec.faultModel": fc.constantFrom("Byzantine", "Crash"),
  "spec.replicas": upTo(9),
  "spec.regions": regions,
  "spec.site": fc.constantFrom(undefined, undefined, site),
  "spec.placement.surviveRegionLoss": fc.boolean(),
  "spec.exposure.type": fc.constantFrom("ClusterIP", "NodePort"),
  "spec.consensus": fc.record({ minTimeout: hundreds, maxTimeout: hundreds, checkpointInterval: hundreds }),
  // At most one region, because a CEL map has no order, and either of two could be named.
  "spec.consensus.coverage.requiredRegions": optional(
    fc.dictionary(fc.constantFrom(...names, "moon"), upTo(5), { maxKeys: 1 }),
  ),
  "spec.rollout.promotion.stepPower": optional(upTo(4)),
  "spec.canary": optional(
    fc.record({ seats: upTo(4), overrides: fc.record({ minTimeout: hundreds }, { requiredKeys: [] }) }),
  ),
  "spec.autoscaling": optional(fc.record({ minSeats: upTo(9), maxSeats: upTo(9) })),
  "spec.archive": optional(
    fc.record(
      { destination, podTemplate, keys: fc.constant({ bucket: "keys", region: "eu", credentialsSecret: "keys" }) },
      { requiredKeys: ["destination"] },
    ),
  ),
  "spec.checkpoints": optional(
    fc.record(
      { schedule: fc.constant("0 * * * *"), everyBlocks: hundreds, destination, podTemplate },
      { requiredKeys: ["destination"] },
    ),
  ),
  "spec.restoreFrom": optional(
    fc.record(
      {
        checkpoint: fc.constant("one"),
        s3: bucket.map((each) => ({ ...each, manifest: "m.json" })),
      },
      { requiredKeys: [] },
    ),
  ),
  "spec.podTemplate": podTemplate,
  "spec.gateway.podTemplate": podTemplate,
  "spec.genesis.governance": fc.record({
    threshold: upTo(3),
    keys: fc
      .uniqueArray(fc.constantFrom("a1", "b2", "c3"), { maxLength: 3 })
      .map((all) => all.map((each) => each.repeat(32))),
  }),
  "spec.genesis.accounts": fc
    .uniqueArray(fc.constantFrom("QSWADEFFXXX", "NOSUDEFFXXX"), { maxLength: 2 })
    .map((all) => all.map((institution) => ({ institution, currency: "EUR" }))),
  "spec.genesis.institutions.0.zone": optional(fc.constant("EU")),
  "spec.gateway.institutions": fc.constantFrom([], [{ bic: "KLNBDE33XXX", zone: "EU", webhook: {} }]),
  "spec.authority": fc.record({
    keySecretName: optional(fc.constant("key")),
  }),
  "spec.exposure.port": fc.constantFrom(7_100, 7_101, 7_102),
  "spec.gateway.port": optional(fc.constantFrom(9_000, 9_001, 8_444, 7_102)),
  "spec.gateway.grpcPort": optional(fc.constantFrom(9_000, 9_002, 8_443, 7_102)),
  "spec.exposure.announce": fc
    .uniqueArray(fc.constantFrom(0, 1, 2, 3), { maxLength: 4 })
    .map((all) => all.map((i) => ({ seat: `seat-${i}`, host: "seat.example.org" }))),
  "spec.regions.0.role": optional(fc.constantFrom("Primary", "Secondary", "Audit")),
  "spec.regions.0.tolerations": tolerations,
  "spec.podTemplate.env": fc.uniqueArray(
    fc.record(
      {
        name: fc.constantFrom("A", "B", "NODE_A"),
        value: fc.constant("x"),
        valueFrom: fc.record(
          { fieldRef: fc.constant({ fieldPath: "a" }), configMapKeyRef: fc.constant({ name: "a", key: "b" }) },
          { requiredKeys: [] },
        ),
      },
      { requiredKeys: ["name"] },
    ),
    { maxLength: 2, selector: ({ name }) => name },
  ),
  "spec.tls": fc.record({ issuerRef: fc.constant({ name: "ca" }), selfManaged: fc.constant({}) }, { requiredKeys: [] }),
});

const linkEdits = fc.record({
  "spec.links": optional(fc.constantFrom("p1", "hub").map((name) => [{ name, hub: { swarm: "hub" } }])),
  "spec.genesis": fc.constantFrom({}, { institutions: [{ bic: "QSWADEFFXXX" }] }),
  "spec.gateway": fc.constantFrom({}, { replicas: 0 }),
  "spec.site": optional(fc.constant(site)),
});

/** The API server has no rule about addresses announced for unknown seats. */
const plannerOnly = /^spec\.exposure\.announce\./;

test("the same objects are rejected with the same messages", () => {
  let refused = 0;
  const seen = new Set<string>();
  const compare = (edits: Parameters<typeof withEdits>[1]) => {
    const object = withEdits(small, edits);
    const result = checkValidatorSwarm(object);
    const offline = result.kind === "ok" ? [] : result.problems.filter(({ field }) => !plannerOnly.test(field));
    for (const { field, message } of offline) seen.add(`${field}: ${message.replaceAll(/\d+/g, "N")}`);
    refused += offline.length > 0 ? 1 : 0;
    expect(findViolations(schema, withDefaults(schema, object), undefined)).toEqual(offline);
  };
  // Not every seed reaches every rule.
  fc.assert(fc.property(anyEdits, compare), { numRuns: 300, seed: 1 });
  fc.assert(fc.property(linkEdits, compare), { numRuns: 50, seed: 1 });
  expect(refused).toBeGreaterThan(100);
  // The specs break every rule except the two about names, which do not vary here.
  const broken = new Set([...seen].map((each) => each.slice(0, each.indexOf(":"))));
  expect(specRules.map(({ field }) => `spec.${field}`).filter((field) => !broken.has(field))).toEqual([]);
});

const goodEdits = fc.record({
  "spec.faultModel": fc.constantFrom("Byzantine", "Crash"),
  "spec.storage.size": fc.constantFrom("10Gi", "20Gi", "20G"),
  "spec.gateway.storage.size": fc.constantFrom("10Gi", "20Gi"),
  "spec.storage.storageClassName": fc.constantFrom(undefined, "fast", "slow"),
  "spec.protocolVersion": upTo(2),
  "spec.genesis.institutions": fc.shuffledSubarray(
    [{ bic: "QSWADEFFXXX" }, { bic: "QSWBUS33XXX" }, { bic: "QSWBUS33XXY", name: "B" }],
    { minLength: 2 },
  ),
  "spec.genesis.governance.keys": fc.shuffledSubarray(["a1".repeat(32), "b2".repeat(32)], { minLength: 1 }),
  "spec.authority.keySecretName": fc.constantFrom("one", "two"),
  "spec.restoreFrom": fc.constantFrom(undefined, { checkpoint: "one" }, { checkpoint: "two" }),
});

test("the same changes are rejected with the same messages", () => {
  fc.assert(
    fc.property(goodEdits, goodEdits, fc.boolean(), (one, other, isStarted) => {
      const status = { "status.chainId": isStarted ? "ab".repeat(32) : "" };
      const [now, before] = [one, other].map((edits) => withEdits(small, { ...edits, ...status }));
      const [checked, earlier] = [checkValidatorSwarm(now), checkValidatorSwarm(before)];
      if (checked.kind !== "ok" || earlier.kind !== "ok") throw new Error("both are valid by themselves");
      expect(findViolations(schema, withDefaults(schema, now), withDefaults(schema, before))).toEqual(
        checkChange(checked.swarm, { ...earlier.swarm, status: Object(before).status }),
      );
    }),
    { numRuns: 100 },
  );
});

test("quantities compare as Kubernetes compares them", () => {
  expect(toMillionths("500m")).toBe(500_000n);
  expect(toMillionths("1.001m")).toBe(1_001n);
  expect(toMillionths("0.001Ki")).toBe(1_024_000n);
  expect(["1e3", "0.0001", "-1", "", "1Pi", "1234567Gi"].map(toMillionths)).toEqual(Array(6).fill(undefined));
  expect(compareQuantities("1Gi", "1G")).toBe(1);
  expect(compareQuantities("1000Mi", "1Gi")).toBe(-1);
  expect(compareQuantities(2, "2000m")).toBe(0);
});
