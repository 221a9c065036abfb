/** Wrong clocks, whether one or several, keep no member from voting for long. */
import { expect, test } from "vitest";
import { clockOffsetMs } from "./clock-skew.ts";
import { electLeader } from "./leader-election.ts";
import { asVerified } from "./testing/cluster.ts";
import {
  batch,
  block,
  casts,
  certificate,
  certified,
  config,
  others,
  propose,
  self,
  startMember,
  type TestMember,
  vote,
  voteInput,
} from "./testing/single-member-harness.ts";
import { type Header, height, view } from "./types.ts";

const nullify = (one: TestMember, at: number) => one.feed(certified("nullify", at, undefined));

const { maxClockDrift } = config.parameters;
/** Wall clock of the test's members at the start, ms. */
const wall = 100_000;

/**
 * Feeds a proposal in each of the first views, which are all nullified afterwards. Returns the member's vote for each.
 */
function proposals(
  one: TestMember,
  time: (at: number) => number,
  { first = 1, on = {} }: { readonly first?: number; readonly on?: Partial<Header> } = {},
): readonly string[] {
  const castVotes: string[] = [];
  for (let at = first; at < first + 12; at++) {
    if (electLeader(config, view(at)) !== self)
      castVotes.push(...casts(one.feed(propose(block(at, { ...on, time: time(at) })))));
    nullify(one, at);
  }
  return castVotes.map((cast) => cast.split(" ")[0] as string);
}

test("a member with a slow clock follows the others once two of them have reported their time", () => {
  const castVotes = proposals(startMember(), () => wall + maxClockDrift + 2_000);
  expect(new Set(castVotes.slice(0, 2))).toContain("nullify");
  expect(new Set(castVotes.slice(-5))).toEqual(new Set(["notarize"]));
});

test("peers take chain time far ahead only if it already was: a wrong clock and a Byzantine member may agree", () => {
  const far = wall + 3_600_000;
  const one = startMember();
  for (const leader of [0, 1, 0, 1]) expect(acceptsAge(one, others[leader]!, wall - far)).toBe(false);
  const at = one.state().view;
  const first = block(at, { time: far });
  one.feed({ kind: "blocks", blocks: [first], finalization: asVerified(certificate("finalize", at, first)) });
  const on = { height: height(2), parentView: view(at), parent: first.hash };
  const castVotes = proposals(one, (each) => far + each * 10, { first: at + 1, on });
  expect(new Set(castVotes.slice(-5))).toEqual(new Set(["notarize"]));
});

test("a member whose clock is more than a minute behind finalizes what the others notarize", () => {
  const ahead = wall + 67_000;
  const one = startMember();
  for (const leader of others.slice(0, 2)) acceptsAge(one, leader, wall - ahead);
  while (electLeader(config, one.state().view) !== others[0]) nullify(one, one.state().view);
  const at = one.state().view;
  const next = block(at, { time: ahead });
  expect(casts(one.feed(propose(next)))).toEqual([]);
  const notarized = certified("notarize", at, next);
  expect(casts(one.feed(notarized))).toEqual([`finalize ${at}`]);
});

test("a single member cannot move another's time ahead", () => {
  const byzantine = electLeader(config, view(1));
  const isByzantine = (at: number) => electLeader(config, view(at)) === byzantine;
  const one = startMember();
  const castVotes = proposals(one, (at) => wall + (isByzantine(at) ? maxClockDrift + 2_000 : 0));
  const views = Array.from({ length: 12 }, (_, i) => i + 1).filter((at) => electLeader(config, view(at)) !== self);
  expect(views.filter(isByzantine).length).toBeGreaterThan(1);
  expect(castVotes).toEqual(views.map((at) => (isByzantine(at) ? "nullify" : "notarize")));
});

test("when chain time is ahead of every clock, a block advances it only by the minimum", () => {
  const ahead = wall + 3_600_000;
  const first = block(1, { time: ahead });
  const after = (time: number) => {
    const one = startMember();
    one.feed(propose(first));
    for (const kind of ["notarize", "finalize"] as const) one.feed(certified(kind, 1, first));
    return casts(one.feed(propose(block(2, { height: height(2), parentView: view(1), parent: first.hash, time }))));
  };
  expect(after(ahead + 1)).toEqual(["notarize 2"]);
  expect(after(ahead + 2)).toEqual(["nullify 2"]);
});

test("after all clocks were set back, a Byzantine member cannot keep chain time ahead", () => {
  const one = startMember();
  proposals(one, () => wall);
  one.stepWall(-20_000);
  const last = block(13, { time: wall });
  one.feed({ kind: "blocks", blocks: [last], finalization: asVerified(certificate("finalize", 13, last)) });
  const on = { height: height(2), parentView: view(13), parent: last.hash };
  const waiting = proposals(one, () => wall + 1, { first: 14, on });
  expect(new Set(waiting)).toEqual(new Set(["notarize"]));
  const pushing = proposals(one, () => wall + maxClockDrift, { first: 26, on });
  expect(pushing[0]).toBe("nullify");
});

test("a fast leader's sample expires after a minute, so a Byzantine member alone cannot sustain its time", () => {
  const one = startMember();
  const castVotes = proposals(one, () => wall + 20_000);
  expect(castVotes.at(-1)).toBe("notarize");
  one.wait(60_000);
  // The samples of members that seem to be down would not count anyway.
  for (const seat of others)
    one.feed({ kind: "activity-verified", vote: asVerified(vote("nullify", 12, seat, undefined)) });
  expect(proposals(one, () => wall + 80_000, { first: 13 })[0]).toBe("nullify");
});

/** Gives the leader of the current view a payment. Returns the time of its block. */
function ownTime(one: TestMember): number | undefined {
  const proposed = one.feed({ kind: "batch-held", batch, creator: others[0] }).find(({ kind }) => kind === "propose");
  return proposed?.kind === "propose" ? proposed.header.time : undefined;
}

test("a leader dates its block by its own clock, however old the others' blocks are", () => {
  const one = startMember();
  one.wait(60_000);
  proposals(one, () => wall);
  const last = block(13, { time: wall });
  one.feed({ kind: "blocks", blocks: [last], finalization: asVerified(certificate("finalize", 13, last)) });
  for (let at = 14; electLeader(config, view(at)) !== self; at++) nullify(one, at);
  expect(ownTime(one)).toBe(wall + 60_000);
});

const held = { kind: "batch-held", batch, creator: others[0] } as const;
const paying = (at: number, time: number) => block(at, { time, body: { batches: [batch] } });

test.each([-3, 3])("a batch is fetched from a leader whose clock is off by %i times the bound", (factor) => {
  const one = startMember();
  let at = 1;
  while (electLeader(config, view(at)) === self) nullify(one, at++);
  const effects = one.feed(propose(paying(at, wall + factor * maxClockDrift)));
  expect(effects.map(({ kind }) => kind)).toContain("fetch-batches");
  expect(casts(one.feed(held))).toEqual([expect.stringMatching(/^nullify/)]);
});

/** Returns whether the member notarizes payments of this age in the leader's next view, which is then nullified. */
function acceptsAge(one: TestMember, leader: number, age: number, now = wall): boolean {
  while (electLeader(config, one.state().view) !== leader) nullify(one, one.state().view);
  const at = one.state().view;
  one.feed(held);
  const votes = casts(one.feed(propose(paying(at, now - age))));
  nullify(one, at);
  return votes.includes(`notarize ${at}`);
}

test.each([
  [500, true],
  [501, false],
  [-500, true],
  [-501, false],
])("payments in a block that is %i ms old are notarized: %s", (age, expected) => {
  expect(acceptsAge(startMember(), others[0]!, age)).toBe(expected);
});

test("an old block is notarized if it is empty", () => {
  expect(casts(startMember().feed(propose(block(1, { time: 2_000 }))))).toEqual(["notarize 1"]);
});

test("waiting for its payload does not age a block, but waiting for its view does", () => {
  const one = startMember();
  one.feed(propose(paying(1, wall)));
  const later = [2, 3, 4, 5].find((at) => electLeader(config, view(at)) !== self)!;
  one.feed(propose(paying(later, wall)));
  one.wait(900);
  expect(casts(one.feed(held))).toEqual(["notarize 1"]);
  for (let at = 1; at < later - 1; at++) nullify(one, at);
  expect(casts(nullify(one, later - 1))).toEqual([`nullify ${later}`]);
});

test("one leader cannot get a member used to old blocks, but two can, while both run", () => {
  const one = startMember();
  for (let i = 0; i < 5; i++) expect(acceptsAge(one, others[0]!, 3_000)).toBe(false);
  expect(clockOffsetMs(one.state(), { wall, monotonic: 0 })).toBeUndefined();
  expect([1, 2].map(() => acceptsAge(one, others[1]!, 3_000))).toEqual([false, true]);
  expect(clockOffsetMs(one.state(), { wall, monotonic: 0 })).toBe(3_000);
  expect(acceptsAge(one, others[0]!, 6_501)).toBe(false);
  one.wait(12_000);
  one.feed(voteInput(others[0]!, vote("nullify", one.state().view, others[0]!, undefined)));
  expect(acceptsAge(one, others[0]!, 3_000, wall + 12_000)).toBe(false);
  expect(acceptsAge(one, others[0]!, 400, wall + 12_000)).toBe(true);
});

test("slow round trips widen the bound at once, unless only one member or one ping is slow", () => {
  const one = startMember();
  const accepted = [0, 0, 1, 1].map((peer) => {
    one.feed({ kind: "round-trip", seat: others[peer]!, milliseconds: 2_000 });
    return acceptsAge(one, others[0]!, 1_500);
  });
  expect(accepted).toEqual([false, false, false, true]);
});

test("the tolerated age doubles after a quorum of leaders failed, until payments are ordered", () => {
  const one = startMember();
  for (const leader of others) acceptsAge(one, leader, 0);
  expect([1_001, 1_000].map((age) => acceptsAge(one, others[0]!, age))).toEqual([false, true]);
  const at = one.state().view - 1;
  one.feed(certified("notarize", at, paying(at, wall - 1_000)));
  expect(acceptsAge(one, others[0]!, 1_000)).toBe(false);
});

test("a member's own slow writes widen the bound for as long as they last", () => {
  const one = startMember();
  const accepted = [1_000, 0].map((milliseconds) => {
    one.feed({ kind: "write-delay", milliseconds });
    return acceptsAge(one, others[0]!, 2_000);
  });
  expect(accepted).toEqual([true, false]);
});

test("a faulty leader cannot take a member across an unconfirmed gap, at once or in steps", () => {
  const day = 86_400_000;
  const one = startMember();
  one.stepWall(365 * day);
  const votesFor = (days: number) => {
    while (electLeader(config, one.state().view) !== others[0]) nullify(one, one.state().view);
    const at = one.state().view;
    const votes = casts(one.feed(propose(block(at, { time: wall + days * day }))));
    nullify(one, at);
    return votes.includes(`notarize ${at}`);
  };
  expect([365, 29, 29, 29].map(votesFor)).toEqual([false, false, false, false]);
  one.feed({ kind: "date-confirmed", date: wall + 365 * day });
  expect([200, 365].map(votesFor)).toEqual([false, true]);
});
