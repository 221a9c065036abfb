/** A region whose members vote in time is never degraded, whatever one member or a restart does. */
import { describe, expect, test } from "vitest";
import { recover } from "../restart-recovery.ts";
import { asVerified, hashOf } from "../testing/cluster.ts";
import {
  block,
  casts,
  certificate,
  certified,
  childOf,
  config,
  coverage,
  others,
  propose,
  self,
  startMember,
  type TestMember,
  vote,
  voteInput,
} from "../testing/single-member-harness.ts";
import { type Block, type Effect, height, type Input, type RegionVote, type SeatIndex, view } from "../types.ts";
import { regionBitmap } from "./bitmap.ts";
import { regionSlotName } from "./coverage.ts";

const [a, b, c] = others as [SeatIndex, SeatIndex, SeatIndex];
const first = block(1);
const regionOf = (seat: SeatIndex) => config.members[seat]?.region ?? "";
const suspicion = (by: SeatIndex, of: SeatIndex): RegionVote => ({
  kind: "suspect",
  epoch: config.epoch,
  modeSeq: 0,
  regions: regionBitmap(config, [regionOf(of)]),
  signer: by,
  signature: new Uint8Array(96),
});
const suspect = (by: SeatIndex, of: SeatIndex): Input => ({ kind: "region-vote", from: by, vote: suspicion(by, of) });

test("a vote on a region says nothing of the view that its member is in", () => {
  const one = startMember();
  const viewOf = (seat: SeatIndex) => one.state().activity.get(seat)?.view;
  one.feed(suspect(a, b));
  expect(viewOf(a)).toBe(viewOf(b));
});

const addedSigners = (effects: readonly Effect[]) =>
  effects.flatMap((effect) => (effect.kind === "extend" ? [effect.votes.map(({ signer }) => signer)] : []));

describe("finalize votes already held", () => {
  test("extend a finalization that comes without them", () => {
    const one = startMember();
    one.feed(propose(first));
    one.feed(certified("notarize", 1, first));
    one.feed(voteInput(a, vote("finalize", 1, a, first)));
    const received = certified("finalize", 1, first, [b, c, self]);
    expect(addedSigners(one.feed(received))).toEqual([[a]]);
  });

  test("extend also a later finalization that has a region which the first lacks", () => {
    const one = startMember();
    one.feed(propose(first));
    one.feed(voteInput(a, vote("finalize", 1, a, first)));
    for (const [signers, more] of [
      [[a, c, self], []],
      [[b, c, self], [{ certificate: [b, c, self], votes: [a] }]],
    ] as const) {
      const received = asVerified(certificate("finalize", 1, first, signers));
      const effects = one.feed({ kind: "certificate-verified", certificate: received });
      expect(
        effects.flatMap((effect) =>
          effect.kind === "extend"
            ? [{ certificate: effect.certificate.signers, votes: effect.votes.map((v) => v.signer) }]
            : [],
        ),
      ).toEqual(more);
    }
  });

  test("a bad one among them keeps no good one out", () => {
    const one = startMember();
    one.feed(propose(first));
    for (const seat of [a, b]) one.feed(voteInput(seat, vote("finalize", 1, seat, first)));
    const without = { ...certificate("finalize", 1, first, [c, self]) };
    expect(
      one.feed({ kind: "certificate-verified", certificate: asVerified(without) }).map(({ kind }) => kind),
    ).toContain("extend");
    const again = one.feed({ kind: "assembly-refused", ballot: without, bad: [b] });
    expect(addedSigners(again)).toEqual([[a]]);
  });
});

/** Builds a chain of blocks, each finalized by these signers. */
function finalize(one: TestMember, from: Block, count: number, signers: readonly SeatIndex[]): Block {
  let parent = from;
  for (let i = 0; i < count; i++) {
    const next = childOf(parent, { time: parent.header.time + 1_000 });
    one.feed(propose(next));
    for (const kind of ["notarize", "finalize"] as const) one.feed(certified(kind, next.header.view, next, signers));
    parent = next;
  }
  return parent;
}

describe("suspicions", () => {
  test("of a region that signs are answered with its signature", () => {
    const one = startMember();
    const all = [a, b, c, self].sort();
    one.feed(propose(first));
    one.feed(certified("finalize", 1, first, all));
    const message = { kind: "certificate", certificate: certificate("finalize", 1, first, all) };
    expect(one.feed(suspect(b, a))).toContainEqual({ kind: "broadcast", message });
  });

  test.each([
    ["months apart, silences do not add up", 4_000, "nullify"],
    ["a moment later, a correct leader's block may still act on them", 100, "notarize"],
  ])("are withdrawn when the region signs again: %s", (_name, afterMs, reaction) => {
    const one = startMember();
    one.feed(propose(first));
    one.feed(certified("finalize", 1, first, [b, c, self]));
    for (const seat of [b, c]) one.feed(suspect(seat, a));
    one.wait(afterMs);
    const last = finalize(one, first, 1, [a, b, c, self].sort());
    expect(one.state().coverage.slots.get(regionSlotName(suspicion(b, a)))).toBeUndefined();
    const { signer: _, ...ballot } = suspicion(b, a);
    const change = {
      kind: "degrade-region",
      regions: [regionOf(a)],
      certificate: { ...ballot, signers: [b, c, self] },
    } as const;
    one.stepWall(last.header.time - 100_000 - afterMs);
    const degrading = childOf(last, { body: { coverage: [change] } });
    expect(casts(one.feed(propose(degrading)))).toEqual([`${reaction} ${degrading.header.view}`]);
  });

  test("are answered with the region's signature, whatever finalizations a degraded region shows instead", () => {
    const one = startMember();
    const root = hashOf("root 1");
    one.feed(propose(first));
    one.feed(certified("finalize", 1, first));
    const mode = { modeSeq: 1, degraded: [regionOf(a)] };
    one.feed({ kind: "executed", height: height(1), root, coverage: mode });
    const second = childOf(first, { rootHeight: height(1), root });
    one.feed(propose(second));
    for (const signers of [
      [b, c, self],
      [a, b, self],
    ])
      one.feed(certified("finalize", 2, second, signers));
    const accused = one.feed({ kind: "region-vote", from: b, vote: { ...suspicion(b, c), modeSeq: 1 } });
    const shown = accused.flatMap((effect) =>
      effect.kind === "broadcast" && effect.message.kind === "certificate" ? [effect.message.certificate.signers] : [],
    );
    expect(shown).toEqual([[b, c, self]]);
  });

  test("start afresh after a restart: regions are not blamed for the unobserved time", () => {
    const one = startMember();
    one.feed(propose(first));
    one.feed(certified("finalize", 1, first));
    const last = finalize(one, first, 20, [a, b, c]);
    const finalization = asVerified(certificate("finalize", last.header.view, last));
    const executed = [{ height: height(0), root: config.anchor.root, coverage }];
    const record = { votes: [], proposals: [], statements: [], blocks: [], certificates: [], unsettled: [], executed };
    const settled = height(0);
    const finalized = { block: last, finalization };
    const again = startMember(config, self, recover(config, self, { ...record, settled, finalized }));
    finalize(again, last, 7, [b, c, self]);
    expect(again.state().coverage.cast.size).toBe(0);
    expect(again.state().finalized.view).toBe(view(28));
  });
});
