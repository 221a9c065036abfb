/** What the operator does about members whose power the chain took for equivocation. */
import { expect, test } from "vitest";
import type { Desired } from "./desired.ts";
import { converge } from "./exploration/converge.ts";
import { planFor } from "./exploration/operator.ts";
import { running, specOf } from "./exploration/scenes.ts";
import { viewOf } from "./exploration/view.ts";
import { copy, keysFor, type Scene, type World } from "./exploration/world.ts";

const sceneOf = (...specs: readonly Desired[]): Scene => ({
  name: "conviction",
  specs,
  nodes: 2,
  deletes: false,
  namespaced: false,
});

/** A swarm that ran by the scene's first spec, whose seats were then convicted. The last spec is in force. */
function convicted(scene: Scene, ...seats: readonly string[]): World {
  const world = copy(running(scene));
  if (!world.chain) throw new Error("the swarm runs");
  const { current } = world.chain;
  const members = current.members.map((member) => (seats.includes(member.id) ? { ...member, power: 0 } : member));
  world.chain.current = { ...current, epoch: current.epoch + 1, members };
  return { ...world, spec: scene.specs.length - 1 };
}

/** The sets through which the swarm goes until it matches its spec: power by key. */
function setsFrom(world: World, scene: Scene): readonly Record<string, number>[] {
  const outcome = converge(world, viewOf(scene), new Set());
  if (outcome.kind !== "converged")
    throw new Error(`it ends ${outcome.kind}: ${"reason" in outcome && outcome.reason}`);
  return outcome.worlds.map(({ chain }) =>
    Object.fromEntries(chain?.current.members.map(({ blsKey, power }) => [blsKey, power]) ?? []),
  );
}

function said(world: World, scene: Scene) {
  const { decisions, status } = planFor(world, scene);
  const conditions = Object.fromEntries(status.conditions.map((each) => [each.type, `${each.status} ${each.reason}`]));
  const claims = decisions.flatMap((each) => (each.kind === "claim" ? [each.claim.id] : []));
  const waits = decisions.flatMap((each) => (each.kind === "wait" ? [`${each.reason}: ${each.message}`] : []));
  return { conditions, claims, waits: waits.join("\n"), rollout: status.memory.rollout };
}

const four = specOf([12, 12, 12, 12], 4);

test("a convicted key gets no power back, and the status says what a person has to do", () => {
  const scene = sceneOf(four);
  const { conditions, claims, waits } = said(convicted(scene, "s-r1-0"), scene);
  expect(claims).toEqual([]);
  expect(conditions).toMatchObject({ Ready: "False SeatConvicted", Degraded: "True SeatConvicted" });
  expect(waits).toContain("kubectl swarm replace s-r1-0");
});

test("no blue-green rollout begins beside a convicted seat", () => {
  const spec: Desired = { ...four, rollout: { ...four.rollout, strategy: "BlueGreen" } };
  const scene = sceneOf(spec, { ...spec, podRevision: "b" });
  expect(said(convicted(scene), scene).rollout).toBeDefined();
  expect(said(convicted(scene, "s-r1-0"), scene).rollout).toBeUndefined();
});

test.each([
  ["one of four", four, ["s-r1-0"]],
  ["one of four, which leaves F = 0", specOf([1, 1, 1, 1], 4), ["s-r1-0"]],
  ["two of eight", specOf([2, 2, 2, 2], 8), ["s-r0-1", "s-r3-0"]],
  ["more than F, one after the other", specOf([12, 12, 12, 12], 8), ["s-r0-0", "s-r1-0", "s-r2-0"]],
  ["one of three that only crash", specOf([12, 12, 12], 3, { faultModel: "Crash" }), ["s-r1-0"]],
])("replaced seats get their power back with new keys: %s", (_, spec, seats) => {
  const scene = sceneOf(spec, { ...spec, replaced: seats.map((seat) => `${seat}-g1`) });
  const sets = setsFrom(convicted(scene, ...seats), scene);
  for (const seat of seats) {
    expect(sets.filter((set) => set[`key ${seat}-g1`])).toEqual([]);
    expect(sets.filter((set) => set[`key ${seat}-g2`] === 0)).toEqual([]);
    expect(sets.at(-1)).toHaveProperty([`key ${seat}-g2`]);
  }
});

test("one replaced seat waits for another convicted one, which no next set could name without power", () => {
  const spec = specOf([2, 2, 2, 2], 8);
  const scene = sceneOf(spec, { ...spec, replaced: ["s-r0-1-g1"] });
  const outcome = converge(convicted(scene, "s-r0-1", "s-r3-0"), viewOf(scene), new Set());
  expect(outcome).toMatchObject({ kind: "stuck", reason: expect.stringContaining("swarm replace s-r3-0") });
});

test("a convicted seat that the spec no longer asks for leaves the set", () => {
  const scene = sceneOf(specOf([12, 12, 12, 12], 5), four);
  const sets = setsFrom(convicted(scene, "s-r0-1"), scene);
  expect(sets.filter((set) => set["key s-r0-1-g1"])).toEqual([]);
  expect(sets.at(-1)).not.toHaveProperty(["key s-r0-1-g1"]);
});

test("another institution's convicted member is not dropped by a step of scaling here", () => {
  const members = ["a", "b", "c", "d"].map((id) => ({ id, power: 12, region: id, zones: [], ...keysFor(`key ${id}`) }));
  const scene = sceneOf(specOf([12], 1, { members }), specOf([11], 1, { members }));
  expect(said(convicted(scene), scene).claims).toHaveLength(1);
  const { claims, waits } = said(convicted(scene, "b"), scene);
  expect(claims).toEqual([]);
  expect(waits).toContain("GovernanceNeeded: The chain took the power of b");
});
