import { randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import { appendEntry, type JournalEntry } from "../../netting/journal.ts";
import { buildSegment } from "../../netting/segment.ts";
import {
  addSegment,
  proveShare,
  type ShareProof,
  type ShareTree,
  segmentLeaf,
  sharesRootOf,
} from "../../netting/share-tree.ts";
import { buildAgentTransaction, buildInstitutionTransaction } from "../state/governance/transaction.ts";
import { testGenesis } from "../testing/chain.ts";
import { agent, banks, entry, keyNamed, memberTerms, netIn, opening, signCycle } from "../testing/netting.ts";
import { createSignedChain, memberNamed } from "../testing/signed-chain.ts";
import { encodeRange } from "./block-range-codec.ts";
import { encodeNettedProof, proveCycle, verifyNettedProof } from "./netting-proof.ts";
import { maxHandovers } from "./settlement-proof-codec.ts";

const honest = entry(0, 1, 10);

function segmentOf(debtor: number, payment: JournalEntry) {
  const content = {
    entries: [payment],
    leaves: [appendEntry(0n, payment)],
    payloads: banks.map(() => new Uint8Array()),
  };
  return buildSegment({ debtor, generation: 0, from: 0n, ...content }, randomBytes);
}

/** Settles `honest`, and a leaf in the colluder's segment that moves no money. The third bank is retired. */
function settleWith(
  forged: JournalEntry,
  colluder: number,
  { isInShare = true, retiredSigns = false, handovers = [] as Uint8Array[] } = {},
) {
  const chain = createSignedChain(
    testGenesis({
      members: [0, 1, 2, 3].map((i) => memberNamed(`seat-${i}`, i)),
      institutions: banks.map((bic) => ({ bic, key: keyNamed(bic).key })),
      accounts: banks.map((institution) => ({ institution, currency: "EUR", openingBalance: 10 })),
    }),
  );
  const { chainId } = chain;
  chain.execute(
    [],
    [opening({ members: memberTerms.map((terms, i) => (i < 2 ? terms : { ...terms, retired: true })) })],
  );
  const group = chain.ledger().state.netting![0]!;
  const segments = [segmentOf(0, honest), segmentOf(colluder, isInShare ? forged : { ...forged, amount: 1 })];
  const { root, inclusionOf } = netIn(group, [honest, forged]);
  const sharesRoot = sharesRootOf(segments.map(segmentLeaf));
  const cycle = signCycle(chainId, group, { ...netIn(group, [honest]), root, sharesRoot });
  if (retiredSigns) cycle.signatures[2] = cycle.signatures[0]!;
  const order = { group: group.name, bic: banks[0]!, sequence: 0, expiresAt: chain.now() + 60_000, amount: 10 };
  const prefund = buildInstitutionTransaction(chainId, { kind: "prefund-netting", ...order }, keyNamed(banks[0]!).sign);
  const height = chain.execute([], [], [prefund, buildAgentTransaction(chainId, cycle, agent.sign)]);
  const proof = proveCycle({ range: encodeRange(chain.range(height)), handovers }, group.name, 1);
  const tree: ShareTree = { segments: [], own: [] };
  for (const segment of segments) addSegment(tree, segment, segment.debtor);
  const verify = (slot: number, share?: ShareProof) =>
    verifyNettedProof(encodeNettedProof(proof!, { ...inclusionOf(slot), share }), chain.anchor, { now: chain.now() });
  return { proof, tree, verify };
}

test.each([
  ["is in no share", entry(0, 1, 900), 0, false],
  ["names another debtor", entry(0, 1, 900), 1, true],
  ["names a retired creditor", entry(1, 2, 900), 1, true],
  ["names a retired debtor", entry(2, 1, 900), 2, true],
])("a co-signed cycle proves no leaf that %s", (_, forged, colluder, isInShare) => {
  const { tree, verify } = settleWith(forged, colluder, { isInShare });
  expect(verify(0, proveShare(tree, honest))).toMatchObject({ kind: "proven" });
  const nearest = proveShare(tree, { ...forged, debtor: colluder, amount: isInShare ? forged.amount : 1 });
  expect(nearest).toBeDefined();
  for (const share of [undefined, proveShare(tree, honest), nearest])
    expect(verify(1, share)).toMatchObject({ reason: "the payment is not in the cycle" });
});

test("a co-signed cycle with a signature for a retired member does not settle", () => {
  expect(settleWith(entry(1, 2, 900), 1, { retiredSigns: true }).proof).toBeUndefined();
});

test("a proof keeps the newest handovers, as many as an ordinary one", () => {
  const handovers = Array.from({ length: maxHandovers + 1 }, (_, epoch) => Uint8Array.of(epoch >> 8, epoch));
  const kept = settleWith(entry(0, 1, 900), 0, { handovers }).proof!.handovers;
  expect([kept.length, kept[0]]).toEqual([maxHandovers, "0001"]);
});
