import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { maxLinks } from "../../protocol/ledger/state/links/state.ts";
import { maxPaymentsPerDay } from "../../protocol/ledger/state/remembered-ids/capacity.ts";
import { computeSizing, podResources, validatorVolumeSize } from "../api/capacity.ts";
import { maxGatewayReplicas, maxGroupedReplicas } from "../api/spec/gateway-groups.ts";
import { status as statusSchema, type ValidatorSwarmStatus } from "../api/status.ts";
import { readSample } from "../api/testing/samples.ts";
import { parseValidatorSwarm, type ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { withCapacity } from "./capacity-status.ts";
import { resourcesOf, revisionOf, revisionText, specOfRevision } from "./rollout/revision.ts";

const read = (path: string) => readFileSync(join(import.meta.dirname, "../..", path), "utf8");

function sample(name: string): ValidatorSwarmSpec {
  const parsed = parseValidatorSwarm(readSample(name));
  if (parsed.kind !== "ok") throw new Error(`${name}.yaml is not valid`);
  return parsed.swarm.spec;
}
const [quickstart, production] = [sample("quickstart"), sample("production")];
const declared = { ...quickstart, capacity: production.capacity };

function statusOf(spec: ValidatorSwarmSpec, windows: readonly number[] = [], before?: ValidatorSwarmStatus) {
  const reports = windows.map((duplicateWindowDays) => ({ duplicateWindowDays }));
  return statusSchema.parse(withCapacity(statusSchema.parse({}), { spec, volumes: [], reports, before, now: 0 }));
}
const conditionOf = (...given: Parameters<typeof statusOf>) => statusOf(...given).conditions[0];

test("the samples carry their rates, and the defaults carry any", () => {
  expect(production.capacity.paymentsPerDay).toBe(1_000 * 86_400);
  const largest = { ...quickstart, capacity: { paymentsPerDay: 2e9, duplicateWindowDays: 30 } };
  for (const spec of [sample("trial"), quickstart, production, declared, largest])
    expect(conditionOf(spec)?.status).toBe("True");
  expect(podResources(declared).validator.requests.memory).toBe("3840Mi");
  expect([validatorVolumeSize(quickstart), validatorVolumeSize(declared)]).toEqual(["20Gi", "251Gi"]);
});

test("a spec that is too small keeps its values, and its condition gives the numbers", () => {
  const resources = { requests: { cpu: 1 }, limits: { memory: "2Gi" } };
  const podTemplate = { ...declared.podTemplate, resources };
  const spec = { ...declared, podTemplate, storage: { ...declared.storage, size: "200Gi" } };
  expect([podResources(spec).validator, validatorVolumeSize(spec)]).toEqual([resources, "200Gi"]);
  expect(conditionOf(spec)).toMatchObject({
    status: "False",
    message:
      "For 86,400,000 payments a day (each remembered for 5 days, to detect duplicates), storage.size is 200Gi and needs 251Gi; podTemplate.resources.limits.memory is 2Gi and needs 3840Mi.",
  });
});

test("a window that governance has raised counts, also while no validator answers; one validator's claim does not", () => {
  expect(conditionOf(declared, [5, 30, 5, 5])?.status).toBe("True");
  const raised = statusOf(declared, [10, 10, 5, 10]);
  expect(conditionOf(declared, [], raised)?.message).toContain("once capacity.duplicateWindowDays is 10");
  const capacity = { paymentsPerDay: 86_400_000, duplicateWindowDays: 10 };
  expect(conditionOf({ ...declared, capacity }, [10])?.status).toBe("True");
});

test("the condition says when the chain's capacity and the spec's disagree", () => {
  const messageOf = (spec: ValidatorSwarmSpec, paymentsPerDay: number) => {
    const input = { spec, volumes: [], reports: [{ paymentsPerDay }], before: undefined, now: 0 };
    return withCapacity(statusSchema.parse({}), input).conditions[0]?.message;
  };
  expect(messageOf(quickstart, 86_400_000)).toMatch(/is 20Gi and needs 251Gi.*Raise capacity.paymentsPerDay/);
  expect(messageOf(declared, 100_000)).toContain("their shares of 100,000 payments a day");
});

test("a volume counts with the size that it has reached", () => {
  const conditionWith = (gibibytes: number) => {
    const volumes = [{ name: "data", capacity: gibibytes * 2 ** 30 }] as const;
    const input = { spec: declared, volumes, reports: [], before: undefined, now: 0 };
    return withCapacity(statusSchema.parse({}), input).conditions[0];
  };
  expect(conditionWith(20)).toMatchObject({
    status: "False",
    message: expect.stringContaining("data has 20Gi and needs 251Gi"),
  });
  expect(conditionWith(251)?.status).toBe("True");
});

test("pods of the revision before a change of capacity get the new resources", () => {
  const planned = { ...quickstart, capacity: { paymentsPerDay: 5e6, duplicateWindowDays: 9 } };
  for (const [was, now] of [
    [quickstart, planned],
    [declared, planned],
    [declared, quickstart],
  ] as const) {
    const old = specOfRevision(now, revisionOf(was), [revisionText(was)])!;
    expect([revisionOf(old), resourcesOf(old)]).toEqual([revisionOf(was), resourcesOf(now)]);
  }
});

test("the sizing guide's table is what the operator computes", () => {
  for (const paymentsPerDay of [100_000, 864_000, 8_640_000, 86_400_000, 400_000_000]) {
    const sizes = Object.values(computeSizing({ ...quickstart, capacity: { paymentsPerDay } })).slice(2);
    expect
      .soft(read("docs/operations/sizing.md"))
      .toContain(`| ${paymentsPerDay.toLocaleString("en-US")} | ${sizes.join(" | ")} |`);
  }
});

test("the resource accepts each spec of the sizing guide, whose limits are the resource's own", () => {
  const page = read("docs/operations/sizing.md");
  const specs = [...page.matchAll(/```yaml\n(spec:[^`]+)```/g)].map(([, text]) => parse(text!).spec);
  expect(specs).toHaveLength(2);
  const base = parse(readSample("quickstart"));
  for (const spec of specs)
    expect(parseValidatorSwarm(JSON.stringify({ ...base, spec: { ...base.spec, ...spec } }))).toMatchObject({
      kind: "ok",
    });

  const text = (count: number) => count.toLocaleString("en-US");
  const rounded = (rate: number) => text(Number(rate.toPrecision(2)));
  const gateways = maxGroupedReplicas + maxGatewayReplicas;
  const chains = maxLinks + 1;
  for (const row of [
    `on each of ${chains} chains | ${rounded((chains * 400_000_000) / 86_400)} |`,
    `| ${text(gateways)} gateways: ${text(maxGroupedReplicas)} in groups, and ${maxGatewayReplicas} others | 548 µs a document | ${rounded(gateways / 548e-6)} |`,
    `is at most ${text(maxPaymentsPerDay)} | on a hub and its ${maxLinks} shards | ${rounded((chains * maxPaymentsPerDay) / 86_400)} |`,
  ])
    expect(page).toContain(row);
});
