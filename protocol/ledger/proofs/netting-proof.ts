/** Proves offline that a cycle settled, and that a payment was in it (docs/internals/netting.md, Proofs). */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { buildMerkleTree, merklePath, spanPaths, verifyMerklePath } from "../../codec/merkle.ts";
import { commitmentOf, uetrIn } from "../../netting/content.ts";
import { toSettledCycle } from "../../netting/cycle-settlement.ts";
import { cycleSchema, fieldFromHex, fieldToHex, type SettledCycle } from "../../netting/group.ts";
import {
  cycleTreeDepth,
  type Inclusion,
  maxCycleEntries,
  maxGroupMembers,
  verifyInclusion,
} from "../../netting/journal.ts";
import { type ShareProof, verifyShareProof } from "../../netting/share-tree.ts";
import { parseTransaction } from "../state/governance/transaction.ts";
import { historyLeaf, indexInEra } from "../trees/receipt-history-tree.ts";
import { governanceLeaf, idsDigest, type ReceiptBlock, receiptLeaves, receiptsRoot } from "../trees/receipt-tree.ts";
import { rangeLeaves, receiptsOf } from "./block-range.ts";
import { decodeRange, decodeRangeProof, encodeRangeProof, type RangeBlock } from "./block-range-codec.ts";
import { checkStateProof, type TrustAnchor, verifySettledHeader } from "./settlement-proof.ts";
import { decodeHandover, maxHandovers } from "./settlement-proof-codec.ts";
import type { VerifierClock } from "./trust-anchor.ts";
import { refuse } from "./validator-set-handover.ts";

const count = z.int().nonnegative();
const bytes = z.string().refine((text) => text.length % 2 === 0 && !/[^0-9a-f]/.test(text));
const field = cycleSchema.shape.root.transform(fieldFromHex);

const cycleProofSchema = z.strictObject({
  transaction: bytes,
  height: count.min(1),
  time: count,
  /** The transaction's leaf among the block's receipts. */
  receipt: z.strictObject({ index: count, count, path: bytes, root: bytes.length(64) }),
  idsDigest: bytes.length(64),
  /** From the block to a settled header, as in a block range. */
  block: bytes,
  handovers: z.array(bytes),
  /** A sealed root with the path of the block (`seals/sealed-cycle.ts`). */
  seal: bytes.optional(),
});
/** Plain JSON, with bytes in hexadecimal. It reveals nothing else of the cycle's block. */
export type CycleProof = z.output<typeof cycleProofSchema>;

const sharePath = z.strictObject({ index: count, count: count.max(maxCycleEntries + 1), path: bytes });

const nettedProofSchema = z.strictObject({
  cycle: cycleProofSchema,
  /** Opens the entry's commitment. */
  payment: z.strictObject({ salt: bytes.length(32), content: z.string() }).optional(),
  inclusion: z.strictObject({
    entry: z.strictObject({ debtor: count, creditor: count, amount: count, commitment: field }),
    before: field,
    slot: count,
    siblings: z.array(field).length(cycleTreeDepth),
    /** Required in a co-signed cycle. */
    share: z
      .strictObject({ credit: sharePath, digests: z.array(bytes.length(64)).max(maxGroupMembers), segment: sharePath })
      .optional(),
  }),
});

function cycleOf(
  { transaction, granted }: RangeBlock["governance"][number],
  block: ReceiptBlock,
): SettledCycle | undefined {
  const parsed = parseTransaction(transaction);
  // A granted approval of such an action was only recorded.
  if (!granted || parsed.kind === "refused" || parsed.value.authority !== "agent") return undefined;
  const { action } = parsed.value;
  return action.kind === "settle-cycle" ? toSettledCycle(action, block) : undefined;
}

/** Returns the cycles that the block settled, of all groups. */
export const cyclesIn = (block: RangeBlock): SettledCycle[] =>
  block.governance.flatMap((each) => cycleOf(each, block) ?? []);

/** Cuts a cycle's proof out of a response of `GetBlockRange`, without verifying it. Undefined if it lacks the cycle. */
export function proveCycle(
  response: { readonly range: Uint8Array; readonly handovers: readonly Uint8Array[] },
  group: string,
  cycle: number,
): CycleProof | undefined {
  const range = decodeRange(response.range);
  if (range.kind === "refused") return undefined;
  const { first, firstPath, blocks, proof } = range.value;
  const isSought = (found: SettledCycle | undefined) => found?.group === group && found.cycle === cycle;
  const block = blocks.find((each) => cyclesIn(each).some(isSought));
  if (!block) return undefined;
  const position = block.governance.findIndex((each) => isSought(cycleOf(each, block)));
  const { height, time, messages, governance } = receiptsOf(block);
  const leaves = receiptLeaves(messages, governance, block);
  const index = messages.length + position;
  const path = bytesToHex(merklePath(buildMerkleTree(leaves), index));
  const era = spanPaths(rangeLeaves(range.value), indexInEra(first), firstPath, proof.history.era)(indexInEra(height));
  return {
    transaction: bytesToHex(block.governance[position]!.transaction),
    height,
    time,
    receipt: { index, count: leaves.length / 32, path, root: bytesToHex(receiptsRoot(leaves)) },
    idsDigest: bytesToHex(idsDigest(messages)),
    block: bytesToHex(encodeRangeProof({ ...proof, history: { ...proof.history, era } })),
    handovers: response.handovers.slice(-maxHandovers).map((handover) => bytesToHex(handover)),
  };
}

/** Returns the file that proves a netted payment: JSON. */
export const encodeNettedProof = (
  cycle: CycleProof,
  {
    entry: { debtor, creditor, amount, commitment },
    before,
    slot,
    siblings,
    share,
  }: Inclusion & { readonly share?: ShareProof | undefined },
  payment?: { readonly salt: string; readonly content: string },
): string =>
  JSON.stringify(
    { cycle, payment, inclusion: { entry: { debtor, creditor, amount, commitment }, before, slot, siblings, share } },
    (_, value) => (typeof value === "bigint" ? fieldToHex(value) : value),
  );

/** Returns the cycle that a proof of `proveCycle` shows, or why it is refused. */
export function verifySettledCycle(given: CycleProof, anchor: TrustAnchor, clock: VerifierClock) {
  const { index, count, path } = given.receipt;
  const transaction = hexToBytes(given.transaction);
  const root = hexToBytes(given.receipt.root);
  const cycle = cycleOf({ transaction, granted: true }, given);
  const proof = decodeRangeProof(hexToBytes(given.block));
  const handovers = given.handovers.map((handover) => decodeHandover(hexToBytes(handover)));
  if (!cycle || !proof || !handovers.every((each) => each !== undefined))
    return refuse("the cycle's proof is malformed");
  const leaf = governanceLeaf({ hash: sha256(transaction), granted: true }, given);
  if (!verifyMerklePath(root, count, leaf, index, hexToBytes(path)))
    return refuse("the block did not settle this cycle");
  const broken = checkStateProof(historyLeaf(root, hexToBytes(given.idsDigest)), given.height, proof);
  if (broken !== undefined) return refuse(broken);
  const trusted = verifySettledHeader(proof, handovers, anchor, clock);
  return trusted.kind === "refused" ? trusted : ({ kind: "proven", cycle } as const);
}

/** Returns undefined if the text is no such proof. Verifies nothing. */
export function parseNettedProof(text: string) {
  try {
    return nettedProofSchema.safeParse(JSON.parse(text)).data;
  } catch {
    return undefined;
  }
}

/** Returns whether both banks co-signed a share with the payment. A member that was left out has checked nothing. */
function isCoSigned({ cycle, inclusion: { entry, share } }: z.output<typeof nettedProofSchema>): boolean {
  const parsed = parseTransaction(hexToBytes(cycle.transaction));
  if (!share || parsed.kind === "refused" || parsed.value.action.kind !== "settle-cycle") return false;
  const { signatures, sharesRoot } = parsed.value.action;
  return !!signatures[entry.debtor] && !!signatures[entry.creditor] && verifyShareProof(share, entry, sharesRoot);
}

/** Verifies the file of `encodeNettedProof`. Returns the cycle, the entry and its banks, or why it is refused. */
export function verifyNettedProof(text: string, anchor: TrustAnchor, clock: VerifierClock) {
  const given = parseNettedProof(text);
  if (!given) return refuse("this is not the proof of a netted payment");
  const settled = verifySettledCycle(given.cycle, anchor, clock);
  if (settled.kind === "refused") return settled;
  const { entry } = given.inclusion;
  const { payment } = given;
  if (payment && fieldFromHex(commitmentOf(payment.salt, payment.content)) !== entry.commitment)
    return refuse("the payment's details are not those that settled");
  const { positions, root, proven } = settled.cycle;
  const debtorBic = positions[entry.debtor]?.bic;
  const creditorBic = positions[entry.creditor]?.bic;
  return debtorBic &&
    creditorBic &&
    verifyInclusion(given.inclusion, fieldFromHex(root)) &&
    (proven || isCoSigned(given))
    ? { ...settled, entry, debtorBic, creditorBic, uetr: payment && uetrIn(payment.content) }
    : refuse("the payment is not in the cycle");
}
