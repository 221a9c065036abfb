/** Canary trials from beginning to end: which seats are chosen, what the trial waits for, how it ends. */
import { describe, expect, test } from "vitest";
import type { SeatWindow } from "../../analysis/measurement-window-types.ts";
import { memoryOf, storedMemory } from "../api-conversion.ts";
import { deriveFacts } from "../derived-facts.ts";
import type { Desired, DesiredCanary } from "../desired-state.ts";
import { planFor } from "../model-checker/operator.ts";
import { banksOf, specOf } from "../model-checker/scenarios.ts";
import { copyWorld, editRegion, now, type World } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { CanaryTrial, Snapshot } from "../observed-state-types.ts";
import { type Plan, plan } from "../plan.ts";
import { afterSpecChange, conditionIn, runRounds, scenarioOf } from "../testing/model.ts";
import { nextTrial } from "./canary.ts";

const minute = 60_000;
const canary: DesiredCanary = {
  trial: "one",
  terms: "ten minutes",
  seats: 1,
  revision: "watched",
  promotedRevision: "promoted",
  duration: 10 * minute,
  analysis: [{ metric: "ViewTimeouts", maxIncreasePercent: 10, minSamples: 300 }],
};
const four = specOf([2, 2, 2, 2], 4);
const scenario = scenarioOf(four, { ...four, canary });

/** The world with a canary in its spec, after this many rounds of operator and model. */
const after = (rounds: number) => runRounds(rounds, afterSpecChange(scenario), scenario);
/** The canary's seat votes with the overrides, and no samples have arrived yet. */
const watching = after(12);

const trialIn = ({ status }: Plan): CanaryTrial | undefined => status.memory.canary;
const waits = ({ decisions }: Plan) =>
  decisions.flatMap((each) => (each.kind === "wait" && each.topic === "Canary" ? [each] : []));

/** The plan after `minutes` of watching, with windows of half a minute up to now. */
function planAfter(minutes: number, events: (seat: string) => number | undefined, of = scenario): Plan {
  const startedAt = now - minutes * minute;
  const seats = [0, 1, 2, 3].flatMap((r): readonly SeatWindow[] => {
    const count = events(`s-r${r}-0`);
    return count === undefined ? [] : [{ seat: `s-r${r}-0`, timeouts: { trials: 500, events: count } }];
  });
  const windows = Array.from({ length: 2 * minutes }, (_, i) => ({
    from: startedAt + i * 30_000,
    to: startedAt + (i + 1) * 30_000,
    seats,
  }));
  const snapshot = observe(watching, of);
  const { memory } = snapshot;
  if (!memory?.canary) throw new Error("it has not begun");
  const aged: Snapshot = {
    ...snapshot,
    memory: { ...memory, canary: { ...memory.canary, chosenAt: startedAt, since: startedAt } },
    analysis: { windows, problem: "" },
  };
  const spec = of.specs[1];
  if (!spec) throw new Error("there are two specs");
  return plan(spec, aged, now);
}

describe("seat selection", () => {
  const chosen = (desired: Desired, first = four) => {
    const of = scenarioOf(first, desired);
    return planFor(afterSpecChange(of), of);
  };

  test("is recorded in the status before any restart", () => {
    const planned = chosen({ ...four, canary });
    expect(trialIn(planned)).toMatchObject({ trial: "one", seats: ["s-r0-0"], since: undefined });
    expect(planned.actions).toEqual([]);
    const [next] = planFor(after(1), scenario).actions;
    expect(next).toMatchObject({
      kind: "acquire-lock",
      reason: "CanaryStarting",
      claim: { seats: ["s-r0-0"], power: 2 },
    });
  });

  test("different regions first, the lightest seats first", () => {
    const first = specOf([4, 4, 4, 2, 6], 7, { surviveRegionLoss: false });
    const seats = trialIn(chosen({ ...first, canary: { ...canary, seats: 3 } }, first))?.seats;
    expect(seats).toEqual(["s-r0-0", "s-r1-0", "s-r3-0"]);
  });

  test("never exceeds F power: the wait is reported, and no seat gets the overrides", () => {
    const planned = chosen({ ...four, canary: { ...canary, seats: 2 } });
    expect(trialIn(planned)).toBeUndefined();
    expect(waits(planned)).toMatchObject([{ reason: "CanaryInsufficientSeats" }]);
    expect(waits(planned)[0]?.message).toContain(
      "1 of 2 canary seats can be chosen. Their voting power may not exceed the 2 that the swarm can lose",
    );
  });

  test("never all seats of a site, which would leave none to compare with", () => {
    const site = specOf([2], 1, { members: banksOf(3) });
    const planned = chosen({ ...site, canary }, site);
    expect(trialIn(planned)).toBeUndefined();
    expect(waits(planned)[0]?.message).toContain("Raise replicas");
  });

  test("never a required region's only seat, unless settlement may pause", () => {
    const strict = { ...four, requiredRegions: { r0: 1, r1: 1 }, allowSettlementPause: false };
    expect(trialIn(chosen({ ...strict, canary }, strict))?.seats).toEqual(["s-r2-0"]);
    expect(trialIn(chosen({ ...strict, canary, allowSettlementPause: true }, strict))?.seats).toEqual(["s-r0-0"]);
  });

  test("waits while another change is in progress", () => {
    const world = afterSpecChange(scenario);
    for (const pod of editRegion(world, 3).pods) pod.healthy = false;
    const planned = planFor(world, scenario);
    expect(trialIn(planned)).toBeUndefined();
    expect(waits(planned)[0]?.message).toBe(
      "The canary begins when every seat votes with the spec's revision: s-r3-0 does not yet.",
    );
  });

  test("selects no seat when the overrides equal the spec", () => {
    const planned = chosen({ ...four, canary: { ...canary, promotedRevision: four.podRevision } });
    expect([trialIn(planned), waits(planned), planned.actions]).toEqual([undefined, [], []]);
    expect(planned.status.canary?.message).toBe("The spec says the same as the overrides.");
  });
});

describe("analysis", () => {
  test("begins when the seat votes with the overrides, and asks for samples from then on", () => {
    expect(watching.memory?.canary?.since).toBe(now);
    expect(watching.regions[0]?.pods.map(({ revision }) => revision)).toEqual(["watched"]);
    const planned = planFor(watching, scenario);
    expect(planned.watch).toEqual({ every: 20_000 });
    expect(planned.actions).toEqual([]);
    expect(conditionIn(planned, "RolloutHealthy")).toMatchObject({ status: "True", reason: "CanaryAnalyzing" });
  });

  test("the first minute is not compared, and no window twice", () => {
    const planned = planAfter(5, () => 0);
    expect(trialIn(planned)?.tallies[0]?.moments.count).toBe(8);
    const snapshot = { ...observe(watching, scenario), memory: planned.status.memory };
    const facts = deriveFacts({ ...four, canary }, snapshot, now);
    expect(nextTrial(facts)).toEqual(trialIn(planned));
  });

  test("good metrics give no verdict before the duration ends", () => {
    expect(trialIn(planAfter(5, () => 0))?.outcome).toBeUndefined();
    expect(trialIn(planAfter(10, () => 0))?.outcome?.kind).toBe("Promote");
  });

  test("bad metrics abort at once, with the numbers", () => {
    const planned = planAfter(6, (seat) => (seat === "s-r0-0" ? 200 : 5));
    expect(trialIn(planned)?.outcome).toMatchObject({ kind: "Abort", at: now });
    expect(trialIn(planned)?.outcome?.message).toMatch(
      /^ViewTimeouts: 40\.00 % against 1\.00 % \(n = 5000 and 15000 in 10 windows\), worse than \+10 % and 1 point: t = /,
    );
  });

  test.each<[string, (seat: string) => number | undefined]>([
    ["no samples", () => undefined],
    ["no samples of the canary", (seat) => (seat === "s-r0-0" ? undefined : 0)],
    ["no samples of the others", (seat) => (seat === "s-r0-0" ? 0 : undefined)],
  ])("%s: inconclusive in the end, never a success", (_, events) => {
    expect(trialIn(planAfter(10, events))?.outcome?.kind).toBe("Inconclusive");
  });
});

describe("an interrupted trial", () => {
  const silent = copyWorld(watching);
  for (const pod of editRegion(silent, 0).pods) pod.healthy = false;
  const stopped = { kind: "Inconclusive", message: "s-r0-0 stopped voting while it ran with the overrides." };

  test("a seat that stops voting ends it", () => {
    expect(trialIn(planFor(silent, scenario))?.outcome).toMatchObject(stopped);
  });

  test("a drained node does not end it: it goes on when the seat votes again, which may take five minutes", () => {
    const drained = copyWorld(watching);
    Object.assign(editRegion(drained, 0), { pods: [], processes: [] });
    let memory = watching.memory;
    const trialAt = (minutes: number, world: World) => {
      const time = now + minutes * minute;
      const seen = observe(world, scenario);
      const reports = seen.reports.map((each) => ({ ...each, observedAt: time }));
      const planned = plan({ ...four, canary }, { ...seen, reports, memory }, time);
      memory = planned.status.memory;
      return trialIn(planned);
    };
    expect(trialAt(1, drained)).toMatchObject({ since: now, idleSince: now + minute, outcome: undefined });
    expect(trialAt(30, silent)).toMatchObject({ since: now, outcome: undefined });
    const before = memory;
    expect(trialAt(34, watching)).toMatchObject({ since: now + 33 * minute, idleSince: undefined, outcome: undefined });
    memory = before;
    expect(trialAt(35, silent)?.outcome).toMatchObject(stopped);
  });

  test("it begins anew when its seat is scaled away", () => {
    const known = watching.memory;
    const memory = known?.canary && { ...known, canary: { ...known.canary, seats: ["s-r0-1"] } };
    const planned = plan({ ...four, canary }, { ...observe(watching, scenario), memory }, now);
    expect([trialIn(planned), planned.status.canary?.stage]).toEqual([undefined, "Waiting"]);
  });

  test("a pause, and a swarm whose reports are missing, leave it as it is", () => {
    const paused = scenarioOf(four, { ...four, canary, paused: true });
    expect(trialIn(planAfter(10, () => 0, paused))?.outcome).toBeUndefined();
    const blind = { ...observe(watching, scenario), reports: [] };
    expect(trialIn(plan({ ...four, canary }, blind, now + 60 * minute))).toEqual(watching.memory?.canary);
  });

  test("the time of a pause does not count, which the status remembers", () => {
    const seen = observe(watching, scenario);
    const at = (paused: boolean, time: number, { memory }: Pick<Snapshot, "memory">) => {
      const reports = seen.reports.map((each) => ({ ...each, observedAt: time }));
      const snapshot = { ...seen, reports, memory };
      const { status } = plan({ ...four, canary, paused }, snapshot, time);
      return { memory: memoryOf(storedMemory(status.memory)) };
    };
    const paused = at(true, now + minute, seen);
    expect(paused.memory?.canary).toMatchObject({ since: now, idleSince: now + minute });
    const later = now + 60 * minute;
    const { canary: trial } = at(false, later, at(true, later, paused)).memory ?? {};
    expect(trial).toMatchObject({ since: later - minute });
    expect(trial?.outcome).toBeUndefined();
  });
});

describe("how it ends", () => {
  /** The plan once a trial has ended this way. */
  const ended = (kind: "Promote" | "Abort" | "Inconclusive", spec: Desired = { ...four, canary }) => {
    const world = copyWorld(watching);
    const trial = world.memory?.canary;
    if (!world.memory || !trial) throw new Error("it has not begun");
    world.memory = { ...world.memory, canary: { ...trial, outcome: { kind, message: "Because.", at: now } } };
    return planFor(world, scenarioOf(four, spec));
  };
  const claimed = ({ actions }: Plan) =>
    actions.map((action) => (action.kind === "acquire-lock" ? [action.reason, action.claim.seats] : action.kind));

  test("promoted: all seats, canaries included, get the overrides within the budget, without verbose logs", () => {
    const planned = ended("Promote");
    expect(claimed(planned)).toEqual([["CanaryPromoted", ["s-r0-0"]]]);
    expect(planned.decisions.filter(({ kind }) => kind === "claim")).toHaveLength(4);
    expect(planned.status.canary).toMatchObject({ stage: "Promoted", message: "Because." });
  });

  test.each(["Abort", "Inconclusive"] as const)(
    "%s: only the canary seat is reverted, and the trial is not repeated",
    (kind) => {
      const planned = ended(kind);
      expect(claimed(planned)).toEqual([[kind === "Abort" ? "CanaryAborted" : "CanaryInconclusive", ["s-r0-0"]]]);
      expect(conditionIn(planned, "RolloutHealthy")).toMatchObject({
        status: "False",
        message: "Because. It is not tried again until the spec changes.",
      });
      expect(planned.watch).toBeUndefined();
    },
  );

  test("a failed trial is retried under new criteria; a promoted one stays", () => {
    const other = { ...four, canary: { ...canary, terms: "an hour" } };
    for (const kind of ["Abort", "Inconclusive"] as const) {
      const planned = ended(kind, other);
      expect([trialIn(planned), claimed(planned)]).toEqual([undefined, [["RevisionOutdated", ["s-r0-0"]]]]);
    }
    expect(trialIn(ended("Promote", other))?.outcome?.kind).toBe("Promote");
  });

  test("a hibernation ends a trial under way without a result, and forgets no verdict", () => {
    const asleep = { ...four, canary, hibernate: true };
    expect(trialIn(planFor(watching, scenarioOf(four, asleep)))).toBeUndefined();
    expect(trialIn(ended("Abort", asleep))?.outcome?.kind).toBe("Abort");
  });

  test("new criteria apply at once to a running trial and discard its measurements", () => {
    const spec = { ...four, canary: { ...canary, terms: "an hour", duration: 60 * minute } };
    const planned = planAfter(10, () => 0, scenarioOf(four, spec));
    expect(trialIn(planned)).toMatchObject({ terms: "an hour", outcome: undefined, seats: ["s-r0-0"] });
    expect(trialIn(planAfter(10, () => 0))?.outcome?.kind).toBe("Promote");
  });

  test("another spec supersedes it: what is left of it goes, then the next one begins", () => {
    const other = { ...canary, trial: "two", revision: "watched too" };
    const planned = ended("Promote", { ...four, podRevision: "c", canary: other });
    expect(trialIn(planned)).toBeUndefined();
    expect(planned.decisions.filter(({ kind }) => kind === "claim")).toHaveLength(4);
    expect(waits(planned)[0]?.reason).toBe("CanaryPending");
  });

  test("copying promoted overrides into the spec restarts no seat", () => {
    const world = copyWorld(watching);
    for (const r of [0, 1, 2, 3]) for (const pod of editRegion(world, r).pods) pod.revision = "promoted";
    const planned = planFor(world, scenarioOf(four, { ...four, podRevision: "promoted" }));
    expect([planned.actions, trialIn(planned), planned.status.canary]).toEqual([[], undefined, undefined]);
  });
});

test("a seat whose restart was held back for too long says nothing about the overrides", () => {
  const snapshot = observe(after(1), scenario);
  const { memory } = snapshot;
  if (!memory?.canary) throw new Error("it has not begun");
  const late = { ...memory, canary: { ...memory.canary, chosenAt: now - 6 * minute } };
  const outcome = (pods: Snapshot["pods"]) =>
    trialIn(plan({ ...four, canary }, { ...snapshot, memory: late, pods }, now))?.outcome;
  const message = "s-r0-0 could not be restarted with the overrides in time.";
  expect(outcome(snapshot.pods)).toMatchObject({ kind: "Inconclusive", message });
  const tried = { revision: "watched", ready: false };
  const pods = snapshot.pods.map((pod) => (pod.seat === "s-r0-0" ? { ...pod, ...tried } : pod));
  expect(outcome(pods)).toMatchObject({ kind: "Abort" });
});
