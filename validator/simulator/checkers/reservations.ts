/** Checks reservations, floors and ceilings against the banks' own books: what they have ordered, paid and received. */

import { type LiquidityOrder, liquiditySettings } from "../../../protocol/codec/liquidity-order.ts";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { ownerOf } from "../parties.ts";
import { type FactOf, type History, settledBlocks, type Violation } from "../run-history-types.ts";
import { listDebitCaps } from "./funding.ts";
import { listBookingsWithSweeps } from "./governed-money.ts";

const applied = receiptCode("applied");
/** Other pending payments have had their money set aside, perhaps before the reservation. */
const unfunded = (["queued", "scheduled", "under-review"] as const).map(receiptCode);

type Report = (rule: string, detail: string) => void;

/** What a bank knows of one account. */
class Books {
  balance: number;
  /** No more than what is left, since a day's close, which renews them, is not followed here. */
  readonly reserved = { urgent: 0, instant: 0 };
  private readonly orderedAt = new Map<string, number>();
  private readonly thresholds = new Map<string, { readonly amount: number; isTold: boolean }>();
  private readonly everTold = new Set<string>();

  constructor(balance: number) {
    this.balance = balance;
  }

  order({ account, createdAt, changes }: LiquidityOrder, report: Report): void {
    for (const setting of liquiditySettings) {
      const amount = changes[setting];
      if (amount === undefined) continue;
      if (createdAt < (this.orderedAt.get(setting) ?? 0))
        report("newest order", `an older order changes the ${setting} of account ${account}`);
      this.orderedAt.set(setting, createdAt);
      if (amount === null) this.thresholds.delete(setting);
      else if (setting === "floor" || setting === "ceiling") this.thresholds.set(setting, { amount, isTold: false });
      else this.reserved[setting === "urgentReservation" ? "urgent" : "instant"] = amount;
    }
  }

  /** Later notices than the first may wait for their pace. `told`: the balances in the block's notices, by kind. */
  expectNotices(account: number, told: ReadonlyMap<string, number>, report: Report): void {
    for (const [kind, balance] of told)
      if (balance !== this.balance)
        report("balance notice", `the ${kind} of account ${account} is told with ${balance}`);
    for (const [kind, threshold] of this.thresholds) {
      const isBeyond = kind === "floor" ? this.balance < threshold.amount : this.balance > threshold.amount;
      const isWrong = told.has(kind) ? !isBeyond || threshold.isTold : isBeyond && !this.everTold.has(kind);
      if (isWrong)
        report(
          "balance notice",
          `account ${account} has ${this.balance}, and its ${kind} is ${told.has(kind) ? "" : "not "}told`,
        );
      threshold.isTold = isBeyond && (threshold.isTold || told.has(kind));
    }
    for (const kind of told.keys()) this.everTold.add(kind);
  }
}

/** Returns the payments that moved money in the block. `mustLeaveReserved`: nothing was reserved or held for it. */
function listSettled({ messages, resolutions = [] }: FactOf<"settled">, submitted: History["submitted"]) {
  const direct = messages.flatMap(({ hash, codes }) => codes.map((code, index) => ({ hash, index, code })));
  return [...direct, ...resolutions].flatMap((receipt: (typeof resolutions)[number]) => {
    const payment = submitted.get(receipt.hash)?.payments[receipt.index];
    if (receipt.code !== 0 || !payment || payment.debtor === payment.creditor) return [];
    const { waitedAs, priority = payment.priority } = receipt;
    const purpose = payment.purpose ?? (priority === "URGT" ? "urgent" : "other");
    const mustLeaveReserved = purpose === "other" && (waitedAs === undefined || unfunded.includes(waitedAs));
    return [{ ...payment, purpose, mustLeaveReserved } as const];
  });
}

/**
 * No order undoes a newer one. An account that makes an ordinary payment still has what is reserved. Its bank is told
 * when a block leaves the balance beyond its floor or ceiling, once, and with the balance that its own books have.
 */
export function checkReservations({
  facts,
  submitted,
  openings,
}: Pick<History, "facts" | "submitted" | "openings">): readonly Violation[] {
  const violations: Violation[] = [];
  const books = openings.map((balance) => new Books(Number(balance)));
  const caps = listDebitCaps({ facts, submitted, openings });
  const bookings = Map.groupBy(listBookingsWithSweeps(facts), ({ height }) => height);
  // A move ends the bank's orders, in a block that only the chain knows.
  const moving = facts.flatMap((fact) => (fact.kind === "move" ? fact.bank : []));
  for (const block of settledBlocks(facts)) {
    const { height, messages, crossings = [], at } = block;
    const report: Report = (rule, detail) => violations.push({ rule, detail: `${detail} in block ${height}`, at });
    const orders = messages
      .flatMap(({ hash, codes }) => (codes[0] === applied && submitted.get(hash)?.order) || [])
      .filter(({ account }) => !moving.includes(ownerOf(account)));
    for (const order of orders) books[order.account]!.order(order, report);
    const settled = listSettled(block, submitted);
    for (const { debtor, creditor, amount, purpose } of settled) {
      const { reserved } = books[debtor]!;
      books[debtor]!.balance -= amount;
      books[creditor]!.balance += amount;
      if (purpose !== "other") reserved[purpose] = Math.max(0, reserved[purpose] - amount);
    }
    for (const { debtor, mustLeaveReserved } of settled) {
      const { balance, reserved } = books[debtor]!;
      const kept = reserved.urgent + reserved.instant;
      // The payment may have come before the block's order.
      if (
        mustLeaveReserved &&
        kept > 0 &&
        balance + caps[debtor]! < kept &&
        !orders.some(({ account }) => account === debtor)
      )
        report("reservation", `account ${debtor} pays, and keeps ${balance} of the ${kept} reserved`);
    }
    for (const { account, amount } of bookings.get(height) ?? []) books[account]!.balance += amount;
    for (const [account, own] of books.entries()) {
      const told = crossings.filter((each) => each.account === account);
      own.expectNotices(account, new Map(told.map(({ kind, balance }) => [kind, balance])), report);
    }
  }
  return violations;
}
