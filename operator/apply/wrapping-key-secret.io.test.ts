/** The Secret over a real HTTP API, and the condition that follows from it. */
import { expect, onTestFinished, test } from "vitest";
import { wrappingKeyId } from "../../lib/keys/wrapping.ts";
import { systemClock } from "../kube/clock.ts";
import { secrets } from "../kube/kinds.ts";
import { pathOf, textAt } from "../kube/object-types-and-accessors.ts";
import type { Snapshot } from "../plan/observed-state-types.ts";
import { judgeWrappingKey } from "../plan/wrapping-key.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";
import { createWrappingKeys } from "./wrapping-key-secret.ts";

const [old, next] = ["01".repeat(32), "02".repeat(32)];
const empty = { genesis: undefined, pods: [], volumes: [], reports: [] };

/** Volumes by name, each with the key that its validator reports; undefined if it does not report. */
const volumesWith = (keys: Readonly<Record<string, string | undefined>>) => ({
  volumes: Object.keys(keys).map((name) => ({ name })),
  reports: Object.entries(keys).flatMap(([identity, key]) =>
    key ? [{ identity, podUid: identity, wrappingKeyId: wrappingKeyId(key) }] : [],
  ),
});

async function setUp(wrappingKeySecretName?: string) {
  const { swarm, spec, writer, fixture, all } = await createSwarmFixture("quickstart", secrets);
  onTestFinished(() => fixture[Symbol.asyncDispose]());
  const { api, stop } = fixture;
  const named = { ...spec, storage: { ...spec.storage, wrappingKeySecretName } };
  const keys = createWrappingKeys({ api, clock: systemClock, signal: stop.signal });
  return {
    all,
    remove: (name: string) => fixture.server.objects.remove({ resource: "/v1/secrets", namespace: "bank", name }),
    restart: () => keys.forget("bank/quickstart"),
    async condition(observed: object = {}, archives: readonly { name: string; zone: string }[] = []) {
      const snapshot = { ...empty, ...observed } as unknown as Snapshot;
      const wrappingKey = await keys.ensure(swarm, named, snapshot, writer);
      const identities = snapshot.pods.map((pod) => ({ pod, loss: undefined }));
      return judgeWrappingKey({ snapshot: { ...snapshot, wrappingKey, wrappedArchives: archives }, identities });
    },
    async create(name: string, stringData: object) {
      const value = { apiVersion: "v1", kind: "Secret", metadata: { name }, stringData };
      const body = { type: "application/json", value } as const;
      await api.request({
        method: "POST",
        path: pathOf(secrets, "bank"),
        body,
        signal: stop.signal,
        deadlineMs: 5_000,
      });
    },
  };
}

test("a new swarm gets a key once, in a Secret that outlives it", async () => {
  const { all, condition, restart } = await setUp();
  expect(await condition()).toMatchObject({ status: "True", reason: "KeyPresent" });
  const made = all();
  expect(made.map(({ metadata }) => [metadata.name, metadata.ownerReferences])).toEqual([
    ["quickstart-wrapping-key", undefined],
  ]);
  expect(atob(textAt(made[0]?.["data"], "wrapping.key"))).toMatch(/^[0-9a-f]{64}\n$/);
  restart();
  await condition();
  expect(all()).toEqual(made);
});

test.each([
  ["a volume", volumesWith({ a: undefined })],
  ["a chain", { genesis: {} }],
])("no key is generated for a swarm with %s", async (_, observed) => {
  const { all, condition } = await setUp();
  expect(await condition(observed)).toMatchObject({ status: "False", reason: "WrappingKeyMissing" });
  expect(all()).toEqual([]);
});

test("the Secret is read anew before a restart, however recent the last read is", async () => {
  const { condition, remove } = await setUp();
  await condition();
  remove("quickstart-wrapping-key");
  expect(await condition({ genesis: {} })).toMatchObject({ reason: "KeyPresent" });
  expect(await condition({ genesis: {}, lock: { purpose: "restart" } })).toMatchObject({
    reason: "WrappingKeyMissing",
  });
});

test("a Secret that the spec names is waited for, and may hold an ARN", async () => {
  const { all, condition, create } = await setUp("mine");
  expect((await condition())?.message).toContain("Secret mine does not exist");
  expect(all()).toEqual([]);
  await create("mine", { "wrapping.key": "arn:aws:kms:eu-central-1:111122223333:key/1234" });
  expect(await condition()).toMatchObject({ status: "True" });
});

test("an invalid key is reported without its text, and not replaced", async () => {
  const { all, condition, create } = await setUp();
  await create("quickstart-wrapping-key", { "wrapping.key": "hunter2" });
  const before = all();
  expect(await condition()).toMatchObject({ status: "False", message: expect.not.stringContaining("hunter2") });
  expect(all()).toEqual(before);
});

test("a rotation is over only when every volume's validator reports the new key", async () => {
  const { condition, create } = await setUp();
  await create("quickstart-wrapping-key", { "wrapping.key": next, "wrapping.key.previous": old });
  expect(await condition(volumesWith({ a: next, b: old, c: undefined }))).toMatchObject({
    reason: "Rotating",
    message: expect.stringContaining("until b, c run"),
  });
  expect(await condition(volumesWith({ a: next, b: next, c: next }))).toMatchObject({ reason: "Rotated" });
});

test("a rotation also waits for each archive on a volume, on the word of most validators", async () => {
  const { condition, create } = await setUp();
  await create("quickstart-wrapping-key", { "wrapping.key": next, "wrapping.key.previous": old });
  function withZoneKeys(...keys: readonly (string | undefined)[]) {
    const { volumes, reports } = volumesWith({ a: next, b: next, c: next });
    const idsOf = (key?: string) => ({ "": wrappingKeyId(next), ...(key && { EU: wrappingKeyId(key) }) });
    const told = reports.map((report, i) => ({ ...report, archive: { wrappingKeyIds: idsOf(keys[i]) } }));
    const archives = [
      { name: "main", zone: "" },
      { name: "eu", zone: "EU" },
    ];
    return condition({ volumes, reports: told }, archives);
  }
  const waiting = { reason: "Rotating", message: expect.stringContaining("until eu run") };
  const lost = "03".repeat(32);
  expect(await withZoneKeys()).toMatchObject(waiting);
  expect(await withZoneKeys(next, old, old)).toMatchObject(waiting);
  expect(await withZoneKeys(next, next, lost)).toMatchObject({ reason: "Rotated" });
  expect(await withZoneKeys(next, lost, lost)).toMatchObject({ reason: "WrappingKeyWrong" });
});

test("an overwritten key is reported while the validators still run, and once one is locked", async () => {
  const { condition, create } = await setUp();
  await create("quickstart-wrapping-key", { "wrapping.key": next });
  expect(await condition(volumesWith({ a: old }))).toMatchObject({ status: "False", reason: "WrappingKeyWrong" });
  const pods = [{ name: "a", uid: "a", endsLocked: true }];
  expect(await condition({ pods })).toMatchObject({ status: "False", reason: "VolumeLocked" });
});
