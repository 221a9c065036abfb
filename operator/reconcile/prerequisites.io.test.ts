/** The prerequisites of a reconcile's writes, over a real HTTP API. */
import { afterAll, expect, test } from "vitest";
import { createSwarmFixture } from "../apply/testing/swarm-fixture.ts";
import { configMaps } from "../kube/kinds.ts";
import { idOf } from "../kube/object-types-and-accessors.ts";
import type { ReconcileContext } from "./context.ts";
import type { ObservedState } from "./observe-and-plan.ts";
import { ensurePrerequisites, type OperatorKeys } from "./prerequisites.ts";

const { fixture, swarm, spec, writer, objects, writes } = await createSwarmFixture("quickstart", configMaps);
afterAll(() => fixture[Symbol.asyncDispose]());

/**
 * Prepares a reconcile of a swarm without the operator's key, whose certificates cannot be renewed either. `error`: why
 * its ready pod cannot be queried.
 */
function prepared(genesis: Uint8Array | undefined, error = "") {
  const context = {
    object: swarm,
    run: { id: idOf(swarm), objects, writer },
    writes,
    onProblem: () => {},
    statusWriter: { report: async () => ({ kind: "done", object: swarm }) },
    options: {
      certificates: { ensure: async () => ({ kind: "refused", message: "cert-manager is gone" }) },
      validators: { lastError: () => error },
    },
  } as unknown as ReconcileContext;
  const snapshot = { swarm: { deleting: false }, reports: [], pods: [{ name: "one", ready: true }] };
  const observed = { swarm: { spec }, snapshot, genesis, planned: { actions: [] } } as unknown as ObservedState;
  const keys: OperatorKeys = { of: async () => ({ kind: "missing", reason: "no key" }), forget: () => {} };
  return ensurePrerequisites(context, observed, keys);
}

test("without a key and new certificates no swarm starts, but the pods of a running one come back", async () => {
  expect(await prepared(undefined)).toMatchObject({ kind: "again" });
  const missing = [
    { reason: "KeyMissing", message: "no key" },
    { reason: "CertificateMissing", message: "cert-manager is gone" },
  ];
  expect(await prepared(new Uint8Array(1))).toMatchObject({ kind: "prepared", missing });
});

test("reports the reason when certificates have expired and no validator responds although all pods are ready", async () => {
  const message =
    "No validator answers the operator, though their pods are ready. Check network policies and certificates. one: certificate has expired.";
  const reported = await prepared(new Uint8Array(1), "certificate has expired");
  expect(reported).toMatchObject({ missing: expect.arrayContaining([{ reason: "ValidatorsUnreachable", message }]) });
});
