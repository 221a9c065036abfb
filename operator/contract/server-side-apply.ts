/** Server-side apply: ownership of fields, conflicts, and removal of fields that are no longer given. */
import { expect, test } from "vitest";
import { configMaps, pods, validatorSwarms } from "../kube/kinds.ts";
import { arrayAt, textAt } from "../kube/object-types-and-accessors.ts";
import { classifyFailure } from "../kube/writer.ts";
import { bodyOf, failureOf, recordAt, type Session, versionOf } from "./api-server-fixture.ts";
import { quickstart } from "./quickstart-fixture.ts";

const { metadata: _, ...swarm } = quickstart;

export function testServerSideApply(session: () => Session): void {
  testRequests(session);
  testOwnership(session);
  testLists(session);
  testConditions(session);
}

/** When an apply is accepted, and when it writes. */
function testRequests(session: () => Session): void {
  test("an apply creates, changes, and changes nothing the second time", async () => {
    const { apply, uniqueName } = session();
    const name = uniqueName("map");
    const created = await apply(configMaps, name, { data: { a: "1" } });
    expect(created).toMatchObject({ kind: "ok", status: 201 });
    const again = await apply(configMaps, name, { data: { a: "1" } });
    expect(again).toMatchObject({ kind: "ok", status: 200 });
    expect(versionOf(bodyOf(again))).toBe(versionOf(bodyOf(created)));
    const changed = bodyOf(await apply(configMaps, name, { data: { a: "2" } }));
    expect(changed["data"]).toEqual({ a: "2" });
  });

  test("preconditions: a version, a uid, and an object that must be there", async () => {
    const { apply, uniqueName } = session();
    const name = uniqueName("map");
    const first = bodyOf(await apply(configMaps, name, { data: { a: "1" } }));
    bodyOf(await apply(configMaps, name, { data: { a: "2" } }));
    const stale = await apply(configMaps, name, { data: { a: "3" } }, atVersionOf(first));
    expect(failureOf(stale)).toMatchObject({ status: 409, reason: "Conflict" });
    const uid = "00000000-0000-4000-8000-000000000000";
    const foreign = failureOf(await apply(configMaps, name, { data: { a: "3" } }, { metadata: { uid } }));
    expect(foreign.status).toBe(422);
    // A server may check twice and report the same cause twice.
    expect(new Set(foreign.causes.map(({ field }) => field))).toEqual(new Set(["metadata.uid"]));
    expect(classifyFailure(foreign)).toMatchObject({ kind: "conflict", conflict: { kind: "precondition" } });
    const absent = await apply(configMaps, uniqueName("absent"), { data: {} }, { metadata: { uid } });
    expect(failureOf(absent)).toMatchObject({ status: 409, reason: "Conflict" });
  });

  test("an apply needs a field manager, a type, and unique list keys", async () => {
    const { apply, uniqueName, send } = session();
    const name = uniqueName("map");
    const type = "application/apply-patch+yaml";
    const body = { apiVersion: "v1", kind: "ConfigMap", metadata: { name } };
    const withoutManager = await send("PATCH", configMaps, name, { body, type, query: { fieldManager: undefined } });
    expect(failureOf(withoutManager)).toMatchObject({ status: 422 });
    const untyped = await send("PATCH", configMaps, name, { body: { metadata: { name } }, type });
    expect(failureOf(untyped).status).toBe(400);
    const containers = [
      { name: "one", image: "a" },
      { name: "one", image: "b" },
    ];
    expect((await apply(pods, uniqueName("pod"), { spec: { containers } })).kind).toBe("failed");
  });
}

/** Who owns a field, and what follows for other managers. */
function testOwnership(session: () => Session): void {
  test("another manager's field conflicts unless the apply is forced", async () => {
    const { apply, uniqueName } = session();
    const name = uniqueName("map");
    bodyOf(await apply(configMaps, name, { data: { a: "1", b: "1" } }, { manager: "first" }));
    // Two managers may own a field with the same value.
    bodyOf(await apply(configMaps, name, { data: { b: "1" } }, { manager: "second" }));
    const refused = failureOf(await apply(configMaps, name, { data: { a: "2", b: "2" } }, { manager: "third" }));
    expect(refused).toMatchObject({ status: 409, reason: "Conflict" });
    const causes = refused.causes.map(({ reason, field, message }) => [reason, field, message]).sort();
    expect(causes).toEqual([
      ["FieldManagerConflict", ".data.a", 'conflict with "first"'],
      ["FieldManagerConflict", ".data.b", 'conflict with "first"'],
      ["FieldManagerConflict", ".data.b", 'conflict with "second"'],
    ]);
    const forced = bodyOf(await apply(configMaps, name, { data: { a: "2" } }, { manager: "third", force: true }));
    expect(forced["data"]).toEqual({ a: "2", b: "1" });
    const back = failureOf(await apply(configMaps, name, { data: { a: "1", b: "1" } }, { manager: "first" }));
    expect(back.causes.map(({ field }) => field)).toEqual([".data.a"]);
  });

  test("an omitted field is removed unless another manager also owns it", async () => {
    const { apply, uniqueName } = session();
    const name = uniqueName("map");
    bodyOf(await apply(configMaps, name, { data: { mine: "1", shared: "1" } }, { manager: "first" }));
    bodyOf(await apply(configMaps, name, { data: { shared: "1", theirs: "1" } }, { manager: "second" }));
    const left = bodyOf(await apply(configMaps, name, { data: {} }, { manager: "first" }));
    expect(left["data"]).toEqual({ shared: "1", theirs: "1" });
  });

  test("a patched field belongs to the patching manager, under a separate operation", async () => {
    const { apply, uniqueName, merge } = session();
    const name = uniqueName("map");
    bodyOf(await apply(configMaps, name, { data: { a: "1" } }, { manager: "one" }));
    bodyOf(await merge(configMaps, name, { data: { a: "2" } }, { query: { fieldManager: "patcher" } }));
    const refused = failureOf(await apply(configMaps, name, { data: { a: "1" } }, { manager: "one" }));
    expect(refused.causes).toHaveLength(1);
    expect(refused.causes[0]?.message).toBe('conflict with "patcher" using v1');
    // A manager that leaves out a field leaves it to its other owners.
    const left = bodyOf(await apply(configMaps, name, { data: { b: "1" } }, { manager: "one" }));
    expect(left["data"]).toEqual({ a: "2", b: "1" });
  });

  test("fields omitted at creation can be set and removed by the same manager's applies", async () => {
    const { apply, uniqueName, create } = session();
    const name = uniqueName("map");
    const made = await create(configMaps, name, {});
    const taken = bodyOf(await apply(configMaps, name, { data: { lock: "1" } }, atVersionOf(made)));
    expect(taken["data"]).toEqual({ lock: "1" });
    const late = await apply(configMaps, name, { data: { lock: "2" } }, atVersionOf(made));
    expect(failureOf(late)).toMatchObject({ status: 409, reason: "Conflict" });
    const free = await apply(configMaps, name, { data: {} }, atVersionOf(taken));
    expect(recordAt(bodyOf(free), "data")["lock"]).toBeUndefined();
  });
}

/** Lists, whose entries are owned one by one. */
function testLists(session: () => Session): void {
  test("finalizers and owners are shared entry by entry", async () => {
    const { apply, uniqueName, merge, remove } = session();
    const name = uniqueName("map");
    const finalizers = (object: unknown) => [...arrayAt(recordAt(object, "metadata"), "finalizers")].sort();
    const heldBy = (...each: readonly string[]) => ({ metadata: { finalizers: each } });
    bodyOf(await apply(configMaps, name, {}, { manager: "first", ...heldBy("example.org/one") }));
    const both = bodyOf(await apply(configMaps, name, {}, { manager: "second", ...heldBy("example.org/two") }));
    expect(finalizers(both)).toEqual(["example.org/one", "example.org/two"]);
    const one = bodyOf(await apply(configMaps, name, {}, { manager: "second" }));
    expect(finalizers(one)).toEqual(["example.org/one"]);
    bodyOf(await merge(configMaps, name, { metadata: { finalizers: [] } }));
    bodyOf(await remove(configMaps, name));
  });

  test("containers are merged by name, ports and variables too", async () => {
    const { apply, uniqueName, remove } = session();
    const name = uniqueName("pod");
    const ports = [{ name: "p2p", containerPort: 7100, protocol: "TCP" }];
    const base = { name: "one", image: "example.org/none" };
    bodyOf(await apply(pods, name, { spec: { containers: [{ ...base, ports }] } }, { manager: "first" }));
    // An apply of metadata alone leaves the spec to its owner.
    const labelled = bodyOf(await apply(pods, name, {}, { manager: "second", metadata: { labels: { x: "1" } } }));
    const [container] = arrayAt(recordAt(labelled, "spec"), "containers");
    expect(arrayAt(container, "ports")).toEqual(ports);
    const same = { spec: { containers: [{ ...base, ports: [{ containerPort: 7100, protocol: "TCP" }] }] } };
    const shared = bodyOf(await apply(pods, name, same, { manager: "third" }));
    expect(arrayAt(recordAt(shared, "spec"), "containers")).toHaveLength(1);
    const other = { spec: { containers: [{ ...base, image: "example.org/other" }] } };
    const refused = failureOf(await apply(pods, name, other, { manager: "fourth" }));
    expect(refused.causes.map(({ field }) => field)).toEqual([
      '.spec.containers[name="one"].image',
      '.spec.containers[name="one"].image',
    ]);
    bodyOf(await remove(pods, name, { gracePeriodSeconds: 0 }));
  });

  test("a list whose last entry goes is an empty one", async () => {
    const { apply, uniqueName, create, remove } = session();
    const name = uniqueName("vsw");
    await create(validatorSwarms, name, swarm);
    const seat = { name: "s", region: "r", power: 1, role: "none", voting: "no", identity: "", generation: 0 };
    const seats = async (entries: readonly object[]) => {
      const status = { epoch: 1, seats: entries };
      const body = bodyOf(await apply(validatorSwarms, name, { status }, { subresource: "status" }));
      return recordAt(body, "status")["seats"];
    };
    expect(await seats([seat])).toEqual([seat]);
    expect(await seats([])).toEqual([]);
    bodyOf(await remove(validatorSwarms, name));
  });
}

const atVersionOf = (object: Parameters<typeof versionOf>[0]) => ({ metadata: { resourceVersion: versionOf(object) } });

const condition = (type: string, status: string) => ({
  type,
  status,
  reason: "Tested",
  message: "A sentence.",
  observedGeneration: 1,
  lastTransitionTime: "2026-01-01T00:00:00Z",
});

/** Leaves out the condition of the default status, which no manager owns. */
const typesOf = (object: unknown) =>
  arrayAt(recordAt(object, "status"), "conditions")
    .map((each) => textAt(each, "type"))
    .filter((type) => type !== "Reconciling");

/** The conditions of a status. */
function testConditions(session: () => Session): void {
  test("keyed entries follow the order of the latest apply", async () => {
    const { apply, uniqueName, create, remove } = session();
    const name = uniqueName("vsw");
    await create(validatorSwarms, name, swarm);
    const applied = async (types: readonly string[], manager = "first") => {
      const status = { conditions: types.map((type) => condition(type, "True")) };
      const body = bodyOf(await apply(validatorSwarms, name, { status }, { manager, subresource: "status" }));
      return typesOf(body);
    };
    await applied(["Ready", "RolloutHealthy"]);
    const all = ["Ready", "QuorumAvailable", "ValidatorsRunning", "RolloutHealthy"];
    expect(await applied(all)).toEqual(all);
    const shared = ["RolloutHealthy", "QuorumAvailable"];
    expect(await applied(shared, "second")).toEqual(["Ready", "ValidatorsRunning", ...shared]);
    expect(await applied(all.toReversed())).toEqual(all.toReversed());
    bodyOf(await remove(validatorSwarms, name));
  });

  test("a status is applied by itself, its conditions one by one", async () => {
    const { apply, uniqueName, create, get, remove } = session();
    const name = uniqueName("vsw");
    const made = await create(validatorSwarms, name, { ...swarm, status: { replicas: 99 } });
    expect(made).not.toMatchObject({ status: { replicas: 99 } });
    const report = (conditions: readonly object[], manager: string) =>
      apply(validatorSwarms, name, { status: { conditions } }, { manager, subresource: "status" });
    bodyOf(await report([condition("Ready", "False")], "first"));
    const both = bodyOf(await report([condition("ValidatorsRunning", "True")], "second"));
    expect(typesOf(both).sort()).toEqual(["Ready", "ValidatorsRunning"]);
    const refused = failureOf(await report([condition("Ready", "True")], "second"));
    expect(refused.causes.map(({ field }) => field)).toEqual(['.status.conditions[type="Ready"].status']);
    expect(refused.causes[0]?.message).toContain('"first" with subresource "status"');
    // An apply to the status subresource ignores the spec.
    const ignored = { spec: { ...recordAt(swarm, "spec"), paused: true }, status: { conditions: [] } };
    bodyOf(await apply(validatorSwarms, name, ignored, { manager: "first", subresource: "status" }));
    const stored = await get(validatorSwarms, name);
    expect(recordAt(stored, "spec")["paused"]).toBe(false);
    expect(typesOf(stored)).toEqual(["ValidatorsRunning"]);
    bodyOf(await remove(validatorSwarms, name));
  });
}
