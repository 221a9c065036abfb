import * as fc from "fast-check";
import { expect, test } from "vitest";
import { hybridSigner, verifySignature } from "../../../lib/keys/hybrid.ts";
import { toHex } from "../../codec/binary-reader-writer.ts";
import { type ActionDocument, actionSchema } from "../state/governance/action.ts";
import { checkKeyProof, proveKey } from "../state/governance/key-proof.ts";
import { governorsDigest } from "../state/governance/state.ts";
import { buildProposalTransaction } from "../state/governance/transaction.ts";
import { arbitraryActions } from "../testing/arbitrary-actions.ts";
import { decisionOf, keyProofOf, testChain } from "../testing/chain.ts";
import { cardOf, foundConsortium, keyOf, proofsOf, seatOf, signerOf } from "../testing/consortium.ts";
import { banksAt, LinkedChains } from "../testing/linked-chains.ts";

const suspension = { kind: "suspend-institution", bic: "QSWADEFFXXX" } as const;
const mistype = (key: string) => key.replace(/.$/, (digit) => (digit === "0" ? "1" : "0"));

test("a mistyped key joins two owners who must both sign neither as a governor nor as an owner", () => {
  const { chain, govern } = foundConsortium([12, 12]);
  expect(govern({ kind: "set-governance", threshold: 2, keys: [..."ab"].map(keyOf) })).toBe("");
  const owner = mistype(keyOf("g"));
  const proofs = proofsOf(chain.chainId, "g");
  const refusal = `the new governance key ${owner.slice(0, 16)}… has no proof that it can sign: compare the key with its holder's, who makes a proof with \`swarm key prove FILE --chain ${chain.chainId}\``;
  expect(govern({ kind: "set-governance", threshold: 2, keys: [keyOf("a"), owner], proofs })).toBe(refusal);
  expect(govern({ kind: "change-site", site: "b", owner, proofs })).toBe(refusal);
  expect([govern({ kind: "change-site", site: "b", owner: keyOf("g"), proofs }), govern(suspension)]).toEqual(["", ""]);
});

test("a spare key proves itself too, because a later threshold may need it", () => {
  const { govern } = foundConsortium();
  expect(govern({ kind: "set-governance", threshold: 1, keys: [..."abcdg"].map(keyOf) })).toContain("has no proof");
});

test("all governors can be replaced at once", () => {
  const { govern, chain } = foundConsortium();
  const proofs = proofsOf(chain.chainId, "efg");
  const replacement = govern({ kind: "set-governance", threshold: 3, keys: [..."efg"].map(keyOf), proofs });
  expect([replacement, govern(suspension)]).toEqual(["", ""]);
});

const hybrid = (fill: number) => {
  const { publicKey, sign } = hybridSigner(Buffer.alloc(32, fill), Buffer.alloc(32, ~fill));
  return { key: toHex(publicKey), sign };
};

test("a proof holds only for its key, on its chain and until its expiry, with both parts of its signature", () => {
  const { key, sign } = hybrid(1);
  const proof = proveKey({ chain: "main", key, expiresAt: 1_000 }, sign);
  const check = (text: string, chain = "main", time = 999, of = key) =>
    checkKeyProof(of, [text], { chain, time }, verifySignature);
  expect(check(proof)).toBe("");
  expect(check(proof, "test")).toContain("for another chain");
  expect(check(proof, "main", 1_000)).toContain("expired");
  expect(check(proof.slice(0, -1))).toContain("incomplete");
  for (const altered of [
    check(proof.replace("main.", "test."), "test"),
    check(proof.replace(".1000.", ".2000.")),
    check(proof.replace(key, mistype(key)), "main", 999, mistype(key)),
    check(proveKey({ chain: "main", key, expiresAt: 1_000 }, (bytes) => sign(bytes).subarray(0, 64))),
  ])
    expect(altered).toContain("did not sign");
});

test.each([
  [4, ""],
  [5, expect.stringContaining("would exceed")],
])("an open proposal has room for the proofs of four hybrid keys: %i", (count, reason) => {
  const { chainId, genesis, execute, ledger } = testChain();
  const signers = Array.from({ length: count }, (_, i) => hybrid(i));
  const proofs = signers.map(({ key, sign }) => keyProofOf(chainId, key, sign));
  const action = { kind: "set-governance", threshold: 1, keys: signers.map(({ key }) => key), proofs } as const;
  const proposal = { action, nonce: 0, expiresAt: genesis.time + 3_600_000 };
  const opener = { key: ledger.state.governance.keys[0]!, sign: () => new Uint8Array(64) };
  const approval = buildProposalTransaction(chainId, "approval", proposal, [opener]);
  expect(execute([], { governance: [approval] }).governance[0]?.reason).toEqual(reason);
});

const { chainId, genesis } = foundConsortium().chain;
const holders = [..."abcdefg"];
const holder = fc.constantFrom(...holders);
const threshold = fc.integer({ min: 1, max: 5 });

/** A key that is offered as a governor. `holder`: who has just shown that it can sign, if anybody has. */
interface Offer {
  readonly key: string;
  readonly proofs: string[];
  readonly holder?: string;
}

function offersOf(name: string): readonly [honest: Offer, ...misleading: Offer[]] {
  const { key, sign } = signerOf(name);
  return [
    { key, proofs: proofsOf(chainId, name), holder: name },
    { key, proofs: [] },
    { key, proofs: proofsOf("test", name) },
    { key, proofs: [proveKey({ chain: chainId, key, expiresAt: genesis.time }, sign)] },
    { key, proofs: [keyProofOf(chainId, key, signerOf("impostor").sign)] },
    { key: mistype(key), proofs: proofsOf(chainId, name) },
    { key: mistype(key), proofs: [keyProofOf(chainId, mistype(key), sign)] },
  ];
}

const offer = fc.oneof(
  { arbitrary: holder.map((name) => offersOf(name)[0]), weight: 3 },
  { arbitrary: fc.constantFrom(...holders.flatMap(offersOf)), weight: 2 },
);

interface Step {
  readonly action: ActionDocument;
  /** Those who have signed a proof or a card in it. */
  readonly proven: readonly (string | undefined)[];
}

const linked = new LinkedChains(["p", "q"], banksAt(["p", "q", "hub"], 100));
const anyAction = fc.oneof(...arbitraryActions.values()).map((draft): Step => {
  const action = draft(linked);
  return { action, proven: action.kind === "admit-site" ? ["e"] : [] };
});
const optional = fc.option(threshold, { nil: undefined, freq: 2 });
const step = fc.oneof(
  anyAction,
  anyAction,
  fc.tuple(fc.array(offer, { minLength: 1, maxLength: 4 }), threshold).map(([offers, needed]): Step => {
    const [keys, proofs] = [offers.map(({ key }) => key), offers.flatMap((each) => each.proofs)];
    return {
      action: { kind: "set-governance", threshold: needed, keys, proofs },
      proven: offers.map((each) => each.holder),
    };
  }),
  fc.tuple(holder, offer).map(
    ([site, { key, proofs, holder }]): Step => ({
      action: { kind: "change-site", site, owner: key, proofs },
      proven: [holder],
    }),
  ),
  fc.tuple(holder, optional).map(
    ([site, needed]): Step => ({
      action: { kind: "expel-site", site, threshold: needed, withoutLiveQuorum: true },
      proven: [],
    }),
  ),
  fc.tuple(holder, optional, fc.boolean()).map(([name, needed, isMistyped]): Step => {
    const seats = [seatOf(name, 1, 12)];
    const { site } = cardOf(name, seats).content;
    const owner = isMistyped ? mistype(keyOf(name)) : keyOf(name);
    const card = cardOf(name, seats, { site: { ...site, owner, institutions: [] }, institutions: [] });
    return { action: { kind: "admit-site", card, threshold: needed }, proven: isMistyped ? [] : [name] };
  }),
);

test("after any action, every governor has proven its key on joining, and enough of them can sign", async () => {
  const changing = new Set<string>();
  const property = fc.property(fc.array(step, { minLength: 20, maxLength: 20 }), (steps) => {
    const { ledger, run, govern } = foundConsortium();
    for (const { action, proven } of steps.filter((each) => actionSchema.safeParse(each.action).success)) {
      const before = ledger.state.governance;
      govern(action);
      const { keys, threshold: needed } = ledger.state.governance;
      const able = [...before.keys, ...proven.flatMap((name) => (name ? keyOf(name) : []))];
      expect(keys.filter((key) => !able.includes(key))).toEqual([]);
      expect(new Set(keys).size).toBeGreaterThanOrEqual(Math.max(1, needed));
      if (governorsDigest(before) !== governorsDigest(ledger.state.governance)) changing.add(action.kind);
    }
    const signers = holders.map(signerOf).filter(({ key }) => ledger.state.governance.keys.includes(key));
    const cancellation = { kind: "cancel-proposal", proposal: "0".repeat(40) } as const;
    expect(run(decisionOf(chainId, genesis.time, cancellation, 0, signers))).toBe("");
  });
  await fc.assert(property, { numRuns: 60, seed: 1, endOnFailure: true });
  expect([...changing].sort()).toEqual(["admit-site", "change-site", "expel-site", "set-governance"]);
});
