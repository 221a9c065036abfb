/** Which keys an operator in a cluster generates, over a real HTTP API. */
import { X509Certificate } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { keyHashOf } from "../../protocol/bank-certificates.ts";
import { createSwarmFixture } from "../apply/testing/swarm-fixture.ts";
import { secrets } from "../kube/kinds.ts";
import { textAt } from "../kube/object-types-and-accessors.ts";
import { createClusterKeys } from "./trial-keys.ts";

const [frankfurt, stockholm] = ["QSWADEFFXXX", "QSWDSESSXXX"];

const refused = (text: RegExp) => ({ kind: "missing", reason: expect.stringMatching(text) });

async function setUp() {
  const { swarm, spec, fixture, all } = await createSwarmFixture("trial", secrets);
  onTestFinished(() => fixture[Symbol.asyncDispose]());
  return {
    keys: createClusterKeys(fixture.api, fixture.stop.signal),
    stored: all,
    request: (changes: object = {}, hasChain = false) => ({ swarm, spec: { ...spec, ...changes }, hasChain }),
  };
}

test("a trial gets its keys once, and keeps them when its chain has started", async () => {
  const { keys, request, stored } = await setUp();
  const operator = await keys.operator(request());
  const banks = await keys.institutions(request(), [frankfurt, stockholm]);
  expect([operator.kind, banks.kind]).toEqual(["ok", "ok"]);
  expect(stored().map(({ metadata }) => metadata.name)).toEqual(["trial-governance", "trial-institutions"]);
  const client = new X509Certificate(atob(textAt(stored()[1]?.["data"], "client.crt")));
  expect(banks).toMatchObject({ trialClient: keyHashOf(client) });
  for (const hasChain of [false, true]) {
    expect(await keys.operator(request({}, hasChain))).toEqual(operator);
    expect(await keys.institutions(request({}, hasChain), [frankfurt, stockholm])).toEqual(banks);
  }
});

test("without trialKeys nothing is generated, and the message offers it", async () => {
  const { keys, request, stored } = await setUp();
  expect(await keys.operator(request({ trialKeys: false }))).toEqual(refused(/spec\.trialKeys/));
  expect(await keys.institutions(request({ trialKeys: false }), [frankfurt])).toEqual(refused(/spec\.trialKeys/));
  expect(stored()).toEqual([]);
});

test("a chain that exists or is restored gets no new keys, which it would not know", async () => {
  const { keys, request, stored } = await setUp();
  expect(await keys.operator(request({}, true))).toEqual(refused(/trial-governance does not exist.*backup/));
  for (const old of [request({}, true), request({ restoreFrom: {} })])
    expect(await keys.institutions(old, [frankfurt])).toEqual(refused(/trial-institutions does not exist.*Copy it/));
  expect(stored()).toEqual([]);
});

test("trial keys go into no Secret that exists, or that the spec names", async () => {
  const { keys, request, stored } = await setUp();
  await keys.institutions(request(), [frankfurt]);
  const before = stored();
  expect(await keys.institutions(request(), [frankfurt, stockholm])).toEqual(refused(/lacks QSWDSESSXXX\.hex/));
  const named = request({ authority: { keySecretName: "another-teams" } });
  expect(await keys.operator(named)).toEqual(refused(/another-teams does not exist.*under `key`\.$/));
  expect(stored()).toEqual(before);
});

test("the Secrets of trial keys get the swarm's inherited labels, and lose them again", async () => {
  const { keys, request, stored } = await setUp();
  for (const team of ["payments", "treasury", undefined]) {
    const { swarm, ...rest } = request();
    const labelled = { ...rest, swarm: { ...swarm, spec: { inheritedMetadata: { labels: team ? { team } : {} } } } };
    await keys.operator(labelled);
    await keys.institutions(labelled, [frankfurt]);
    expect(stored().map(({ metadata }) => metadata.labels?.["team"])).toEqual([team, team]);
  }
});
