import { expect, test } from "vitest";
import { status, type ValidatorSwarmStatus } from "../api/status.ts";
import { readSample } from "../api/testing/samples.ts";
import { parseValidatorSwarm } from "../api/validator-swarm.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { withLinks } from "./status.ts";

const parsed = parseValidatorSwarm(readSample("production"));
if (parsed.kind !== "ok") throw new Error("the sample is not valid");
const { apiVersion, kind, spec } = parsed.swarm;
const empty = status.parse({});

const swarmNamed = (name: string): StoredObject => ({
  apiVersion,
  kind,
  metadata: { name, namespace: "bank", uid: name, resourceVersion: "1" },
});

function shard(name: string, direction: object): StoredObject {
  const link = { toHub: direction, fromHub: direction };
  return { ...swarmNamed(name), spec: { links: [{ name: "p1", hub: { swarm: "hub" } }] }, status: { link } };
}

/** Returns the hub's status after it has had these shards, one list after the other. */
function statusAfter(...steps: readonly (readonly StoredObject[])[]) {
  const last = steps.reduce<ValidatorSwarmStatus>((before, all) => {
    const objects = { get: () => undefined, list: () => all, childrenOf: () => all, hasReached: () => true };
    return withLinks(empty, { objects, swarm: swarmNamed("hub"), spec, before, now: 0 });
  }, empty);
  return last.conditions.find(({ type }) => type === "Linked");
}

const current = { state: "Current", ageMinutes: 0, message: "" };
const unopened = { state: "Stale", message: "the link is not opened yet" };

test("a hub misses a deleted shard until another swarm has its link", () => {
  const lost = [[shard("a", current)], [shard("a", unopened)], [], []];
  expect(statusAfter(...lost)).toMatchObject({ status: "False", message: "p1: its swarm a is gone. Restore it." });
  expect(statusAfter(...lost, [shard("b", current)])).toMatchObject({ status: "True" });
});

test("a hub forgets a shard that was never linked", () => {
  expect(statusAfter([shard("a", unopened)], [])).toBeUndefined();
});
