/** Checks that the chain keeps to what governance has decided, and to what it has taken back. */
import { accountOf, bankOf, ownerOf } from "../parties.ts";
import { type FactOf, grantedActions, type History, listReceipts, type Violation } from "../run-history-types.ts";

type Granted = readonly FactOf<"governed">[];

/**
 * No reference moves money twice, and no proposal executes after its cancellation or with a withdrawn approval.
 * Simulated governors never give more approvals than are needed.
 */
export function checkUndoing({ facts }: History): readonly Violation[] {
  const granted = grantedActions(facts);
  return granted.flatMap(({ action, id, signers, height, at }, i) => {
    const obstacle = granted.slice(0, i).find(({ action: earlier }) => {
      if (earlier.kind === "cancel-proposal") return earlier.proposal === id;
      if (earlier.kind === "withdraw-approval") return earlier.proposal === id && signers.includes(earlier.key);
      return "reference" in earlier && "reference" in action && earlier.reference === action.reference;
    });
    if (!obstacle) return [];
    const detail = `${action.kind} executes in block ${height}, despite ${obstacle.action.kind} in block ${obstacle.height}`;
    return [{ rule: "no stale proposal", detail, at }];
  });
}

/**
 * A suspended bank neither pays nor is paid, on any route. No payment or funding above its account's limit settles. A
 * bank's own liquidity transfers, such as a defunding, have no limit (docs/reference/pending-payments.md).
 */
export function checkControls({ facts, submitted }: History): readonly Violation[] {
  const granted = grantedActions(facts);
  const violations: Violation[] = [];
  for (const { hash, index, code, height, at } of listReceipts(facts)) {
    const message = submitted.get(hash);
    const payment = message?.payments[index];
    if (code !== 0 || !message || !payment) continue;
    const { debtor, creditor, amount } = payment;
    const before = granted.filter((each) => each.height < height);
    const detail = `account ${debtor} pays ${amount} to ${creditor} in block ${height}`;
    if ([debtor, creditor].some((account) => isSuspended(before, ownerOf(account))))
      violations.push({ rule: "suspension", detail, at });
    const isOwnMoney = payment.type === "liquidity-transfer" && ownerOf(debtor) === message.institution;
    if (!isOwnMoney && amount > paymentLimit(before, debtor)) violations.push({ rule: "limit", detail, at });
  }
  for (const [i, { action, height, at }] of granted.entries())
    for (const { bic, net } of action.kind === "settle-cycle" ? action.positions : [])
      if (net !== 0 && isSuspended(granted.slice(0, i), bankOf(bic)))
        violations.push({ rule: "suspension", detail: `${bic} nets ${net} in block ${height}`, at });
  return violations;
}

function isSuspended(granted: Granted, bank: number): boolean {
  const newest = granted.findLast(
    ({ action }) =>
      (action.kind === "suspend-institution" || action.kind === "resume-institution") && bankOf(action.bic) === bank,
  );
  return newest?.action.kind === "suspend-institution";
}

function paymentLimit(granted: Granted, account: number): number {
  const limits = granted.flatMap(({ action }) =>
    action.kind === "relimit" && accountOf(action) === account ? (action.perPaymentLimit ?? []) : [],
  );
  return limits.at(-1) ?? Number.POSITIVE_INFINITY;
}
