/** Checks that a bank can rely on a rejection. */
import { receiptOf } from "../../../protocol/ledger/state/receipt-codes.ts";
import { type History, listReceipts, shortHash, type Violation } from "../run-history-types.ts";

/** These have a reason code, but tell the bank that the payment may be paid. */
const noVerdicts = ["duplicate-payment", "duplicate-pending", "forgotten-date"];

/** Returns the receipts by which settlement streams told banks that a payment is rejected or cancelled. */
export function listRejections({ facts }: Pick<History, "facts">) {
  return listReceipts(facts).filter(({ code }) => {
    const { name = "", reason = "" } = receiptOf(code) ?? {};
    return reason !== "" && !noVerdicts.includes(name);
  });
}

/**
 * No payment of an attempt is both rejected and paid, whatever the bytes, signers and routes of its copies. A restored
 * chain's history lacks the lost blocks, so their rejections are exempt.
 */
export function checkFinalRejections({ facts, submitted }: History): readonly Violation[] {
  const nameOf = ({ hash, index }: { hash: string; index: number }) =>
    `payment ${index} of "${submitted.get(hash)?.attempt}"`;
  const rejections = new Map(listRejections({ facts }).map((receipt) => [nameOf(receipt), receipt]));
  return listReceipts(facts).flatMap((paid) => {
    const rejected = paid.code === 0 && rejections.get(nameOf(paid));
    if (!rejected) return [];
    const verdict = `${receiptOf(rejected.code)?.name} in block ${rejected.height}`;
    const detail = `${nameOf(paid)} is ${verdict}, and its copy ${shortHash(paid.hash)} settles in block ${paid.height}`;
    return [{ rule: "a rejection is final", detail, at: paid.at }];
  });
}
