/** Sums an account's pending payments by when they fall due, so that a query need not read them. No rule depends on it. */
import { viewOf } from "../../../codec/binary-reader-writer.ts";
import { type PaymentRecord, recordOffset } from "../../../codec/payment-message.ts";
import type { PendingPayment } from "../../../codec/pending-payment.ts";
import { receiptCode } from "../receipt-codes.ts";

const held = receiptCode("held");
const scheduled = receiptCode("scheduled");
const underReview = receiptCode("under-review");

/** Minor units. Queued payments are always due, and the table has their sum. */
export interface DueToday {
  /** Payments from the account that will be judged before the day closes. */
  readonly scheduled: bigint;
  /** Payments from the account that are not dated later than the day. */
  readonly underReview: bigint;
  /** Payments to the account that its bank was asked to accept. It has not heard of others. */
  readonly incoming: bigint;
}

/** `bytes` begin with the payment's record. */
type Counted = Pick<PendingPayment, "reason" | "deadline"> &
  Pick<PaymentRecord, "debtor" | "creditor" | "amount"> & { readonly bytes: Uint8Array };

/** Amounts by account, and then by a time or a date. */
type Sums = Map<number, Map<number, bigint>>;

const createSums = (): Record<keyof DueToday, Sums> => ({
  scheduled: new Map(),
  underReview: new Map(),
  incoming: new Map(),
});

function add(sums: Sums, account: number, when: number, amount: bigint): void {
  const own = sums.get(account) ?? new Map<number, bigint>();
  const sum = (own.get(when) ?? 0n) + amount;
  if (sum === 0n) own.delete(when);
  else own.set(when, sum);
  if (own.size === 0) sums.delete(account);
  else sums.set(account, own);
}

export class DueSums {
  private readonly committed = createSums();
  private readonly changes = createSums();

  /** Counts a payment that enters the table, or with the sign −1 one that leaves it. */
  count({ reason, debtor, creditor, amount, deadline, bytes }: Counted, sign: 1 | -1): void {
    if (debtor === creditor) return;
    const signed = BigInt(sign * amount);
    if (reason === held) add(this.changes.incoming, creditor, 0, signed);
    else if (reason === scheduled) add(this.changes.scheduled, debtor, deadline, signed);
    else if (reason === underReview)
      add(this.changes.underReview, debtor, viewOf(bytes).getUint32(recordOffset.valueDate, true), signed);
  }

  /** Makes the block's changes visible. */
  commit(): void {
    for (const kind of ["scheduled", "underReview", "incoming"] as const) {
      for (const [account, own] of this.changes[kind])
        for (const [when, amount] of own) add(this.committed[kind], account, when, amount);
      this.changes[kind].clear();
    }
  }

  /** As of the newest root. `date`: yyyymmdd. `closesAt`: ms since the Unix epoch. */
  on(account: number, { date, closesAt }: { readonly date: number; readonly closesAt: number }): DueToday {
    const sumUpTo = (sums: Sums, last: number) => {
      let total = 0n;
      for (const [when, amount] of sums.get(account) ?? []) if (when <= last) total += amount;
      return total;
    };
    return {
      scheduled: sumUpTo(this.committed.scheduled, closesAt - 1),
      underReview: sumUpTo(this.committed.underReview, date),
      incoming: sumUpTo(this.committed.incoming, 0),
    };
  }
}
