/** The planner's next steps for one swarm, with their reasons and waits. */
import { describe, expect, test } from "vitest";
import { explainPlan } from "./explain.ts";
import { performPrefix, planFor } from "./model-checker/operator.ts";
import { runningWorld, specOf } from "./model-checker/scenarios.ts";
import { copyWorld, editRegion, emptyWorld, now, tick, type World } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import type { Snapshot } from "./observed-state-types.ts";
import { type Plan, plan } from "./plan.ts";
import { afterSpecChange, conditionIn, scenarioOf, traceFrom } from "./testing/model.ts";
import { formatTime } from "./time.ts";

const four = specOf([2, 2, 2, 2], 4);
const base = scenarioOf(four, { ...four, podRevision: "b" });
const up = runningWorld(base);

function changed(world: World, change: (world: World) => void): World {
  const next = copyWorld(world);
  change(next);
  return next;
}
const kinds = ({ actions }: Plan) =>
  actions.map((action) => ("identity" in action ? `${action.kind} ${action.identity}` : action.kind));
const waits = ({ decisions }: Plan) => decisions.flatMap((each) => (each.kind === "wait" ? [each.reason] : []));
const successorOf = (seat: string) => ({ seat, generation: 2, volumeSeen: false, seatedGeneration: 1 });
const revised = { ...up, spec: 1 };

describe("bootstrap", () => {
  test("nothing is created before its generation is in the status", () => {
    const first = planFor(emptyWorld(base), base);
    expect(kinds(first)).toEqual(["add-finalizer", "create-service", "create-service"]);
    expect(
      first.status.memory.seats.map(({ seat, generation, volumeSeen }) => [seat, generation, volumeSeen]),
    ).toContainEqual(["s-r0-0", 1, false]);
  });

  test("every condition that applies is set in the first reconcile, with a message", () => {
    const { conditions } = planFor(emptyWorld(base), base).status;
    expect(conditions.map(({ type }) => type)).toEqual([
      "Reconciling",
      "Ready",
      "ValidatorsRunning",
      "PlacementSatisfied",
      "QuorumAvailable",
      "RolloutHealthy",
      "EvictionAllowed",
    ]);
    for (const { message, reason, lastTransitionTime } of conditions) {
      expect(message).toMatch(/^[A-Z0-9].*\.$/);
      expect(reason).toMatch(/^[A-Z][A-Za-z]+$/);
      expect(lastTransitionTime).toBe("2027-01-15T08:00:00Z");
    }
  });

  test("a refused layout makes nothing, and says why", () => {
    const three = scenarioOf(specOf([3, 3, 3], 3));
    const refused = planFor(emptyWorld(three), three);
    expect(kinds(refused).filter((kind) => kind.startsWith("create-volume"))).toEqual([]);
    expect(conditionIn(refused, "PlacementSatisfied")).toMatchObject({ status: "False", reason: "RegionTooHeavy" });
    expect(conditionIn(refused, "Ready")?.message).toContain("Use four regions");
  });

  test("a running swarm is left alone", () => {
    const quiet = planFor(up, base);
    expect([kinds(quiet), waits(quiet), quiet.requeueAfterMs]).toEqual([[], [], 60_000]);
    expect(conditionIn(quiet, "Ready")).toMatchObject({ status: "True", reason: "AllSeatsVoting" });
  });

  test("a swarm whose gateways take no payments is not ready, and says why", () => {
    const message = "s-gateway-x: ImagePullBackOff no such image";
    const gateways = { wanted: 2, ready: 0, revision: "a", replaced: true, message };
    const result = plan(four, { ...observe(up, base), gateways }, now);
    const why = { status: "False", reason: "NoGatewayAvailable", message: expect.stringContaining("no such image") };
    expect([conditionIn(result, "Ready"), conditionIn(result, "GatewaysAvailable")]).toMatchObject([why, why]);
    const served = plan(four, { ...observe(up, base), gateways: { ...gateways, ready: 1 } }, now);
    for (const type of ["Ready", "GatewaysAvailable"] as const) expect(conditionIn(served, type)?.status).toBe("True");
  });
});

describe("the disruption lock", () => {
  test("is not released unused by an operator that has no reports yet", () => {
    const governed = scenarioOf(four, { ...four, parameters: { epochBlocks: 200 } });
    const wanted = afterSpecChange(governed);
    const planned = planFor(wanted, governed);
    expect(kinds(planned)).toEqual(["acquire-lock"]);
    const locked = performPrefix(wanted, planned, 1, governed, false).next;
    const unreported = changed(locked, (world) => {
      for (const i of world.regions.keys()) {
        const region = editRegion(world, i);
        region.mute = region.pods.map(({ name }) => name);
      }
    });
    expect(kinds(planFor(unreported, governed))).toEqual([]);
    expect(kinds(planFor(locked, governed))).toEqual(["submit-governance"]);
    const later = changed(unreported, (world) => {
      if (world.lock) world.lock = { ...world.lock, acquiredAt: now - tick };
    });
    expect(kinds(planFor(later, governed))).toEqual(["release-lock"]);
  });

  test("is acquired before the action, and names the pod", () => {
    const [acquire] = planFor(revised, base).actions;
    expect(acquire).toMatchObject({ kind: "acquire-lock", claim: { purpose: "restart", seats: ["s-r0-0"], power: 2 } });
  });

  test("a node failure counts against the fault budget first", () => {
    const down = changed(revised, (world) => {
      const region = editRegion(world, 3);
      region.processes = [];
      for (const node of region.nodes) Object.assign(node, { state: "dead", since: now });
    });
    const blocked = planFor(down, base);
    expect(kinds(blocked)).toEqual([]);
    expect(waits(blocked)).toContain("QuorumAtRisk");
  });

  test("without a quorum of fresh reports nothing voluntary happens", () => {
    const silent = changed(revised, (world) => {
      for (const r of [0, 1]) editRegion(world, r).mute = [`s-r${r}-0-g1`];
    });
    expect(kinds(planFor(silent, base))).toEqual([]);
    expect(waits(planFor(silent, base))).toContain("TooFewReports");
    expect(conditionIn(planFor(silent, base), "QuorumAvailable")?.status).toBe("Unknown");
  });
});

describe("restarts of unhealthy pods", () => {
  test("a broken pod never blocks its own fix: it is first, and only as it was seen", () => {
    const broken = changed(revised, (world) => {
      for (const pod of editRegion(world, 2).pods) pod.healthy = false;
    });
    const [acquire] = planFor(broken, base).actions;
    expect(acquire).toMatchObject({ kind: "acquire-lock", claim: { seats: ["s-r2-0"], power: 0 } });
    const locked = performPrefix(broken, planFor(broken, base), 1, base, false).next;
    expect(planFor(locked, base).actions).toMatchObject([
      { kind: "delete-pod", identity: "s-r2-0-g1", version: expect.stringContaining("false") },
    ]);
  });

  test("a pod that never started is recreated from a corrected spec, regardless of the lock", () => {
    const fixed = scenarioOf(four, { ...four, podRevision: "b" }, { ...four, podRevision: "c" });
    const missing = changed(up, (world) => {
      world.spec = 2;
      for (const pod of editRegion(world, 2).pods)
        Object.assign(pod, { revision: "b", started: false, healthy: false });
      editRegion(world, 2).processes = [];
      const held = { id: "restart s-r2-0-g1 before", purpose: "restart" as const, seats: ["s-r2-0"], power: 2 };
      const when = { podUid: "before", transaction: undefined, acquiredAt: now, submittedAt: undefined };
      world.lock = { ...held, ...when, identities: ["s-r2-0-g1"] };
    });
    expect(kinds(planFor(missing, fixed))).toContain("delete-pod s-r2-0-g1");
    const crashing = changed(missing, (world) => {
      for (const pod of editRegion(world, 2).pods) pod.started = true;
    });
    expect(kinds(planFor(crashing, fixed))).toContain("release-lock");
    const cleared = performPrefix(crashing, planFor(crashing, fixed), 9, fixed, false).next;
    const claim = expect.objectContaining({ seats: ["s-r2-0"] });
    expect(planFor(cleared, fixed).actions).toContainEqual(expect.objectContaining({ kind: "acquire-lock", claim }));
  });

  test("an unready pod that its peers hear votes still: its restart costs its power", () => {
    const wedged = changed(revised, (world) => {
      for (const pod of editRegion(world, 2).pods) pod.wedged = true;
    });
    expect(planFor(wedged, base).actions).toMatchObject([
      { kind: "acquire-lock", claim: { seats: ["s-r2-0"], power: 2 } },
    ]);
  });

  test("an identity that an unobserved set may name is not restarted as a learner", () => {
    const rotated = changed(revised, (world) => {
      const set = world.chain?.current;
      if (!world.chain || !set) throw new Error("the swarm runs");
      // The key in genesis differs from the one in the current set, which no report shows.
      const members = set.members.map((each) => (each.id === "s-r2-0" ? { ...each, blsKey: "key s-r2-0-g0" } : each));
      world.chain.genesis = { ...set, members };
      world.chain.current = { ...set, epoch: 1 };
      if (world.memory) world.memory = { ...world.memory, epoch: 1 };
      for (const r of [0, 1, 2, 3]) editRegion(world, r).mute = [`s-r${r}-0-g1`];
    });
    expect(kinds(planFor(rotated, base))).toEqual([]);
    expect(waits(planFor(rotated, base))).toContain("MembershipUnknown");
  });
});

describe("settlement coverage", () => {
  test("coverage of a required region is kept, unless a pause is allowed", () => {
    const spec = { ...four, requiredRegions: { r0: 1, r1: 1, r2: 1, r3: 1 }, allowSettlementPause: false };
    const covered = scenarioOf(spec, { ...spec, podRevision: "b" });
    const world = afterSpecChange(covered);
    expect(kinds(planFor(world, covered))).toEqual([]);
    expect(waits(planFor(world, covered))).toContain("CoverageAtRisk");
    expect(conditionIn(planFor(world, covered), "Reconciling")?.message).toContain("allowSettlementPause");
  });

  test("a seat of a residency zone is not restarted while the zone needs it because another is down", () => {
    const spec = specOf([2, 2, 2, 2], 8, { allowSettlementPause: false });
    const regions = spec.regions.map((region, i) => ({ ...region, zones: i < 2 ? ["EU"] : [] }));
    const zoned = scenarioOf({ ...spec, regions }, { ...spec, regions, podRevision: "b" });
    const world = changed(runningWorld(zoned), (next) => {
      next.spec = 1;
      for (const region of [2, 3]) for (const pod of editRegion(next, region).pods) pod.revision = "b";
    });
    const restarted = ({ actions }: ReturnType<typeof planFor>) =>
      actions.flatMap((action) => (action.kind === "acquire-lock" ? action.claim.seats : []));
    expect(restarted(planFor(world, zoned))).toHaveLength(1);
    const cut = changed(world, (next) => {
      for (const node of editRegion(next, 0).nodes.slice(0, 1)) Object.assign(node, { state: "cut", since: now });
    });
    expect(restarted(planFor(cut, zoned))).toEqual([]);
    expect(waits(planFor(cut, zoned))).toContain("CoverageAtRisk");
  });
});

describe("repair", () => {
  const cut = changed(up, (world) => {
    const region = editRegion(world, 1);
    for (const node of region.nodes) if (node.name === "r1-n0") Object.assign(node, { state: "cut", since: now });
  });

  test("a node that does not answer is waited for, with its countdown in the status", () => {
    const counting = planFor(cut, base);
    expect(kinds(counting)).toEqual([]);
    expect(counting.status.seats.find(({ seat }) => seat === "s-r1-0")?.replacedAt).toBe(formatTime(now + 300_000));
    expect(waits(counting)).toContain("IdentityMissing");
  });

  test("a node that does not answer is not waited for once a person has its seat replaced", () => {
    const asking = scenarioOf(four, { ...four, replaced: ["s-r1-0-g1"] });
    const { memory } = planFor({ ...cut, spec: 1 }, asking).status;
    expect(memory.seats).toContainEqual(successorOf("s-r1-0"));
  });

  test("then a new generation is named, and only then made", () => {
    const late = changed(cut, (world) => {
      for (const node of editRegion(world, 1).nodes) if (node.since === now) node.since = now - tick;
      const memory = planFor(cut, base).status.memory;
      world.memory = { ...memory, lost: memory.lost.map((each) => ({ ...each, since: now - tick })) };
    });
    const naming = planFor(late, base);
    expect(kinds(naming)).toEqual([]);
    expect(naming.status.memory.seats).toContainEqual(successorOf("s-r1-0"));
    const named = performPrefix(late, naming, 0, base, false).next;
    expect(kinds(planFor(named, base))).toEqual(["create-volume s-r1-0-g2"]);
  });

  test("an unschedulable identity times out like an unreachable one, with the deadline in the status", () => {
    const unscheduled = changed(up, (world) => {
      const region = editRegion(world, 1);
      region.processes = [];
      for (const node of region.nodes) node.cordoned = true;
      for (const pod of region.pods) Object.assign(pod, { state: "unscheduled", node: "", started: false });
    });
    const counting = planFor(unscheduled, base);
    expect(counting.status.seats.find(({ seat }) => seat === "s-r1-0")?.replacedAt).toBe(formatTime(now + 300_000));
    const late = changed(unscheduled, (world) => {
      const { memory } = counting.status;
      world.memory = { ...memory, lost: memory.lost.map((each) => ({ ...each, since: now - tick })) };
    });
    expect(planFor(late, base).status.memory.seats).toContainEqual(successorOf("s-r1-0"));
  });

  test("a lost volume is a lost identity: its name is never used again", () => {
    const lost = changed(up, (world) => {
      editRegion(world, 0).volumes = [];
    });
    expect(planFor(lost, base).status.memory.seats).toContainEqual(successorOf("s-r0-0"));
  });

  test("an unneeded successor on an unreachable node: its name is retired before its pod is released", () => {
    const dropped = changed(up, (world) => {
      world.memory = world.memory && {
        ...world.memory,
        seats: world.memory.seats.map((each) => (each.seat === "s-r0-0" ? { ...each, generation: 2 } : each)),
      };
      const region = editRegion(world, 0);
      const [pod] = region.pods;
      const [volume] = region.volumes;
      if (!pod || !volume) throw new Error("the swarm runs");
      const second = { name: "s-r0-0-g2", generation: 2 };
      region.pods.push({ ...pod, ...second, uid: "s-r0-0-g2 p0", node: "r0-n1", deleting: true });
      region.volumes.push({ ...volume, ...second, uid: "s-r0-0-g2 v0", key: "key s-r0-0-g2" });
      Object.assign(region.nodes[1] ?? {}, { state: "cut", since: now });
    });
    // If the name were wanted again later, it could get a second pod on the same volume while the first still runs.
    expect(kinds(planFor(dropped, base))).toEqual(["ensure-budget", "delete-volume s-r0-0-g2"]);
    const without = performPrefix(dropped, planFor(dropped, base), 9, base, false).next;
    expect(kinds(planFor(without, base))).toEqual(["release-pod s-r0-0-g2"]);
  });

  test("with more than F gone the condition names disaster recovery", () => {
    const gone = changed(up, (world) => {
      for (const r of [0, 1]) Object.assign(editRegion(world, r), { volumes: [], processes: [], pods: [] });
    });
    expect(conditionIn(planFor(gone, base), "QuorumAvailable")?.message).toContain("spec.restoreFrom");
    expect(waits(planFor(gone, base))).toContain("QuorumLost");
  });
});

describe("scale", () => {
  test("a step that would make a guarantee lapse waits, and says which", () => {
    const uneven = scenarioOf(four, {
      ...four,
      regions: four.regions.map((region) => ({ ...region, weight: 1 + region.name.length })),
    });
    const tripled = scenarioOf(four, specOf([6, 2, 2, 2], 4, { surviveRegionLoss: false, faultModel: "Crash" }));
    for (const each of [uneven, tripled]) {
      const world = afterSpecChange(each);
      const { decisions } = planFor(world, each);
      const waiting = decisions.find((decision) => decision.kind === "wait" && decision.reason === "GuaranteeAtRisk");
      const claimed = decisions.some((decision) => decision.kind === "claim");
      expect(waiting !== undefined || claimed).toBe(true);
    }
  });

  test("one chain change at a time, at most F power", () => {
    const one = scenarioOf(
      specOf([12], 4, { surviveRegionLoss: false }),
      specOf([12], 7, { surviveRegionLoss: false }),
    );
    let world = afterSpecChange(one);
    const { members } = runningWorld(one).chain?.current ?? { members: [] };
    expect(members.map(({ power }) => power)).toEqual([3, 3, 3, 3]);
    for (let round = 0; round < 12; round += 1) world = performPrefix(world, planFor(world, one), 99, one, true).next;
    expect(world.lock === undefined || world.lock.power <= 3).toBe(true);
  });
});

describe("lifecycle and hibernation", () => {
  test("a restart that a person asks for reaches every pod, one after the other, and each once", () => {
    const restarted = scenarioOf(four, { ...four, restart: "now" });
    const asked = afterSpecChange(restarted);
    expect(planFor(asked, restarted).decisions[0]).toMatchObject({ reason: "RestartRequested" });
    const worlds = traceFrom(asked, restarted);
    const pods = (world: World | undefined) => world?.regions.flatMap((region) => region.pods) ?? [];
    expect(pods(worlds.at(-1)).map(({ uid, restart }) => [uid.slice(-2), restart])).toEqual(
      Array(4).fill(["p1", "now"]),
    );
    const fewest = Math.min(...worlds.map((world) => pods(world).filter(({ deleting }) => !deleting).length));
    expect(fewest).toBe(3);
  });

  test("a region's residency zones change in one transaction that moves no power", () => {
    const regions = four.regions.map((region, i) => ({ ...region, zones: i < 2 ? ["EU"] : [] }));
    const fewer = scenarioOf({ ...four, regions }, four);
    const asked = afterSpecChange(fewer);
    expect(planFor(asked, fewer).actions).toMatchObject([{ kind: "acquire-lock", claim: { power: 0, seats: [] } }]);
    const set = traceFrom(asked, fewer).at(-1)?.chain?.current;
    expect(set).toMatchObject({ epoch: 1, members: four.regions.map(() => ({ zones: [] })) });
  });

  test("paused: no action is taken, but the status is reported", () => {
    const paused = scenarioOf(four, { ...four, podRevision: "b", paused: true });
    const world = afterSpecChange(paused);
    expect(kinds(planFor(world, paused))).toEqual([]);
    expect(conditionIn(planFor(world, paused), "Reconciling")?.reason).toBe("Paused");
  });

  test("hibernation ends every pod and keeps every volume", () => {
    const hibernating = scenarioOf(four, { ...four, hibernate: true });
    const world = afterSpecChange(hibernating);
    expect(kinds(planFor(world, hibernating))).toEqual([0, 1, 2, 3].map((r) => `delete-pod s-r${r}-0-g1`));
  });

  test.each(["Retain", "Delete"] as const)("deletion with %s", (retainPolicy) => {
    const scenario = scenarioOf({ ...four, retainPolicy });
    let world = changed(runningWorld(scenario), (next) => {
      next.deleting = true;
      for (const r of [0, 1, 2, 3]) Object.assign(editRegion(next, r), { pods: [], processes: [] });
    });
    const left = kinds(planFor(world, scenario));
    expect(left.some((kind) => kind.startsWith("delete-volume"))).toBe(retainPolicy === "Delete");
    expect(left).not.toContain("remove-finalizer");
    world = performPrefix(world, planFor(world, scenario), 99, scenario, true).next;
    if (retainPolicy === "Delete") for (const r of [0, 1, 2, 3]) editRegion(world, r).volumes = [];
    expect(kinds(planFor(world, scenario))).toEqual(["remove-finalizer"]);
  });
});

describe("explain", () => {
  test("says what comes next, why, and what waits", () => {
    expect(explainPlan(planFor(revised, base))).toBe(
      [
        "Epoch 0: 8 of 8 voting power is online; payments need 6, so 2 more may be lost.",
        "Next:",
        "  begin the restart of s-r0-0-g1",
        "    RevisionOutdated: s-r0-0-g1 runs another release or other settings than the spec asks for.",
        "Waits:",
        ...[1, 2, 3].flatMap((r) => [
          "  Rollout, LockAcquired",
          `    s-r${r}-0-g1 runs another release or other settings than the spec asks for. One disruption at a time: the restart of s-r0-0-g1 comes first.`,
        ]),
        "Reconciles again in 1 s, or when something changes.",
      ].join("\n"),
    );
  });
});

test("the same snapshot gives the same plan", () => {
  const snapshot: Snapshot = observe(revised, base);
  const spec = base.specs[1] ?? four;
  const [one, two] = [plan(spec, snapshot, now), plan(spec, structuredClone(snapshot), now)];
  expect({ ...one, decisions: JSON.stringify(one.decisions) }).toEqual({
    ...two,
    decisions: JSON.stringify(two.decisions),
  });
});
