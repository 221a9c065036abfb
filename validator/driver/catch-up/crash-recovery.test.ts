import { expect, test } from "vitest";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { blockWith } from "../../../protocol/codec/testing/builders.ts";
import { startEpoch, step } from "../../../protocol/consensus/state-machine-step.ts";
import { asVerified, hashOf, testConfig } from "../../../protocol/consensus/testing/cluster.ts";
import type { Ballot, Block, Certificate, Input } from "../../../protocol/consensus/types.ts";
import { height, seatIndex, view, zeroDigest } from "../../../protocol/consensus/types.ts";
import { blsSigner } from "../../../protocol/crypto/bls.ts";
import { memberSigners } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import { createSigningGuard } from "../../signing/double-sign-guard.ts";
import { fastForwardCore } from "./crash-recovery.ts";

const config = testConfig({ powers: [1, 1, 1, 1] });
const coverage = { modeSeq: 0, degraded: [] };
const self = seatIndex(2);

/** Creates a core behind its signing guard, and collects the ballots that it requests. */
function createMember() {
  const signers = memberSigners(blsSigner(new Uint8Array(32).fill(1)), ed25519Signer(new Uint8Array(32).fill(2)));
  const signingGuard = createSigningGuard(signers, { ballots: [], proposals: [], finalized: undefined });
  const asked: Ballot[] = [];
  const core = {
    signingGuard,
    asked,
    now: 0,
    /** False while the disk still works on new ballots, which therefore have no signature. */
    writes: true,
    state: startEpoch(config, self, { height: height(0), root: config.anchor.root, coverage }),
    feed(input: Input) {
      const { state, effects } = step(core.state, input, { monotonic: core.now, wall: 1_000_000 + core.now });
      core.state = state;
      for (const effect of effects) {
        if (effect.kind !== "cast") continue;
        asked.push(effect.ballot);
        const admission = signingGuard.vote(config, self, effect.ballot);
        const vote = admission.kind === "admitted" && core.writes ? admission.sign() : undefined;
        if (vote) core.feed({ kind: "vote", from: self, vote });
      }
    },
  };
  return core;
}

const signers = [0, 1, 3].map(seatIndex);
const certificate = (kind: Certificate["kind"], at: number, block = zeroDigest) =>
  asVerified<Certificate>({ kind, epoch: config.epoch, view: view(at), block, signers, signature: new Uint8Array(0) });

/** Returns the blocks of views 1 to `length`, each the next one's parent. */
function chainOf(length: number): readonly Block[] {
  const blocks: Block[] = [];
  for (let i = 1; i <= length; i++) {
    const parent = blocks.at(-1)?.hash ?? config.anchor.hash;
    const position = { view: view(i), height: height(i), parentView: view(i - 1), parent };
    blocks.push(blockWith({ chainId: config.chainId, ...position, time: 1_000 + i, root: config.anchor.root }));
  }
  return blocks;
}

test("a checkpoint within the epoch preserves own votes: a nullified view is not finalized after it", () => {
  const core = createMember();
  const [, , third, fourth] = chainOf(4) as [Block, Block, Block, Block];
  core.feed({ kind: "start" });
  for (const { hash, header } of chainOf(3))
    core.feed({ kind: "certificate-verified", certificate: certificate("notarize", header.view, hash) });
  // The fourth view times out here and elsewhere, after a quorum had notarized its block.
  core.now = 60_000;
  core.feed({ kind: "timer", timer: "view", view: view(4) });
  expect(core.asked).toMatchObject([{ kind: "nullify", view: 4 }]);
  core.feed({ kind: "certificate-verified", certificate: certificate("nullify", 4) });
  core.feed({ kind: "certificate-verified", certificate: certificate("notarize", 4, fourth.hash) });
  core.feed({ kind: "blocks", blocks: [fourth], finalization: undefined });

  const finalized = { blocks: [third], finalization: certificate("finalize", 3, third.hash) };
  const executed = [{ height: height(3), root: hashOf("root 3"), coverage }];
  core.state = fastForwardCore(core.state, core.signingGuard, { finalized, executed, ordered: new Set() });
  core.feed({ kind: "start" });
  expect(core.asked.filter(({ view: at }) => at === 4)).toMatchObject([{ kind: "nullify" }]);
});

test("a ballot that is still being written is remembered through a checkpoint, and not sent", () => {
  const core = createMember();
  const [first] = chainOf(1) as [Block];
  core.feed({ kind: "start" });
  core.writes = false;
  core.feed({ kind: "certificate-verified", certificate: certificate("notarize", 1, first.hash) });
  core.now = 60_000;
  core.feed({ kind: "timer", timer: "view", view: view(2) });
  expect(core.asked).toMatchObject([{ kind: "nullify", view: 2 }]);

  const finalized = { blocks: [first], finalization: certificate("finalize", 1, first.hash) };
  const executed = [{ height: height(1), root: hashOf("root 1"), coverage }];
  core.state = fastForwardCore(core.state, core.signingGuard, { finalized, executed, ordered: new Set() });
  const { own, votes } = core.state.rounds.get(view(2)) ?? {};
  expect(own?.nullify).toBe(true);
  expect(votes?.nullify.size).toBe(0);
  const sent = step(core.state, { kind: "start" }, { monotonic: core.now, wall: 1_060_000 }).effects;
  expect(sent.filter((effect) => effect.kind === "broadcast" && effect.message.kind === "vote")).toEqual([]);
});
