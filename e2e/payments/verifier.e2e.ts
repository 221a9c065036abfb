/** The Go verifier and the swarm's own must agree on proofs from the real ledger. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { maxFencingToken, messageHash, type PaymentMessage, readRecord } from "../../protocol/codec/payment-message.ts";
import { seatIndex } from "../../protocol/consensus/types.ts";
import { addAggregates } from "../../protocol/crypto/bls.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import {
  encodeProof,
  type Handover,
  type Proof,
  proveReceipt,
  verifyProof,
} from "../../protocol/ledger/proofs/settlement-proof.ts";
import { encodeAnchor } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { type TrustedSet, trustedSetAfter } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { bundle, delegating, message, testGenesis } from "../../protocol/ledger/testing/chain.ts";
import { createDecidedChain } from "../../protocol/ledger/testing/pending-samples.ts";
import { createSignedChain, memberNamed, signerOf } from "../../protocol/ledger/testing/signed-chain.ts";
import { eraBlocks } from "../../protocol/ledger/trees/receipt-history-tree.ts";
import { receiptSource } from "../../protocol/ledger/trees/receipt-tree.ts";
import { useLogDirectory } from "../../testkit/scenario.ts";
import { buildVerifier, runVerifier } from "../../testkit/verifier/run.ts";

const directory = useLogDirectory("verifier-");
let program: string;
beforeAll(async () => {
  program = await buildVerifier(directory);
});

let saved = 0;
function save(content: string | Uint8Array): string {
  const name = String(saved++);
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

/** 48 in all. The first five have 32, the first six 33. */
const powers = [7, 7, 6, 6, 6, 1, 7, 7, 1];
const membersOf = (name: string) => powers.map((power, i) => ({ ...memberNamed(`${name}-${i}`, i), power }));

/** A chain whose first block has a file at positions 0 to 69, of which 40 is rejected, and a bundle at 70 and 71. */
function startChain() {
  const chain = createSignedChain(
    testGenesis({ members: membersOf("seat"), requiredRegions: { "region-0": 7 }, ...delegating() }),
  );
  const file = Array.from({ length: 70 }, (_, i) => ({ id: 100 + i, amount: i === 40 ? 0 : 1 + i }));
  const entries = [
    { message: "a", id: 1 },
    { message: "b", id: 2, institution: 1, debtor: 2, creditor: 0, fencingToken: maxFencingToken },
  ];
  chain.execute([message(chain, "file", file), bundle(chain, entries)]);

  function prove(position: number, height = 1): Proof {
    const { blocks, proof } = chain.range(height, height);
    const { time, messages: executed } = blocks[0]!;
    const messages = executed.map(({ signed, codes }) => receiptSource(signed, messageHash(signed.bytes), codes));
    const receipt = proveReceipt({ height, time, position, messages, governance: [] })!;
    const parties = chain.ledger().partiesProof(readRecord(receipt.record, 0), proof.header.rootHeight)!;
    return { ...receipt, ...proof, parties, handovers: [] };
  }

  /** Returns the Go verifier's verdicts, after comparing them with the swarm's own. Default anchor: genesis. */
  function verify(proofs: readonly (Proof | Uint8Array)[], anchor?: TrustedSet, now = chain.now()) {
    const encoded = proofs.map((proof) => (proof instanceof Uint8Array ? proof : encodeProof(proof)));
    const trust = anchor
      ? ["-anchor", save(encodeAnchor("test", anchor))]
      : ["-genesis", save(canonicalJson(chain.genesis))];
    const verdicts = runVerifier(program, [...trust, "-now", String(now), ...encoded.map(save)]);
    const expected = encoded.map((bytes) => {
      const own = verifyProof(bytes, { ...chain.anchor, ...anchor }, { now });
      if (own.kind === "refused") return undefined;
      const { payment, debtorBic: debtor, creditorBic: creditor, height, time } = own;
      const uetr = Buffer.from(payment.uetr).toString("hex");
      return { uetr, amount: String(payment.amount), currency: payment.currency, debtor, creditor, height, time };
    });
    expect(verdicts.map(({ payment }) => payment)).toEqual(expected);
    return verdicts.map(({ refused }) => refused ?? "valid");
  }

  function signedBy(seats: readonly number[], proof = prove(0)): Proof {
    const config = chain.ledger().epochConfig;
    const votes = seats.map((seat) => signerOf(config.members[seat]!.blsKey).signBallot(config, proof.finalization));
    return {
      ...proof,
      finalization: { ...proof.finalization, signers: seats.map(seatIndex), signature: votes.reduce(addAggregates) },
    };
  }

  /** Replaces the members one by one, and returns a handover for each epoch. */
  const replaceMembers = (next = membersOf("next")): Handover[] =>
    next.map((member, seat) => {
      chain.execute([], [{ kind: "set-members", members: [member], remove: [`seat-${seat}`] }]);
      expect(chain.ledger().epochConfig.members[seat]?.id).toBe(`next-${seat}`);
      return prove(0);
    });
  const pay = (signed: PaymentMessage) => prove(0, chain.execute([signed]));
  return { chain, prove, verify, signedBy, replaceMembers, pay };
}

test("accepts payments of a file and of a bundle, in an open and in a closed era", () => {
  const { chain, prove, verify, pay } = startChain();
  const proveAll = () => [0, 31, 32, 69, 70, 71].map((position) => prove(position));
  const proofs = proveAll();
  // The first skip ends exactly with the era, so that the open one is empty.
  for (const blocks of [eraBlocks - 1, 2 * eraBlocks + 5]) {
    chain.skip(blocks);
    proofs.push(...proveAll());
  }
  proofs.push(pay(message(chain, "later", [{ id: 3 }], { zone: 1 })));
  expect(verify(proofs)).toEqual(Array(19).fill("valid"));
});

test("reads the currency of a payment that is urgent, and to be paid only if covered", () => {
  const { chain, verify, pay } = startChain();
  const proof = pay(message(chain, "urgent", [{ id: 3, priority: "URGT", ifCovered: true }]));
  expect(verify([proof])).toEqual(["valid"]);
});

test("accepts the resolution that settled a hold, and never the hold, a decision or a rejection", () => {
  const { chain, settled, others } = createDecidedChain();
  const forged = others.map((proof) => ({ ...proof, codes: new Uint8Array(32) }));
  const files = [settled, ...others, ...forged].map((proof) => save(encodeProof(proof)));
  const trust = ["-genesis", save(canonicalJson(chain.genesis)), "-now", String(chain.now())];
  expect(runVerifier(program, [...trust, ...files])).toMatchObject([
    { payment: { amount: "100", debtor: "QSWADEFFXXX", creditor: "QSWBUS33XXX", height: 2 } },
    ...others.map(() => ({ refused: "the receipt is not that of a settled payment" })),
    ...others.map(() => ({ refused: "the message is not in the block" })),
  ]);
});

test("names a bank that was admitted later", () => {
  const { chain, verify, pay } = startChain();
  const bic = "QSWEFRPPXXX";
  chain.execute(
    [],
    [
      { kind: "add-institution", institution: { bic, key: "ab".repeat(32) } },
      { kind: "open-account", account: { institution: bic, currency: "EUR", openingBalance: 0 } },
    ],
  );
  const proof = pay(message(chain, "to the new bank", [{ id: 3, creditor: 8 }]));
  expect(Buffer.from(proof.parties.creditor.bic).toString()).toBe(bic);
  expect(verify([proof])).toEqual(["valid"]);
});

test("follows handovers to a set without any key of genesis", () => {
  const { prove, verify, replaceMembers } = startChain();
  const old = prove(0);
  const handovers = replaceMembers();
  const proof = { ...prove(0), handovers };
  const forged = {
    ...handovers[3]!,
    finalization: { ...handovers[3]!.finalization, signature: old.finalization.signature },
  };
  const ways = [handovers, [handovers[7]!, handovers[3]!], [], [forged]];
  expect(verify(ways.map((way) => ({ ...proof, handovers: way })))).toEqual([
    "valid",
    "valid",
    "too few trusted signers",
    "invalid signature",
  ]);
  const anchorAt = (at: number) => trustedSetAfter(handovers[at]!);
  expect(verify([proof, old], anchorAt(1))).toEqual(["valid", "valid"]);
  expect(verify([proof, old], anchorAt(8))).toEqual(["valid", "too few trusted signers"]);
});

test("refuses a new signer without a valid proof of possession", () => {
  const { verify, prove, replaceMembers } = startChain();
  const { proofOfPossession } = memberNamed("another", 0);
  const handovers = replaceMembers(membersOf("next").map((member) => ({ ...member, proofOfPossession })));
  expect(verify([{ ...prove(0), handovers }])).toEqual(["invalid proof of possession"]);
});

test("refuses a valid signature of 32 of 48 power, and accepts 33", () => {
  const { verify, signedBy } = startChain();
  // The Go verifier counts the power only after the signature has verified.
  expect(verify([signedBy([0, 1, 2, 3, 4]), signedBy([0, 1, 2, 3, 4, 5])])).toEqual(["no quorum: 32 of 48", "valid"]);
});

test("refuses a quorum without a required region", () => {
  const { verify, signedBy } = startChain();
  expect(verify([signedBy([1, 2, 3, 4, 5, 6, 7, 8])])).toEqual(["a required region did not sign"]);
});

test("refuses an expired anchor, and a header from the future", () => {
  const { chain, verify, prove } = startChain();
  const [expiry, earliest] = [chain.genesis.time + 14 * dayMs, prove(0).header.time - 300_000];
  const verdicts = [expiry - 1, expiry, earliest, earliest - 1].flatMap((now) => verify([prove(0)], undefined, now));
  expect(verdicts).toEqual(["valid", "the anchor has expired", "valid", "dated in the future"]);
});

test.each([33, 71])("refuses the proof of payment %i with any byte changed, cut off or added", (position) => {
  const { chain, verify, prove } = startChain();
  if (position > 69) chain.skip(2 * eraBlocks);
  const bytes = encodeProof(prove(position));
  const changed = Array.from(bytes, (byte, at) => bytes.with(at, byte ^ (1 << (at % 8))));
  const verdicts = verify([bytes, bytes.subarray(0, -1), Uint8Array.of(...bytes, 0), ...changed]);
  expect(verdicts.lastIndexOf("valid")).toBe(0);
});
