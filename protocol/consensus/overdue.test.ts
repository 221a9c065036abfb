/** What one member does while a payment waits, however many blocks become final without it. */
import { expect, test } from "vitest";
import { fullTimeout } from "./full-timeout.ts";
import { roundOf } from "./state.ts";
import { hashOf } from "./testing/cluster.ts";
import {
  batch,
  block,
  casts,
  certified,
  childOf,
  config,
  others,
  propose,
  startMember,
  type TestMember,
  vote,
  voteInput,
} from "./testing/single-member-harness.ts";
import { type Effect, type SeatIndex, seatIndex } from "./types.ts";
import { currentTimeout } from "./view-timers.ts";

const [a] = others as [SeatIndex];
const [primary, voter] = [seatIndex(0), seatIndex(1)];
const withRoles = { ...config, preferred: [primary] };

/** Returns a member whose views have been quick, so that its timeout is the shortest. */
function startQuickMember(...given: Parameters<typeof startMember>): TestMember {
  const [epoch = config, seat] = given;
  const { pacemaker, ...fresh } = startMember(epoch, seat).state();
  return startMember(epoch, seat, { ...fresh, pacemaker: { ...pacemaker, viewDuration: { mean: 10, deviation: 0 } } });
}

const expire = (one: TestMember) => one.feed({ kind: "timer", timer: "view", view: one.state().view });
const leaderOf = (one: TestMember) => roundOf(one.state(), one.state().view).leader;
const sentCertificates = (effects: readonly Effect[]) =>
  effects.flatMap((effect) =>
    effect.kind === "broadcast" && effect.message.kind === "certificate" ? [effect.message.certificate.kind] : [],
  );

test("a view gets the full timeout once a batch has waited a second, and only until that is final", () => {
  const one = startQuickMember(withRoles, voter);
  one.feed({ kind: "batch-held", batch, creator: voter });
  const first = block(1, { proposer: primary });
  one.feed(propose(first));
  one.feed(certified("finalize", 1, first));
  expect(currentTimeout(one.state())).toBe(config.parameters.minTimeout);
  one.wait(1_000);
  const second = childOf(first, { proposer: primary, body: { batches: [batch] } });
  one.stepWall(-1_000);
  one.feed(propose(second));
  expect(sentCertificates(one.feed(certified("notarize", 2, second)))).toEqual(["notarize"]);
  expect(currentTimeout(one.state())).toBe(1_000);
  one.feed(certified("finalize", 2, second));
  expect(currentTimeout(one.state())).toBeLessThan(500);
});

test("a change of coverage makes members patient after a second, until a final block names its root", () => {
  const one = startQuickMember(withRoles, voter);
  const first = block(1, { proposer: primary });
  one.feed(propose(first));
  one.feed(certified("finalize", 1, first));
  const [root, at] = [hashOf("degraded"), first.header.height];
  const coverage = { modeSeq: 1, degraded: [] };
  one.feed({ kind: "executed", height: at, root, coverage, closesEpoch: false, dueAt: undefined, lacking: [] });
  expect(one.state().isPatient).toBe(false);
  one.wait(1_000);
  one.stepWall(-1_000);
  const second = childOf(first, { proposer: primary, rootHeight: at, root });
  one.feed(propose(second));
  expect(one.state().isPatient).toBe(true);
  one.feed(certified("finalize", 2, second));
  expect(one.state().isPatient).toBe(false);
});

/** Lets the current view time out and be nullified. */
function failView(one: TestMember): void {
  one.wait(currentTimeout(one.state()) + 1);
  expire(one);
  one.feed(certified("nullify", one.state().view, undefined));
}

test("a patient member waits for a silent leader once, and skips it only if it stays silent", () => {
  const one = startQuickMember();
  one.feed({ kind: "batch-held", batch, creator: a });
  one.wait(5_000);
  const skipped: boolean[] = [];
  for (one.feed(certified("nullify", 8, undefined)); skipped.length < 2; failView(one))
    if (leaderOf(one) === a) skipped.push(roundOf(one.state(), one.state().view).giveUp === "leader-silent");
  expect(skipped).toEqual([false, true]);
});

test("the full timeout doubles only when leaders with more than F power have failed with it", () => {
  const one = startQuickMember();
  one.feed({ kind: "batch-held", batch, creator: a });
  one.wait(5_000);
  one.feed(certified("nullify", 1, undefined));
  const failed = new Set<SeatIndex>();
  while (failed.size < 2) {
    expect(fullTimeout(one.state())).toBe(1_000);
    failed.add(leaderOf(one));
    failView(one);
  }
  expect(fullTimeout(one.state())).toBe(2_000);
});

test("blocks whose votes come late raise the full timeout to three seconds at most", () => {
  const one = startQuickMember();
  for (let next = block(1); next.header.view <= 20; next = childOf(next)) {
    one.feed(propose(next));
    one.wait(5_000);
    for (const kind of ["notarize", "finalize"] as const) one.feed(certified(kind, next.header.view, next));
  }
  expect(fullTimeout(one.state())).toBe(3_000);
});

test("an idle member answers a nullify vote with its finalization, and stops idling after more than F power", () => {
  const one = startQuickMember(withRoles, voter);
  const first = block(1, { proposer: primary });
  one.feed(propose(first));
  one.feed(certified("finalize", 1, first));
  const nullify = (seat: SeatIndex) => one.feed(voteInput(seat, vote("nullify", 2, seat, undefined)));
  expect(sentCertificates(nullify(seatIndex(2)))).toEqual(["finalize"]);
  one.wait(200);
  expect(casts(expire(one))).toEqual([]);
  nullify(seatIndex(3));
  one.wait(200);
  expect(casts(expire(one))).toEqual(["nullify 2"]);
});
