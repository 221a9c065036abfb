/** The index of batches keeps what can be ordered, whatever one member invents or piles up. */
import { describe, expect, test } from "vitest";
import { isOrderable, selectBatches, withinQuota } from "./batch-index.ts";
import { maxIndexedBatches } from "./state.ts";
import { hashOf } from "./testing/cluster.ts";
import {
  block,
  casts,
  certified,
  childOf,
  config,
  leaderOfFirst,
  others,
  propose,
  self,
  startMember,
} from "./testing/single-member-harness.ts";
import { height, type SeatIndex } from "./types.ts";

const batch = (name: string) => ({ digest: hashOf(name), payments: 1, bytes: 300, zone: "" });
const held = (name: string, creator: SeatIndex | undefined) =>
  ({ kind: "batch-held", batch: batch(name), creator }) as const;
const entry = (name: string, maker: string) => ({
  batch: batch(name),
  maker,
  isBorrowed: false,
  holders: new Set<SeatIndex>(),
  readyAt: 0,
  dueAt: 0,
});

test("batches that only a dead block names are forgotten, and its leader is named", () => {
  const one = startMember();
  const invented = Array.from({ length: 256 }, (_, i) => batch(`invented ${i}`));
  one.feed(propose(block(1, { body: { batches: invented } })));
  expect(one.state().fetchingBatches.size).toBe(256);
  const nullified = certified("nullify", 1, undefined);
  const [event] = one.observed(nullified).filter(({ kind }) => kind === "withheld");
  expect(event).toEqual({ kind: "withheld", view: 1, leader: leaderOfFirst, batches: 256 });
  expect(one.state().fetchingBatches.size).toBe(0);
  expect(one.state().payload.size).toBe(0);
});

test("batches of a notarized block are waited for after its view", () => {
  const one = startMember();
  const first = block(1, { body: { batches: [batch("slow")] } });
  one.feed(propose(first));
  one.feed(certified("notarize", 1, first));
  expect([...one.state().fetchingBatches.keys()]).toEqual([batch("slow").digest]);
});

describe("a batch that only a failed block has brought", () => {
  function borrow() {
    const one = startMember();
    one.feed(propose(block(1, { body: { batches: [batch("borrowed")] } })));
    expect(casts(one.feed({ ...held("borrowed", undefined), isBorrowed: true }))).toEqual(["notarize 1"]);
    one.feed(certified("nullify", 1, undefined));
    return { one, entry: () => one.state().payload.get(batch("borrowed").digest) };
  }

  test("is neither proposed nor offered until a member pays for it", () => {
    const { one, entry } = borrow();
    expect(isOrderable(one.state(), entry()!)).toBe(false);
    one.feed(held("borrowed", others[1]));
    one.feed({ ...held("borrowed", undefined), isBorrowed: true });
    expect(isOrderable(one.state(), entry()!)).toBe(true);
  });

  test("is dropped by the first final block after a minute", () => {
    const { one, entry } = borrow();
    const second = block(2);
    const kept = [second, childOf(second)].map((each) => {
      one.feed(propose(each));
      one.wait(30_000);
      one.feed(certified("finalize", each.header.view, each));
      return entry() !== undefined;
    });
    expect(kept).toEqual([true, false]);
  });
});

test("a leader whose block of overdue batches was refused proposes only its own next", () => {
  const one = startMember(config, leaderOfFirst);
  const names = ["own", "another's"];
  const first = block(1, { body: { batches: names.map(batch) } });
  one.feed(held("own", leaderOfFirst));
  one.feed(held("another's", self));
  one.feed(propose(first));
  const chosen = () => withinQuota(one.state(), [...one.state().payload.values()]).map((each) => each.batch);
  one.wait(3_000);
  expect(chosen()).toEqual(names.map(batch));
  one.feed(certified("nullify", 1, undefined));
  expect(chosen()).toEqual([batch("own")]);
});

test("a full index evicts from the member with the most batches", () => {
  const [byzantine, honest] = others.map((seat) => config.members[seat]?.id ?? "") as [string, string];
  const pile = Array.from({ length: maxIndexedBatches }, (_, i) => entry(`${i}`, i < 10 ? honest : byzantine));
  const payload = new Map(pile.map((each) => [each.batch.digest, each]));
  const one = startMember(config, self, { ...startMember().state(), payload });
  expect(one.ignored(held("one more", others[0]))).toBe("payload-index-full");
  expect(one.observed(held("a payment", others[1]))).toContainEqual({ kind: "batch-dropped", maker: byzantine });
  expect(one.state().payload.has(batch("a payment").digest)).toBe(true);
  expect(one.state().payload.size).toBe(maxIndexedBatches);
});

test("batches that a full index refuses or evicts are forgotten, so that their payments can be sent anew", () => {
  const pile = Array.from({ length: maxIndexedBatches }, (_, i) => entry(`${i}`, config.members[others[0]!]!.id));
  const payload = new Map(pile.map((each) => [each.batch.digest, each]));
  const one = startMember(config, self, { ...startMember().state(), payload });
  const dropping = (name: string) => ({ kind: "drop-batches", digests: [batch(name).digest] });
  expect(one.feed(held("one more", others[0]))).toContainEqual(dropping("one more"));
  expect(one.feed(held("a payment", others[1]))).toContainEqual(dropping(`${maxIndexedBatches - 1}`));
});

test("a member that rejects repeated batches stores one again before it finalizes a block with it", () => {
  const first = block(1, { body: { batches: [batch("old"), batch("recent")] } });
  const before = startMember().state();
  const finalBatches = before.finalBatches.with([
    // The block that ordered it is settled, so the log may have dropped it.
    [batch("old").digest, config.anchor.height],
    [batch("recent").digest, height(config.anchor.height + 1)],
  ]);
  const one = startMember(config, self, { ...before, finalBatches });
  expect(casts(one.feed(propose(first)))).toEqual([]);
  expect(one.state().fetchingBatches.size).toBe(0);
  const notarized = certified("notarize", 1, first);
  expect(casts(one.feed(notarized))).toEqual([]);
  expect([...one.state().fetchingBatches.keys()]).toEqual([batch("old").digest]);
  expect(casts(one.feed(held("old", undefined)))).toEqual(["finalize 1"]);
  expect(one.state().payload.size).toBe(0);
});

test("a member that rejects a block for a repeated batch keeps the other batches, which only the leader may have", () => {
  const before = startMember().state();
  const finalBatches = before.finalBatches.with([[batch("old").digest, config.anchor.height]]);
  const one = startMember(config, self, { ...before, finalBatches });
  one.feed(propose(block(1, { body: { batches: [batch("old"), batch("accepted")] } })));
  expect([...one.state().fetchingBatches.keys()]).toEqual([batch("accepted").digest]);
  expect(casts(one.feed(held("accepted", undefined)))).toEqual([]);
  expect([...one.state().payload.keys()]).toEqual([batch("accepted").digest]);
});

describe("a full index accepts the batches of a block", () => {
  const [proposer, other] = [leaderOfFirst, others.find((seat) => seat !== leaderOfFirst)!];
  const idOf = (seat: SeatIndex) => config.members[seat]?.id ?? "";
  const full = (makerOf: (i: number) => string) => {
    const pile = Array.from({ length: maxIndexedBatches }, (_, i) => entry(`${i}`, makerOf(i)));
    return startMember(config, self, {
      ...startMember().state(),
      payload: new Map(pile.map((each) => [each.batch.digest, each])),
    });
  };

  test("even if its proposer has the most batches, one of which is evicted", () => {
    const one = full((i) => idOf(i < 10 ? other : proposer));
    const first = block(1, { body: { batches: [batch("new")] } });
    one.feed(propose(first));
    one.feed(certified("notarize", 1, first));
    expect(one.observed(held("new", undefined))).toContainEqual({ kind: "batch-dropped", maker: idOf(proposer) });
    expect(one.state().payload.has(batch("new").digest)).toBe(true);
    expect(one.state().payload.size).toBe(maxIndexedBatches);
    expect(one.state().fetchingBatches.size).toBe(0);
  });

  test("and drops none that the block names", () => {
    const one = full(() => idOf(proposer));
    const last = Array.from({ length: 100 }, (_, i) => batch(`${maxIndexedBatches - 1 - i}`));
    const first = block(1, { body: { batches: [...last, batch("new")] } });
    one.feed(propose(first));
    one.feed(certified("notarize", 1, first));
    expect(casts(one.feed(held("new", undefined)))).toEqual(["finalize 1"]);
    expect([...last, batch("new")].every(({ digest }) => one.state().payload.has(digest))).toBe(true);
  });
});

test("a block with more payments than members can check quickly gets no vote", () => {
  const votesFor = (count: number) => {
    const batches = Array.from({ length: count }, (_, i) => ({ ...batch(`full ${i}`), payments: 8_000 }));
    const one = startMember();
    for (const each of batches) one.feed({ kind: "batch-held", batch: each, creator: leaderOfFirst });
    return casts(one.feed(propose(block(1, { body: { batches } }))));
  };
  expect(votesFor(8)).toEqual(["notarize 1"]);
  expect(votesFor(9)).toEqual(["nullify 1"]);
});

test("a block includes members' batches round robin", () => {
  const pile = Array.from({ length: 100 }, (_, i) => entry(`pile ${i}`, "a"));
  const selected = selectBatches([...pile, entry("x", "b"), entry("y", "c"), entry("z", "b")], 6);
  expect(selected.map(({ maker }) => maker).join("")).toBe("abcaba");
  // Few batches can have more payments than a block takes.
  const full = ["a", "a", "a", "a", "a", "a", "a", "a", "b"].map((maker, i) => ({
    ...entry(`full ${i}`, maker),
    batch: { ...batch(`full ${i}`), payments: 8_000 },
  }));
  const makers = selectBatches([...full, entry("one payment", "c")], 20).map(({ maker }) => maker);
  expect(makers.join("")).toBe("abcaaaaaa");
  // Where a full batch finds no place, a small one still does.
  const others = Array.from({ length: 9 }, (_, i) => ({ ...full[0]!, maker: `${i}` }));
  expect(selectBatches([...others, entry("one payment", "c")], 20).map(({ maker }) => maker)).toContain("c");
});

test("a block has no more certificates than fit its body, and other batches pass those that do not", () => {
  const signers = Array.from({ length: 67 }, (_, seat) => seat as SeatIndex);
  const certificate = { signers, signature: new Uint8Array(67 * 64) };
  const zoned = Array.from({ length: 100 }, (_, i) => ({
    ...entry("", "a"),
    batch: { ...batch(`${i}`), zone: "EU", certificate },
  }));
  const selected = selectBatches([...zoned, entry("plain", "a")], 256);
  expect(selected.map((each) => each.batch.zone)).toEqual([...Array(5).fill("EU"), ""]);
});
