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

function partition(name: string, direction: object): StoredObject {
  const link = { toHub: direction, fromHub: direction };
  return { ...swarmNamed(name), spec: { links: [{ name: "p1", hub: { swarm: "hub" } }] }, status: { link } };
}

/** Returns the hub's status after it has had these partitions, one list after the other. */
function statusAfter(...steps: readonly (readonly StoredObject[])[]) {
  const last = steps.reduce<ValidatorSwarmStatus>((before, all) => {
    const objects = { get: () => undefined, list: () => all, childrenOf: () => all, hasReached: () => true };
    return withLinks(empty, { objects, swarm: swarmNamed("hub"), spec, before, now: 0 });
  }, empty);
  return last.conditions.find(({ type }) => type === "Linked");
}

const current = { state: "Current", ageMinutes: 0, message: "" };
const unopened = { state: "Stale", message: "the link is not opened yet" };

test("a hub misses a deleted partition until another swarm has its link", () => {
  const lost = [[partition("a", current)], [partition("a", unopened)], [], []];
  expect(statusAfter(...lost)).toMatchObject({ status: "False", message: "p1: its swarm a is gone. Restore it." });
  expect(statusAfter(...lost, [partition("b", current)])).toMatchObject({ status: "True" });
});

test("a hub forgets a partition that was never linked", () => {
  expect(statusAfter([partition("a", unopened)], [])).toBeUndefined();
});
