import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { defaultTimes, validateTimes } from "./leader-election.ts";
import { createFixture, type Fixture } from "./testing/fixture.ts";
import { createElection, type Election } from "./testing/leader-election-fixture.ts";

const lease = { resource: "coordination.k8s.io/v1/leases", namespace: "system", name: "operator" };

let fixture: Fixture;
let election: Election;
beforeEach(async () => {
  fixture = await createFixture();
  election = createElection(fixture);
});
afterEach(() => fixture[Symbol.asyncDispose]());

const specOf = () => fixture.server.objects.get(lease).body["spec"] as Readonly<Record<string, unknown>>;

describe("a term", () => {
  test("goes on as long as renewals are confirmed, and others follow", async () => {
    const ann = election.add({ name: "ann" });
    await election.pass(250);
    const bob = election.add({ name: "bob" });
    await election.pass(60_000, () => expect(election.acting()).toEqual(["ann"]));
    expect(ann.events).toEqual([{ kind: "leading", transitions: 0 }]);
    expect(bob.events).toEqual([{ kind: "following", holder: "ann" }]);
  });

  test("is released at shutdown, so the next leader does not wait for the lease to expire", async () => {
    const ann = election.add({ name: "ann" });
    await election.pass(250);
    election.add({ name: "bob" });
    await election.pass(5_000);
    ann.stop();
    await election.pass(3_000);
    expect(await ann.end).toEqual({ kind: "stopped" });
    expect(election.acting()).toEqual(["bob"]);
    expect(specOf()).toMatchObject({ holderIdentity: "bob", leaseTransitions: 1 });
  });

  test.each(["stall", "lost-answer", "reset"] as const)("survives one renewal with %s", async (kind) => {
    const ann = election.add({ name: "ann" });
    await election.pass(250);
    fixture.server.inject("update", kind === "stall" ? { kind, afterLines: 0 } : { kind });
    await election.pass(60_000, () => expect(election.acting()).toEqual(["ann"]));
    expect(ann.events.filter(({ kind }) => kind === "stopped")).toEqual([]);
    expect(ann.events.filter(({ kind }) => kind === "failed")).toHaveLength(1);
  });

  test("ends before the lease can be taken when the server is out of reach", async () => {
    const ann = election.add({ name: "ann", endsAfterMs: 1_900 });
    await election.pass(250);
    const bob = election.add({ name: "bob" });
    await election.pass(5_000);
    fixture.server.partition("ann");
    let leaderlessSteps = 0;
    await election.pass(30_000, () => {
      expect(election.acting().length).toBeLessThanOrEqual(1);
      if (election.acting().length === 0) leaderlessSteps++;
    });
    expect(leaderlessSteps).toBeGreaterThan(0);
    expect(ann.events).toContainEqual({ kind: "stopped", why: "deadline" });
    expect(bob.acting()).toBe(true);
  });

  test.each([
    ["is taken by force", () => void fixture.server.objects.merge(lease, { spec: { holderIdentity: "eve" } }, "eve")],
    ["is deleted", () => void fixture.server.objects.remove(lease)],
  ])("ends when the lease %s", async (_, act) => {
    const ann = election.add({ name: "ann" });
    await election.pass(3_000);
    act();
    await election.pass(2_250);
    expect(ann.events).toContainEqual({ kind: "stopped", why: "taken" });
  });

  test("that does not end in time is reported as stuck, and its lease is not released", async () => {
    const ann = election.add({ name: "ann", endsAfterMs: 3_600_000 });
    await election.pass(250);
    ann.stop();
    await election.pass(2_500);
    expect(await ann.end).toEqual({ kind: "stuck" });
    expect(specOf()).toMatchObject({ holderIdentity: "ann" });
  });

  test("mayAct returns false once leadership is lost", async () => {
    const ann = election.add({ name: "ann" });
    await election.pass(250);
    const leadership = ann.leadership();
    expect(leadership?.mayAct()).toBe(true);
    fixture.server.partition("ann");
    await election.pass(12_000, () => expect(leadership?.mayAct() && leadership.signal.aborted).not.toBe(true));
    expect(leadership?.mayAct()).toBe(false);
  });
});

test("no candidate acquires a deleted lease while its holder is still acting", async () => {
  election.add({ name: "ann", endsAfterMs: 1_900 });
  await election.pass(250);
  election.add({ name: "bob" });
  await election.pass(5_000);
  fixture.server.objects.remove(lease);
  await election.pass(20_000, () => expect(election.acting().length).toBeLessThanOrEqual(1));
  expect(election.acting()).toHaveLength(1);
});

test("a candidate waits as long as the holder asked for", async () => {
  election.add({ name: "ann", times: { leaseDurationMs: 40_000 } });
  await election.pass(250);
  election.add({ name: "bob" });
  fixture.server.partition("ann");
  await election.pass(38_000);
  expect(specOf()).toMatchObject({ holderIdentity: "ann" });
  await election.pass(8_000);
  expect(election.acting()).toEqual(["bob"]);
});

test("timings that allow two leaders are rejected", () => {
  expect(validateTimes(defaultTimes)).toBeUndefined();
  expect(validateTimes({ ...defaultTimes, leaseDurationMs: 12_000 })).toContain("leaseDuration");
  expect(validateTimes({ ...defaultTimes, retryMs: 6_000 })).toContain("renewDeadline");
  expect(validateTimes({ ...defaultTimes, stopMs: 0 })).toContain("above zero");
});

/** The current leader is drawn more often than the others. */
const agent = fc.constantFrom("leader", "leader", "ann", "bob", "cyd");
const disturbance = fc.oneof(
  fc.record({ kind: fc.constantFrom("partition" as const, "heal" as const, "shutdown" as const), agent }),
  fc.record({
    kind: fc.constant("fault" as const),
    agent,
    verb: fc.constantFrom("get" as const, "update" as const, "create" as const),
    fault: fc.constantFrom<"reset" | "lost-answer" | "hold" | "garbled">("reset", "lost-answer", "hold", "garbled"),
  }),
  fc.record({ kind: fc.constant("release" as const) }),
);
const skewed = fc.record({
  // Clock rates differ by less than leaseDuration / (renewDeadline + stop) = 1.25.
  rate: fc.double({ min: 0.9, max: 1.1, noNaN: true }),
  offsetMs: fc.integer({ min: -86_400_000, max: 86_400_000 }),
});

test("two never act at a time, and one does soon after the last disturbance", async () => {
  await fc.assert(
    fc.property(
      fc.tuple(skewed, skewed, skewed),
      fc.array(fc.tuple(disturbance, fc.oneof(fc.nat(3_000), fc.nat(25_000))), { maxLength: 12 }),
      async (skews, schedule) => {
        await using here = await createFixture();
        const vote = createElection(here);
        const stopped = new Set<string>();
        const names = ["ann", "bob", "cyd"];
        const all = names.map((name, i) => vote.add({ name, skew: skews[i] ?? {}, endsAfterMs: 1_500 }));
        const expectOneLeaderAtMost = () => expect(vote.acting().length).toBeLessThanOrEqual(1);
        for (const [drawn, ms] of schedule) {
          const leader = vote.acting()[0] ?? "ann";
          const one = "agent" in drawn && drawn.agent === "leader" ? { ...drawn, agent: leader } : drawn;
          if (one.kind === "partition") here.server.partition(one.agent);
          else if (one.kind === "heal") here.server.heal(one.agent);
          else if (one.kind === "release") here.server.release();
          else if (one.kind === "fault")
            here.server.inject(
              one.verb,
              one.fault === "garbled" ? { kind: one.fault, afterLines: 0 } : { kind: one.fault },
              one.agent,
            );
          // One candidate is never stopped, so that there can be a leader in the end.
          else if (one.agent !== "cyd" && !stopped.has(one.agent)) {
            stopped.add(one.agent);
            all.find(({ name }) => name === one.agent)?.stop();
          }
          await vote.pass(ms, expectOneLeaderAtMost);
        }
        here.server.clearFaults();
        for (const name of names) here.server.heal(name);
        await vote.pass(40_000, expectOneLeaderAtMost);
        expect(vote.acting()).toHaveLength(1);
        for (const one of all) one.stop();
        await vote.pass(4_000, expectOneLeaderAtMost);
        await Promise.all(all.map(({ end }) => end));
      },
    ),
    { numRuns: Number(process.env["FUZZ_RUNS"] ?? 15) },
  );
});
