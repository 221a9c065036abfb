/** Wrong clocks, whether one or several, keep no member from voting for long. */
import { expect, test } from "vitest";
import { leader } from "./leader.ts";
import { trust } from "./testing/cluster.ts";
import { batch, block, casts, certificate, config, others, propose, self, started } from "./testing/member.ts";
import { type Header, height, view } from "./types.ts";

const nullify = (one: ReturnType<typeof started>, at: number) =>
  one.feed({ kind: "certificate-verified", certificate: trust(certificate("nullify", at, undefined)) });

const { maxClockDrift } = config.parameters;
/** Wall clock of the test's members at the start, ms. */
const wall = 100_000;

/**
 * Feeds a proposal in each of the first views, which are all nullified afterwards. Returns the member's vote for each.
 */
function proposals(
  one: ReturnType<typeof started>,
  time: (at: number) => number,
  { first = 1, on = {} }: { readonly first?: number; readonly on?: Partial<Header> } = {},
): readonly string[] {
  const said: string[] = [];
  for (let at = first; at < first + 12; at++) {
    if (leader(config, view(at)) !== self) said.push(...casts(one.feed(propose(block(at, { ...on, time: time(at) })))));
    nullify(one, at);
  }
  return said.map((cast) => cast.split(" ")[0] as string);
}

test("a member whose clock is slow goes by those of the others once two of them have told theirs", () => {
  const said = proposals(started(), () => wall + maxClockDrift + 2_000);
  expect(new Set(said.slice(0, 2))).toContain("nullify");
  expect(new Set(said.slice(-5))).toEqual(new Set(["notarize"]));
});

test("others take the chain's time far ahead only where it already was: a wrong clock and a liar may agree", () => {
  const far = wall + 3_600_000;
  const one = started();
  expect(new Set(proposals(one, () => far))).toEqual(new Set(["nullify"]));
  const first = block(13, { time: far });
  one.feed({ kind: "blocks", blocks: [first], finalization: trust(certificate("finalize", 13, first)) });
  const on = { height: height(2), parentView: view(13), parent: first.hash };
  const said = proposals(one, (at) => far + at * 1_000, { first: 14, on });
  expect(new Set(said.slice(-5))).toEqual(new Set(["notarize"]));
});

test("a member whose clock is more than a minute behind finalizes what the others notarize", () => {
  const ahead = wall + 67_000;
  const one = started();
  proposals(one, () => ahead);
  const at = [13, 14].find((each) => leader(config, view(each)) !== self)!;
  if (at > 13) nullify(one, 13);
  const next = block(at, { time: ahead });
  expect(casts(one.feed(propose(next)))).toEqual([]);
  const notarized = { kind: "certificate-verified", certificate: trust(certificate("notarize", at, next)) } as const;
  expect(casts(one.feed(notarized))).toEqual([`finalize ${at}`]);
});

test("one member alone drags nobody's time ahead", () => {
  const liar = leader(config, view(1));
  const isLiar = (at: number) => leader(config, view(at)) === liar;
  const one = started();
  const said = proposals(one, (at) => wall + (isLiar(at) ? maxClockDrift + 2_000 : 0));
  const views = Array.from({ length: 12 }, (_, i) => i + 1).filter((at) => leader(config, view(at)) !== self);
  expect(said).toEqual(views.map((at) => (isLiar(at) ? "nullify" : "notarize")));
});

test("where the chain's time is ahead of every clock, a block adds the least to it, and no more", () => {
  const ahead = wall + 3_600_000;
  const first = block(1, { time: ahead });
  const after = (time: number) => {
    const one = started();
    one.feed(propose(first));
    for (const kind of ["notarize", "finalize"] as const)
      one.feed({ kind: "certificate-verified", certificate: trust(certificate(kind, 1, first)) });
    return casts(one.feed(propose(block(2, { height: height(2), parentView: view(1), parent: first.hash, time }))));
  };
  expect(after(ahead + 1)).toEqual(["notarize 2"]);
  expect(after(ahead + 2)).toEqual(["nullify 2"]);
});

test("where all clocks were set back, a liar cannot keep the chain's time ahead", () => {
  const one = started();
  proposals(one, () => wall);
  one.stepWall(-20_000);
  const last = block(13, { time: wall });
  one.feed({ kind: "blocks", blocks: [last], finalization: trust(certificate("finalize", 13, last)) });
  const on = { height: height(2), parentView: view(13), parent: last.hash };
  const waiting = proposals(one, () => wall + 1, { first: 14, on });
  expect(new Set(waiting)).toEqual(new Set(["notarize"]));
  const pushing = proposals(one, () => wall + 2_000, { first: 26, on });
  expect(pushing[0]).toBe("nullify");
});

test("a leader that was ahead counts for a minute: a liar alone does not go on with its time", () => {
  const one = started();
  const said = proposals(one, () => wall + 20_000);
  expect(said.at(-1)).toBe("notarize");
  one.wait(60_000);
  expect(proposals(one, () => wall + 80_000, { first: 13 })[0]).toBe("nullify");
});

/** Gives the leader of the current view a payment. Returns the time of its block. */
function ownTime(one: ReturnType<typeof started>): number | undefined {
  const proposed = one.feed({ kind: "batch-held", batch, creator: others[0] }).find(({ kind }) => kind === "propose");
  return proposed?.kind === "propose" ? proposed.header.time : undefined;
}

test("after a pause, leaders whose blocks add the least to an old time do not count as behind", () => {
  const one = started();
  proposals(one, () => wall);
  one.wait(600_000);
  const old = config.anchor.time + 1;
  proposals(one, () => old, { first: 13 });
  const last = block(25, { time: old });
  one.feed({ kind: "blocks", blocks: [last], finalization: trust(certificate("finalize", 25, last)) });
  for (let at = 26; leader(config, view(at)) !== self; at++) nullify(one, at);
  expect(ownTime(one)).toBe(wall + 600_000);
});

test("one block from before an outage takes no leader back: who has told no time counts as agreeing with it", () => {
  const one = started();
  one.wait(60_000);
  const old = block(1, { time: wall });
  one.feed(propose(old));
  one.feed({ kind: "certificate-verified", certificate: trust(certificate("finalize", 1, old)) });
  for (let at = 2; leader(config, view(at)) !== self; at++) nullify(one, at);
  expect(ownTime(one)).toBe(wall + 60_000);
});

test("blocks of views that are over take no leader back, whoever repeats them after an outage", () => {
  const one = started();
  one.wait(60_000);
  let own = 26;
  // A leader goes by its own clock in each sixteenth view anyhow.
  while (leader(config, view(own)) !== self || own % 16 === 0) own++;
  for (let at = 1; at < own; at++) nullify(one, at);
  // Each of the others led one of these.
  const old = Array.from({ length: 24 }, (_, i) => i + 1).filter((at) => leader(config, view(at)) !== self);
  expect(new Set(old.map((at) => leader(config, view(at)))).size).toBe(3);
  for (const at of old) one.feed(propose(block(at, { time: wall })));
  expect(ownTime(one)).toBe(wall + 60_000);
});

/** Feeds so many blocks with this time of each other member, and only then the certificates that end their views. */
function toldByAll(one: ReturnType<typeof started>, time: number, times: number): void {
  const told = new Map(others.map((seat) => [seat, 0]));
  let last = 0;
  while (Math.min(...told.values()) < times || leader(config, view(last + 1)) !== self || (last + 1) % 16 === 0) {
    const seat = leader(config, view(++last));
    if ((told.get(seat) ?? times) >= times) continue;
    told.set(seat, told.get(seat)! + 1);
    one.feed(propose(block(last, { time })));
  }
  for (let at = 1; at <= last; at++) nullify(one, at);
}

test("a member that was away before an outage is not taken back by the last block of each of the others", () => {
  const one = started();
  one.wait(60_000);
  toldByAll(one, wall, 1);
  expect(ownTime(one)).toBe(wall + 60_000);
});

test("a leader whose clock is fast goes by the others' once each has told its time twice", () => {
  const one = started();
  one.wait(60_000);
  toldByAll(one, wall, 2);
  expect(ownTime(one)).toBe(wall);
});
