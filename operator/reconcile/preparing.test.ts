/** What a visit needs before its writes, over a real HTTP API. */
import { afterAll, expect, test } from "vitest";
import { createOwnWrites } from "../apply/own-writes.ts";
import { createStored } from "../apply/testing/stored.ts";
import { configMaps } from "../kube/kinds.ts";
import { keyOf } from "../kube/objects.ts";
import { type OperatorKeys, prepare } from "./preparing.ts";
import type { Scene } from "./scene.ts";
import type { Visit } from "./visit.ts";

const { fixture, swarm, spec, writer, objects } = await createStored("quickstart", configMaps);
afterAll(() => fixture[Symbol.asyncDispose]());

/**
 * Prepares a visit to a swarm without the operator's key, whose certificates cannot be renewed either. `trouble`: why
 * its pod, which is ready, cannot be asked.
 */
function prepared(genesis: Uint8Array | undefined, trouble = "") {
  const visit = {
    object: swarm,
    run: { key: keyOf(swarm), objects, writer },
    writes: createOwnWrites(),
    onProblem: () => {},
    statusWrites: { report: async () => ({ kind: "done", object: swarm }) },
    options: {
      certificates: { keep: async () => ({ kind: "refused", message: "cert-manager is gone" }) },
      validators: { trouble: () => trouble },
    },
  } as unknown as Visit;
  const snapshot = { swarm: { deleting: false }, reports: [], pods: [{ name: "one", ready: true }] };
  const scene = { swarm: { spec }, snapshot, genesis, planned: { actions: [] } } as unknown as Scene;
  const keys: OperatorKeys = { of: async () => ({ kind: "missing", reason: "no key" }), forget: () => {} };
  return prepare(visit, scene, keys);
}

test("without a key and new certificates no swarm starts, but the pods of a running one come back", async () => {
  expect(await prepared(undefined)).toMatchObject({ kind: "again" });
  const lacks = [
    { reason: "KeyMissing", message: "no key" },
    { reason: "CertificateMissing", message: "cert-manager is gone" },
  ];
  expect(await prepared(new Uint8Array(1))).toMatchObject({ kind: "prepared", lacks });
});

test("when certificates have expired, and nobody answers although all pods are ready, the reason is told", async () => {
  const message = "No validator answers the operator, though their pods are ready. one: certificate has expired.";
  const told = await prepared(new Uint8Array(1), "certificate has expired");
  expect(told).toMatchObject({ lacks: expect.arrayContaining([{ reason: "ValidatorsSilent", message }]) });
});
