/** Checks the life of held, queued and scheduled payments. */

import { isPending, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { simEpochMs } from "../ports/sim-clock.ts";
import { type History, settledBlocks, shortHash, type Violation } from "../run-history-types.ts";
import { listDebitCaps } from "./funding.ts";
import { listGovernedBookings } from "./governed-money.ts";

const held = receiptCode("held");
/** These end a hold before anything else in a block, even if its deadline has come too. */
const voiding = [receiptCode("key-revoked"), receiptCode("chain-restored"), receiptCode("suspended")];

/**
 * Only a pending payment is resolved, and only once. A hold times out in the first block that is dated at or after its
 * deadline, and in no other. No account holds or pays more than it has with its debit cap. Only a link may
 * take more, as a debt.
 */
export function checkPendingPayments({
  facts,
  submitted,
  openings,
}: Pick<History, "facts" | "submitted" | "openings">): readonly Violation[] {
  const violations: Violation[] = [];
  /** The deadline of a hold; infinite for other payments. */
  const open = new Map<string, number>();
  const free = listDebitCaps({ facts, submitted, openings }).map((cap, account) => cap + Number(openings[account]));
  const bookings = Map.groupBy(listGovernedBookings(facts), ({ height }) => height);
  const swept = new Map(facts.filter((fact) => fact.kind === "swept").map(({ height, sweeps }) => [height, sweeps]));
  function apply(hash: string, index: number, debit: number, credit: number): void {
    const { debtor = 0, creditor = 0, amount = 0 } = submitted.get(hash)?.payments[index] ?? {};
    if (debtor === creditor) return;
    free[debtor]! -= debit * amount;
    free[creditor]! += credit * amount;
  }
  for (const { height, time = 0, messages, resolutions = [], at } of settledBlocks(facts)) {
    const report = (rule: string, detail: string) =>
      violations.push({ rule, detail: `${detail} in block ${height}`, at });
    const least = free.map((amount) => Math.min(0, amount));
    for (const { hash, codes } of messages)
      for (const [i, code] of codes.entries()) {
        const deadline =
          code === held ? Math.floor(simEpochMs + (submitted.get(hash)?.deadline ?? 0)) : Number.POSITIVE_INFINITY;
        if (isPending(code)) open.set(`${shortHash(hash)}/${i}`, deadline);
        apply(hash, i, Number(code === 0 || code === held), Number(code === 0));
      }
    for (const { hash, index, code } of resolutions) {
      const name = `${shortHash(hash)}/${index}`;
      const deadline = open.get(name) ?? Number.POSITIVE_INFINITY;
      if (!open.delete(name)) report("resolved once", `${name} was not pending, and ends`);
      if (!voiding.includes(code) && deadline <= time !== (code === receiptCode("timed-out")))
        report("hold deadline", `${name} ends with ${code}`);
      apply(hash, index, Number(code === 0) - Number(Number.isFinite(deadline)), Number(code === 0));
    }
    for (const [name, deadline] of open) if (deadline <= time) report("hold deadline", `${name} is still held`);
    for (const { account, amount } of bookings.get(height) ?? []) free[account]! += amount;
    if (free.some((amount, account) => amount < least[account]!))
      report("holds are covered", `the accounts have ${free} to spend`);
    for (const [account, amount] of swept.get(height) ?? []) free[account]! += amount;
  }
  return violations;
}
