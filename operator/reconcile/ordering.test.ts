/** Orders and who gave them, from the swarm's object in an API server to the validators' audit trails. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { createStored, type Stored } from "../apply/testing/stored.ts";
import { configMaps, validatorSwarms } from "../kube/kinds.ts";
import { keyOf, readObject, type StoredObject } from "../kube/objects.ts";
import { orderedByAnnotation, rolloutAnnotation } from "../objects/names.ts";
import type { NotedOrder } from "../observe/reports/connection.ts";
import { noteOrders } from "./ordering.ts";

let stored: Stored;
beforeAll(async () => {
  stored = await createStored("quickstart", configMaps);
});
afterAll(() => stored.fixture[Symbol.asyncDispose]());

const path = { resource: "validatorswarm.io/v1alpha1/validatorswarms", namespace: "bank", name: "quickstart" };

/** Visits the swarm; `answers` says whether a validator takes the order. Returns what validators recorded. */
async function visit(localUser?: string, answers: (order: NotedOrder) => boolean = () => true) {
  const { fixture, objects, writer } = stored;
  const object = readObject(validatorSwarms, fixture.server.objects.get(path).body) as StoredObject;
  const recorded: NotedOrder[] = [];
  await noteOrders({
    object,
    run: { key: keyOf(object), writer, objects: { ...objects, list: () => [] } },
    writes: { wrote: () => {} },
    options: {
      platform: localUser === undefined ? {} : { localUser },
      validators: {
        async noteOrder(_, order) {
          if (!answers(order)) return { kind: "failed", reason: "no validator answers" };
          recorded.push(order);
          return { kind: "done" };
        },
      },
    },
  });
  return recorded;
}

const merge = (patch: object) =>
  stored.fixture.server.objects.merge(path, JSON.parse(JSON.stringify(patch)), "kubectl");

test("every order is recorded once, as soon as a validator answers, and again only when it is given anew", async () => {
  const { server } = stored.fixture;
  server.objects.create(
    path,
    { metadata: { name: "quickstart", namespace: "bank" }, spec: { replicas: 4 } },
    "kubectl",
  );
  expect(await visit("ann", () => false)).toEqual([]);
  expect(await visit("ann")).toEqual([{ order: "spec 1: replicas 4", by: "ann", source: "local user" }]);
  expect(await visit("ann")).toEqual([]);
  merge({ spec: { replicas: 7 }, metadata: { annotations: { [rolloutAnnotation]: "pause 0123 now" } } });
  const isSpec = ({ order }: NotedOrder) => order.startsWith("spec");
  expect((await visit("ann", isSpec)).map(({ order }) => order)).toEqual(["spec 2: replicas 7"]);
  expect((await visit("ann")).map(({ order }) => order)).toEqual(["rollout pause 0123 now"]);
});

test("a name that somebody could write into the object is not believed", async () => {
  // This server has no admission policy.
  merge({ spec: { replicas: 4 }, metadata: { annotations: { [orderedByAnnotation]: "spec 3 ann" } } });
  expect(await visit()).toEqual([{ order: "spec 3: replicas 4", by: "", source: "not known" }]);
  const { body } = stored.fixture.server.objects.get(path);
  expect(JSON.stringify(body)).toContain("spec 3 ann");
});

test("a deletion is recorded too, though only the user of this machine can be named", async () => {
  merge({ metadata: { finalizers: ["validatorswarm.io/swarm"] } });
  stored.fixture.server.objects.remove(path, {});
  const order = "delete the swarm";
  expect(await visit(undefined, () => false)).toEqual([]);
  expect(await visit()).toEqual([{ order, by: "", source: "not known" }]);
  expect(await visit()).toEqual([]);
});
