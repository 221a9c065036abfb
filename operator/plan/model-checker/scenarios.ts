/** The swarms that are explored. */
import type { Desired } from "../desired-state.ts";
import { progressEvents } from "./events.ts";
import { performPrefix, planFor, sameMemory } from "./operator.ts";
import { emptyWorld, keysFor, type ModelSpec, missingClass, type Scenario, tick, type World } from "./world.ts";

/** A spec with regions `r0`, `r1`, … of these weights. */
export function specOf(weights: readonly number[], replicas: number, change: Partial<ModelSpec> = {}): ModelSpec {
  return {
    name: "s",
    seatPrefix: "s-",
    faultModel: "Byzantine",
    replicas,
    regions: weights.map((weight, i) => ({ name: `r${i}`, weight, zones: [] })),
    surviveRegionLoss: true,
    parameters: { epochBlocks: 100 },
    requiredRegions: {},
    protocolVersion: 1,
    podRevision: "a",
    resources: "",
    placing: {},
    rollout: {
      strategy: "Rolling",
      minDuration: 0,
      minBlocks: 10,
      minPayments: 10,
      auto: true,
      stepPower: undefined,
      analysis: [],
      rollbackWindow: tick,
      deadline: 2 * tick,
      order: undefined,
    },
    allowSettlementPause: true,
    retainPolicy: "Delete",
    paused: false,
    hibernate: false,
    replaced: [],
    identityTimeout: 300_000,
    ...(change.members && { site: { chainName: "chain", owner: "owner" } }),
    ...change,
  };
}

export function createScenario(name: string, specs: readonly ModelSpec[], more: Partial<Scenario> = {}): Scenario {
  return { name, specs, nodes: 2, deletes: false, namespaced: false, ...more };
}

/** Members of other sites, `bank-1` and so on. */
export const banksOf = (count: number, power = 2) =>
  Array.from({ length: count }, (_, i) => `bank-${i + 1}`).map((id) => {
    return { id, power, region: id, zones: [], ...keysFor(`key ${id}`) };
  });

const equal = (regions: number, weight: number) => Array.from({ length: regions }, () => weight);

/** All scenarios for `seats` from 4 to 7, with equal and unequal powers. */
export function scenariosOf(seats: number): readonly Scenario[] {
  const base = specOf(equal(4, 2), seats);
  const single = specOf([2], 1, { members: banksOf(seats - 1) });
  const three = specOf(equal(3, 2), seats - 1, { members: banksOf(1) });
  // The first region has at least two seats, and settlement waits for one of them.
  // Settlement also waits for a residency zone, of the first three regions.
  const covered = {
    ...base,
    regions: base.regions.map((region, i) => ({ ...region, zones: i < 3 ? ["EU"] : [] })),
    requiredRegions: { r0: 1 },
    allowSettlementPause: false,
  };
  return [
    createScenario("repair", [base]),
    createScenario("replacement", [
      base,
      { ...base, replaced: ["s-r0-0-g1", "s-r1-0-g1"] },
      { ...base, replaced: ["s-r1-0-g1"] },
    ]),
    createScenario("rollout", [base, { ...base, podRevision: "b" }]),
    createScenario(
      "an image that does not exist",
      [base, { ...base, podRevision: "b" }, { ...base, podRevision: "c" }],
      { releases: { b: "never starts" } },
    ),
    createScenario("restart", [base, { ...base, restart: "once" }, { ...base, restart: "again" }]),
    createScenario("a lost wrapping key", [base, { ...base, podRevision: "b" }], { losesKey: true }),
    createScenario("scale", [base, { ...base, replicas: seats + 1 }]),
    createScenario(
      "parameters and sleep",
      [base, { ...base, parameters: { epochBlocks: 200 }, protocolVersion: 2 }, { ...base, hibernate: true }],
      { deletes: true },
    ),
    createScenario(
      "paused, and deleted with volumes kept",
      [
        { ...base, retainPolicy: "Retain" },
        { ...base, retainPolicy: "Retain", podRevision: "b", paused: true },
      ],
      { deletes: true },
    ),
    createScenario("one namespace", [base, { ...base, podRevision: "b" }], { namespaced: true }),
    createScenario("consortium", [
      three,
      { ...three, podRevision: "b" },
      { ...three, replicas: seats === 7 ? 5 : seats },
    ]),
    createScenario("a site with one seat", [single, { ...single, podRevision: "b" }, { ...single, replicas: 2 }]),
    createScenario("weights and regions", [
      specOf(equal(4, 4), seats),
      specOf([5, 4, 4, 4], seats, { requiredRegions: { r0: 4, r1: 1 } }),
      specOf(equal(5, 4), Math.max(5, seats), { requiredRegions: { r0: 1, r4: 1 } }),
    ]),
    createScenario("settlement kept", [
      { ...covered, replicas: seats + 1 },
      { ...covered, replicas: seats + 1, podRevision: "b" },
      // This power allows at most eight seats.
      { ...covered, replicas: seats < 7 ? seats + 2 : seats },
    ]),
    createScenario("crash model", [
      specOf([2, 2, 2], Math.max(3, seats - 1), { faultModel: "Crash" }),
      specOf([2, 2, 2], Math.max(3, seats - 1), { faultModel: "Crash", podRevision: "b" }),
    ]),
    ...releaseScenarios(base),
    ...refusalScenarios(base),
    ...storageScenarios(base),
    createScenario("unequal", [
      specOf([3, 2, 2, 2, 2], Math.max(5, seats)),
      specOf([3, 2, 2, 2, 2], Math.max(5, seats), { podRevision: "b" }),
    ]),
  ];
}

/** Seats move to another StorageClass, to one that gives no volumes, back again, and together with a new release. */
function storageScenarios(base: Desired): readonly Scenario[] {
  const on = (storageClass: string): Desired => ({ ...base, storage: { storageClass, size: 1 } });
  const rollout = { ...base.rollout, strategy: "BlueGreen" } as const;
  return [
    createScenario("another StorageClass", [
      on("slow"),
      on("fast"),
      on(missingClass),
      { ...on("fast"), podRevision: "b" },
    ]),
    createScenario("another StorageClass beside blue-green", [
      { ...on("slow"), rollout },
      { ...on("slow"), rollout, podRevision: "b" },
      { ...on("fast"), rollout, podRevision: "b" },
    ]),
  ];
}

/** Lasting refusals and deleted namespaces, beside each kind of work. */
function refusalScenarios(base: Desired): readonly Scenario[] {
  const more = { refuses: true, deletes: true };
  const revised = { ...base, podRevision: "b" };
  const governed = { ...revised, parameters: { epochBlocks: 200 } };
  const blueGreen = { ...base.rollout, strategy: "BlueGreen" } as const;
  const fleets = [base, revised].map((spec) => ({ ...spec, rollout: blueGreen }));
  return [
    createScenario("refusals", [base, revised, governed, { ...revised, replicas: base.replicas + 1 }], more),
    createScenario("refusals beside blue-green", fleets, { ...more, checkpoints: true }),
  ];
}

/** Canary trials and blue-green rollouts. */
function releaseScenarios(base: Desired): readonly Scenario[] {
  const analysis = [{ metric: "ViewTimeouts" as const, maxIncreasePercent: 10, minSamples: 300 }];
  const trial = (name: string, podRevision: string, duration = tick) => ({
    ...base,
    podRevision,
    canary: {
      trial: name,
      terms: "",
      seats: 1,
      revision: `${podRevision} watched`,
      promotedRevision: "b",
      duration,
      analysis,
    },
  });
  const blueGreen = (podRevision: string, change: Partial<Desired["rollout"]> = {}): Desired => ({
    ...base,
    podRevision,
    rollout: { ...base.rollout, strategy: "BlueGreen", ...change },
  });
  const upgrade = [blueGreen("a"), blueGreen("b")];
  const analysed = [blueGreen("a"), blueGreen("b", { analysis })];
  const withCanary = { ...trial("one", "a"), rollout: blueGreen("a").rollout };
  return [
    // The canary is promoted, written into the spec, and replaced by another trial.
    createScenario("canary", [base, trial("one", "a"), trial("one", "b"), trial("two", "c")], { measured: "as good" }),
    createScenario("canary that is worse", [base, trial("one", "a", 2 * tick), trial("two", "c", 2 * tick)], {
      measured: "worse",
    }),
    createScenario("canary without samples", [base, trial("one", "a"), trial("two", "a")]),
    // The rollout is taken back, or replaced by another before it has ended.
    createScenario("blue-green", [blueGreen("a"), blueGreen("b"), blueGreen("c")], { checkpoints: true }),
    createScenario("blue-green that computes another state", upgrade, { releases: { b: "differs" } }),
    createScenario("blue-green that crashes", upgrade, { releases: { b: "crashes" } }),
    createScenario("blue-green that stalls", upgrade, { releases: { b: "stalls" } }),
    createScenario("blue-green that dies of a seat", upgrade, { releases: { b: "dies" } }),
    createScenario("blue-green that dies at last", upgrade, { releases: { b: "dies late" } }),
    createScenario("blue-green that starves the blues", [blueGreen("a"), blueGreen("b", { deadline: tick })], {
      releases: { b: "starves" },
    }),
    createScenario("blue-green in steps that are analysed", analysed, { measured: "as good" }),
    createScenario("blue-green that is measured to be worse", analysed, { measured: "worse" }),
    createScenario("blue-green with manual commands", [
      blueGreen("a"),
      blueGreen("b", { auto: false }),
      blueGreen("b", { auto: false, order: { word: "promote", revision: "b", at: "" } }),
      blueGreen("b", { order: { word: "pause", revision: "b", at: "" } }),
      blueGreen("b", { order: { word: "rollback", revision: "b", at: "" } }),
    ]),
    // A setting is changed at any moment of a rollout, and the release is then rolled back.
    createScenario("blue-green and a setting", [
      ...upgrade,
      blueGreen("b.s"),
      blueGreen("b.s", { order: { word: "rollback", revision: "b", at: "" } }),
    ]),
    createScenario("blue-green beside a canary", [blueGreen("a"), withCanary, blueGreen("b")], { measured: "as good" }),
    createScenario("blue-green and scale", [...upgrade, { ...blueGreen("b"), replicas: base.replicas + 1 }]),
  ];
}

/** Throws when no scenario has this name. */
export function findScenario(name: string, seats = 4): Scenario {
  const found = scenariosOf(seats).find((each) => each.name === name);
  if (!found) throw new Error(`there is no scenario ${name}`);
  return found;
}

/** The world in which the scenario's first spec has started without faults. */
export function runningWorld(scenario: Scenario): World {
  let world = emptyWorld(scenario);
  for (let round = 0; round < 500; round += 1) {
    const plan = planFor(world, scenario);
    if (plan.actions.length > 0 || !sameMemory(world.memory, plan.status.memory)) {
      world = performPrefix(world, plan, plan.actions.length, scenario, true).next;
      continue;
    }
    const [step] = progressEvents(world, scenario);
    if (!step) return world;
    world = step.next;
  }
  throw new Error(`scenario ${scenario.name} does not start`);
}
