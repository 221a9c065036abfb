/** After any number of views without a block, the next block comes within seconds of a quorum being connected again. */
import { describe, expect, test } from "vitest";
import { recordRefusal, unorderedBatches } from "./batch-index.ts";
import { withoutCarriers } from "./block-tree.ts";
import { electLeader } from "./leader-election.ts";
import { recover } from "./restart-recovery.ts";
import { startEpoch } from "./state-machine-step.ts";
import { asVerified, createCluster, hashOf } from "./testing/cluster.ts";
import {
  block,
  casts,
  certificate,
  certified,
  childOf,
  config,
  coverage,
  createMember,
  leaderOfFirst,
  others,
  propose,
  self,
  startMember,
  vote,
  voteInput,
} from "./testing/single-member-harness.ts";
import { height, type SeatIndex, seatIndex, view, zeroDigest } from "./types.ts";
import { currentTimeout } from "./view-timers.ts";

test("a member that missed ten thousand views asks for their certificates, and votes", () => {
  const one = startMember();
  let last = 10_000;
  while (electLeader(config, view(last + 1)) === self) last++;
  const nullified = (at: number) => asVerified(certificate("nullify", at, undefined));
  one.feed({ kind: "certificate-verified", certificate: nullified(last) });
  const fetches = one.feed(propose(block(last + 1))).filter(({ kind }) => kind === "fetch-views");
  expect(fetches).toEqual([
    { kind: "fetch-views", above: 0, below: last + 1, from: electLeader(config, view(last + 1)) },
  ]);
  const certificates = Array.from({ length: last - 1 }, (_, i) => nullified(i + 1));
  const half = certificates.splice(0, 5_000);
  const more = one.feed({ kind: "views", certificates: half }).filter(({ kind }) => kind === "fetch-views");
  expect(more).toMatchObject([{ above: 5_000 }]);
  expect(casts(one.feed({ kind: "views", certificates }))).toEqual([`notarize ${last + 1}`]);
});

test("a member that knows the parent asks only for later certificates", () => {
  const one = startMember();
  const parent = block(5);
  const earlier = [certificate("notarize", 5, parent), certificate("nullify", 6, undefined)];
  let last = 20;
  while (electLeader(config, view(last + 1)) === self) last++;
  const certificates = [...earlier, certificate("nullify", last, undefined)].map(asVerified);
  one.feed({ kind: "views", certificates });
  const child = block(last + 1, { parent: parent.hash, parentView: view(5), height: height(2), time: 100_100 });
  expect(one.feed(propose(child))).toContainEqual(expect.objectContaining({ kind: "fetch-views", above: 6 }));
});

describe("the first leader of an epoch", () => {
  const executed = { height: height(0), root: config.anchor.root, coverage };
  const rest = others.filter((seat) => seat !== leaderOfFirst);

  /** Returns the member before the next epoch starts, after ten views in which it heard only these. */
  function afterHearing(heard: readonly SeatIndex[], next = config) {
    const before = startMember();
    for (let at = 1; at <= 10; at++) {
      before.wait(1_000);
      for (const seat of heard) before.feed(voteInput(seat, vote("nullify", at, seat, undefined)));
      before.feed(certified("nullify", at, undefined));
    }
    const one = createMember(self, next, startEpoch(next, self, executed, before.state()));
    one.wait(10_000);
    return one;
  }

  test("is skipped at once if it was silent in the last one, also after an epoch of one view", () => {
    const one = afterHearing(rest);
    expect(casts(one.feed({ kind: "start" }))).toEqual(["nullify 1"]);
    const later = createMember(self, config, startEpoch(config, self, executed, one.state()));
    later.wait(10_000);
    expect(casts(later.feed({ kind: "start" }))).toEqual(["nullify 1"]);
  });

  const members = config.members.map((one, seat) => (seat === leaderOfFirst ? { ...one, peerKey: "new" } : one));
  test.each([
    ["it voted in the last one", others, config],
    ["its seat has new keys", rest, { ...config, members }],
    ["this member heard votes of less than a quorum", rest.slice(1), config],
  ])("is waited for if %s", (_, heard, next) => {
    expect(casts(afterHearing(heard, next).feed({ kind: "start" }))).toEqual([]);
  });
});

test("timeouts that grew during a member's absence reset when it returns, but not for a flapping member", () => {
  const one = startMember();
  const [a, b] = others as [SeatIndex, SeatIndex];
  const pass = (views: number) => {
    for (let i = 0; i < views; i++) {
      one.wait(10_000);
      one.feed({ kind: "timer", timer: "view", view: one.state().view });
      one.feed(voteInput(b, vote("nullify", one.state().view, b, undefined)));
      one.feed(certified("nullify", one.state().view, undefined));
    }
  };
  // Six views fail with the full timeout, and four more double it to the limit. Those of silent leaders do not count.
  pass(20);
  const longest = config.parameters.maxTimeout;
  expect(currentTimeout(one.state())).toBe(longest);
  const nullify = (at: number) => one.feed(voteInput(a, vote("nullify", at, a, undefined)));
  nullify(1);
  expect(currentTimeout(one.state())).toBe(longest);
  nullify(one.state().view);
  expect(currentTimeout(one.state())).toBeLessThanOrEqual(1_000);
  pass(20);
  nullify(one.state().view);
  expect(currentTimeout(one.state())).toBe(longest);
});

test.each([
  ["cut off", false],
  ["that receives nothing", true],
])("a member %s while a faulty one nullifies every view is back in the quorum within 5 s", (_, isHeard) => {
  const cluster = createCluster({ powers: [1, 1, 1, 1], seed: 4 });
  cluster.runFor(3_000);
  const byzantine = seatIndex(3);
  cluster.crash(byzantine);
  const links = (up: boolean) => {
    for (const other of [0, 1]) {
      cluster.link(other, 2, up);
      if (!isHeard) cluster.link(2, other, up);
    }
  };
  links(false);
  const viewOf = (seat: number) => cluster.nodes[seat]?.state.view ?? view(0);
  const before = viewOf(0);
  while (viewOf(0) < before + 60) {
    expect(cluster.now(), "views do not pass").toBeLessThan(3_600_000);
    const ballot = { kind: "nullify", epoch: config.epoch, view: viewOf(0), block: zeroDigest } as const;
    const nullify = { ...ballot, signer: byzantine, signature: new Uint8Array(0) };
    for (const seat of [0, 1]) cluster.input(seat, { kind: "vote", from: byzantine, vote: nullify });
    cluster.runFor(500);
  }
  const height = cluster.height(0);
  expect(viewOf(2)).toBeLessThan(before + 5);
  links(true);
  cluster.until(() => [0, 1, 2].every((seat) => cluster.height(seat) > height), 5_000);
});

const record = { votes: [], statements: [], proposals: [], blocks: [], certificates: [], settled: height(0) };

test("a member continues from a block that a later one made final, and signs finalize in neither's place", () => {
  const first = block(1);
  const third = block(3, { height: height(2), parentView: view(1), parent: first.hash, time: 100_100 });
  const finalization = asVerified(certificate("finalize", 3, third));
  const { executed } = startMember().state();
  const finalized = { block: first, finalization };
  const one = startMember(config, self, recover(config, self, { ...record, executed, finalized, unsettled: [] }));
  expect(casts(one.feed({ kind: "blocks", blocks: [third], finalization: undefined }))).toEqual(["finalize 3"]);
});

test("a member restarts at once, however many final blocks wait for a signature", () => {
  const first = block(1);
  // If the list were copied for each of them, that would take longer than any test may.
  const unsettled = Array.from({ length: 500_000 }, (_, i) => {
    return { ...first, header: { ...first.header, height: height(i + 1) } };
  });
  const finalized = { block: first, finalization: asVerified(certificate("finalize", 1, first)) };
  const { executed } = startMember().state();
  const { coverage } = recover(config, self, { ...record, executed, finalized, unsettled });
  expect(coverage.unsettled.length).toBe(unsettled.length);
});

test("carriers have no height of their own, so nothing is committed for them", () => {
  const chain = [block(1), block(2, { closing: true }), block(3, { closing: true }), block(4, { closing: true })];
  expect(withoutCarriers(chain)).toEqual(chain.slice(0, 2));
  expect(withoutCarriers(chain.slice(1))).toEqual(chain.slice(1, 2));
});

test("a repeatedly refused batch is backed off for ever more blocks, but never dropped", () => {
  const batch = { digest: hashOf("old"), payments: 1, bytes: 300, zone: "" };
  const one = startMember();
  one.feed({ kind: "batch-held", batch, creator: others[0] });
  const draft = { state: { ...one.state() }, time: { monotonic: 3_000, wall: 0 }, effects: [] };
  const own = block(1, { body: { batches: [batch] } });
  const blocksWithout: number[] = [];
  let at = 0;
  const isProposed = () => {
    draft.state.finalized = { ...draft.state.finalized, height: height(at) };
    return unorderedBatches(draft.state, draft.state.finalized.hash).length > 0;
  };
  for (let refusals = 0; refusals < 9; refusals++) {
    for (at += 1; !isProposed(); at++);
    // Nothing became final in between, so the second time says nothing new: the network may be down.
    for (let i = 0; i < 2; i++) recordRefusal(draft, own);
    const from = at;
    while (!isProposed()) at += 1;
    blocksWithout.push(at - from);
  }
  expect(blocksWithout).toEqual([0, 8, 16, 32, 64, 128, 128, 128, 128]);
});

test("a second answer with the same blocks causes no further request", () => {
  const one = startMember();
  const second = childOf(block(1));
  one.feed(certified("finalize", 2, second));
  const answer = () => one.feed({ kind: "blocks", blocks: [second], finalization: undefined });
  const requests = [answer(), answer()].map((effects) => effects.filter(({ kind }) => kind === "fetch-blocks").length);
  expect(requests).toEqual([1, 0]);
});
