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
  return statusWith(undefined, steps);
}

function statusWith(onChain: readonly string[] | undefined, steps: readonly (readonly StoredObject[])[]) {
  const last = steps.reduce<ValidatorSwarmStatus>((before, all) => {
    const objects = { get: () => undefined, list: () => all, childrenOf: () => all, hasReached: () => true };
    return withLinks(empty, { objects, swarm: swarmNamed("hub"), spec, reports: [], onChain, before, now: 0 });
  }, empty);
  return last.conditions.find(({ type }) => type === "Linked");
}

const current = { state: "Current", ageMinutes: 0, message: "" };
const unopened = { state: "Stale", message: "the link is not opened yet" };

test("a hub misses a deleted shard until another swarm has its link", () => {
  const lost = [[shard("a", current)], [shard("a", unopened)], [], []];
  expect(statusAfter(...lost)).toMatchObject({
    status: "False",
    message: expect.stringMatching(/^p1: its swarm a is gone/),
  });
  expect(statusAfter(...lost, [shard("b", current)])).toMatchObject({ status: "True" });
});

test("a hub misses a deleted shard until its link is retired, even one that it has never seen", () => {
  const deleted = [[shard("a", current)], []];
  expect(statusWith(["p1"], deleted)).toMatchObject({ status: "False", message: expect.stringContaining("swarm a") });
  expect(statusWith(["p1"], [[]])).toMatchObject({ status: "False" });
  expect(statusWith([], deleted)).toBeUndefined();
});

test("a hub forgets a shard that was never linked", () => {
  expect(statusAfter([shard("a", unopened)], [])).toBeUndefined();
});

test("a shard says that it takes no payments once most of its validators do, also without a hub", () => {
  const objects = { get: () => undefined, list: () => [], childrenOf: () => [], hasReached: () => true };
  const links = [{ name: "p1", hub: { swarm: "hub" } }];
  const input = { objects, swarm: swarmNamed("p1"), spec: { ...spec, links }, before: undefined, now: 0 };
  function conditionWith(waiting: number) {
    const reports = [0, 1, 2, 3].map(
      (i) => ({ role: "validator", ...(i < waiting && { awaitsHub: true as const }) }) as const,
    );
    return withLinks(empty, { ...input, reports }).conditions.at(-1);
  }
  expect(conditionWith(1)?.reason).toBe("HubMissing");
  expect(conditionWith(3)).toMatchObject({ status: "False", reason: "AwaitsHub" });
  expect(conditionWith(3)?.message).toMatch(/takes no payments.*hub does not exist/);
});

test("a restored hub that takes no payments is not linked, although packets arrive", () => {
  const all = [shard("a", current)];
  const objects = { get: () => undefined, list: () => all, childrenOf: () => all, hasReached: () => true };
  const reports = [{ role: "validator", awaitsHub: true }] as const;
  const input = { objects, swarm: swarmNamed("hub"), spec, reports, before: undefined, now: 0 };
  expect(withLinks(empty, input).conditions).toMatchObject([{ status: "False", reason: "AwaitsShards" }]);
});
