import { describe, expect, test } from "vitest";
import { createRandom } from "../../lib/random.ts";
import { sized } from "../../testkit/size.ts";
import { blockWith } from "../codec/testing/builders.ts";
import { type Certificate, epoch, height, seatIndex, view } from "../consensus/types.ts";
import { restoreLedger } from "./block-execution.ts";
import { decodeProof, encodeProof, genesisAnchor, proveReceipt, verifyProof } from "./proofs/settlement-proof.ts";
import { parseTransaction } from "./state/governance/transaction.ts";
import { batchOf, decisionOf, ledgerOptionsOf, message, testChain } from "./testing/chain.ts";
import { receiptSource } from "./trees/receipt-tree.ts";

const frames = sized({ usual: 5_000, long: 100_000 });

/** Returns a good frame with bytes changed, cut, repeated or inserted, or pure noise. */
function mutate(good: Uint8Array, next: () => number): Uint8Array {
  const below = (n: number) => Math.floor(next() * n);
  const kind = below(8);
  if (kind === 0) return Uint8Array.from({ length: below(200) }, () => below(256));
  if (kind === 1) return good.subarray(0, below(good.length));
  const bytes = good.slice();
  for (let i = 0; i <= below(4); i++) bytes[below(bytes.length)] = kind < 4 ? below(256) : below(2) * 255;
  if (kind !== 7) return bytes;
  const [from, to, at] = [below(bytes.length), below(bytes.length), below(bytes.length)];
  return Uint8Array.of(...bytes.subarray(0, at), ...bytes.subarray(Math.min(from, to), Math.max(from, to)));
}

const chain = testChain();
const paid = message(chain, "a", [{ id: 1 }, { id: 2, amount: 0 }, { id: 3 }]);
const { messages } = chain.execute([batchOf(paid)]);

/** `handovers`: number of times that the chain's own set is handed over. */
function proof(handovers: number): Uint8Array {
  const { root } = chain.ledger.executed;
  const { header, hash } = blockWith({
    chainId: chain.chainId,
    view: view(9),
    height: height(2),
    parentView: view(8),
    time: chain.genesis.time + 1,
    rootHeight: height(1),
    root,
  });
  const finalization: Certificate = {
    kind: "finalize",
    epoch: epoch(0),
    view: view(9),
    block: hash,
    signers: [0, 1, 2, 3].map(seatIndex),
    signature: new Uint8Array(96).fill(1),
  };
  const [outcome] = messages;
  const state = chain.ledger.stateProof(1, 1);
  if (!outcome || !state) throw new Error("nothing executed");
  const sources = [receiptSource(paid, outcome.messageHash, outcome.codes)];
  const time = chain.blocks[0]?.header.time ?? 0;
  const place = { height: 1, time, position: 2, messages: sources, governance: [] };
  const handover = { ...state, header, finalization };
  const parties = chain.ledger.partiesProof({ debtor: 0, creditor: 2 }, 1)!;
  return encodeProof({ ...proveReceipt(place)!, ...handover, parties, handovers: Array(handovers).fill(handover) });
}

describe("hostile frames", () => {
  test("proofs: refused, or the very bytes that were read", () => {
    const next = createRandom(1);
    for (const [handovers, share] of [
      [0, 0.9],
      [2, 0.1],
    ] as const) {
      const good = proof(handovers);
      expect(decodeProof(good).kind).toBe("ok");
      let read = 0;
      for (let i = 0; i < share * frames; i++) {
        const bytes = mutate(good, next);
        const decoded = decodeProof(bytes);
        if (decoded.kind === "refused") continue;
        read += 1;
        if (read % 50 === 0) expect(encodeProof(decoded.value)).toEqual(bytes);
      }
      expect(read).toBeGreaterThan((share * frames) / 100);
    }
  });

  test("with signature checks stubbed out, only the genuine proof verifies", () => {
    const good = proof(0);
    const uetr = paid.records.subarray(2 * 80, 2 * 80 + 16);
    // The certificate's signature is the only part that hashes do not protect.
    const stubVerifier = { verifyCertificate: ({ signature }: Certificate) => signature.every((byte) => byte === 1) };
    const anchor = genesisAnchor(chain.genesis, chain.chainId, { ...stubVerifier, provesPossession: () => false });
    const clock = { now: chain.genesis.time };
    expect(verifyProof(good, anchor, clock).kind).toBe("settled");
    const next = createRandom(2);
    for (let i = 0; i < frames; i++) {
      const bytes = mutate(good, next);
      if (Buffer.compare(bytes, good) === 0) continue;
      const verdict = verifyProof(bytes, anchor, clock);
      // A mutation may remove signers and still cover. A real verifier would reject the signature.
      if (verdict.kind === "settled") expect(verdict.payment.uetr).toEqual(uetr);
    }
  });

  test("governance transactions: refused, or parsed, never an exception", () => {
    const good = decisionOf(
      chain.chainId,
      3,
      { kind: "relimit", institution: "QSWADEFFXXX", currency: "EUR", debitCap: 5, perDayLimit: "77" },
      0,
      [0, 2].map((key) => ({ key: `${key}`.repeat(64), sign: () => new Uint8Array(64).fill(key) })),
    ).bytes;
    expect(parseTransaction(good).kind).toBe("ok");
    const next = createRandom(3);
    let refused = 0;
    for (let i = 0; i < frames; i++) if (parseTransaction(mutate(good, next)).kind === "refused") refused += 1;
    expect(refused).toBeGreaterThan(frames / 10);
  });

  test("snapshots: none of them is the state that was asked for", () => {
    const [part] = chain.ledger.snapshot();
    if (!part) throw new Error("no part");
    const next = createRandom(4);
    const options = ledgerOptionsOf(chain);
    for (let i = 0; i < frames / 5; i++) {
      const bytes = mutate(part, next);
      if (Buffer.compare(bytes, part) === 0) continue;
      expect(restoreLedger(options, [bytes], chain.ledger.executed.root).kind, `frame ${i}`).toBe("refused");
    }
  });
});
