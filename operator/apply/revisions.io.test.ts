/** Records of revisions over a real HTTP API: written before anything names them, removed when nothing does. */
import { randomUUID } from "node:crypto";
import { afterAll, expect, test } from "vitest";
import { configMaps } from "../kube/kinds.ts";
import { pathOfMap, putConfigMap } from "../kube/testing/fixture.ts";
import { readRevision } from "../objects/state-config-maps.ts";
import { releaseIdOf } from "../plan/revision-name.ts";
import { revisionOf } from "../plan/rollout/revision.ts";
import { pruneRevisions, recordRevision } from "./revisions.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";

const namespace = "bank";
const { fixture, swarm, spec, all, objects, context: shared } = await createSwarmFixture("quickstart", configMaps);
afterAll(() => fixture[Symbol.asyncDispose]());

const context = (image: string) => ({ ...shared, spec: { ...spec, image } });
const revision = (image: string) => revisionOf({ ...spec, image });
const release = (image: string) => releaseIdOf(revision(image));
const recorded = () => all().flatMap((each) => (readRevision(each) ? [each.metadata.name] : []));
const names = (...images: readonly string[]) => images.map((image) => `quickstart-revision-${revision(image)}`).sort();

test("every revision that the planner names stays on record, however often the spec changes", async () => {
  putConfigMap(fixture, "quickstart-genesis", {}, namespace);
  for (const image of ["one", "two", "three"])
    expect(await recordRevision(context(image))).toEqual({ kind: "ensured" });
  const rollout = { from: release("one"), to: release("two") };
  const under = { revision: release("one"), rollout };
  await pruneRevisions(context("three"), [under, under]);
  expect(recorded().sort()).toEqual(names("one", "two", "three"));
  // The current plan was made while the older state still had the rollout.
  await pruneRevisions(context("three"), [under, { revision: release("one") }]);
  expect(recorded().sort()).toEqual(names("one", "two", "three"));
  await pruneRevisions(context("three"), [{ revision: release("one") }, undefined]);
  expect(recorded().sort()).toEqual(names("one", "three"));
  expect(objects.get(configMaps, `${namespace}/quickstart-genesis`)).toBeDefined();
});

test("an existing record is not rewritten, unless an earlier swarm of the same name owns it", async () => {
  const version = () =>
    fixture.server.objects.get(pathOfMap(names("three")[0] ?? "", namespace)).body["metadata"] as object;
  const before = version();
  await recordRevision({ ...context("three"), spec: { ...spec, image: "three", replicas: 7 } });
  expect(version()).toEqual(before);
  const uid = randomUUID();
  await recordRevision({ ...context("three"), swarm: { ...swarm, metadata: { ...swarm.metadata, uid } } });
  expect(version()).toMatchObject({ ownerReferences: [{ uid }] });
});
