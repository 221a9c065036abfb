import { afterEach, beforeEach, expect, test } from "vitest";
import { outputSchemas } from "../json-outputs.ts";
import {
  type Cluster,
  createCluster,
  failure,
  parseDocumentedOutput,
  swarmResource,
} from "../testing/api-server-fixture.ts";
import { healthyStatus, quickstart, seat } from "../testing/swarm-status-fixture.ts";

let cluster: Cluster;
beforeEach(async () => {
  cluster = await createCluster();
  cluster.put(swarmResource, "quickstart", { ...quickstart(), kind: "ValidatorSwarm", status: healthyStatus() });
});
afterEach(() => cluster[Symbol.asyncDispose]());

const annotations = () => cluster.get(swarmResource, "quickstart")?.["metadata"];

test("a seat is replaced by its identity's name, beside those that wait already", async () => {
  const ended = await cluster.run(["replace", "quickstart-eu-west-0"]);
  expect(ended).toEqual({
    code: 0,
    out: "validatorswarm/quickstart: quickstart-eu-west-0-g1 is replaced by a new validator, with new keys and a new volume\n",
    err: "",
  });
  const { out } = await cluster.run(["replace", "quickstart-us-east-0", "--output", "json"]);
  expect(parseDocumentedOutput(outputSchemas.replace, out)).toMatchObject({
    order: "replace",
    subject: "quickstart-us-east-0-g1",
  });
  expect(annotations()).toMatchObject({
    annotations: { "validatorswarm.io/replace": "quickstart-eu-west-0-g1,quickstart-us-east-0-g1" },
  });
});

test("a new validator that never gets its seat can be replaced too, by its own name", async () => {
  const [name, next] = ["quickstart-eu-west-0", "quickstart-eu-west-0-g2"];
  const holds = (identity: string) => {
    const seats = [seat("eu-west", { identity, successor: next, voting: "no" })];
    cluster.put(swarmResource, "quickstart", { status: healthyStatus({ seats }) });
  };
  holds("");
  expect(await cluster.run(["replace", name])).toMatchObject(failure(4, next));
  expect(await cluster.run(["replace", next])).toMatchObject({ code: 0 });
  expect(annotations()).toMatchObject({ annotations: { "validatorswarm.io/replace": next } });
  // The machine of the seat's holder is gone, and its volume still listed.
  holds(`${name}-g1`);
  for (const each of [name, next]) expect(await cluster.run(["replace", each])).toMatchObject({ code: 0 });
  expect(annotations()).toMatchObject({ annotations: { "validatorswarm.io/replace": `${next},${name}-g1` } });
});

test("a restart is requested as kubectl does for a Deployment", async () => {
  const { out } = await cluster.run(["rollout", "restart", "quickstart", "--output", "json"]);
  expect(parseDocumentedOutput(outputSchemas["rollout restart"], out)).toMatchObject({
    order: "restart",
    subject: "quickstart",
  });
  expect(annotations()).toMatchObject({
    annotations: { "kubectl.kubernetes.io/restartedAt": expect.stringMatching(/^\d{4}-.*Z$/) },
  });
});

test("only today's date can be confirmed", async () => {
  const confirm = (date: string) => cluster.run(["chain", "confirm-date", "quickstart", date]);
  expect(await confirm("always")).toMatchObject(failure(2, "is not a date"));
  expect(await confirm("2099-01-01")).toMatchObject(failure(4, "Only today's date"));
  expect(await confirm(new Date().toISOString())).toMatchObject({ code: 0 });
  expect(annotations()).toMatchObject({ annotations: { "validatorswarm.io/confirmed-date": expect.any(String) } });
});

test("no such seat, no such swarm", async () => {
  expect(await cluster.run(["replace", "quickstart-mars-0"])).toMatchObject({
    code: 3,
    err: "No swarm in namespace default has a seat quickstart-mars-0.\n",
  });
  expect((await cluster.run(["hibernate", "none"])).code).toBe(3);
});

test("a swarm hibernates and wakes", async () => {
  for (const [word, asleep] of [
    ["hibernate", true],
    ["wake", false],
  ] as const) {
    expect((await cluster.run([word, "quickstart"])).code).toBe(0);
    expect(cluster.get(swarmResource, "quickstart")?.["spec"]).toMatchObject({ hibernate: asleep });
  }
});

test("retries when the operator writes concurrently", async () => {
  cluster.server.inject("patch", { kind: "status", status: 409, reason: "Conflict" });
  expect((await cluster.run(["hibernate", "quickstart"])).code).toBe(0);
  expect(cluster.get(swarmResource, "quickstart")?.["spec"]).toMatchObject({ hibernate: true });
});
