/** Checks payments by their keys, in whichever message or bundle a bank sends them again. */
import { receiptOf } from "../../../protocol/ledger/receipt-codes.ts";
import { type History, shortHash, type Violation } from "../run-history-types.ts";

/**
 * No key is paid twice. A payment that has settled is afterwards reported only as a duplicate or as no longer known, and
 * no other payment as a duplicate. Simulated banks keep the settlement date when they resend.
 */
export function checkPaidOnce({ facts, submitted }: History): readonly Violation[] {
  const blocks = new Map(facts.filter((fact) => fact.kind === "settled").map((fact) => [fact.height, fact]));
  const paid = new Set<string>();
  const violations: Violation[] = [];
  for (const { height, messages, at } of [...blocks.values()].sort((a, b) => a.height - b.height))
    for (const { hash, codes } of messages)
      for (const [i, { keys = [] }] of (submitted.get(hash)?.payments ?? []).entries()) {
        const name = receiptOf(codes[i] ?? -1)?.name;
        const wasPaid = keys.some((key) => paid.has(key));
        if (name === "settled") for (const key of keys) paid.add(key);
        if (name === "forgotten-date" || wasPaid === (name === "duplicate-payment")) continue;
        const detail = `payment ${i} of ${shortHash(hash)} was ${wasPaid ? "" : "not "}paid before, and is ${name} in block ${height}`;
        violations.push({ rule: name === "settled" ? "paid once" : "true answer", detail, at });
      }
  return violations;
}
