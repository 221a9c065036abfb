/**
 * A model of docs/reference/pending-payments.md that shares no code with the ledger: one list, searched whenever needed.
 * It knows no bounds, no atomic messages and no delegate limits.
 */
import type { PaymentRecord } from "../../codec/payment-message.ts";
import type { ReceiptName } from "../state/receipt-codes.ts";

const day = 86_400_000;
const startOf = (date: number) => Date.parse(String(date).replace(/(....)(..)(..)/, "$1-$2-$3"));
const sum = (payments: readonly ModelPayment[]) => payments.reduce((total, { amount }) => total + amount, 0);
const rank = ({ priority = "NORM" }: ModelPayment) => ({ NORM: 0, HIGH: 1, URGT: 2 })[priority];

const kindOf = (payment: ModelPayment) =>
  payment.type === "liquidity-transfer"
    ? "other"
    : payment.instant
      ? "instant"
      : rank(payment) === 2
        ? "urgent"
        : "other";

/** An account's funds, and what remains of its reservations. */
interface Purse {
  funds: number;
  urgent: number;
  instant: number;
}

/** Takes the payment out of the purse, and returns whether the money for other kinds of payment has stayed in it. */
function spend(purse: Purse, payment: ModelPayment): boolean {
  const urgent = Math.min(purse.urgent, purse.funds);
  const pots = { urgent, instant: Math.min(purse.instant, purse.funds - urgent), other: 0 };
  const kind = kindOf(payment);
  const isCovered = payment.amount <= purse.funds - pots.urgent - pots.instant + pots[kind];
  purse.funds -= payment.amount;
  if (kind !== "other") purse[kind] = Math.max(0, purse[kind] - payment.amount);
  return isCovered;
}

export interface ModelAccount {
  readonly bank: number;
  readonly currency: number;
  readonly perDayLimit: number;
  readonly confirmInstant: boolean;
  readonly queue: boolean;
  /** Whether its bank has chosen the next day for late payments. */
  readonly nextDay: boolean;
  balance: number;
  debitCap: number;
}

export interface ModelPayment extends Omit<PaymentRecord, "uetr" | "reference" | "commitment"> {
  /** Stands for its UETR. */
  readonly id: number;
  readonly sender: number;
  readonly expiry: number;
  /** Its pending id, hexadecimal. */
  readonly attempt: string;
}

interface Waiting extends ModelPayment {
  reason: ReceiptName;
  deadline: number;
  priority?: ModelPayment["priority"];
}

export type ModelDays = readonly { readonly date: number; readonly closesAt: number; readonly cutOff: number }[];

const keepsHours = ({ instant, type }: ModelPayment) => !instant && type !== "notice" && type !== "liquidity-transfer";
const endFor = ({ type }: ModelPayment, { cutOff, closesAt }: ModelDays[number]) =>
  type === "customer-transfer" ? cutOff : closesAt;

export class PendingModel {
  readonly accounts: ModelAccount[];
  readonly suspended = new Set<number>();
  /** By arrival. */
  pending: Waiting[] = [];
  /** Results of the payments that the current block ended, by attempt. */
  ended: Record<string, string> = {};
  private time: number;
  private readonly calendars: ReadonlyMap<number, ModelDays>;
  private readonly paid = new Set<string>();
  /** The queued payments of all accounts, in the order that they have within one priority. */
  private line: Waiting[] = [];
  /** The payments that count against today's limits. */
  private counted: ModelPayment[] = [];
  /** `paid`: by payments of its kind since its order or the day's start. */
  private reservations: { account: number; kind: string; amount: number; paid: number; orderedAt: number }[] = [];

  constructor(accounts: ModelAccount[], calendars: ReadonlyMap<number, ModelDays>, time: number) {
    [this.accounts, this.calendars, this.time] = [accounts, calendars, time];
  }

  today(currency: number) {
    return this.daysFrom(currency, this.time, 1)[0]!;
  }

  /** Returns so many days, from the one that is open at a time. */
  private daysFrom(currency: number, time: number, length: number): ModelDays {
    const calendar = this.calendars.get(currency);
    const first = calendar?.findIndex(({ closesAt }) => closesAt > time) ?? Math.floor(time / day);
    if (calendar) return calendar.slice(first, first + length);
    return Array.from({ length }, (_, i) => {
      const [start, closesAt] = [new Date((first + i) * day), (first + i + 1) * day];
      const date = 10_000 * start.getUTCFullYear() + 100 * (start.getUTCMonth() + 1) + start.getUTCDate();
      return { date, closesAt, cutOff: closesAt };
    });
  }

  held(account: number): number {
    return sum(
      this.pending.filter((each) => each.reason === "held" && each.debtor === account && each.creditor !== account),
    );
  }

  available(account: number): number {
    return this.accounts[account]!.balance + this.accounts[account]!.debitCap - this.held(account);
  }

  private purseOf(account: number): Purse {
    const left = (kind: string) => {
      const { amount = 0, paid = 0 } =
        this.reservations.find((each) => each.account === account && each.kind === kind) ?? {};
      return amount - paid;
    };
    const instant = Math.max(0, left("instant") - this.held(account));
    return { funds: this.available(account), urgent: Math.max(0, left("urgent")), instant };
  }

  reserve(account: number, kind: "urgent" | "instant", amount: number, orderedAt: number): ReceiptName {
    const before = this.reservations.find((each) => each.account === account && each.kind === kind);
    if (before && before.orderedAt > orderedAt) return "superseded";
    this.reservations = [
      ...this.reservations.filter((each) => each !== before),
      { account, kind, amount, paid: 0, orderedAt },
    ];
    return "applied";
  }

  /** Returns the sums of the account's pending payments that its bank is shown as due. */
  dueToday(account: number) {
    const { date, closesAt } = this.today(this.accounts[account]!.currency);
    const total = (reason: ReceiptName, matches: (payment: Waiting) => boolean) =>
      BigInt(
        sum(this.pending.filter((each) => each.reason === reason && each.debtor !== each.creditor && matches(each))),
      );
    return {
      scheduled: total("scheduled", ({ debtor, deadline }) => debtor === account && deadline < closesAt),
      underReview: total("under-review", ({ debtor, valueDate }) => debtor === account && valueDate <= date),
      incoming: total("held", ({ creditor }) => creditor === account),
    };
  }

  /** Returns the days that the block closes. */
  begin(time: number) {
    const closed = [...new Set(this.accounts.map(({ currency }) => currency))].filter(
      (each) => this.today(each).closesAt <= time,
    );
    const closings = closed.map((currency) => ({
      date: this.today(currency).date,
      balances: this.accounts.flatMap((each, i) => (each.currency === currency ? [[i, each.balance]] : [])),
    }));
    this.counted = this.counted.filter(({ currency }) => !closed.includes(currency));
    for (const each of this.reservations) if (closed.includes(this.accounts[each.account]!.currency)) each.paid = 0;
    [this.time, this.ended] = [time, {}];
    for (const each of this.pending) {
      const isAsked = each.reason === "held" && this.suspended.has(this.accounts[each.creditor]!.bank);
      if (isAsked || this.suspended.has(each.sender)) this.finish(each, "suspended");
    }
    const due = this.pending.filter(({ deadline }) => deadline <= time);
    for (const each of due.sort(
      (a, b) => Number(b.reason === "held") - Number(a.reason === "held") || a.deadline - b.deadline,
    ))
      this.takeUp(each);
    return closings;
  }

  private takeUp(due: Waiting): void {
    const limit = due.review ? "review-expired" : "day-closed";
    const late = due.deadline === 1_000 * (due.rejectAt ?? 0) ? "reject-time" : limit;
    const result = due.reason === "scheduled" ? this.judge(due) : due.reason === "held" ? "timed-out" : late;
    if (result === "settled" || result === "queued") this.counted.push(due);
    if (result === "queued") this.line.push(due);
    if (result === "queued" || result === "scheduled")
      Object.assign(due, { reason: result, deadline: this.deadline(due, result) });
    else this.finish(due, result);
  }

  /** Returns when the payment can settle first, and the date of that business day. */
  private turn(payment: ModelPayment) {
    const { valueDate, currency, notBefore = 0, type } = payment;
    const earliest = Math.max(this.time, 1_000 * notBefore);
    const days = this.daysFrom(currency, earliest, 15);
    if (!keepsHours(payment)) {
      const byClock = type === "liquidity-transfer" ? 0 : this.time + 14 * 3_600_000;
      const hasBegun = valueDate <= this.today(currency).date || startOf(valueDate) <= byClock;
      return { opening: earliest, date: hasBegun ? valueDate : undefined };
    }
    // What a payment names beyond the ten days is too far ahead, whatever the hours of that day are.
    const named = days.findLast((each) => each.date < valueDate)?.closesAt ?? earliest;
    if (named > this.time + 10 * day) return { opening: named, date: valueDate };
    const at = days.findIndex((each) => each.date >= valueDate && endFor(payment, each) > earliest);
    return { opening: days[at - 1]?.closesAt ?? earliest, date: days[at]!.date };
  }

  private deadline(payment: ModelPayment, reason: ReceiptName): number {
    if (reason === "scheduled") return this.turn(payment).opening;
    const close = payment.review ? this.time + 7 * day : endFor(payment, this.today(payment.currency));
    const limit = reason === "held" ? Math.min(payment.expiry, this.time + 60_000) : close;
    return Math.min(limit, 1_000 * (payment.rejectAt ?? limit));
  }

  private judge(payment: ModelPayment): ReceiptName {
    const { sender, debtor, creditor, amount, type, instant, rejectAt = Number.POSITIVE_INFINITY } = payment;
    const [from, to, { opening, date }] = [this.accounts[debtor]!, this.accounts[creditor]!, this.turn(payment)];
    const mayWait = keepsHours(payment);
    const isHoliday = this.calendars.get(payment.currency)?.every((each) => each.date !== payment.valueDate);
    const isMissed = date !== payment.valueDate;
    const missed = isHoliday ? "no-business-day" : "late";
    const isShort = debtor !== creditor && this.available(debtor) < amount;
    const isReserved = debtor !== creditor && !spend(this.purseOf(debtor), payment);
    const isBehind = debtor !== creditor && this.queueOf(debtor).some((each) => rank(each) >= (rank(payment) || 1));
    const spent = sum(this.counted.filter((each) => each.debtor === debtor && each.type !== "liquidity-transfer"));
    const checks: readonly (readonly [boolean | undefined, ReceiptName])[] = [
      [this.suspended.has(sender) && type !== "notice", "suspended"],
      [payment.review && (instant || type === "notice"), "not-allowed"],
      [date === undefined, "future-date"],
      [isMissed && !from.nextDay, missed],
      [1_000 * rejectAt <= Math.max(this.time, opening), "reject-time"],
      [opening > this.time + (mayWait ? 10 * day : 0), isMissed ? missed : "future-date"],
      [type === "liquidity-transfer" && (to.bank !== sender || to === from), "not-allowed"],
      [type === "notice", "delivered"],
      [this.suspended.has(to.bank), "suspended"],
      [payment.review, "under-review"],
      [opening > this.time, "scheduled"],
      [type !== "liquidity-transfer" && spent + amount > from.perDayLimit, "day-limit"],
      [mayWait && from.queue && (isReserved || isBehind), "queued"],
      [isShort, "insufficient-funds"],
      [isReserved, "funds-reserved"],
      [instant && type === "customer-transfer" && to.confirmInstant, "held"],
    ];
    return checks.find(([applies]) => applies)?.[1] ?? "settled";
  }

  pay(payment: ModelPayment): ReceiptName {
    const { sender, id } = payment;
    if (this.paid.has(`${sender} ${id}`)) return "duplicate-payment";
    if (this.pending.some((each) => each.sender === sender && each.id === id)) return "duplicate-pending";
    const reason = this.judge(payment);
    if (["settled", "held", "queued"].includes(reason)) this.counted.push(payment);
    if (["scheduled", "held", "queued", "under-review"].includes(reason))
      this.pending.push({ ...payment, reason, deadline: this.deadline(payment, reason) });
    if (reason === "queued") this.line.push(this.pending.at(-1)!);
    if (reason === "settled") this.book(payment);
    if (reason === "delivered") this.paid.add(`${sender} ${id}`);
    return reason;
  }

  decide(bank: number, attempt: string, verdict: "accept" | "reject" | "cancel", byDelegate: boolean): ReceiptName {
    const payment = this.pending.find((each) => each.attempt === attempt);
    if (this.suspended.has(bank) && verdict === "accept") return "suspended";
    if (!payment) return "not-pending";
    if (payment.review) return bank === payment.sender ? this.review(payment, verdict, byDelegate) : "not-the-owner";
    if (bank !== this.accounts[verdict === "cancel" ? payment.debtor : payment.creditor]!.bank) return "not-the-owner";
    if (payment.reason === "held" ? verdict === "cancel" : verdict !== "cancel") return "not-allowed";
    this.finish(payment, { accept: "settled", reject: "refused-by-creditor", cancel: "cancelled" }[verdict]);
    return "applied";
  }

  /** `change`: a priority, `INCR` or `DECR`. */
  reorder(bank: number, attempt: string, change: string): ReceiptName {
    const payment = this.pending.find((each) => each.attempt === attempt);
    if (this.suspended.has(bank)) return "suspended";
    if (!payment) return "not-pending";
    if (bank !== payment.sender) return "not-the-owner";
    if (change === "NORM" || change === "HIGH" || change === "URGT") {
      if (!["queued", "scheduled", "under-review"].includes(payment.reason)) return "not-allowed";
      payment.priority = change;
      return "applied";
    }
    if (payment.reason !== "queued" || !["INCR", "DECR"].includes(change)) return "not-allowed";
    const others = this.line.filter((each) => each !== payment);
    this.line = change === "INCR" ? [payment, ...others] : [...others, payment];
    return "applied";
  }

  private review(payment: Waiting, verdict: string, byDelegate: boolean): ReceiptName {
    if (verdict === "cancel") return "not-allowed";
    if (byDelegate) return "delegate-limit";
    if (verdict === "reject") this.finish(payment, "review-rejected");
    else this.takeUp(Object.assign(payment, { review: false, reason: "scheduled" }));
    return "applied";
  }

  private book(payment: ModelPayment): void {
    const { sender, id, debtor, creditor, amount } = payment;
    for (const each of this.reservations)
      if (each.account === debtor && each.kind === kindOf(payment) && debtor !== creditor) each.paid += amount;
    this.paid.add(`${sender} ${id}`);
    this.accounts[debtor]!.balance -= amount;
    this.accounts[creditor]!.balance += amount;
  }

  private finish(payment: Waiting, result: string): void {
    this.pending = this.pending.filter((each) => each !== payment);
    this.line = this.line.filter((each) => each !== payment);
    this.ended[payment.attempt] = result;
    if (result === "settled") this.book(payment);
    else this.counted = this.counted.filter(({ attempt }) => attempt !== payment.attempt);
  }

  queueOf(account: number): Waiting[] {
    const own = this.line.filter(({ debtor }) => debtor === account);
    return own.sort((a, b) => rank(b) - rank(a));
  }

  /** Runs after the block's messages. */
  release(): void {
    const indexes = [...this.accounts.keys()];
    for (const each of indexes.flatMap((i) => this.queueOf(i)))
      if (this.suspended.has(each.sender) || this.suspended.has(this.accounts[each.creditor]!.bank))
        this.finish(each, "suspended");
    const chosen = indexes.map((i) => this.queueOf(i));
    // With all that it receives in the round, an account must be able to make its payments one after the other.
    const isShort = (i: number) => {
      const purse = this.purseOf(i);
      purse.funds += sum(chosen.flat().filter(({ creditor }) => creditor === i));
      return !chosen[i]!.every((each) => spend(purse, each));
    };
    for (let i = indexes.find(isShort); i !== undefined; i = indexes.find(isShort)) chosen[i]!.pop();
    for (const each of chosen.flat()) this.finish(each, "settled");
    for (const i of indexes)
      for (const each of this.queueOf(i)) {
        if (spend(this.purseOf(i), each)) this.finish(each, "settled");
        else if (rank(each) > 0) break;
      }
  }
}
