/** Which keys an operator in a cluster generates, over a real HTTP API. */
import { expect, onTestFinished, test } from "vitest";
import { secrets } from "../kube/kinds.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";
import { createClusterKeys } from "./trial-keys.ts";

const [frankfurt, stockholm] = ["QSWADEFFXXX", "QSWDSESSXXX"];

async function setUp() {
  const { swarm, spec, fixture, all } = await createSwarmFixture("trial", secrets);
  onTestFinished(() => fixture[Symbol.asyncDispose]());
  const keys = createClusterKeys(fixture.api, fixture.stop.signal);
  return { swarm, spec, keys, secretNames: () => all().map(({ metadata }) => metadata.name) };
}

test("a trial gets its keys once, and keeps them when its chain has started", async () => {
  const { swarm, spec, keys, secretNames } = await setUp();
  const operator = await keys.operator(swarm, spec);
  const banks = await keys.institutions(swarm, spec, [frankfurt, stockholm]);
  expect([operator.kind, banks.kind]).toEqual(["ok", "ok"]);
  expect(secretNames()).toEqual(["trial-governance", "trial-institutions"]);
  expect(await keys.operator(swarm, spec)).toEqual(operator);
  expect(await keys.operator({ ...swarm, status: { chainId: "ab" } }, spec)).toEqual(operator);
  expect(await keys.institutions(swarm, spec, [frankfurt, stockholm])).toEqual(banks);
});

test("without trialKeys nothing is generated, and the message offers it", async () => {
  const { swarm, spec, keys, secretNames } = await setUp();
  const plain = { ...spec, trialKeys: false };
  const missing = { kind: "missing", reason: expect.stringContaining("spec.trialKeys") };
  expect(await keys.operator(swarm, plain)).toEqual(missing);
  expect(await keys.institutions(swarm, plain, [frankfurt])).toEqual(missing);
  expect(secretNames()).toEqual([]);
});

test("a chain whose operator key is lost gets no new one, which it would not know", async () => {
  const { swarm, spec, keys, secretNames } = await setUp();
  const reason = expect.stringMatching(/trial-governance does not exist.*backup/);
  expect(await keys.operator({ ...swarm, status: { chainId: "ab" } }, spec)).toEqual({ kind: "missing", reason });
  expect(secretNames()).toEqual([]);
});

test("the operator writes to no Secret that the spec names", async () => {
  const { swarm, spec, keys, secretNames } = await setUp();
  const named = { ...spec, authority: { keySecretName: "another-teams" } };
  expect(await keys.operator(swarm, named)).toMatchObject({ kind: "missing" });
  expect(secretNames()).toEqual([]);
});
