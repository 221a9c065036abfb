import { expect, test } from "vitest";
import { readSample } from "../api/testing/samples.ts";
import { parseValidatorSwarm } from "../api/validator-swarm.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { inheritFromHub, withErasuresOfHub } from "../observe/hub-and-shards.ts";

const parsed = parseValidatorSwarm(readSample("production"));
if (parsed.kind !== "ok") throw new Error("the sample is not valid");
const { apiVersion, kind, spec } = parsed.swarm;

function swarmErasing(name: string, day: string, more = {}) {
  const erasures = [{ bic: "QSWADEFFXXX", day }];
  const archive = { ...spec.archive!, personalData: { ...spec.archive!.personalData, erasures } };
  const metadata = { name, namespace: "bank", uid: name, resourceVersion: "1" };
  return { apiVersion, kind, metadata, spec: { ...spec, archive, ...more } } satisfies StoredObject;
}

test("a shard erases what its hub erases, and no other swarm does", () => {
  const hub = swarmErasing("hub", "2027-01-01");
  const objects = { get: () => hub, list: () => [], childrenOf: () => [], hasReached: () => true };
  const daysOf = (swarm: typeof hub) =>
    withErasuresOfHub(objects, swarm, swarm.spec.archive).personalData.erasures.map(({ day }) => day);
  const links = [{ name: "p1", hub: { swarm: "hub" } }];
  expect(daysOf(swarmErasing("p1", "2027-01-02", { links }))).toEqual(["2027-01-02", "2027-01-01"]);
  expect(daysOf(swarmErasing("other", "2027-01-02"))).toEqual(["2027-01-02"]);
});

test("a shard is not founded if the hub's gateways have no room for its webhooks' cursors", () => {
  const webhook = { url: "https://bank.example/hook" };
  const institutions = Array.from({ length: 400 }, (_, at) => ({ bic: `QSWADEFF${100 + at}`, webhook }));
  const hub = {
    ...swarmErasing("hub", "2027-01-01", { gateway: { ...spec.gateway, institutions } }),
    status: { observedGeneration: 1, phase: "Running", chainId: "ab".repeat(32) },
  };
  const linkTo = (name: string) => ({ name, hub: { swarm: "hub" } });
  const shards = ["p1", "p2"].map((name) => swarmErasing(name, "2027-01-01", { links: [linkTo(name)] }));
  const objects = { get: () => hub, list: () => [], childrenOf: () => shards, hasReached: () => true };
  const validators = { anchor: () => "" };
  const found = shards.map((swarm) =>
    inheritFromHub({ objects, swarm, spec, validators }, linkTo(swarm.metadata.name), 0),
  );
  expect(found).toMatchObject([
    { reason: expect.stringContaining("has not proven its present validators") },
    { reason: expect.stringMatching(/^The gateways of hub have no room for it: .* 352 webhooks/) },
  ]);
});
