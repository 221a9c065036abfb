/** Checks that a funder's money moves only on its word, and that banks hear of every funding and defunding. */
import { hexToBytes } from "@noble/hashes/utils.js";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { pendingId } from "../../../protocol/codec/pending-payment.ts";
import { accountOf, funderAccount, funderLimit, isTradeAccount, ownerOf, tradeCap } from "../parties.ts";
import {
  grantedActions,
  type History,
  listReceipts,
  type SubmittedPayment,
  shortHash,
  type Violation,
} from "../run-history-types.ts";
import { listGovernedBookings } from "./governed-money.ts";

const isRequest = ({ type, debtor, creditor }: SubmittedPayment): boolean =>
  type === "liquidity-transfer" && ownerOf(debtor) !== ownerOf(creditor);

/** Returns how far each account may be overdrawn, minor units. Only a funder's may, by its limit, and a trade account. */
export function listDebitCaps({
  facts,
  submitted,
  openings,
}: Pick<History, "facts" | "submitted" | "openings">): number[] {
  // The decision that named the funder may be in the chain from which this one was restored.
  const hasFunder =
    grantedActions(facts).some(
      ({ action }) => action.kind === "relimit" && action.debitCap && accountOf(action) === funderAccount,
    ) || submitted.values().some(({ payments }) => payments.some(isRequest));
  return openings.map((_, account) =>
    isTradeAccount(account) ? tradeCap : hasFunder && account === funderAccount ? funderLimit : 0,
  );
}

export function checkFunding({ facts, submitted }: Pick<History, "facts" | "submitted">): readonly Violation[] {
  const receipts = listReceipts(facts).flatMap((receipt) => {
    const message = submitted.get(receipt.hash);
    const payment = message?.payments[receipt.index];
    return payment ? [{ ...receipt, ...payment, sender: message.institution, isBundled: message.isBundled }] : [];
  });
  const booked = receipts.filter((one) => one.code === 0 && isRequest(one));
  const violations: Violation[] = [];
  for (const { hash, index, height, at, sender, debtor, creditor } of booked) {
    const funder = ownerOf(debtor) === sender ? ownerOf(creditor) : ownerOf(debtor);
    const id = toHex(pendingId(hexToBytes(hash), index));
    const isConfirmed = receipts.some(
      (one) =>
        one.height === height && one.type === "accept" && one.decides === id && one.sender === funder && !one.isBundled,
    );
    if (!isConfirmed)
      violations.push({ rule: "the funder's word", detail: `${shortHash(hash)} is booked in block ${height}`, at });
  }

  const due = [
    ...listGovernedBookings(facts).filter(({ isIssued }) => isIssued),
    ...booked.flatMap(({ height, debtor, creditor, amount }) => [
      { height, account: debtor, amount: -amount },
      { height, account: creditor, amount },
    ]),
  ];
  const told = facts.filter((fact) => fact.kind === "notified").filter(({ about }) => about === "booking");
  for (const { height, account, amount } of due) {
    const at = told.findIndex((one) => one.height === height && one.account === account && one.amount === amount);
    if (at >= 0 && told.splice(at, 1)[0]!.institution === ownerOf(account)) continue;
    const detail = `the owner of account ${account} is not told of ${amount} in block ${height}`;
    violations.push({ rule: "bookings are notified", detail, at: facts.at(-1)!.at });
  }
  return violations;
}
