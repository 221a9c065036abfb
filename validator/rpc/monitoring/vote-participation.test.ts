/** Outcomes of other members' views, as this validator observes them. */
import { describe, expect, test } from "vitest";
import { seatIndex, type VoteKind, view as viewOf, zeroDigest } from "../../../protocol/consensus/types.ts";
import type { DriverEvent } from "../../driver/service-interfaces.ts";
import { createParticipationTracker, evaluationDelayViews } from "./vote-participation.ts";

const vote = (seat: string | undefined, kind: VoteKind, view: number): DriverEvent => ({
  kind: "vote-received",
  block: zeroDigest,
  from: "peer",
  seat,
  vote: kind,
  epoch: 0,
  view,
});
const enters = (view: number): DriverEvent => ({
  kind: "consensus",
  event: { kind: "entered-view", view: viewOf(view), leader: seatIndex(0), blocks: 0 },
});

/** Returns the outcomes reported for the first view, for `ann` and `bob` only. */
function firstViewOutcomes(...events: readonly DriverEvent[]) {
  const track = createParticipationTracker(["ann", "bob"]);
  const closing = Array.from({ length: evaluationDelayViews }, (_, i) => enters(i + 2));
  return [enters(1), ...events, ...closing].flatMap(track).map(({ member, outcome }) => `${member} ${outcome}`);
}

describe("a view is evaluated once, some views later", () => {
  test.each<[string, readonly DriverEvent[], string]>([
    ["a vote for its block", [vote("ann", "notarize", 1)], "ann voted"],
    ["its finalization alone", [vote("ann", "finalize", 1)], "ann voted"],
    ["a vote for its end", [vote("ann", "nullify", 1)], "ann nullified"],
    ["the block first, then the end", [vote("ann", "notarize", 1), vote("ann", "nullify", 1)], "ann voted"],
    ["repeated votes", [vote("ann", "nullify", 1), vote("ann", "nullify", 1)], "ann nullified"],
    ["a late vote", [enters(2), enters(9), vote("ann", "notarize", 1)], "ann voted"],
    ["a vote of no member", [vote(undefined, "notarize", 1)], "ann missed"],
    ["no vote", [], "ann missed"],
  ])("%s", (_, events, expected) => {
    expect(firstViewOutcomes(...events)).toEqual([expected, "bob missed"]);
  });
});

test("votes slightly ahead of this validator are remembered, votes far ahead are not", () => {
  const track = createParticipationTracker(["ann"]);
  const events = [enters(1), vote("ann", "notarize", 2), vote("ann", "notarize", 1_000), enters(2), enters(1_000)];
  expect(events.flatMap(track).map(({ outcome }) => outcome)).toEqual(["missed", "voted"]);
  // View 1,000 was entered only after the vote for it, which was too far ahead to be remembered.
  expect(track(enters(1_000 + evaluationDelayViews)).map(({ outcome }) => outcome)).toEqual(["missed"]);
});

test("an epoch brings its own members and counts its views anew", () => {
  const track = createParticipationTracker(["ann"]);
  for (const event of [enters(1), enters(2)]) expect(track(event)).toEqual([]);
  expect(track({ kind: "epoch", epoch: 1, powers: [1, 1], others: ["cyd"] })).toEqual([]);
  expect([enters(1), enters(1 + evaluationDelayViews)].flatMap(track)).toEqual([{ member: "cyd", outcome: "missed" }]);
});

test("with aggregators, a member misses only views whose votes this validator collects", () => {
  const track = createParticipationTracker(["b"]);
  const closed = Array.from({ length: 40 }, (_, i) => {
    const event = { kind: "entered-view", view: i + 1, leader: 0, blocks: 0, aggregates: i === 5 };
    return track({ kind: "consensus", event } as DriverEvent);
  });
  expect(closed.flat()).toEqual([{ member: "b", outcome: "missed" }]);
});
