/** The prerequisites of a reconcile's writes, over a real HTTP API. */
import { afterAll, expect, test, vi } from "vitest";
import { createSwarmFixture } from "../apply/testing/swarm-fixture.ts";
import { configMaps } from "../kube/kinds.ts";
import { idOf } from "../kube/object-types-and-accessors.ts";
import type { ReconcileContext } from "./context.ts";
import type { ObservedState } from "./observe-and-plan.ts";
import { ensurePrerequisites, type OperatorKeys } from "./prerequisites.ts";

const { fixture, swarm, spec, writer, objects, writes } = await createSwarmFixture("quickstart", configMaps);
afterAll(() => fixture[Symbol.asyncDispose]());

interface Additions {
  readonly needs?: object;
  readonly served?: readonly object[];
  readonly onProblem?: (finding: unknown) => void;
}

/**
 * Prepares a reconcile of a swarm without the operator's key, whose certificates cannot be renewed either. `error`: why
 * its ready pod cannot be queried.
 */
function prepared(genesis: Uint8Array | undefined, error = "", { needs, onProblem, served = [] }: Additions = {}) {
  const context = {
    object: swarm,
    run: { id: idOf(swarm), objects, writer },
    writes,
    onProblem: (_: unknown, finding: unknown) => onProblem?.(finding),
    statusWriter: { report: async () => ({ kind: "done", object: swarm }) },
    options: {
      needs,
      certificates: { ensure: async () => ({ kind: "refused", message: "cert-manager is gone" }) },
      validators: { lastError: () => error },
    },
  } as unknown as ReconcileContext;
  const snapshot = { swarm: { deleting: false }, reports: [], pods: [{ name: "one", ready: true }] };
  const observed = {
    swarm: { spec },
    snapshot,
    genesis,
    planned: { actions: [] },
    permitted: { institutions: served },
  } as unknown as ObservedState;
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

test("no chain is founded while anything is missing, all of it is reported, and a running swarm goes on", async () => {
  const unmet = { reason: "PrerequisitesMissing", message: "no bucket" };
  const reported: unknown[] = [];
  const more = { needs: { findUnmet: async () => [unmet] }, onProblem: (finding: unknown) => reported.push(finding) };
  expect(await prepared(undefined, "", more)).toMatchObject({ kind: "again" });
  expect(reported).toEqual([{ reason: "KeyMissing", message: "no key cert-manager is gone no bucket" }]);
  const running = await prepared(new Uint8Array(1), "", more);
  expect(running).toMatchObject({ kind: "prepared", missing: expect.arrayContaining([unmet]) });
});

test("reports the reason when certificates have expired and no validator responds although all pods are ready", async () => {
  const message =
    "No validator answers the operator, though their pods are ready. Check network policies and certificates. one: certificate has expired.";
  const reported = await prepared(new Uint8Array(1), "certificate has expired");
  expect(reported).toMatchObject({ missing: expect.arrayContaining([{ reason: "ValidatorsUnreachable", message }]) });
});

test("the needs are those of the entries that gateways run with, though the spec has lost them", async () => {
  const served = [{ bic: "QSWADEFFXXX", screening: { url: "https://sanctions.example/", secretName: "old" } }];
  const findUnmet = vi.fn(async (_: unknown) => []);
  await prepared(new Uint8Array(1), "", { needs: { findUnmet }, served });
  expect(findUnmet.mock.calls).toMatchObject([[{ spec: { gateway: { institutions: served } } }]]);
});
