import { expect, test } from "vitest";
import { kinds } from "../api/crd/definitions.ts";
import { type ApiClient, type ApiResponse, createFailure, failureFromStatus } from "../kube/api-client.ts";
import { type Clock, systemClock } from "../kube/clock.ts";
import { createFixture } from "../kube/testing/fixture.ts";
import { type CrdProblem, findCrdProblem, findGaps, waitForCurrentCrds, waitForOutdatedCrds } from "./crd-check.ts";

/** The OpenAPI document of this release's CRDs, for a test to change. */
function currentDocument() {
  const schemas = kinds.map(({ kind, schema }) => [kind, { ...schema, "x-kubernetes-group-version-kind": [{ kind }] }]);
  return JSON.parse(JSON.stringify({ components: { schemas: Object.fromEntries(schemas) } }));
}

test("the devnet's API server has the operator's CRDs", async () => {
  await using fixture = await createFixture();
  expect(await findCrdProblem({ api: fixture.api, signal: fixture.stop.signal })).toBeUndefined();
});

test.each(kinds)("a cluster without $kind, or without a field of its status, is older", ({ kind }) => {
  const document = currentDocument();
  const { schemas } = document.components;
  delete schemas[kind].properties.status.properties.conditions.items.properties.reason;
  expect(findGaps(document)).toEqual([`${kind}.status.conditions[].reason`]);
  delete schemas[kind];
  expect(findGaps(document)).toEqual([kind]);
});

test("so is one that refuses a value of this release", () => {
  const document = currentDocument();
  const { spec, status } = document.components.schemas.ValidatorSwarm.properties;
  const limit = spec.properties.regions.maxItems--;
  spec.properties.replicas.type = "string";
  const stage = status.properties.rollout.properties.stage.enum.pop();
  expect(findGaps(document).toSorted()).toEqual([
    "ValidatorSwarm.spec.replicas as integer",
    `maxItems ${limit} of ValidatorSwarm.spec.regions`,
    `the value ${stage} of ValidatorSwarm.status.rollout.stage`,
  ]);
});

test("newer CRDs are accepted, so that the operator can be rolled back", () => {
  const document = currentDocument();
  const { spec, status } = document.components.schemas.ValidatorSwarm.properties;
  spec.properties.later = { type: "string" };
  spec.properties.regions.maxItems++;
  spec.description = "In other words.";
  spec["x-kubernetes-validations"] = [{ rule: "true" }];
  status.properties.rollout.properties.stage.enum.push("Later");
  expect(findGaps(document)).toEqual([]);
});

const current: ApiResponse = { kind: "ok", status: 200, body: currentDocument() };
const absent: ApiResponse = { kind: "failed", failure: failureFromStatus({}, 404) };
const unreachable: ApiResponse = { kind: "failed", failure: createFailure("unreachable", "no route") };

/** Answers with these in turn, without waiting in between. */
function checkWith(answers: ApiResponse[]) {
  const api = {
    request: async () => answers.shift() ?? expect.unreachable("one request too many"),
  } as unknown as ApiClient;
  const clock: Clock = { ...systemClock, after: (_, call) => systemClock.after(0, call) };
  return { api, clock, signal: new AbortController().signal };
}

test("the operator waits while the CRDs are outdated or unknown, and says each once", async () => {
  const problems: CrdProblem[] = [];
  await waitForCurrentCrds(checkWith([unreachable, absent, absent, current]), (problem) => problems.push(problem));
  expect(problems).toEqual([
    { kind: "unknown", message: expect.stringContaining("no route") },
    { kind: "outdated", message: expect.stringMatching(/They lack ValidatorSwarm, .*kubectl apply/) },
  ]);
});

test("a running operator stops for outdated CRDs, but not for an API server that is away or starting", async () => {
  const answers = [unreachable, unreachable, absent, current, absent, absent];
  expect(await waitForOutdatedCrds(checkWith(answers))).toMatchObject({ kind: "outdated" });
  expect(answers).toEqual([]);
});
