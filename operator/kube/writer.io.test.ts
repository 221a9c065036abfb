import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { statusError } from "../../devnet/api-server/responses.ts";
import { createFailure, failureFromStatus } from "./api-client.ts";
import { services } from "./kinds.ts";
import { readObject, type StoredObject } from "./object-types-and-accessors.ts";
import { configMap, configMaps, createFixture, type Fixture, pathOfMap, putConfigMap } from "./testing/fixture.ts";
import { classifyFailure, createWriter, type Writer } from "./writer.ts";

let fixture: Fixture;
let writer: Writer;
let mayAct = true;
beforeEach(async () => {
  fixture = await createFixture();
  mayAct = true;
  writer = createWriter({ api: fixture.api, fieldManager: "us", signal: fixture.stop.signal, mayAct: () => mayAct });
});
afterEach(() => fixture[Symbol.asyncDispose]());

async function applied(name: string, data: Readonly<Record<string, string>>): Promise<StoredObject> {
  const result = await writer.apply(configMaps, configMap(name, data));
  if (result.kind !== "applied") throw new Error(result.kind);
  return result.object;
}
const dataOf = (name: string) => fixture.server.objects.get(pathOfMap(name)).body["data"];

describe("apply", () => {
  test("creates, updates, removes omitted fields, and detects no-op writes", async () => {
    const first = await writer.apply(configMaps, configMap("a", { x: "1", y: "1" }));
    expect(first).toMatchObject({ kind: "applied", created: true });
    putConfigMap(fixture, "a", { theirs: "1" });
    const second = await applied("a", { x: "2" });
    expect(dataOf("a")).toEqual({ x: "2", theirs: "1" });
    const known = second.metadata.resourceVersion;
    const third = await writer.apply(configMaps, configMap("a", { x: "2" }), { known });
    expect(third.kind).toBe("unchanged");
  });

  test("reports the conflicting field and manager, and takes ownership only when forced", async () => {
    putConfigMap(fixture, "a", { x: "theirs" });
    expect(await writer.apply(configMaps, configMap("a", { x: "ours" }))).toMatchObject({
      kind: "conflict",
      conflict: { kind: "fields", fields: [{ field: ".data.x", manager: "other-manager" }] },
    });
    expect(dataOf("a")).toEqual({ x: "theirs" });
    expect((await writer.apply(configMaps, configMap("a", { x: "ours" }), { force: true })).kind).toBe("applied");
    expect(dataOf("a")).toEqual({ x: "ours" });
  });

  test("changes what the same writer has patched", async () => {
    const labelled = (team: string) => ({ name: "a", namespace: "swarm", labels: { team } });
    await writer.merge(configMaps, await applied("a", {}), { metadata: labelled("patched") });
    const result = await writer.apply(configMaps, { ...configMap("a"), metadata: labelled("applied") });
    expect(result).toMatchObject({ kind: "applied", object: { metadata: labelled("applied") } });
  });

  test("with a uid neither creates nor touches another object of the same name", async () => {
    const { metadata } = await applied("a", {});
    fixture.server.objects.remove(pathOfMap("a"));
    const object = { ...configMap("a", { x: "1" }), metadata };
    const precondition = { kind: "conflict", conflict: { kind: "precondition" } };
    expect(await writer.apply(configMaps, object)).toMatchObject(precondition);
    putConfigMap(fixture, "a", {});
    expect(await writer.apply(configMaps, object)).toMatchObject(precondition);
    expect(dataOf("a")).toEqual({});
  });

  test("a status goes to the subresource and leaves the rest alone", async () => {
    const path = { resource: "/v1/services", namespace: "swarm", name: "a" };
    fixture.server.objects.create(path, { spec: { x: 1 } }, "other");
    const metadata = { name: "a", namespace: "swarm" };
    const object = { apiVersion: "v1", kind: "Service", metadata, spec: { x: 2 }, status: { seen: true } };
    expect((await writer.applyStatus(services, object)).kind).toBe("applied");
    expect(fixture.server.objects.get(path).body).toMatchObject({ spec: { x: 1 }, status: { seen: true } });
    expect(
      await writer.applyStatus(services, { ...object, metadata: { name: "b", namespace: "swarm" } }),
    ).toMatchObject({ kind: "gone" });
  });
});

test("one of two concurrent creations gets an exists conflict", async () => {
  const results = await Promise.all([1, 2].map(() => writer.create(configMaps, configMap("lock"))));
  expect(results.map(({ kind }) => kind).sort()).toEqual(["applied", "conflict"]);
  expect(results.find(({ kind }) => kind === "conflict")).toMatchObject({ conflict: { kind: "exists" } });
});

test("a finalizer keeps a deleted object until it is removed; others' finalizers stay", async () => {
  const plain = await applied("a", {});
  const held = await writer.setFinalizer(configMaps, plain, "ours", true);
  if (held.kind !== "applied") throw new Error(held.kind);
  expect(held.object.metadata.finalizers).toEqual(["ours"]);
  expect((await writer.setFinalizer(configMaps, held.object, "ours", true)).kind).toBe("unchanged");
  // The finalizer list was read before another client changed the object, so it must not be written back.
  putConfigMap(fixture, "a", { x: "1" });
  expect((await writer.setFinalizer(configMaps, held.object, "ours", false)).kind).toBe("conflict");

  const { uid } = plain.metadata;
  expect((await writer.remove(configMaps, { name: "a", namespace: "swarm", uid })).kind).toBe("applied");
  const going = readObject(configMaps, fixture.server.objects.get(pathOfMap("a")).body);
  if (!going) throw new Error("it is gone already");
  expect(going.metadata.deletionTimestamp).toBeDefined();
  expect((await writer.setFinalizer(configMaps, going, "ours", false)).kind).toBe("applied");
  expect(fixture.server.objects.get(pathOfMap("a")).status).toBe(404);
});

test("a deletion that names another uid or state deletes nothing", async () => {
  const { metadata } = await applied("a", {});
  const target = { name: "a", namespace: "swarm", uid: metadata.uid };
  const precondition = { kind: "conflict", conflict: { kind: "precondition" } };
  expect(await writer.remove(configMaps, { ...target, uid: "another" })).toMatchObject(precondition);
  expect(await writer.remove(configMaps, { ...target, resourceVersion: "1" })).toMatchObject(precondition);
  expect((await writer.remove(configMaps, target)).kind).toBe("applied");
  expect((await writer.remove(configMaps, target)).kind).toBe("gone");
});

test("nothing is sent without leadership", async () => {
  const object = await applied("a", {});
  const before = fixture.server.requests.length;
  mayAct = false;
  const { name, namespace = "", uid } = object.metadata;
  const results = [
    await writer.apply(configMaps, configMap("a", { x: "1" })),
    await writer.create(configMaps, configMap("b")),
    await writer.setFinalizer(configMaps, object, "ours", true),
    await writer.remove(configMaps, { name, namespace, uid }),
  ];
  expect(results.map(({ kind }) => kind)).toEqual(Array(4).fill("unavailable"));
  expect(fixture.server.requests).toHaveLength(before);
});

test("an admission rule's refusal names its fields", async () => {
  const causes = [{ reason: "FieldValueInvalid", field: "data.x", message: "x must be small" }];
  fixture.server.admission(() => statusError(422, "Invalid", "ConfigMap is invalid", { causes }));
  expect(await writer.apply(configMaps, configMap("a"))).toMatchObject({
    kind: "invalid",
    causes: [{ field: "data.x", message: "x must be small" }],
  });
});

test.each([
  [400, "invalid"],
  [401, "forbidden"],
  [403, "forbidden"],
  [404, "gone"],
  [409, "conflict"],
  [413, "invalid"],
  [422, "invalid"],
  [429, "unavailable"],
  [500, "unavailable"],
  [503, "unavailable"],
])("status %i is %s", (status, kind) => {
  expect(classifyFailure(failureFromStatus({}, status)).kind).toBe(kind);
});

test("a terminating namespace counts as gone, and a missing response as unavailable", () => {
  const details = { causes: [{ reason: "NamespaceTerminating", field: "metadata.namespace", message: "" }] };
  expect(classifyFailure(failureFromStatus({ code: 403, details }, 403)).kind).toBe("gone");
  expect(classifyFailure(createFailure("timeout", "no answer")).kind).toBe("unavailable");
});
