/** Members nullify the rest of a failed turn ahead of its views. A faulty member chooses which of them get a quorum. */
import { expect, test } from "vitest";
import { longTurnViews } from "./leader-election.ts";
import { assertAgreement, asVerified, createCluster } from "./testing/cluster.ts";
import { type Broadcast, type Digest, seatIndex, view as toView, type VoteKind, zeroDigest } from "./types.ts";

const primary = 0;
const late = 3;
const correct = [1, 2, late];
/** The first turn that an epoch has whole. */
const first = longTurnViews + 1;
const laterViews = Array.from({ length: longTurnViews - 1 }, (_, i) => first + 1 + i);

function viewOf(message: Broadcast): number {
  if (message.kind === "vote") return message.vote.view;
  if (message.kind === "certificate") return message.certificate.view;
  return message.kind === "proposal" ? message.proposal.block.header.view : 0;
}

const attacks = laterViews.flatMap((shown) => [false, true].map((restarts) => ({ shown, restarts })));

test.each(attacks)("blocks go on after a nullification of view $shown alone, with restarts: $restarts", (attack) => {
  let isAttacking = true;
  const cluster = createCluster({
    powers: [1, 1, 1, 1],
    preferred: [primary],
    seed: 1,
    intercept(from, to, message) {
      const view = viewOf(message);
      if (!isAttacking || view < first) return message;
      // One correct member hears nothing of the turn before that certificate, so the others need the primary's votes.
      if (to === late || from === late) return view === attack.shown ? message : undefined;
      if (from !== primary) return message;
      return message.kind === "vote" && message.vote.kind === "nullify" && [first, attack.shown].includes(view)
        ? message
        : undefined;
    },
  });
  const roundAt = (seat: number, view: number) => cluster.nodes[seat]!.state.rounds.get(toView(view));
  cluster.until(() => correct.every((seat) => roundAt(seat, attack.shown)?.nullification), 60_000);
  cluster.crash(primary);
  isAttacking = false;
  for (const skipped of laterViews.filter((view) => view !== attack.shown))
    expect(correct.filter((seat) => roundAt(seat, skipped)?.nullification)).toEqual([]);
  if (attack.restarts) for (const seat of correct) cluster.restart(seat);

  const before = cluster.height(late);
  cluster.batch(late);
  cluster.until(() => correct.every((seat) => cluster.height(seat) > before + 1), 30_000);
  assertAgreement(cluster);
});

test("a member that missed a failed turn joins the others in its last view", () => {
  const last = first + longTurnViews - 1;
  let isAttacking = true;
  const cluster = createCluster({
    powers: [1, 1, 1, 1],
    preferred: [primary],
    seed: 1,
    intercept(from, to, message) {
      const view = viewOf(message);
      if (!isAttacking || view < first) return message;
      if (to === late || from === late) return undefined;
      return from !== primary || (message.kind === "vote" && view < last) ? message : undefined;
    },
  });
  const views = () => correct.map((seat) => cluster.nodes[seat]!.state.view);
  cluster.until(() => views().includes(toView(last)), 60_000);
  // Long enough for the first resend, which repeats more views than the later ones.
  cluster.runFor(30_000);
  expect(views()).toEqual([last, last, first]);
  cluster.crash(primary);
  isAttacking = false;

  const before = cluster.height(late);
  cluster.until(() => correct.every((seat) => cluster.height(seat) > before), 30_000);
});

test.each([1, 2, 3, 4])(
  "a region whose member alone is shown that the turn failed is not degraded, seed %i",
  (seed) => {
    const cluster = createCluster({
      powers: [1, 1, 1, 1],
      preferred: [primary],
      seed,
      intercept(from, to, message) {
        const view = viewOf(message);
        if (from === primary && to === late && (view === first || view === first + 1)) return undefined;
        return view === first && message.kind === "vote" && (from === primary || to === primary) ? undefined : message;
      },
    });
    const firstRound = (seat: number) => cluster.nodes[seat]!.state.rounds.get(toView(first));
    const nullifiers = () => correct.filter((seat) => firstRound(seat)?.own.nullify);
    const degraded = () => cluster.nodes[1]!.coverage.degraded;
    function show(seat: number, kind: VoteKind, block: Digest, others: readonly number[]): void {
      const signed = { signers: [primary, ...others].map(seatIndex), signature: new Uint8Array(0) };
      const certificate = asVerified({ kind, epoch: cluster.config.epoch, view: toView(first), block, ...signed });
      cluster.input(seat, { kind: "certificate", from: seatIndex(primary), certificate });
    }

    // The primary completes the notarization between two members' timeouts and the third's, so it holds both certificates.
    cluster.until(() => nullifiers().length === 2, 120_000);
    const { hash } = firstRound(primary)!.proposal!.block;
    for (const seat of [primary, ...correct]) show(seat, "notarize", hash, [1, 2]);
    cluster.until(() => [1, 2].every((seat) => cluster.nodes[seat]!.state.view > first + 1), 30_000);
    show(late, "nullify", zeroDigest, nullifiers());

    cluster.until(() => firstRound(late)?.nullification !== undefined, 1_000);
    const { view } = cluster.nodes[1]!.state;
    cluster.until(() => degraded().length > 0 || cluster.nodes[1]!.state.view > view + 2 * longTurnViews, 120_000);
    expect(degraded()).toEqual([]);
    assertAgreement(cluster);
  },
);
