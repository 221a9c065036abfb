/** A bank moves between groups of gateways, over a real HTTP API. */
import { afterAll, expect, test } from "vitest";
import { CURSORS_ANNOTATION } from "../../client/shard-room.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { ApiClient } from "../kube/api-client.ts";
import { configMaps, leases } from "../kube/kinds.ts";
import { revisionOf } from "../plan/rollout/revision.ts";
import { ensureGateways } from "./gateways.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";

const { fixture, context, spec: given, objects } = await createSwarmFixture("quickstart", configMaps);
afterAll(() => fixture[Symbol.asyncDispose]());

const [mover = "", other = ""] = given.genesis.institutions.map(({ bic }) => bic);
const webhook = { url: "https://bank.example/" };

function ensure(group: string | undefined, api: ApiClient = fixture.api) {
  const { service } = given.gateway;
  const groups = ["west", "east"].map((name) => ({ name, replicas: 1, service }));
  const institutions = [
    { bic: mover, webhook, ...(group && { group }) },
    { bic: other, webhook, group: "east" },
  ];
  const spec: ValidatorSwarmSpec = { ...given, gateway: { ...given.gateway, groups, institutions } };
  const revisions = { serving: revisionOf(spec), green: undefined };
  return ensureGateways({ ...context, spec, validators: [], revisions, leases: { api, signal: fixture.stop.signal } });
}

function setRecords(name: string, records: object): void {
  const path = { resource: "coordination.k8s.io/v1/leases", namespace: "bank", name };
  const metadata = { name, namespace: "bank", annotations: { [CURSORS_ANNOTATION]: JSON.stringify(records) } };
  if (objects.get(leases, `bank/${name}`)) fixture.server.objects.merge(path, { metadata }, "gateway");
  else fixture.server.objects.create(path, { metadata }, "gateway");
}

const recordsOf = (name: string) =>
  JSON.parse(objects.get(leases, `bank/${name}`)?.metadata.annotations?.[CURSORS_ANNOTATION] ?? "{}");

test("a bank's cursors follow it once, even after an outage, and a group cannot set those of another bank", async () => {
  await ensure("west");
  const own = { [`${mover}/feed`]: { cursor: "7" }, [`${mover}/feed/p1`]: { cursor: "9" } };
  setRecords("quickstart-webhooks-west", { ...own, [`${other}/feed`]: { cursor: "forged" } });
  setRecords("quickstart-webhooks-east", { [`${other}/feed`]: { cursor: "3" } });

  const request: ApiClient["request"] = (wanted) => fixture.api.request({ ...wanted, signal: AbortSignal.abort() });
  expect(await ensure("east", { ...fixture.api, request })).toMatchObject({ kind: "failed" });
  expect(await ensure("east")).toEqual({ kind: "ensured" });
  const moved = { ...own, [`${other}/feed`]: { cursor: "3" } };
  expect(recordsOf("quickstart-webhooks-east")).toEqual(moved);

  setRecords("quickstart-webhooks-west", { [`${mover}/feed`]: { cursor: "late" } });
  await ensure("east");
  expect(recordsOf("quickstart-webhooks-east")).toEqual(moved);

  // The default gateways have had no Lease so far.
  await ensure(undefined);
  expect(recordsOf("quickstart-webhooks")).toEqual(own);
});
