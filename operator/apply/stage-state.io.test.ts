/** The operator's state over a real HTTP API: with crashes, a second leader, and people who may edit ConfigMaps. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { readStatus, status as statusSchema } from "../api/status.ts";
import { configMaps, validatorSwarms } from "../kube/kinds.ts";
import { readObject, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { readState, stateText } from "../objects/state-record.ts";
import { stageState } from "./stage-state.ts";
import { createStatusWriter } from "./status-writer.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";

const metadata = { name: "quickstart", namespace: "bank" };
const path = { resource: "validatorswarm.io/v1alpha1/validatorswarms", ...metadata };
const mapPath = { resource: "/v1/configmaps", namespace: "bank", name: "quickstart-state" };
const stateAt = (epoch: number) => ({ planner: { seats: [], lost: [], epoch } });

let cluster: Awaited<ReturnType<typeof createSwarmFixture>>;
const server = () => cluster.fixture.server.objects;
const currentSwarm = () => readObject(validatorSwarms, server().get(path).body)!;
const statusOf = (swarm: StoredObject) => Object(readStatus(swarm["status"])).status ?? statusSchema.parse({});
const read = (swarm = currentSwarm(), copies: readonly string[] = []) =>
  readState("quickstart", statusOf(swarm).stateVersion, cluster.all()[0], copies);
const committedEpoch = () => {
  const found = read();
  return found.kind === "found" ? found.value.value.planner.epoch : found.kind;
};

/** Stages a state as an operator does that has seen this version of the swarm. */
async function stage(epoch: number, swarm = currentSwarm(), copies: readonly string[] = []) {
  const { objects, writer, writes } = cluster;
  const events = { report: () => {}, flush: async () => {}, dropped: () => 0 };
  const run = { id: "bank/quickstart", objects, writer, events, signal: cluster.fixture.stop.signal };
  const statusWriter = createStatusWriter({ run, object: swarm, writes, now: 0, onProblem: () => {} });
  const status = statusOf(swarm);
  const found = read(swarm, copies);
  const record = found.kind === "found" ? found.value : undefined;
  const staged = await stageState({ swarm, objects, writer, writes, statusWriter, status, record }, stateAt(epoch));
  const commit = async () =>
    staged.kind === "staged"
      ? (await statusWriter.write({ ...status, stateVersion: staged.stateVersion }, status)).kind
      : staged.kind;
  return { commit, texts: staged.kind === "staged" ? staged.texts : [] };
}

beforeEach(async () => {
  cluster = await createSwarmFixture("quickstart", configMaps);
  server().create(path, JSON.parse(JSON.stringify({ metadata, spec: cluster.spec })), "kubectl");
  await (await stage(1)).commit();
});
afterEach(() => cluster.fixture[Symbol.asyncDispose]());

test("a state counts only once the status names it, however often the operator dies in between", async () => {
  for (const epoch of [2, 3, 4]) {
    await stage(epoch);
    expect(committedEpoch()).toBe(1);
  }
  expect(await (await stage(5)).commit()).toBe("done");
  expect(committedEpoch()).toBe(5);
});

test("an unchanged state is not written", async () => {
  const requests = cluster.fixture.server.requests.length;
  expect(await (await stage(1)).commit()).toBe("done");
  expect(cluster.fixture.server.requests).toHaveLength(requests);
});

test("a leader with an outdated status neither commits nor overwrites what another has committed", async () => {
  const outdated = currentSwarm();
  const { texts } = await stage(1);
  for (const epoch of [2, 3]) {
    await (await stage(epoch)).commit();
    expect(await (await stage(9, outdated, texts)).commit()).toBe("failed");
    expect(committedEpoch()).toBe(epoch);
  }
});

test("a former leader cannot commit late what its successor has overwritten", async () => {
  const former = await stage(2);
  const successor = await stage(3);
  expect(await former.commit()).toBe("failed");
  expect(await successor.commit()).toBe("done");
  expect(committedEpoch()).toBe(3);
});

test.each([
  ["forged", (_: string) => server().merge(mapPath, { data: { "newest.json": stateText(2, stateAt(7)) } }, "editor")],
  ["set back", (old: string) => server().merge(mapPath, { data: { "newest.json": old } }, "editor")],
  ["deleted", (_: string) => server().remove(mapPath)],
])("a record that was %s is never believed, and a running operator mends it", async (_, tamper) => {
  const second = await stage(2);
  await second.commit();
  tamper(second.texts[1]!);
  expect(committedEpoch()).toBe("damaged");
  expect(await (await stage(2, currentSwarm(), second.texts)).commit()).toBe("done");
  expect(committedEpoch()).toBe(2);
});

test.each([
  ["immutable", { immutable: true }],
  ["padded", { data: { padding: "x".repeat(1_000) } }],
])("a ConfigMap that someone has made %s is replaced", async (_, edit) => {
  server().merge(mapPath, edit, "editor");
  expect(await (await stage(2)).commit()).toBe("done");
  expect(committedEpoch()).toBe(2);
  expect(server().get(mapPath).body).not.toMatchObject(edit);
});

test("a swarm that is restored without its status begins with no state", async () => {
  const { spec } = currentSwarm();
  server().remove(path);
  server().create(path, JSON.parse(JSON.stringify({ metadata, spec })), "restore");
  expect(committedEpoch()).toBe("none");
  expect(await (await stage(2)).commit()).toBe("done");
  expect(committedEpoch()).toBe(2);
});
