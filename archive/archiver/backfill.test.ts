import { expect, test } from "vitest";
import { followedChainOf } from "../../protocol/crypto/followed-chain.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { parseHandoverSet, trustedSetOf } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { testGenesis } from "../../protocol/ledger/testing/chain.ts";
import { createSignedChain, membersNamed, type SignedChain } from "../../protocol/ledger/testing/signed-chain.ts";
import { adoptHandovers } from "./backfill.ts";

const nextHandover = ({ execute, range }: SignedChain, checkpointInterval = 50) =>
  range(execute([], [{ kind: "set-parameters", parameters: { checkpointInterval } }])).proof;

/** Returns a chain, and another under its id whose keys are all different. */
function twoChains() {
  const real = createSignedChain();
  const other = createSignedChain({ ...testGenesis({ members: membersNamed("other") }), chainId: real.chainId });
  return { real, other, chain: followedChainOf({ genesis: canonicalJson(real.genesis) }) };
}

test("a handover that an archiver has made up with keys of its own is left out", () => {
  const { real, other, chain } = twoChains();
  const [forged, genuine] = [nextHandover(other), nextHandover(real)];
  expect([forged.header.epoch, genuine.header.epoch]).toEqual([1, 1]);
  expect(adoptHandovers([], [forged, genuine], 1, chain)).toEqual([genuine]);
});

test("what an archive has already is neither verified again nor replaced", () => {
  const { real, other, chain } = twoChains();
  // These would not follow from genesis.
  const [own, next] = [nextHandover(other), nextHandover(other, 60)];
  expect(adoptHandovers([own], [nextHandover(real), next], 2, chain)).toEqual([own, next]);
});

test("an archive keeps the handovers that the other one leaves out, or hides behind a false one", () => {
  const { real, chain } = twoChains();
  const [first, second] = [nextHandover(real), nextHandover(real, 60)];
  expect(adoptHandovers([first, second], [], 2, chain)).toEqual([first, second]);
  expect(adoptHandovers([second], [{ ...first, set: new Uint8Array(1) }, second], 2, chain)).toEqual([second]);
  expect(adoptHandovers([second], [first], 2, chain)).toEqual([first, second]);
});

test("no handover is of a later epoch than the copied header", () => {
  const { real, chain } = twoChains();
  const [first, second] = [nextHandover(real), nextHandover(real, 60)];
  expect(adoptHandovers([second], [first, second], 1, chain)).toEqual([first]);
});

test("after a gap in the handovers, those that follow from the anchor are adopted", () => {
  const { other, chain } = twoChains();
  const [anchored, next] = [nextHandover(other), nextHandover(other, 60)];
  const anchor = { ...chain.anchor, ...trustedSetOf(parseHandoverSet(anchored)!, anchored.header) };
  expect(adoptHandovers([], [anchored, next], 2, { ...chain, anchor })).toEqual([next]);
});
