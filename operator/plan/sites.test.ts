/** The life of one site among several: joining, following governance, returning from a loss, and leaving. */
import { describe, expect, test } from "vitest";
import type { Site } from "../../protocol/ledger/state/membership/site.ts";
import { movedPower } from "./membership/steps.ts";
import { planFor } from "./model-checker/operator.ts";
import { banksOf, runningWorld, specOf } from "./model-checker/scenarios.ts";
import { copyWorld, editRegion, now, type World } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import type { Snapshot, ValidatorSet } from "./observed-state-types.ts";
import { faultPower } from "./placement.ts";
import { type Plan, plan } from "./plan.ts";
import { conditionIn, runRounds, scenarioOf, traceFrom } from "./testing/model.ts";

const members = banksOf(3, 12);
const spec = specOf([12], 1, { members });
const scenario = scenarioOf(spec);
const up = runningWorld(scenario);

/** The world after an epoch in which governance has changed the set. */
function governed(before: World, change: (set: ValidatorSet) => Partial<ValidatorSet>): World {
  const world = copyWorld(before);
  const { current } = world.chain!;
  world.chain!.current = { ...current, ...change(current), epoch: current.epoch + 1 };
  return world;
}
const withOwnSite = (world: World, fields: Partial<Site>) =>
  governed(world, ({ sites = [] }) => ({ sites: sites.with(0, { ...sites[0]!, ...fields }) }));
const granting = (world: World, weight: number) => withOwnSite(world, { regions: [{ name: "r0", weight, zones: [] }] });
const withoutOwnSite = (set: ValidatorSet) => ({
  sites: set.sites?.slice(1),
  members: set.members.filter(({ managed }) => !managed),
});

const ownSeats = (world: World | undefined) =>
  world?.chain?.current.members.flatMap(({ managed, blsKey, power }) => (managed ? `${blsKey.slice(4)} ${power}` : []));
const requestsOf = ({ decisions }: Plan) =>
  decisions.flatMap((each) => (each.kind === "claim" && each.claim.transaction?.body) || []);

test("a later site waits for its admission, learns, and then takes its weight at most F at a time", () => {
  const later = scenarioOf(specOf([24], 2, { members }));
  const world = copyWorld(runningWorld(later));
  const first = world.chain!.current;
  world.chain!.genesis = world.chain!.current = { ...first, ...withoutOwnSite(first) };
  world.memory = undefined;
  for (const volume of editRegion(world, 0).volumes) volume.synced = false;
  const waiting = runRounds(5, world, later);
  const planned = planFor(waiting, later);
  expect([requestsOf(planned), conditionIn(planned, "Ready")?.reason]).toEqual([[], "AwaitingAdmission"]);

  const learners = first.members.flatMap(({ id, peerKey, managed }) => (managed ? { id, peerKey } : []));
  const trace = traceFrom(
    governed(waiting, () => ({ sites: first.sites, learners })),
    later,
  );
  expect(ownSeats(trace.at(-1))).toEqual(["s-r0-0-g1 12", "s-r0-1-g1 12"]);
  expect(new Set(trace.flatMap(({ lock }) => lock?.transaction?.body.kind ?? []))).toEqual(new Set(["set-members"]));
  const sets = trace.map(({ chain }) => chain!.current.members);
  for (const [i, next] of sets.slice(1).entries())
    expect(movedPower(sets[i]!, next)).toBeLessThanOrEqual(faultPower(sets[i]!, "Byzantine"));
});

describe("a site", () => {
  test("splits its own weight, and changes no other seat or required region", () => {
    const split = scenarioOf(spec, { ...spec, replicas: 3 });
    const end = traceFrom(
      governed(up, () => ({ requiredRegions: { "bank-1": 1 } })),
      split,
      1,
    ).at(-1);
    expect(end?.chain?.current.members.map(({ power }) => power).sort()).toEqual([12, 12, 12, 4, 4, 4]);
    expect(end?.chain?.current.requiredRegions).toEqual({ "bank-1": 1 });
  });

  test("asks for no weight or parameter that its spec alone names, and says what is granted", () => {
    const greedy = specOf([74], 1, { members, parameters: { epochBlocks: 7 }, faultModel: "Crash" });
    const planned = plan(
      greedy,
      observe(
        governed(up, () => ({ faultModel: "Byzantine" })),
        scenario,
      ),
      now,
    );
    expect([requestsOf(planned), planned.status.power.fault]).toEqual([[], 15]);
    expect(conditionIn(planned, "Reconciling")).toMatchObject({
      reason: "GovernanceRequired",
      message: expect.stringContaining(
        "spec.regions (granted: r0 12); spec.consensus.advanced.epochBlocks (granted: 100)",
      ),
    });
  });

  test.each([15, 6])("moves to a granted weight of %i without a change of its spec", (weight) => {
    expect(ownSeats(runRounds(20, granting(up, weight), scenario))).toEqual([`s-r0-0-g1 ${weight}`]);
  });

  test("gets slashed power back only when governance grants it", () => {
    const two = specOf([12], 2, { members });
    const replacing = scenarioOf(two, { ...two, replaced: ["s-r0-0-g1"] });
    const slashed = governed(runningWorld(replacing), (set) => ({
      members: set.members.with(0, { ...set.members[0]!, power: 0 }),
    }));
    const waiting = runRounds(30, { ...granting(slashed, 6), spec: 1 }, replacing);
    expect(ownSeats(waiting)).toEqual(["s-r0-0-g1 0", "s-r0-1-g1 6"]);
    expect(ownSeats(traceFrom(granting(waiting, 12), replacing).at(-1))).toEqual(["s-r0-0-g2 6", "s-r0-1-g1 6"]);
  });

  test("names an absent site in its status", () => {
    const planned = planFor({ ...up, silent: ["bank-2"] }, scenario);
    expect(planned.status.sites.map(({ voting }) => voting)).toEqual(["yes", "yes", "no", "yes"]);
    expect(conditionIn(planned, "QuorumAvailable")?.message).toContain("Sites with absent seats: bank-2.");
  });
});

describe("a site whose only seat has lost its volume", () => {
  const lost = copyWorld(up);
  Object.assign(editRegion(lost, 0), { volumes: [], pods: [], processes: [] });

  test("returns unaided", () => {
    expect(ownSeats(traceFrom(lost, scenario).at(-1))).toEqual(["s-r0-0-g2 12"]);
  });

  test("does not trust an old block, and does not advise a restore of a chain that may go on", () => {
    const seen = observe(lost, scenario);
    const remote = {
      ...seen.remote!,
      block: { ...seen.remote!.block!, time: now - 100_000 },
      problem: "bank-1: refused.",
    };
    const quorum = conditionIn(plan(spec, { ...seen, remote }, now), "QuorumAvailable");
    expect(quorum).toMatchObject({ status: "Unknown", reason: "ChainNotSeen" });
    expect(quorum?.message).toContain("bank-1: refused.");
  });
});

test("other sites' reports never justify restarting a ready seat", () => {
  const mute = copyWorld(up);
  editRegion(mute, 0).mute = ["s-r0-0-g1"];
  const seen = observe(mute, scenario);
  expect(seen.remote?.block?.signers).toHaveLength(3);
  expect(plan({ ...spec, podRevision: "b" }, seen, now).actions.map(({ kind }) => kind)).not.toContain("acquire-lock");
});

describe("the profile", () => {
  test("follows a new address and a second authority", () => {
    const endpoints = [{ seat: "s-r0-0", p2p: ["/dns/new.example/tcp/7100"], rpc: "https://new.example:7101" }];
    const connectivity = { endpoints, authorities: ["b2xk", "bmV3"], subjects: [] };
    const profile = { ...connectivity, protocolVersion: 2 };
    const requests = (world: World) => requestsOf(plan(spec, { ...observe(world, scenario), connectivity }, now));
    expect(requests(up)).toEqual([{ kind: "set-site-profile", profile }]);
    expect(requests(withOwnSite(up, { profile }))).toEqual([]);
  });

  test("that is too large for the chain is reported instead of requested", () => {
    const rpc = `https://${"a".repeat(128)}:7101`;
    const endpoints = Array.from({ length: 256 }, (_, n) => ({ seat: `s-r0-${n}`, p2p: [], rpc }));
    const connectivity = { endpoints, authorities: [], subjects: [] };
    const planned = plan(spec, { ...observe(up, scenario), connectivity }, now);
    expect(requestsOf(planned)).toEqual([]);
    expect(JSON.stringify(planned.decisions)).toContain("The addresses of 256 seats do not fit");
  });

  test("names a protocol version only after the rollback window, and withdraws one that a seat does not know", () => {
    const blue = { ...spec, rollout: { ...spec.rollout, strategy: "BlueGreen" as const } };
    const profile = { endpoints: [], authorities: [], subjects: [], protocolVersion: 1 };
    const trace = traceFrom(withOwnSite(up, { profile }), scenarioOf(blue, { ...blue, podRevision: "b" }), 1);
    const published = (world: World) => world.chain?.current.sites?.[0]?.profile.protocolVersion;
    expect(new Set(trace.filter(({ memory }) => memory?.rollout?.stage === "Promoted").map(published))).toEqual(
      new Set([1]),
    );
    expect(published(trace.at(-1)!)).toBe(2);
    const seen = observe(up, scenario);
    const reports = seen.reports.map((report) => ({ ...report, protocolVersions: [1] }));
    expect(requestsOf(plan(spec, { ...seen, reports }, now))).toEqual([{ kind: "set-site-profile", profile }]);
  });
});

const running = observe(up, scenario);
test.each<[string, Snapshot]>([
  ["it is proven", observe(governed(up, withoutOwnSite), scenario)],
  [
    "only its validators know",
    { ...running, reports: running.reports.map((report) => ({ ...report, role: "learner", voting: false, epoch: 1 })) },
  ],
])("an expelled site says so, requests nothing and keeps its volumes when %s", (_, seen) => {
  const planned = plan({ ...spec, replicas: 2 }, seen, now);
  expect(planned.actions).toMatchObject([{ kind: "delete-budget" }]);
  expect(conditionIn(planned, "Ready")).toMatchObject({ status: "False", reason: "Expelled" });
});

test("a site that was expelled long ago is not asked to confirm the date", () => {
  const seen = observe(governed(up, withoutOwnSite), scenario);
  const reports = seen.reports.map((report) => ({ ...report, role: "validator", dateProblem: "unconfirmed" }) as const);
  expect(conditionIn(plan(spec, { ...seen, reports }, now), "Ready")?.reason).toBe("Expelled");
});
