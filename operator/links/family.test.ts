import { expect, test } from "vitest";
import { readSample } from "../api/testing/samples.ts";
import { parseValidatorSwarm } from "../api/validator-swarm.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { inheritFromHub } from "../observe/hub-and-shards.ts";

const parsed = parseValidatorSwarm(readSample("production"));
if (parsed.kind !== "ok") throw new Error("the sample is not valid");
const { apiVersion, kind, spec } = parsed.swarm;

function swarmNamed(name: string, more = {}) {
  const metadata = { name, namespace: "bank", uid: name, resourceVersion: "1" };
  return { apiVersion, kind, metadata, spec: { ...spec, ...more } } satisfies StoredObject;
}

test("a shard is not founded if the hub's gateways have no room for its webhooks' cursors", () => {
  const webhook = { url: "https://bank.example/hook" };
  const institutions = Array.from({ length: 400 }, (_, at) => ({ bic: `QSWADEFF${100 + at}`, webhook }));
  const hub = {
    ...swarmNamed("hub", { gateway: { ...spec.gateway, institutions } }),
    status: { observedGeneration: 1, phase: "Running", chainId: "ab".repeat(32) },
  };
  const linkTo = (name: string) => ({ name, hub: { swarm: "hub" } });
  const shards = ["p1", "p2"].map((name) => swarmNamed(name, { links: [linkTo(name)] }));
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
