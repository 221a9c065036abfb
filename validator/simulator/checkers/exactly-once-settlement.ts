/** Checks a client's view: every accepted payment settles, exactly once. */
import { isRejection } from "../../../protocol/ledger/payments/receipt-codes.ts";
import { type History, shortHash, type Violation } from "../run-history-types.ts";

/**
 * Every acknowledged message is in exactly one settled block. None is in two, none appears from nowhere, and no two
 * settle under one id.
 */
export function checkPayments({ facts, submitted }: History): readonly Violation[] {
  const violations: Violation[] = [];
  const heights = new Map<string, number>();
  /** The first settled message of each id. */
  const used = new Map<string, string>();
  for (const fact of facts) {
    if (fact.kind !== "settled") continue;
    const report = (detail: string) => violations.push({ rule: "settles once", detail, at: fact.at });
    for (const { hash, codes } of fact.messages) {
      const known = heights.get(hash);
      heights.set(hash, fact.height);
      if (known !== undefined && known !== fact.height)
        report(`message ${shortHash(hash)} settled in blocks ${known} and ${fact.height}`);
      const sent = submitted.get(hash);
      const count = sent?.payments.length;
      if (count !== codes.length)
        report(`message ${shortHash(hash)} settled with ${codes.length} payments, submitted with ${count ?? 0}`);
      if (!sent || codes.every(isRejection)) continue;
      const first = used.get(sent.id) ?? hash;
      used.set(sent.id, first);
      if (first !== hash) report(`messages ${shortHash(first)} and ${shortHash(hash)} settled under one id`);
    }
  }
  for (const fact of facts) {
    if (fact.kind === "acknowledged" && !heights.has(fact.message))
      violations.push({
        rule: "accepted is never lost",
        detail: `message ${shortHash(fact.message)} was accepted by ${fact.node} and never settled`,
        at: fact.at,
      });
  }
  return violations;
}
