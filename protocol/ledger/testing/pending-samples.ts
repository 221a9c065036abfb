/** Chains whose accounts hold and queue payments, and proofs of any receipt. */
import { toHex } from "../../codec/binary-reader-writer.ts";
import { type LiquidityOrder, liquidityOrderRecord } from "../../codec/liquidity-order.ts";
import { buildMerkleTree, merklePath } from "../../codec/merkle.ts";
import { messageHash, type PaymentMessage, readRecord } from "../../codec/payment-message.ts";
import { pendingId } from "../../codec/pending-payment.ts";
import type { Verdict } from "../../codec/record-types.ts";
import { receiptsOf } from "../proofs/block-range.ts";
import { type Proof, proveReceipt } from "../proofs/settlement-proof.ts";
import { codeLeaves, idsDigest, receiptLeaves, receiptsRoot } from "../trees/receipt-tree.ts";
import { message, type PaymentFields, testGenesis } from "./chain.ts";
import { createSignedChain, memberNamed, type SignedChain } from "./signed-chain.ts";

/** The accounts of `testGenesis`, each with 1,000 minor units and both settings. */
export const pendingAccounts = testGenesis().genesis.accounts.map(({ institution, currency }) => {
  return { institution, currency, openingBalance: 1_000, confirmInstant: true, queue: true };
});

/** Returns the second reference that carries a decision's code. */
export const referenceOfCode = (code: string): bigint =>
  BigInt(`0x${Buffer.from(code).toString("hex").padEnd(32, "0")}`);

/** Returns a decision about payment `index` of a message. */
export function decisionOn(signed: PaymentMessage, index: number, type: Verdict, reasonCode = ""): PaymentFields {
  const { debtor, creditor, amount, currency } = readRecord(signed.records, index);
  const id = BigInt(`0x${toHex(pendingId(messageHash(signed.bytes), index))}`);
  return { id, reference: referenceOfCode(reasonCode), type, debtor, creditor, amount, currency };
}

/** Returns a liquidity order, by default for the first bank's account in euros. */
export function orderOf(order: Pick<LiquidityOrder, "changes" | "createdAt"> & Partial<LiquidityOrder>): PaymentFields {
  const { uetr, reference, ...fields } = liquidityOrderRecord({ account: 0, currency: 978, ...order }, 20_260_101);
  return { ...fields, id: BigInt(`0x${toHex(uetr)}`), reference: BigInt(`0x${toHex(reference!)}`) };
}

/** Returns true paths to a receipt with any code. Its message has at most 32 records. */
function proveAnyReceipt(chain: SignedChain, height: number, position: number): Proof {
  const { blocks, proof } = chain.range(height, height);
  const block = receiptsOf(blocks[0]!);
  const allSettled = block.messages.map((each) => ({ ...each, codes: each.codes.map(() => 0) }));
  const receipt = proveReceipt({ ...block, messages: allSettled, position })!;
  const leaves = receiptLeaves(block.messages, [], block);
  return {
    ...receipt,
    ...proof,
    codes: codeLeaves(block.messages[receipt.message]!.codes),
    receiptPath: merklePath(buildMerkleTree(leaves), receipt.message),
    receiptsRoot: receiptsRoot(leaves),
    idsDigest: idsDigest(block.messages),
    parties: chain.ledger().partiesProof(readRecord(receipt.record, 0), proof.header.rootHeight)!,
    handovers: [],
  };
}

/** Block 1 holds payments 1 and 2, queues 3, schedules 4 and delivers 5. Block 2 accepts 1 and rejects 2 with AC04. */
export function createDecidedChain() {
  const members = [0, 1, 2, 3].map((i) => memberNamed(`seat-${i}`, i));
  const chain = createSignedChain(testGenesis({ members, accounts: pendingAccounts }));
  const times = { notBefore: chain.now() / 1_000 - 1, rejectAt: chain.now() / 1_000 + 31 };
  const signed = message(chain, "file", [
    { id: 1, instant: true, ...times },
    { id: 2, instant: true },
    { id: 3, amount: 5_000 },
    { id: 4, valueDate: 20_260_105 },
    { id: 5, type: "notice" },
  ]);
  chain.execute([signed]);
  const decisions = [decisionOn(signed, 0, "accept"), decisionOn(signed, 1, "reject", "AC04")];
  chain.execute([message(chain, "decisions", decisions, { institution: 1 })]);
  const proveAll = (height: number, positions: number[]) => positions.map((at) => proveAnyReceipt(chain, height, at));
  return {
    chain,
    signed,
    settled: proveAll(2, [2])[0]!,
    others: [...proveAll(1, [0, 1, 2, 3, 4]), ...proveAll(2, [0, 1, 3])],
  };
}
