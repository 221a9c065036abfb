import { expect, test } from "vitest";
import { electLeader } from "../leader-election.ts";
import { livenessWindowViews } from "../parameters.ts";
import { step } from "../state-machine-step.ts";
import { asVerified, type ClusterOptions, createCluster, testConfig } from "../testing/cluster.ts";
import { block, certificate, certified, startMember, vote, voteInput } from "../testing/single-member-harness.ts";
import { type Broadcast, type Effect, type SeatIndex, seatIndex, view } from "../types.ts";
import { aggregatorsOf } from "./aggregators.ts";

const seats = Array.from({ length: 20 }, (_, i) => seatIndex(i));
const layout = { powers: seats.map(() => 1), regions: seats.map((seat) => `region-${seat % 5}`) };
const config = testConfig(layout);
const aggregates = (seat: SeatIndex, at: number) => aggregatorsOf(config, view(at)).includes(seat);
const views = Array.from({ length: 200 }, (_, i) => view(i + 1));

test("aggregators are the next leader and members of other regions, and every member takes turns", () => {
  for (const at of views) {
    const drawn = aggregatorsOf(config, at);
    expect(drawn[0]).toBe(electLeader(config, view(at + 1)));
    expect(new Set(drawn.map((seat) => seat % 5)).size).toBe(4);
  }
  expect(new Set(views.flatMap((at) => aggregatorsOf(config, at))).size).toBe(20);
  const local = testConfig({ ...layout, regions: seats.map(() => "one"), parameters: { aggregators: 8 } });
  expect(new Set(aggregatorsOf(local, view(1))).size).toBe(8);
});

test.each(["convicted", "demoted"])("a %s member is no aggregator", (reason) => {
  const barred = { ...config, [reason]: seats.slice(0, 6) };
  expect(Math.min(...views.flatMap((at) => aggregatorsOf(barred, at)))).toBe(6);
});

test("a preferred seat is never a view's only aggregator", () => {
  const led = { ...testConfig({ ...layout, parameters: { aggregators: 1 } }), preferred: [seatIndex(0)] };
  for (const at of views) expect(aggregatorsOf(led, at).some((seat) => seat !== 0)).toBe(true);
});

test("there are no aggregators among 16 members, or if governance turns them off", () => {
  expect(aggregatorsOf(testConfig({ powers: layout.powers.slice(4) }), view(1))).toEqual([]);
  expect(aggregatorsOf(testConfig({ ...layout, parameters: { aggregators: 0 } }), view(1))).toEqual([]);
});

/** Runs the members under load. `strays`: votes that a member received which does not aggregate their view. */
function run(milliseconds: number, intercept: ClusterOptions["intercept"], parameters = {}) {
  let strays = 0;
  const cluster = createCluster({
    ...layout,
    parameters,
    seed: 1,
    intercept(from, to, message) {
      if (message.kind === "vote" && !aggregates(to, message.vote.view)) strays += 1;
      return intercept ? intercept(from, to, message) : message;
    },
  });
  while (cluster.now() < milliseconds) {
    cluster.batch(0);
    cluster.runFor(50);
  }
  const count = (event: string) => cluster.trace.filter((line) => line.includes(`"${event}"`)).length;
  function unseenViews(seat: number, observer: number): number {
    const { state } = cluster.nodes[observer]!;
    return state.view - (state.activity.get(seatIndex(seat))?.view ?? 0);
  }
  return { cluster, strays, count, unseenViews };
}

/** Makes the aggregators of every view ignore these members' votes. */
const without = (isVictim: (seat: SeatIndex) => boolean) => (_: SeatIndex, to: SeatIndex, message: Broadcast) =>
  message.kind === "vote" && isVictim(message.vote.signer) && aggregates(to, message.vote.view) ? undefined : message;

test("healthy members vote only through aggregators, and all of them are seen alive", () => {
  const { cluster, strays, count, unseenViews } = run(1_000, undefined);
  expect(cluster.settled(0)).toBeGreaterThan(15);
  expect([strays, count("nullified")]).toEqual([0, 0]);
  expect(
    Math.max(...seats.flatMap((seat) => seats.map((observer) => unseenViews(seat, observer)))),
  ).toBeLessThanOrEqual(4);
});

test("if every aggregator is silent, votes fall back to all members and no view is lost", () => {
  const { cluster, count } = run(
    2_500,
    without(() => true),
    { maxTimeout: 200 },
  );
  expect(count("vote-fallback")).toBeGreaterThan(0);
  expect(cluster.settled(0)).toBeGreaterThan(4);
  expect(count("nullified")).toBe(0);
});

test("a member that every aggregator leaves out is still seen alive", () => {
  const { cluster, unseenViews } = run(
    0,
    without((seat) => seat === 7),
    { aggregators: 1 },
  );
  for (let i = 0; i < 25; i++) {
    cluster.batch(0);
    cluster.runFor(50);
    expect(Math.min(...[0, 1, 2, 3, 4].map((observer) => unseenViews(7, observer)))).toBeLessThanOrEqual(
      livenessWindowViews,
    );
  }
  expect(cluster.height(0)).toBeGreaterThan(2 * livenessWindowViews);
});

test("a region that every aggregator leaves out signs before it is suspected, however long timeouts are", () => {
  const cluster = createCluster({
    ...layout,
    regions: layout.regions.with(7, "censored"),
    parameters: { aggregators: 1, minTimeout: 10_000 },
    seed: 1,
    intercept: without((seat) => seat === 7),
  });
  const settledAfter = (height: number) => {
    cluster.until(() => cluster.height(0) === height, 5_000);
    cluster.runFor(50);
    return seats.filter((seat) => cluster.settled(seat) === height).length;
  };
  expect(settledAfter(2)).toBe(0);
  expect(settledAfter(3)).toBeGreaterThanOrEqual(16);
});

const first = block(1);
const aggregator = aggregatorsOf(config, view(1))[1]!;
const outsider = seats.find((seat) => !aggregates(seat, 1))!;
const ofKind = <Kind extends Effect["kind"]>(kind: Kind, effects: readonly Effect[]) =>
  effects.filter((effect): effect is Extract<Effect, { kind: Kind }> => effect.kind === kind);
const finalize = (seat: SeatIndex) => voteInput(seat, vote("finalize", 1, seat, first));

test("an aggregator publishes a certificate that it only received, and other members do not", () => {
  const input = certified("notarize", 1, first, seats);
  expect(ofKind("broadcast", startMember(config, aggregator).feed(input))).toMatchObject([{ to: "gossip" }]);
  expect(ofKind("broadcast", startMember(config, outsider).feed(input))).toEqual([]);
});

test("a few members that hold a certificate answer each vote that falls back", () => {
  const answers = seats.flatMap((seat) => {
    const member = startMember(config, seat);
    member.feed(certified("notarize", 1, first, seats));
    return ofKind("broadcast", member.feed(voteInput(outsider, vote("notarize", 1, outsider, first))));
  });
  expect(answers[0]).toMatchObject({ message: { kind: "certificate" }, to: [outsider] });
  expect(answers.length).toBeLessThanOrEqual(8);
});

test("copies of a vote get no further answer, but its resend does", () => {
  const members = seats.map((seat) => startMember(config, seat));
  for (const member of members) member.feed(certified("notarize", 1, first, seats));
  const input = voteInput(outsider, vote("notarize", 1, outsider, first));
  const answers = () => members.flatMap((member) => ofKind("broadcast", member.feed(input))).length;
  const initial = answers();
  expect(initial).toBeGreaterThan(0);
  expect(answers()).toBe(0);
  for (const member of members) member.wait(1_000);
  expect(answers()).toBe(initial);
});

test("an aggregator waits for every region, and verifies later votes as one sum", () => {
  const member = startMember(config, aggregator);
  const feed = (voters: readonly number[]) => voters.flatMap((seat) => member.feed(finalize(seatIndex(seat))));
  expect(ofKind("assemble", feed(seats.filter((seat) => seat % 5 > 0)))).toEqual([]);
  const signers = ofKind("assemble", feed([0])).flatMap(({ votes }) => votes.map(({ signer }) => signer));
  expect(signers).toHaveLength(17);
  member.feed({ kind: "assembled", certificate: asVerified(certificate("finalize", 1, first, signers)) });
  expect(ofKind("extend", feed([5, 10]))).toEqual([]);
  member.wait(250);
  const due = member.feed({ kind: "timer", timer: "aggregation", view: view(1) });
  expect(ofKind("extend", due)).toMatchObject([{ votes: [{ signer: 5 }, { signer: 10 }] }]);
});

test("a forger's vote enters a sum only after it was verified alone, and may then complete the quorum", () => {
  const member = startMember(config, aggregator);
  const [forger = outsider, ...rest] = seats.filter((seat) => seat !== aggregator).slice(0, 14);
  const genuine = vote("notarize", 1, forger, first);
  member.feed({ kind: "assembly-refused", ballot: genuine, bad: [forger] });
  for (const seat of rest) member.feed(voteInput(seat, vote("notarize", 1, seat, first)));
  const { effects } = step(member.state(), voteInput(forger, genuine), { monotonic: 0, wall: 0 });
  expect(effects).toEqual([{ kind: "verify-activity", vote: genuine }]);
  expect(ofKind("assemble", member.feed({ kind: "activity-refused", vote: genuine }))).toEqual([]);
  expect(ofKind("assemble", member.feed({ kind: "activity-verified", vote: asVerified(genuine) }))).toHaveLength(1);
});
