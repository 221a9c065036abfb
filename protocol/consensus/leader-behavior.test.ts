/** Tests of who leads, and of what a leader proposes and when. */
import { describe, expect, test } from "vitest";
import { electLeader } from "./leader-election.ts";
import { maxParentWaitMs } from "./propose.ts";
import { asVerified, hashOf, testConfig } from "./testing/cluster.ts";
import {
  batch,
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
import { type Block, type Effect, height, seatIndex, view } from "./types.ts";
import { currentTimeout } from "./view-timers.ts";

describe("an unreachable leader", () => {
  test("is skipped at once, and waited for when it is back", () => {
    const one = startMember();
    expect(casts(one.feed({ kind: "presence", seat: leaderOfFirst, gone: true }))).toEqual(["nullify 1"]);
    const back = startMember();
    back.feed({ kind: "presence", seat: seatIndex((leaderOfFirst + 2) % 4), gone: true });
    expect(casts(back.feed({ kind: "presence", seat: leaderOfFirst, gone: false }))).toEqual([]);
  });

  test("is voted for when its proposal has come", () => {
    const one = startMember();
    expect(casts(one.feed(propose(block(1))))).toEqual(["notarize 1"]);
    expect(casts(one.feed({ kind: "presence", seat: leaderOfFirst, gone: true }))).toEqual([]);
  });
});

test("a distant leader is waited for by its round trip longer, at most twice the shortest timeout", () => {
  const one = startMember();
  const usual = currentTimeout(one.state());
  const timeoutAt = (milliseconds: number) => {
    for (let i = 0; i < 100; i++) one.feed({ kind: "round-trip", seat: leaderOfFirst, milliseconds });
    return Math.round(currentTimeout(one.state()) - usual);
  };
  expect(timeoutAt(160)).toBe(160);
  expect(timeoutAt(5_000)).toBe(2 * config.parameters.minTimeout);
});

test("a member that has voted does not wait out a view that more than F power has given up", () => {
  const one = startMember();
  one.feed(propose(block(1)));
  const timeouts = others.slice(0, 2).map((seat) => {
    one.feed(voteInput(seat, vote("nullify", 1, seat, undefined)));
    return currentTimeout(one.state());
  });
  expect(timeouts).toEqual([1_000, config.parameters.minTimeout]);
});

const proposals = (effects: readonly Effect[]) => effects.filter((effect) => effect.kind === "propose").length;

describe("a leader's block", () => {
  test("includes as many governance transactions as fit, and leaves the rest for the next", () => {
    const one = startMember(config, leaderOfFirst);
    const large = (n: number) => ({ bytes: new Uint8Array(100_000).fill(n), closesEpoch: false });
    const proposals = [1, 2, 3].flatMap((n) => one.feed({ kind: "governance", transaction: large(n), chargedTo: "" }));
    expect(proposals.filter((effect) => effect.kind === "propose")).toHaveLength(1);
    const alone = createMember(leaderOfFirst);
    for (const n of [1, 2, 3]) alone.feed({ kind: "governance", transaction: large(n), chargedTo: "" });
    alone.feed({ kind: "batch-held", batch, creator: undefined });
    const [proposed] = alone.feed({ kind: "start" }).filter((effect) => effect.kind === "propose");
    expect(proposed?.kind === "propose" && proposed.body.governance.map(({ bytes }) => bytes[0])).toEqual([1, 2]);
  });

  test("waits a moment for its parent to be final when the payload is small, and not when it is large", () => {
    const leads = electLeader(config, view(2));
    const parent = block(1);
    const afterNotarization = (bytes: number) => {
      const one = startMember(config, leads);
      one.feed(propose(parent));
      one.feed(certified("notarize", 1, parent));
      const held = one.feed({ kind: "batch-held", batch: { ...batch, bytes }, creator: seatIndex((leads + 1) % 4) });
      const hinted = one.feed({ kind: "batch-hinted", digest: batch.digest, holders: [seatIndex((leads + 2) % 4)] });
      return { one, effects: [...held, ...hinted] };
    };
    expect(proposals(afterNotarization(2 ** 20).effects)).toBe(1);
    expect(proposals(afterNotarization(2 ** 20 - 1).effects)).toBe(0);
    const final = afterNotarization(300);
    expect(proposals(final.effects)).toBe(0);
    const finalization = asVerified(certificate("finalize", 1, parent));
    expect(proposals(final.one.feed({ kind: "certificate-verified", certificate: finalization }))).toBe(1);
    const late = afterNotarization(300);
    late.one.wait(maxParentWaitMs);
    expect(proposals(late.one.feed({ kind: "timer", timer: "idle", view: view(2) }))).toBe(1);
  });

  test("names the root of a checkpoint on the way rather than the newest", () => {
    const often = { ...config, parameters: { ...config.parameters, checkpointInterval: 2 } };
    const one = startMember(often);
    const chain = [block(1)];
    for (let v = 2; v <= 4; v++) chain.push(childOf(chain.at(-1)!, { time: 100_000 + v }));
    for (const next of chain) {
      one.feed(propose(next));
      one.feed(certified("finalize", next.header.view, next));
    }
    for (let h = 1; h <= 3; h++) one.feed({ kind: "executed", height: height(h), root: hashOf(h), coverage });
    let at = 5;
    while (electLeader(config, view(at)) !== self) {
      one.feed(certified("nullify", at, undefined));
      at += 1;
    }
    const small = { digest: hashOf("b"), payments: 1, bytes: 1, zone: "" };
    const effects = one.feed({ kind: "batch-held", batch: small, creator: others[0] });
    const proposed = effects.find((effect) => effect.kind === "propose");
    expect(proposed?.kind === "propose" && proposed.header.rootHeight).toBe(2);
  });
});

test.each([
  ["takes payments", 1_000, 0],
  ["does so after a long pause", 3_000, 0],
  ["does so after backdated empty blocks", 3_000, 3],
])("a block that follows a refused one has its leader's time, and %s", (_, pause, empty) => {
  const one = startMember();
  let last = block(1, { time: 100_000 });
  const finalize = (of: Block) => {
    one.feed(propose(of));
    one.feed(certified("finalize", of.header.view, of));
  };
  const nullify = (at: number) => one.feed(certified("nullify", at, undefined));
  const next = (at: number, time: number) =>
    block(at, { height: height(last.header.height + 1), parentView: last.header.view, parent: last.hash, time });
  finalize(last);
  one.wait(pause);
  for (let i = 0; i < empty; i++) {
    last = next(last.header.view + 1, last.header.time + 1);
    finalize(last);
  }
  let own = last.header.view + 2;
  while (electLeader(config, view(own)) !== self || electLeader(config, view(own - 1)) === self) own++;
  for (let at = last.header.view + 1; at < own - 1; at++) nullify(at);
  one.feed(propose(next(own - 1, 100_000 + pause)));
  nullify(own - 1);
  const batch = { digest: hashOf("a payment"), payments: 1, bytes: 300, zone: "" };
  const effects = one.feed({ kind: "batch-held", batch, creator: others[0] });
  const proposed = effects.find((effect) => effect.kind === "propose");
  expect(proposed?.header.time).toBe(100_000 + pause);
  expect(proposed?.body.batches).toHaveLength(1);
});

test("a leader's block has a large batch once a quorum holds it, and payments without it before", () => {
  const held = (name: string, bytes: number) =>
    ({
      kind: "batch-held",
      batch: { digest: hashOf(name), payments: 1, bytes, zone: "" },
      creator: seatIndex((leaderOfFirst + 1) % 4),
    }) as const;
  const file = held("a file", 200_000);
  const holds = (seat: number) =>
    ({ kind: "batch-hinted", digest: file.batch.digest, holders: [seatIndex((leaderOfFirst + seat) % 4)] }) as const;
  const leading = () => startMember(config, leaderOfFirst);
  const hinted = leading();
  expect(proposals(hinted.feed(file))).toBe(0);
  expect(proposals(hinted.feed(holds(2)))).toBe(1);
  const paid = leading();
  paid.feed(file);
  const [proposed] = paid.feed(held("a payment", 300)).filter((effect) => effect.kind === "propose");
  expect(proposed?.kind === "propose" && proposed.body.batches.map(({ bytes }) => bytes)).toEqual([300]);
  const unhinted = leading();
  unhinted.feed(file);
  unhinted.wait(1_000);
  expect(proposals(unhinted.feed({ kind: "timer", timer: "idle", view: view(1) }))).toBe(1);
});

describe("leaders", () => {
  test("are drawn in proportion to power", () => {
    const weighted = testConfig({ powers: [4, 3, 2, 1] });
    const turns = [0, 0, 0, 0];
    for (let v = 1; v <= 20_000; v++) {
      const seat = electLeader(weighted, view(v));
      turns[seat] = (turns[seat] ?? 0) + 1;
    }
    for (const [seat, share] of [0.4, 0.3, 0.2, 0.1].entries())
      expect((turns[seat] ?? 0) / 20_000).toBeCloseTo(share, 1);
  });
});

describe("the leader after a view that went wrong", () => {
  const leads = electLeader(config, view(2));

  const transaction = { bytes: new Uint8Array(100), closesEpoch: false };
  const failedLeaders = (before: number) =>
    new Set([1, 2, 3, 4, 5, 6].slice(0, before - 1).map((at) => electLeader(config, view(at))));
  const afterTwoLeaders = [3, 4, 5, 6, 7].find((at) => failedLeaders(at).size > 1)!;

  test.each([
    ["its payments", afterTwoLeaders, [], 1],
    ["governance alone, if any waits", afterTwoLeaders, [transaction], 0],
    ["governance and its payments, if only a leader that may be faulty has failed", 2, [transaction], 1],
  ])("proposes %s", (_, at, governance, batches) => {
    const seat = electLeader(config, view(at));
    const one = startMember(config, seat);
    for (let failed = 1; failed < at - 1; failed++) one.feed(certified("nullify", failed, undefined));
    one.feed(propose(block(at - 1)));
    one.feed({ kind: "batch-held", batch, creator: seatIndex((seat + 1) % 4) });
    for (const each of governance) one.feed({ kind: "governance", transaction: each, chargedTo: "" });
    const proposed = one.feed(certified("nullify", at - 1, undefined)).find((effect) => effect.kind === "propose");
    expect(proposed?.body).toMatchObject({ governance, batches: { length: batches } });
  });

  test("does not wait by its own timeout for a parent that cannot become final", () => {
    const one = startMember(config, leads);
    one.feed(propose(block(1)));
    one.feed(certified("notarize", 1, block(1)));
    one.wait(config.parameters.minTimeout / 3);
    const givingUp = [1, 2].map((n) => seatIndex((leads + n) % 4));
    const proposed = givingUp.map((seat) => proposals(one.feed(voteInput(seat, vote("nullify", 1, seat, undefined)))));
    expect(proposed).toEqual([0, 1]);
  });
});
