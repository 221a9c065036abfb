import { expect, test } from "vitest";
import { createSignedChain, memberNamed, type SignedChain } from "../testing/signed-chain.ts";
import { finalityDocument, verifyFinality } from "./finality-proof.ts";
import { encodeHandover, type Handover, maxHandovers } from "./settlement-proof-codec.ts";

/** Gives the seats new keys, one in each epoch, and returns each epoch's handover. */
function rotate(chain: SignedChain, name: string, epochs: number): Handover[] {
  return Array.from({ length: epochs }, (_, n) => {
    const member = { ...memberNamed(`${name} ${n}`, n % 4), id: `seat-${n % 4}` };
    return chain.range(chain.execute([], [{ kind: "set-members", members: [member] }])).proof;
  });
}

/** Proves the last handover's own header. */
function proofBy(path: readonly Handover[]) {
  const { header, finalization } = path.at(-1)!;
  return finalityDocument({ headers: [header], finalization, handovers: path.map(encodeHandover) });
}

const currentAnchor = (chain: SignedChain) => ({ ...chain.anchor, config: chain.ledger().epochConfig });

test("a block is proven final after more than 256 handovers, from genesis or from the current anchor", () => {
  const chain = createSignedChain();
  const path = rotate(chain, "next", maxHandovers + 1);
  expect(verifyFinality(proofBy(path), chain.anchor).kind).toBe("final");
  expect(verifyFinality(proofBy(path.slice(-1)), chain.anchor).kind).toBe("refused");
  expect(verifyFinality(proofBy(path.slice(-1)), currentAnchor(chain)).kind).toBe("final");
});

test("a branch with another set for the anchor's epoch, or an earlier one, counts until its signers are retired", () => {
  const ours = createSignedChain();
  const theirs = proofBy(rotate(createSignedChain(), "theirs", 1));
  rotate(ours, "first", 1);
  expect(verifyFinality(theirs, currentAnchor(ours)).kind).toBe("final");
  rotate(ours, "second", 2);
  expect(verifyFinality(theirs, currentAnchor(ours)).kind).toBe("final");
  rotate(ours, "third", 3);
  expect(verifyFinality(theirs, currentAnchor(ours))).toMatchObject({ undecided: "signers-not-trusted" });
});
