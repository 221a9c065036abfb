import * as fc from "fast-check";
import { expect, test } from "vitest";
import { createStore } from "./informer-cache.ts";
import type { StoredObject } from "./object-types-and-accessors.ts";
import { createParentIndex } from "./parent-index.ts";

const part = ({ metadata }: StoredObject) => metadata.labels?.["parent"];

const anObject = fc
  .record({
    name: fc.constantFrom("a", "b", "c", "d"),
    uid: fc.constantFrom("1", "2"),
    parent: fc.constantFrom("x", "y", undefined),
    version: fc.integer({ min: 1, max: 9 }),
  })
  .map(
    ({ name, uid, parent, version }): StoredObject => ({
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name, namespace: "swarm", uid, resourceVersion: `${version}`, ...(parent && { labels: { parent } }) },
    }),
  );

const aStep = fc.oneof(
  fc.record({ kind: fc.constantFrom("put", "remove"), object: anObject }),
  fc.record({
    kind: fc.constant("replace" as const),
    objects: fc.uniqueArray(anObject, { selector: ({ metadata }) => metadata.name }),
  }),
);

test("after any sequence of changes, the index equals a scan of the collection", async () => {
  await fc.assert(
    fc.property(fc.array(aStep, { maxLength: 30 }), (steps) => {
      const store = createStore();
      const index = createParentIndex({ part });
      for (const step of steps) {
        const changes = step.kind === "replace" ? store.replace(step.objects) : store[step.kind](step.object);
        for (const change of changes) index.update(change);
        for (const parent of ["x", "y"]) {
          const found = store.list().filter((object) => part(object) === parent);
          expect(new Set(index.of(parent))).toEqual(new Set(found));
        }
      }
    }),
  );
});

test("a kind without an index function has no children", async () => {
  const store = createStore();
  const index = createParentIndex({});
  const [object] = await fc.sample(anObject, { numRuns: 1 });
  if (!object) throw new Error("no sample");
  for (const change of store.put(object)) index.update(change);
  expect(index.of("x")).toEqual([]);
});
