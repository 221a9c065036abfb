/** User commands and their authors, from the swarm's API object to the validators' audit trails. */
import { afterAll, expect, test } from "vitest";
import { createSwarmFixture } from "../apply/testing/swarm-fixture.ts";
import { configMaps, validatorSwarms } from "../kube/kinds.ts";
import { idOf, readObject, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { orderedByAnnotation, rolloutAnnotation } from "../objects/names.ts";
import type { AuditedCommand } from "../observe/reports/connection.ts";
import { auditUserCommands } from "./record-user-commands.ts";

const { fixture, objects, writer } = await createSwarmFixture("quickstart", configMaps);
afterAll(() => fixture[Symbol.asyncDispose]());

const path = { resource: "validatorswarm.io/v1alpha1/validatorswarms", namespace: "bank", name: "quickstart" };

/**
 * Reconciles the swarm; `answers` decides whether a validator accepts the command. Returns what validators recorded.
 */
async function reconcileOnce(localUser?: string, answers: (order: AuditedCommand) => boolean = () => true) {
  const object = readObject(validatorSwarms, fixture.server.objects.get(path).body) as StoredObject;
  const recorded: AuditedCommand[] = [];
  await auditUserCommands({
    object,
    run: { id: idOf(object), writer, objects: { ...objects, list: () => [] } },
    writes: { expectWrite: () => {} },
    options: {
      platform: localUser === undefined ? {} : { localUser },
      validators: {
        async recordCommand(_, order) {
          if (!answers(order)) return { kind: "failed", reason: "no validator answers" };
          recorded.push(order);
          return { kind: "done" };
        },
      },
    },
  });
  return recorded;
}

const merge = (patch: object) => fixture.server.objects.merge(path, JSON.parse(JSON.stringify(patch)), "kubectl");

test("every command is recorded once, as soon as a validator responds, and again only when reissued", async () => {
  const metadata = { name: "quickstart", namespace: "bank" };
  fixture.server.objects.create(path, { metadata, spec: { replicas: 4 } }, "kubectl");
  expect(await reconcileOnce("ann", () => false)).toEqual([]);
  expect(await reconcileOnce("ann")).toEqual([{ order: "spec 1: replicas 4", by: "ann", source: "local user" }]);
  expect(await reconcileOnce("ann")).toEqual([]);
  merge({ spec: { replicas: 7 }, metadata: { annotations: { [rolloutAnnotation]: "pause 0123 now" } } });
  const isSpec = ({ order }: AuditedCommand) => order.startsWith("spec");
  expect((await reconcileOnce("ann", isSpec)).map(({ order }) => order)).toEqual(["spec 2: replicas 7"]);
  expect((await reconcileOnce("ann")).map(({ order }) => order)).toEqual(["rollout pause 0123 now"]);
});

test("a name that a client could have forged is not trusted", async () => {
  // This server has no admission policy.
  merge({ spec: { replicas: 4 }, metadata: { annotations: { [orderedByAnnotation]: "spec 3 ann" } } });
  expect(await reconcileOnce()).toEqual([{ order: "spec 3: replicas 4", by: "", source: "not known" }]);
  const { body } = fixture.server.objects.get(path);
  expect(JSON.stringify(body)).toContain("spec 3 ann");
});

test("a deletion is recorded too, though only the devnet's local user can be named", async () => {
  merge({ metadata: { finalizers: ["validatorswarm.io/swarm"] } });
  fixture.server.objects.remove(path);
  const order = "delete the swarm";
  expect(await reconcileOnce(undefined, () => false)).toEqual([]);
  expect(await reconcileOnce()).toEqual([{ order, by: "", source: "not known" }]);
  expect(await reconcileOnce()).toEqual([]);
});
