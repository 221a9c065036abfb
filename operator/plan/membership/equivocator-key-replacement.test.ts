/** What the operator does about members whose power the chain took for equivocation. */
import { describe, expect, test } from "vitest";
import type { Desired } from "../desired-state.ts";
import { converge } from "../model-checker/convergence-check.ts";
import { progressEvents, timeEvents } from "../model-checker/events.ts";
import { performPrefix, planFor } from "../model-checker/operator.ts";
import { runningWorld, specOf } from "../model-checker/scenarios.ts";
import { copyWorld, editRegion, keysFor, type Scenario, type World } from "../model-checker/world.ts";
import { createWorldCache } from "../model-checker/world-cache.ts";
import { scenarioOf, traceFrom } from "../testing/model.ts";

/** A swarm that ran with the scenario's first spec, whose seats were then convicted. The last spec is in force. */
const convicted = (scenario: Scenario, ...seats: readonly string[]): World => ({
  ...convict(runningWorld(scenario), ...seats),
  spec: scenario.specs.length - 1,
});

function convict(before: World, ...seats: readonly string[]): World {
  const world = copyWorld(before);
  if (!world.chain) throw new Error("the swarm runs");
  const { current } = world.chain;
  const members = current.members.map((member) => (seats.includes(member.id) ? { ...member, power: 0 } : member));
  world.chain.current = { ...current, epoch: current.epoch + 1, members };
  return world;
}

/** The sets through which the swarm goes until it matches its spec: power by key. */
function setsFrom(world: World, scenario: Scenario): readonly Record<string, number>[] {
  return traceFrom(world, scenario).map(({ chain }) =>
    Object.fromEntries(chain?.current.members.map(({ blsKey, power }) => [blsKey, power]) ?? []),
  );
}

/** Lets the operator work by the spec until the condition holds, or nothing changes. The chain must refuse nothing. */
function runUntil(
  from: World,
  spec: number,
  scenario: Scenario,
  until: (world: World) => boolean = () => false,
): World {
  let world = { ...from, spec };
  for (let round = 0; round < 400 && !until(world); round += 1) {
    const planned = planFor(world, scenario);
    const act = performPrefix(world, planned, planned.actions.length, scenario, false);
    const next = act.changed ? act.next : (progressEvents(world, scenario)[0] ?? timeEvents(world)[0])?.next;
    if (!next) break;
    expect([act.breach, next.chain?.refused]).toEqual([undefined, []]);
    world = next;
  }
  return world;
}

/** The seat's identity and power. */
function holder({ chain }: World, seat: string): string {
  const member = chain?.current.members.find(({ id }) => id === seat);
  return `${member?.blsKey.slice(-2)} ${member?.power}`;
}

function reported(world: World, scenario: Scenario) {
  const { decisions, status } = planFor(world, scenario);
  const conditions = Object.fromEntries(status.conditions.map((each) => [each.type, `${each.status} ${each.reason}`]));
  const claims = decisions.flatMap((each) => (each.kind === "claim" ? [each.claim.id] : []));
  const waits = decisions.flatMap((each) => (each.kind === "wait" ? [`${each.reason}: ${each.message}`] : []));
  return { conditions, claims, waits: waits.join("\n"), rollout: status.memory.rollout };
}

const four = specOf([12, 12, 12, 12], 4);

test("a convicted key gets no power back, and the status says what a person has to do", () => {
  const scenario = scenarioOf(four);
  const { conditions, claims, waits } = reported(convicted(scenario, "s-r1-0"), scenario);
  expect(claims).toEqual([]);
  expect(conditions).toMatchObject({ Ready: "False SeatConvicted", ValidatorsRunning: "False SeatConvicted" });
  expect(waits).toContain("kubectl swarm replace s-r1-0");
});

test("no blue-green rollout begins beside a convicted seat", () => {
  const spec: Desired = { ...four, rollout: { ...four.rollout, strategy: "BlueGreen" } };
  const scenario = scenarioOf(spec, { ...spec, podRevision: "b" });
  expect(reported(convicted(scenario), scenario).rollout).toBeDefined();
  expect(reported(convicted(scenario, "s-r1-0"), scenario).rollout).toBeUndefined();
});

test.each([
  ["one of four", four, ["s-r1-0"]],
  ["one of four, which leaves F = 0", specOf([1, 1, 1, 1], 4), ["s-r1-0"]],
  ["two of eight", specOf([2, 2, 2, 2], 8), ["s-r0-1", "s-r3-0"]],
  ["more than F, one after the other", specOf([12, 12, 12, 12], 8), ["s-r0-0", "s-r1-0", "s-r2-0"]],
  ["one of three that only crash", specOf([12, 12, 12], 3, { faultModel: "Crash" }), ["s-r1-0"]],
])("replaced seats get their power back with new keys: %s", (_, spec, seats) => {
  const scenario = scenarioOf(spec, { ...spec, replaced: seats.map((seat) => `${seat}-g1`) });
  const sets = setsFrom(convicted(scenario, ...seats), scenario);
  for (const seat of seats) {
    expect(sets.filter((set) => set[`key ${seat}-g1`])).toEqual([]);
    expect(sets.filter((set) => set[`key ${seat}-g2`] === 0)).toEqual([]);
    expect(sets.at(-1)).toHaveProperty([`key ${seat}-g2`]);
  }
});

test.each([[["s-r1-0"]], [["s-r1-0", "s-r2-0"]]])(
  "convicted seats that keep their power are replaced on request: %j",
  (seats) => {
    const scenario = scenarioOf(four, { ...four, replaced: seats.map((seat) => `${seat}-g1`) });
    const world = convict(runningWorld(scenario));
    const { current } = world.chain!;
    const members = current.members.map((member) =>
      seats.includes(member.id) ? { ...member, offender: true } : member,
    );
    world.chain!.current = { ...current, members };
    const { conditions, claims, waits } = reported({ ...world, spec: 0 }, scenario);
    expect(claims).toEqual([]);
    expect(conditions).toMatchObject({ Ready: "False SeatConvicted", ValidatorsRunning: "False SeatConvicted" });
    expect(waits).toContain("still votes, but proposes no blocks");
    const after = runUntil(world, 1, scenario);
    for (const seat of seats) expect(holder(after, seat)).toBe("g2 12");
    expect(reported(after, scenario).conditions["Ready"]).toMatch(/^True/);
  },
);

test("one replaced seat waits for another convicted one, which no next set could name without power", () => {
  const spec = specOf([2, 2, 2, 2], 8);
  const scenario = scenarioOf(spec, { ...spec, replaced: ["s-r0-1-g1"] });
  const outcome = converge(convicted(scenario, "s-r0-1", "s-r3-0"), createWorldCache(scenario), new Set());
  expect(outcome).toMatchObject({ kind: "stuck", reason: expect.stringContaining("swarm replace s-r3-0") });
});

test("a convicted seat that the spec no longer asks for leaves the set", () => {
  const scenario = scenarioOf(specOf([12, 12, 12, 12], 5), four);
  const sets = setsFrom(convicted(scenario, "s-r0-1"), scenario);
  expect(sets.filter((set) => set["key s-r0-1-g1"])).toEqual([]);
  expect(sets.at(-1)).not.toHaveProperty(["key s-r0-1-g1"]);
});

test("another site's convicted member neither blocks scaling here nor is dropped by it", () => {
  const members = ["a", "b", "c", "d"].map((id) => ({ id, power: 12, region: id, zones: [], ...keysFor(`key ${id}`) }));
  const scenario = scenarioOf(specOf([12], 1, { members }), specOf([12], 2, { members }));
  expect(setsFrom(convicted(scenario, "b"), scenario).at(-1)).toMatchObject({ "key b": 0, "key s-r0-1-g1": 6 });
});

test("a lost seat's successor waits while the chain would refuse it, and holds up no convicted seat", () => {
  const spec = specOf([12, 12, 12, 12, 12, 12, 12], 7, { requiredRegions: { r1: 1 } });
  const scenario = scenarioOf(spec, { ...spec, replaced: ["s-r1-0-g1"] });
  const world = convicted(scenario, "s-r1-0");
  for (const volume of editRegion(world, 3).volumes) volume.verdict = "retired";
  const waiting = runUntil(world, 0, scenario);
  expect(reported(waiting, scenario).waits).toContain("RegionWithoutPower");
  const repaired = runUntil(waiting, 1, scenario);
  expect([holder(repaired, "s-r1-0"), holder(repaired, "s-r3-0")]).toEqual(["g2 12", "g2 12"]);
});

test("a convicted seat gets a little power first, when the members that vote would be no quorum with more", () => {
  const spec = specOf([12, 12, 12, 12, 12], 5, { requiredRegions: { r1: 1 } });
  const scenario = scenarioOf(spec, { ...spec, replaced: ["s-r1-0-g1"] });
  const world = convicted(scenario, "s-r1-0");
  for (const volume of editRegion(world, 3).volumes) volume.verdict = "retired";
  const repaired = runUntil(world, 1, scenario);
  expect([holder(repaired, "s-r1-0"), holder(repaired, "s-r3-0")]).toEqual(["g2 12", "g2 12"]);
});

test("an operator that may not give power back still replaces lost seats at once", () => {
  const spec = specOf([12, 12, 12, 12], 8);
  const scenario = scenarioOf(spec, { ...spec, replaced: ["s-r1-0-g1"] });
  const isSubmitted = ({ chain }: World) => chain?.mempool[0]?.body.kind === "set-members";
  const asked = runUntil(convicted(scenario, "s-r1-0"), 1, scenario, isSubmitted);
  const refused = copyWorld(asked);
  refused.chain?.refused.push(refused.chain.mempool.pop()?.id ?? "");
  const world = performPrefix(refused, planFor(refused, scenario), 9, scenario, false).next;
  Object.assign(editRegion(world, 3).volumes[0] ?? {}, { verdict: "retired" });
  let next = world;
  // No time passes here, so the pause after the refusal lasts.
  for (let round = 0; round < 40; round += 1) {
    const act = performPrefix(next, planFor(next, scenario), 9, scenario, false);
    next = act.changed ? act.next : (progressEvents(next, scenario)[0]?.next ?? next);
  }
  expect([holder(next, "s-r1-0"), holder(next, "s-r3-0")]).toEqual(["g1 0", "g2 6"]);
});

test("no canary begins beside a convicted seat", () => {
  const canary = { trial: "t", terms: "", seats: 1, revision: "a w", promotedRevision: "b", duration: 1, analysis: [] };
  const spec = specOf([12, 12, 12, 12], 8);
  const scenario = scenarioOf(spec, { ...spec, canary });
  expect(planFor(convicted(scenario), scenario).status.memory.canary).toBeDefined();
  expect(planFor(convicted(scenario, "s-r2-1"), scenario).status.memory.canary).toBeUndefined();
});

describe.each([
  ["its region has another seat", specOf([12, 12, 12, 12], 8), 6],
  ["settlement waits for it alone", specOf([12, 12, 12, 12, 12], 5, { requiredRegions: { r1: 1 } }), 12],
])("a seat is convicted during a blue-green rollout, and %s", (_, spec, power) => {
  const seat = "s-r1-0";
  const blue: Desired = { ...spec, rollout: { ...spec.rollout, strategy: "BlueGreen" } };
  const green = { ...blue, podRevision: "b" };
  const scenarioWith = (replaced: string) =>
    scenarioOf(blue, green, { ...green, replaced: [replaced] }, { ...blue, replaced: [replaced] });
  const isAt = (stage: string) => (world: World) => world.memory?.rollout?.stage === stage && !world.lock;
  const volumes = ({ regions }: World) => regions.flatMap((region) => region.volumes.map(({ name }) => name));

  test("no seat moves before it is replaced, and the rollback does not return to the convicted key", () => {
    const scenario = scenarioWith(`${seat}-g1`);
    const shadowing = runUntil(runningWorld(scenario), 1, scenario, isAt("Shadowing"));
    const waiting = runUntil(convict(shadowing, seat), 1, scenario);
    expect(waiting.chain?.formerKeys).toEqual([]);
    const promoted = runUntil(waiting, 2, scenario, isAt("Promoted"));
    expect(holder(promoted, seat)).toBe(`g2 ${power}`);
    expect(holder(runUntil(promoted, 3, scenario), seat)).toBe(`g3 ${power}`);
  });

  test("a rollback keeps the convicted green and its volume until a person has it replaced", () => {
    const scenario = scenarioWith(`${seat}-g2`);
    const promoted = runUntil(runningWorld(scenario), 1, scenario, isAt("Promoted"));
    const waiting = runUntil(convict(promoted, seat), 0, scenario);
    expect(holder(waiting, seat)).toBe("g2 0");
    expect(volumes(waiting)).toContain(`${seat}-g2`);
    const back = runUntil(waiting, 3, scenario);
    expect([holder(back, seat), back.memory?.rollout]).toEqual([`g3 ${power}`, undefined]);
  });

  test("after the promotion, a rollback returns to no key from before the conviction", () => {
    const scenario = scenarioWith(`${seat}-g2`);
    const promoted = runUntil(runningWorld(scenario), 1, scenario, isAt("Promoted"));
    const replaced = runUntil(convict(promoted, seat), 2, scenario, (world) => holder(world, seat) === `g3 ${power}`);
    const back = runUntil(runUntil(replaced, 2, scenario, isAt("Promoted")), 3, scenario);
    expect([holder(back, seat), back.memory?.rollout]).toEqual([`g4 ${power}`, undefined]);
  });
});
