/** A seat among those of other institutions, whose validators send no reports here. */
import { describe, expect, test } from "vitest";
import { readChain } from "./chain-state.ts";
import type { Desired } from "./desired-state.ts";
import { planFor } from "./model-checker/operator.ts";
import { runningWorld, specOf } from "./model-checker/scenarios.ts";
import { type Flaw, keysFor, now, type World } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import { scenarioOf, traceOf } from "./testing/model.ts";

const banks = ["bank-1", "bank-2", "bank-3"];
const members = banks.map((id) => ({ id, power: 2, region: id, zones: [], ...keysFor(`key ${id}`) }));
const spec = specOf([2], 1, { members });
const scenario = scenarioOf(spec, { ...spec, podRevision: "b" });
const up = runningWorld(scenario);

test("a swarm is ready when the only validator here hears the others, and its status shows their seats", () => {
  const { conditions, power, seats } = planFor(up, scenario).status;
  expect(conditions.find(({ type }) => type === "Ready")).toMatchObject({ status: "True", reason: "AllSeatsVoting" });
  expect(power).toEqual({ total: 8, available: 8, fault: 2, budgetLeft: 2 });
  expect(seats.map(({ seat, voting }) => [seat, voting])).toEqual(["s-r0-0", ...banks].map((seat) => [seat, "yes"]));
});

describe("the only seat here", () => {
  /** The world at rest after the upgrade to a release, which may have a flaw. */
  function upgraded(strategy: Desired["rollout"]["strategy"], flaw?: Flaw): World | undefined {
    const former = { ...spec, rollout: { ...spec.rollout, strategy } };
    const upgrade = { ...scenarioOf(former, { ...former, podRevision: "b" }), ...(flaw && { releases: { b: flaw } }) };
    return traceOf(upgrade).at(-1);
  }
  const revisions = (world: World | undefined) => world?.regions.flatMap(({ pods }) => pods.map((pod) => pod.revision));

  test.each(["Rolling", "BlueGreen"] as const)("gets a new release: %s", (strategy) => {
    expect(revisions(upgraded(strategy))).toEqual(["b"]);
  });

  test("rolls back from a crashing green, using the blue's report that the others vote", () => {
    const world = upgraded("BlueGreen", "dies");
    expect(revisions(world)).toEqual(["a"]);
    expect(world?.memory?.failedRollout?.reason).toBe("GreenCrashed");
  });

  test.each([
    ["QuorumAtRisk", 1],
    ["TooFewReports", 2],
  ])("is not restarted, %s, while other seats are silent: %i", (reason, count) => {
    const silent = banks.slice(0, count);
    const { actions, decisions, status } = planFor({ ...up, spec: 1, silent }, scenario);
    expect(actions.map(({ kind }) => kind)).not.toContain("acquire-lock");
    expect(decisions).toContainEqual(expect.objectContaining({ kind: "wait", reason }));
    expect(status.seats.find(({ seat }) => seat === "bank-1")?.voting).not.toBe("yes");
  });
});

test("an external member counts as voting only if every local validator hears it", () => {
  const two = specOf([2], 2, { members });
  const snapshot = observe(runningWorld(scenarioOf(two)), scenarioOf(two));
  const votingWith = (deaf: number) => {
    const reports = snapshot.reports.map((report, i) =>
      i < deaf ? { ...report, liveMembers: report.liveMembers.filter((id) => id !== "bank-1") } : report,
    );
    return readChain(two, { ...snapshot, reports }, now)?.voting.get("bank-1");
  };
  expect([0, 1, 2].map(votingWith)).toEqual(["yes", "unknown", "no"]);
});
