import { describe, expect, test } from "vitest";
import { readRecord } from "../../codec/payment-message.ts";
import { blockWith } from "../../codec/testing/builders.ts";
import { unwrap } from "../../codec/testing/unwrap.ts";
import type { Certificate } from "../../consensus/types.ts";
import { epoch, height, seatIndex, view } from "../../consensus/types.ts";
import { memberKeys, verifyPossession } from "../../crypto/bls.ts";
import { verifyCertificate } from "../../crypto/quorum-certificate-verification.ts";
import { signatureChecks } from "../../crypto/set-signature-checks.ts";
import { openLedger } from "../block-execution.ts";
import { decodeSnapshot } from "../snapshot-codec.ts";
import type { GenesisDocument } from "../state/genesis.ts";
import {
  batchOf,
  bundle,
  delegating,
  ledgerOptionsOf,
  message,
  type PaymentFields,
  signAction,
  type TestChain,
  testChain,
} from "../testing/chain.ts";
import { finalizationOf, memberNamed } from "../testing/signed-chain.ts";
import { type ReceiptSource, receiptSource } from "../trees/receipt-tree.ts";
import type { ExecutedBlock } from "../types.ts";
import {
  checkPaths,
  decodeProof,
  encodeProof,
  genesisAnchor,
  type Handover,
  proveReceipt,
  satisfiesCoverage,
  type TrustAnchor,
  verifyProof as verifyAt,
} from "./settlement-proof.ts";
import { decodeHandover, encodeHandover, maxHandovers } from "./settlement-proof-codec.ts";
import { parseHandoverSet, selectHandoverPath, trustedSetOf } from "./validator-set-handover.ts";

/** The verifier's time, and that of the proofs' headers: a day after genesis. */
const now = 1_767_312_000_000;
const verifyProof = (bytes: Uint8Array, anchor: TrustAnchor) => verifyAt(bytes, anchor, { now });

const regions = ["eu-west", "us-east", "ap-south", "eu-north"] as const;

function member(name: string, region: string): GenesisDocument["members"][number] {
  return { ...memberNamed(name, 0), region, zones: region.startsWith("eu") ? ["EU"] : [] };
}

const genesisMembers = regions.map((region, i) => member(`seat-${i}`, region));
const realCrypto = {
  verifyEd25519: () => true,
  verifySignature: () => true,
  verifyBls: () => true,
  provesPossession: verifyPossession,
};
const chainOf = () => testChain({ members: genesisMembers, ...delegating() }, { crypto: realCrypto });

/** Returns a finalized block above the executed height that names its root. */
function finalizeRoot({ ledger, chainId }: TestChain, seats: readonly number[] = [0, 1, 2, 3]) {
  const config = ledger.epochConfig;
  const block = blockWith({
    chainId,
    epoch: config.epoch,
    view: view(900),
    height: height(ledger.executed.height + 1),
    parentView: view(899),
    time: now,
    proposer: seatIndex(1),
    rootHeight: ledger.executed.height,
    root: ledger.executed.root,
  });
  return { header: block.header, finalization: finalizationOf(config, block, seats) };
}

const anchorOf = ({ genesis, chainId }: TestChain) => genesisAnchor(genesis, chainId, signatureChecks);

type Message = ReturnType<typeof message>;

const sourcesOf = (messages: readonly Message[], { messages: outcomes }: ExecutedBlock): readonly ReceiptSource[] =>
  messages.map((each, i) => {
    const outcome = outcomes[i];
    if (!outcome) throw new Error("a message without outcome");
    return receiptSource(each, outcome.messageHash, outcome.codes);
  });

interface Paid {
  readonly chain: TestChain;
  readonly messages: readonly Message[];
  readonly executed: ExecutedBlock;
}

/** Executes three messages and a bundle in one block. The second message and the bundle each have a rejected payment. */
function executePayments(changes: Parameters<typeof message>[3] = {}): Paid {
  const chain = chainOf();
  const many = Array.from({ length: 70 }, (_, i): PaymentFields => ({ id: 100 + i, amount: i === 40 ? 0 : 1 + i }));
  const messages = [
    message(chain, "a", [{ id: 1 }, { id: 2 }], changes),
    message(chain, "b", many, changes),
    message(chain, "c", [{ id: 3 }], changes),
    bundle(
      chain,
      [
        { message: "d", id: 4, amount: 5 },
        { message: "e", id: 5, amount: 0 },
        { message: "f", id: 6, amount: 7, institution: 1, debtor: 2, creditor: 0 },
      ],
      changes,
    ),
  ];
  const executed = chain.execute([batchOf(...messages)]);
  return { chain, messages, executed };
}

function proofOf(
  { chain, messages, executed }: Paid,
  position: number,
  more: { readonly seats?: readonly number[]; readonly handovers?: readonly Handover[] } = {},
): Uint8Array | undefined {
  const state = chain.ledger.stateProof(executed.height, chain.ledger.executed.height);
  if (!state) throw new Error("no path to the newest root");
  const time = chain.blocks[executed.height - 1]?.header.time ?? 0;
  const { handovers = [] } = more;
  const source = { height: executed.height, time, position, messages: sourcesOf(messages, executed), governance: [] };
  const receipt = proveReceipt(source);
  const parties = receipt && chain.ledger.partiesProof(readRecord(receipt.record, 0), chain.ledger.executed.height);
  return parties && encodeProof({ ...receipt, ...state, parties, handovers, ...finalizeRoot(chain, more.seats) });
}

function provenOf(...args: Parameters<typeof proofOf>): Uint8Array {
  const bytes = proofOf(...args);
  if (!bytes) throw new Error("no proof");
  return bytes;
}

describe("a settled payment's proof", () => {
  test("is verified offline from genesis, for every payment of the block", () => {
    const block = executePayments();
    const anchor = anchorOf(block.chain);
    const amountByPosition = { 0: 100, 1: 100, 2: 1, 41: 40, 43: 42, 71: 70, 72: 100 };
    for (const [position, amount] of Object.entries(amountByPosition)) {
      const verdict = verifyProof(provenOf(block, Number(position)), anchor);
      expect(verdict).toMatchObject({ kind: "settled", institution: 0, height: 1, payment: { amount } });
      expect(verdict.kind === "settled" && verdict.time).toBe(block.chain.blocks[0]?.header.time);
    }
  });

  test("works for a bundle entry too, and names its institution", () => {
    const block = executePayments();
    const anchor = anchorOf(block.chain);
    const verdicts = [73, 75].map((position) => verifyProof(provenOf(block, position), anchor));
    expect(verdicts).toMatchObject([
      { kind: "settled", institution: 0, payment: { amount: 5 } },
      { kind: "settled", institution: 1, payment: { amount: 7 } },
    ]);
  });

  test("is not made for a rejected payment, nor for a position without one", () => {
    const block = executePayments();
    expect(proofOf(block, 42)).toBeUndefined();
    expect(proofOf(block, 74)).toBeUndefined();
    expect(proofOf(block, 76)).toBeUndefined();
  });

  test("does not verify when a rejected payment is put in a settled one's place", () => {
    const block = executePayments();
    const decoded = unwrap(decodeProof(provenOf(block, 41)));
    const [, second] = block.messages;
    const record = second?.records.slice(64 * 40, 64 * 41) ?? new Uint8Array(64);
    const forged = encodeProof({ ...decoded, record, position: 42 });
    expect(verifyProof(forged, anchorOf(block.chain))).toMatchObject({ kind: "refused" });
  });

  test.each([
    ["message", 41],
    ["bundle", 75],
  ])("fails when any byte is changed, cut or added: of a %s", (_, position) => {
    const block = executePayments();
    const bytes = provenOf(block, position);
    const anchor = anchorOf(block.chain);
    const keys = memberKeys(anchor.config);
    const quick = { ...anchor, verifyCertificate: (c: Certificate) => verifyCertificate(keys, c) !== undefined };
    expect(verifyProof(bytes, quick).kind).toBe("settled");
    for (let at = 0; at < bytes.length; at++) {
      const flipped = bytes.slice();
      flipped[at] = (flipped[at] ?? 0) ^ (1 << (at % 8));
      expect(verifyProof(flipped, quick).kind, `byte ${at}`).toBe("refused");
    }
    for (let length = 0; length < bytes.length; length += 37)
      expect(verifyProof(bytes.subarray(0, length), quick).kind).toBe("refused");
    expect(verifyProof(Uint8Array.of(...bytes, 0), quick).kind).toBe("refused");
  });

  test("of another chain, or under too few signatures or regions, is refused with the reason", () => {
    const block = executePayments();
    const other = anchorOf(testChain({ members: genesisMembers, chainName: "other" }));
    expect(verifyProof(provenOf(block, 0), other)).toEqual({ kind: "refused", reason: "it is of another chain" });
    expect(verifyProof(provenOf(block, 0, { seats: [0, 1, 3] }), anchorOf(block.chain))).toEqual({
      kind: "refused",
      reason: "no signature from ap-south, which settlement requires",
    });
  });

  test("of a residency zone needs no signature of the zone's degraded region", () => {
    const block = executePayments({ zone: 1 });
    expect(verifyProof(provenOf(block, 0), anchorOf(block.chain)).kind).toBe("settled");
    const { config } = anchorOf(block.chain);
    const state = { coverage: { modeSeq: 1, degraded: ["eu-north"] }, zones: ["EU"] };
    const seats = [0, 1, 2].map(seatIndex);
    expect(satisfiesCoverage(config, state, seats)).toBe(true);
  });

  test("serves older payments too: any later root leads to them", () => {
    const block = executePayments();
    for (let i = 0; i < 20; i++) block.chain.execute([]);
    expect(verifyProof(provenOf(block, 72), anchorOf(block.chain)).kind).toBe("settled");
  });
});

/** Replaces a member by a fresh one and closes the epoch. */
function replaceMember(chain: TestChain, index: number, name: string): void {
  const { members } = chain.ledger.epochConfig;
  const { id = "", region = "" } = members[index] ?? {};
  const transaction = signAction(chain, { kind: "set-members", members: [member(name, region)], remove: [id] });
  const { governance } = chain.execute([], { governance: [transaction] }, { closing: true });
  expect(governance).toMatchObject([{ granted: true, reason: "" }]);
}

function buildHandover(chain: TestChain): Handover {
  const { set, setPath } = chain.ledger.stateProof(1, chain.ledger.executed.height)!;
  return { set, setPath, ...finalizeRoot(chain) };
}

describe("trust passes to later sets", () => {
  test("a payment of a later epoch is proven from genesis while more than F of its members still sign", () => {
    const block = executePayments();
    replaceMember(block.chain, 0, "new-0");
    replaceMember(block.chain, 1, "new-1");
    expect(block.chain.ledger.epochConfig.epoch).toBe(epoch(2));
    const bytes = provenOf(block, 41);
    expect(verifyProof(bytes, anchorOf(block.chain))).toMatchObject({ kind: "settled" });
  });

  test("when too few are left a handover in between leads there; without it the proof is refused", () => {
    const block = executePayments();
    replaceMember(block.chain, 0, "new-0");
    replaceMember(block.chain, 1, "new-1");
    const handover = buildHandover(block.chain);
    replaceMember(block.chain, 2, "new-2");
    const anchor = anchorOf(block.chain);
    expect(verifyProof(provenOf(block, 41), anchor)).toMatchObject({
      reason: "1 power of the trusted set of epoch 0 signed for epoch 3",
    });
    const whole = provenOf(block, 41, { handovers: [handover] });
    expect(verifyProof(whole, anchor)).toMatchObject({ kind: "settled" });
    for (let at = 0; at < whole.length; at += 41) {
      const flipped = whole.slice();
      flipped[at] = (flipped[at] ?? 0) ^ 16;
      expect(verifyProof(flipped, anchor).kind, `byte ${at}`).toBe("refused");
    }
  });

  test("a path across many epochs is found by probing few of them", () => {
    const block = executePayments();
    const { chain } = block;
    const kept: Handover[] = [];
    for (let i = 0; i < 40; i++) {
      replaceMember(chain, i % 4, `member-${i}`);
      kept.push(buildHandover(chain));
    }
    const last = kept.pop();
    let probes = 0;
    const known = kept.map((each) => () => {
      probes += 1;
      return each;
    });
    const path = last && selectHandoverPath(anchorOf(chain).config, known, last);
    // Two epochs replace two of the four members, so every second handover is needed.
    expect(path?.map(({ header }) => header.epoch)).toEqual(Array.from({ length: 19 }, (_, i) => 2 * i + 2));
    expect(probes).toBeLessThan(20 * Math.log2(40) + 20);
    expect(verifyProof(provenOf(block, 41, { handovers: path ?? [] }), anchorOf(chain)).kind).toBe("settled");
  });

  test("the fewest handovers that lead from the verifier's set are selected; none if there is no path", () => {
    const block = executePayments();
    const { chain } = block;
    const kept: Handover[] = [];
    for (let i = 0; i < 4; i++) {
      replaceMember(chain, i, `next-${i}`);
      kept.push(buildHandover(chain));
    }
    const last = buildHandover(chain);
    const epochsOf = (path: readonly Handover[] | undefined) => path?.map(({ header }) => header.epoch);
    const genesis = { ...anchorOf(chain).config };
    const known = kept.map((each) => () => each);
    expect(epochsOf(selectHandoverPath(genesis, known, last))).toEqual([2]);
    expect(epochsOf(selectHandoverPath(parseHandoverSet(kept[1]!)!, known, last))).toEqual([]);
    expect(selectHandoverPath(genesis, known.slice(2), last)).toBeUndefined();
    for (const each of kept) expect(decodeHandover(encodeHandover(each))).toEqual(each);
    expect(decodeHandover(encodeHandover(last).subarray(1))).toBeUndefined();
    const handovers = selectHandoverPath(genesis, known, last) ?? [];
    expect(verifyProof(provenOf(block, 41, { handovers }), anchorOf(chain))).toMatchObject({ kind: "settled" });
  });

  test("a rogue key without a proof of possession cannot cancel others out of an aggregate", () => {
    const block = executePayments();
    replaceMember(block.chain, 0, "new-0");
    const bytes = provenOf(block, 41);
    const anchor = { ...anchorOf(block.chain), provesPossession: () => false };
    expect(verifyProof(bytes, anchor)).toMatchObject({ reason: "the proof of possession of new-0 is not its key's" });
  });
});

describe("a proof names both banks", () => {
  test("also a bank and accounts that came after genesis, and neither can be swapped for another", () => {
    const chain = chainOf();
    for (const action of [
      { kind: "add-institution", institution: { bic: "QSWECHZZXXX", key: "ab".repeat(32) } },
      { kind: "open-account", account: { institution: "QSWADEFFXXX", currency: "CHF", openingBalance: 5_000_00 } },
      { kind: "open-account", account: { institution: "QSWECHZZXXX", currency: "CHF" } },
    ] as const)
      expect(chain.execute([], { governance: [signAction(chain, action)] }).governance).toMatchObject([
        { granted: true },
      ]);
    const messages = [message(chain, "a", [{ id: 1, debtor: 8, creditor: 9, currency: 756 }])];
    const bytes = provenOf({ chain, messages, executed: chain.execute([batchOf(...messages)]) }, 0);
    expect(verifyProof(bytes, anchorOf(chain))).toMatchObject({ debtorBic: "QSWADEFFXXX", creditorBic: "QSWECHZZXXX" });

    const proof = unwrap(decodeProof(bytes));
    // True statements, about other accounts.
    const others = chain.ledger.partiesProof({ debtor: 2, creditor: 4 }, chain.ledger.executed.height)!;
    for (const side of ["debtor", "creditor"] as const) {
      const forged = encodeProof({ ...proof, parties: { ...proof.parties, [side]: others[side] } });
      expect(verifyProof(forged, anchorOf(chain))).toEqual({
        kind: "refused",
        reason: `the owner of the ${side}'s account is not under the header's root`,
      });
    }
  });

  test("under a root from before the newest account", () => {
    const { chain } = executePayments();
    const before = chain.ledger.partiesProof({ debtor: 0, creditor: 2 }, 1);
    const action = { kind: "open-account", account: { institution: "QSWADEFFXXX", currency: "CHF" } } as const;
    chain.execute([], { governance: [signAction(chain, action)] });
    expect([before?.accounts, chain.ledger.accounts.count]).toEqual([8, 9]);
    expect(chain.ledger.partiesProof({ debtor: 0, creditor: 2 }, 1)).toEqual(before);
  });
});

test("a saved proof holds under a later anchor until its signers have left", () => {
  const block = executePayments();
  const saved = provenOf(block, 0);
  const verdicts = [0, 1, 2].map((seat) => {
    replaceMember(block.chain, seat, `new-${seat}`);
    const moved = trustedSetOf(block.chain.ledger.state.set, finalizeRoot(block.chain).header);
    return verifyProof(saved, { ...signatureChecks, ...moved });
  });
  expect(verdicts).toMatchObject([{ kind: "settled" }, { kind: "settled" }, { undecided: "signers-not-trusted" }]);
});

test("one member that takes every seat of an invented set proves nothing", () => {
  const block = executePayments();
  const { chain } = block;
  const content = unwrap(decodeSnapshot(chain.ledger.snapshot()));
  const { set } = content.state;
  const { blsKey, peerKey } = set.members[0]!;
  const invented = { ...set, epoch: 1, members: set.members.map((each) => ({ ...each, blsKey, peerKey })) };
  const ledger = openLedger(ledgerOptionsOf(chain), { ...content, state: { ...content.state, set: invented } });
  const forged = provenOf({ ...block, chain: { ...chain, ledger } }, 0);
  const proof = unwrap(decodeProof(forged));
  expect(checkPaths(proof)).toBeUndefined();
  expect(signatureChecks.verifyCertificate(proof.finalization, ledger.epochConfig)).toBe(true);
  expect(verifyProof(forged, anchorOf(chain))).toEqual({
    kind: "refused",
    reason: "the validator set names a key twice",
  });
});

test("a proof may have all its handovers when each set remembers many former keys", () => {
  const decoded = unwrap(decodeProof(provenOf(executePayments(), 0)));
  const { header, finalization } = decoded;
  const handover: Handover = { set: new Uint8Array(42_000), setPath: new Uint8Array(96), header, finalization };
  const handovers = new Array<Handover>(maxHandovers).fill(handover);
  expect(decodeProof(encodeProof({ ...decoded, handovers })).kind).toBe("ok");
});
