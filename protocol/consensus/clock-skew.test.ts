/** Wrong clocks, whether one or several, keep no member from voting for long. */
import { expect, test } from "vitest";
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
  expect(new Set(proposals(one, () => far))).toEqual(new Set(["nullify"]));
  const first = block(13, { time: far });
  one.feed({ kind: "blocks", blocks: [first], finalization: asVerified(certificate("finalize", 13, first)) });
  const on = { height: height(2), parentView: view(13), parent: first.hash };
  const castVotes = proposals(one, (at) => far + at * 1_000, { first: 14, on });
  expect(new Set(castVotes.slice(-5))).toEqual(new Set(["notarize"]));
});

test("a member whose clock is more than a minute behind finalizes what the others notarize", () => {
  const ahead = wall + 67_000;
  const one = startMember();
  proposals(one, () => ahead);
  const at = [13, 14].find((each) => electLeader(config, view(each)) !== self)!;
  if (at > 13) nullify(one, 13);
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
  const pushing = proposals(one, () => wall + 2_000, { first: 26, on });
  expect(pushing[0]).toBe("nullify");
});

test("a fast leader's sample expires after a minute, so a Byzantine member alone cannot sustain its time", () => {
  const one = startMember();
  const castVotes = proposals(one, () => wall + 20_000);
  expect(castVotes.at(-1)).toBe("notarize");
  one.wait(60_000);
  expect(proposals(one, () => wall + 80_000, { first: 13 })[0]).toBe("nullify");
});

/** Gives the leader of the current view a payment. Returns the time of its block. */
function ownTime(one: TestMember): number | undefined {
  const proposed = one.feed({ kind: "batch-held", batch, creator: others[0] }).find(({ kind }) => kind === "propose");
  return proposed?.kind === "propose" ? proposed.header.time : undefined;
}

test("after a pause, leaders whose blocks advance an old time by the minimum do not count as behind", () => {
  const one = startMember();
  proposals(one, () => wall);
  one.wait(600_000);
  const old = config.anchor.time + 1;
  proposals(one, () => old, { first: 13 });
  const last = block(25, { time: old });
  one.feed({ kind: "blocks", blocks: [last], finalization: asVerified(certificate("finalize", 25, last)) });
  for (let at = 26; electLeader(config, view(at)) !== self; at++) nullify(one, at);
  expect(ownTime(one)).toBe(wall + 600_000);
});

test("one block from before an outage sets no leader back: members without a sample count as agreeing with the leader", () => {
  const one = startMember();
  one.wait(60_000);
  const old = block(1, { time: wall });
  one.feed(propose(old));
  one.feed(certified("finalize", 1, old));
  for (let at = 2; electLeader(config, view(at)) !== self; at++) nullify(one, at);
  expect(ownTime(one)).toBe(wall + 60_000);
});

test("blocks of past views that are resent after an outage set no leader back", () => {
  const one = startMember();
  one.wait(60_000);
  let own = 26;
  // A leader goes by its own clock in each sixteenth view anyhow.
  while (electLeader(config, view(own)) !== self || own % 16 === 0) own++;
  for (let at = 1; at < own; at++) nullify(one, at);
  // Each of the others led one of these.
  const old = Array.from({ length: 24 }, (_, i) => i + 1).filter((at) => electLeader(config, view(at)) !== self);
  expect(new Set(old.map((at) => electLeader(config, view(at)))).size).toBe(3);
  for (const at of old) one.feed(propose(block(at, { time: wall })));
  expect(ownTime(one)).toBe(wall + 60_000);
});

/** Feeds so many blocks with this time of each other member, and only then the certificates that end their views. */
function feedTimesFromAll(one: TestMember, time: number, times: number): void {
  const sampleCounts = new Map(others.map((seat) => [seat, 0]));
  let last = 0;
  while (
    Math.min(...sampleCounts.values()) < times ||
    electLeader(config, view(last + 1)) !== self ||
    (last + 1) % 16 === 0
  ) {
    const seat = electLeader(config, view(++last));
    if ((sampleCounts.get(seat) ?? times) >= times) continue;
    sampleCounts.set(seat, sampleCounts.get(seat)! + 1);
    one.feed(propose(block(last, { time })));
  }
  for (let at = 1; at <= last; at++) nullify(one, at);
}

test("a member that was away before an outage is not taken back by the last block of each of the others", () => {
  const one = startMember();
  one.wait(60_000);
  feedTimesFromAll(one, wall, 1);
  expect(ownTime(one)).toBe(wall + 60_000);
});

test("a leader with a fast clock follows the others once each has reported its time twice", () => {
  const one = startMember();
  one.wait(60_000);
  feedTimesFromAll(one, wall, 2);
  expect(ownTime(one)).toBe(wall);
});
