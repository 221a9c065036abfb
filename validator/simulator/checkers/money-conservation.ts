/** Checks that no money appears or disappears, and that payments, funding and netting explain every balance. */

import type { History, Violation } from "../run-history-types.ts";
import { listBookingsWithSweeps } from "./governed-money.ts";

/** Each member's balances follow from the openings and the payments settled up to their height. */
export function checkConservation(history: History): readonly Violation[] {
  const { facts, openings } = history;
  return facts.flatMap((fact) => {
    if (fact.kind !== "balances") return [];
    const { at, node, accounts } = fact;
    const bookings = listBookingsWithSweeps(facts).filter(({ height }) => height <= fact.height);
    const issued = sum([
      ...openings,
      ...bookings.flatMap(({ amount, isIssued }) => (isIssued ? [BigInt(amount)] : [])),
    ]);
    if (sum(accounts) !== issued) {
      const detail = `${node} holds ${sum(accounts)}, the openings and fundings were ${issued}`;
      return [{ rule: "conservation", detail, at }];
    }
    const expected = balancesAt(history, fact.height);
    for (const { account, amount } of bookings) expected[account]! += BigInt(amount);
    const wrong = accounts.findIndex((balance, account) => balance !== expected[account]);
    if (wrong < 0) return [];
    const detail = `account ${wrong} has ${accounts[wrong]} on ${node} at ${fact.height}, its settled payments make ${expected[wrong]}`;
    return [{ rule: "conservation", detail, at }];
  });
}

/** Returns the balances that follow from the openings and all payments settled up to the height. */
function balancesAt({ facts, openings, submitted }: History, height: number): bigint[] {
  const balances = [...openings];
  const counted = new Set<string>();
  for (const fact of facts) {
    if (fact.kind !== "settled" || fact.height > height) continue;
    const receipts = fact.messages.flatMap(({ hash, codes }) => codes.map((code, index) => ({ hash, index, code })));
    for (const { hash, index, code } of [...receipts, ...(fact.resolutions ?? [])]) {
      const payment = submitted.get(hash)?.payments[index];
      if (code !== 0 || !payment || counted.has(`${hash} ${index}`)) continue;
      counted.add(`${hash} ${index}`);
      const { debtor, creditor, amount } = payment;
      balances[debtor] = (balances[debtor] ?? 0n) - BigInt(amount);
      balances[creditor] = (balances[creditor] ?? 0n) + BigInt(amount);
    }
  }
  return balances;
}

function sum(amounts: readonly bigint[]): bigint {
  return amounts.reduce((total, amount) => total + amount, 0n);
}
