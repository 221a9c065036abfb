import { expect, test } from "vitest";
import { readQuickstart } from "../api/testing/quickstart.ts";
import type { ObjectCache } from "../kube/informers.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { identityLabels, imageAnnotation, swarmLabels } from "../objects/names.ts";
import { stateVersionOf } from "../objects/state-record.ts";
import { observeSwarm } from "./build-swarm-snapshot.ts";

const { apiVersion, kind, spec } = readQuickstart();

const metadata = { name: "quickstart", namespace: "bank", uid: "u", resourceVersion: "1" };

/** Observes the swarm in a cluster that has none of its other objects, except for those given. */
function observeOnly(object: StoredObject, maps: readonly StoredObject[] = [], pods: readonly StoredObject[] = []) {
  const get: ObjectCache["get"] = (_, key) => maps.find((map) => key === `bank/${map.metadata.name}`);
  const objects: ObjectCache = {
    get,
    list: () => [],
    childrenOf: (of) => pods.filter((pod) => pod.kind === of.kind),
    hasReached: () => true,
  };
  const samples = { windows: [], problem: "" };
  return observeSwarm({ object, objects, seesNodes: false, now: 0, reports: [], samples, defaultImage: "validator:1" });
}
const seen = (chainId: string, deletion: { readonly deletionTimestamp?: string } = {}) =>
  observeOnly({ apiVersion, kind, metadata: { ...metadata, ...deletion }, spec, status: { chainId } });

test("a running chain whose genesis record is gone is not mistaken for a new one", () => {
  const chainId = "ab".repeat(32);
  expect(seen(chainId)).toEqual({
    kind: "damaged",
    message: expect.stringMatching(/^ConfigMap quickstart-genesis, .* is gone\. Restore it from a backup\.$/),
  });
  expect(seen("").kind).toBe("ok");
  // A deletion may have removed the record already.
  expect(seen(chainId, { deletionTimestamp: "2030-01-01T00:00:00Z" }).kind).toBe("ok");
});

test("a damaged status does not keep a swarm from being deleted", () => {
  const deleting = { ...metadata, deletionTimestamp: "2030-01-01T00:00:00Z" };
  const status = { epoch: "three" };
  expect(observeOnly({ apiVersion, kind, metadata: deleting, spec, status }).kind).toBe("ok");
  const lost = { stateVersion: stateVersionOf(1, "{}") };
  expect(observeOnly({ apiVersion, kind, metadata, spec, status: lost }).kind).toBe("damaged");
  expect(observeOnly({ apiVersion, kind, metadata: deleting, spec, status: lost }).kind).toBe("ok");
});

test.each([
  ["validator:0", "validator:0"],
  ["elsewhere.example/validator:0", "validator:1"],
])("a genesis that names the image %s gives a swarm without one %s", (named, image) => {
  const annotations = { [imageAnnotation]: named };
  const genesis = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { ...metadata, name: "quickstart-genesis", annotations },
  };
  // A deletion needs no valid genesis document.
  const deleting = { ...metadata, deletionTimestamp: "2030-01-01T00:00:00Z" };
  const observed = observeOnly({ apiVersion, kind, metadata: deleting, spec }, [genesis]);
  expect(observed).toMatchObject({ swarm: { spec: { image } } });
});

test("a swarm of another format is refused before anything is planned", () => {
  const genesis = { apiVersion: "v1", kind: "ConfigMap", metadata: { ...metadata, name: "quickstart-genesis" } };
  expect(observeOnly({ apiVersion, kind, metadata, spec }, [genesis])).toEqual({
    kind: "damaged",
    message: expect.stringContaining("does not have format 1, so this operator leaves the swarm untouched"),
  });
});

test("after a rollback an operator reads what a newer one wrote, without the fields that only that one knows", () => {
  const newer = { colour: "blue" };
  const claim = { purpose: "restart", seats: [], identities: [], power: 0, podUid: "", acquiredAt: 1 };
  const data = { "lock.json": JSON.stringify({ id: "restart it", ...claim, ...newer }) };
  const lock = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { ...metadata, name: "quickstart-disruption-lock" },
    data,
  };
  const lost = [{ identity: "one", since: "2030-01-01T00:00:00Z", reason: "retired", ...newer }];
  const after = (epoch: unknown) => {
    const text = JSON.stringify({ serial: 1, planner: { seats: [], lost, epoch, ...newer }, ...newer });
    const state = { ...lock, metadata: { ...metadata, name: "quickstart-state" }, data: { "newest.json": text } };
    const status = { stateVersion: stateVersionOf(1, text), ...newer };
    const gateway = { ...spec.gateway, ...newer };
    return observeOnly({ apiVersion, kind, metadata, spec: { ...spec, gateway, ...newer }, status }, [lock, state]);
  };
  const memory = { epoch: 3, lost: [{ identity: "one", reason: "retired" }] };
  expect(after(3)).toMatchObject({ kind: "ok", snapshot: { memory, lock: { id: "restart it" } } });
  expect(after("three")).toMatchObject({
    kind: "damaged",
    message: expect.stringMatching(/^ConfigMap quickstart-state /),
  });
});

test("an archiver is not asked for a validator's reports", () => {
  const seat = { seat: "quickstart-eu-west-0", generation: 1 };
  const labelled = { validator: identityLabels("quickstart", seat), archiver: swarmLabels("quickstart", "archiver") };
  const all = Object.entries(labelled).map(([name, labels]) => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...metadata, name, labels },
    spec: { containers: [{ name, ports: [{ name: "rpc", containerPort: 7101 }] }] },
    status: { podIP: "fd00::1" },
  }));
  const { targets } = Object(observeOnly({ apiVersion, kind, metadata, spec }, [], all));
  expect(targets).toMatchObject([{ identity: "validator", address: "[fd00::1]:7101" }]);
});
