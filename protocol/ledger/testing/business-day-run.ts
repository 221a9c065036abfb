/** Runs random business days on the real ledger, and compares every block with `PendingModel` and with the bookings. */

import assert from "node:assert/strict";
import { createReader, createWriter, toHex } from "../../codec/binary-reader-writer.ts";
import { entryHashesOf, messageHash, type PaymentMessage } from "../../codec/payment-message.ts";
import { idOf, pendingId, readPending } from "../../codec/pending-payment.ts";
import { priorities, recordTypes } from "../../codec/record-types.ts";
import { bookBlock } from "../bookings.ts";
import type { CalendarRule } from "../state/calendar-rule.ts";
import type { ActionDocument } from "../state/governance/action.ts";
import { receiptOf } from "../state/receipt-codes.ts";
import { dateAt, dayMs } from "../state/remembered-ids/duplicate-window.ts";
import { readChainReceipts, writeChainReceipts } from "../trees/chain-receipts.ts";
import type { ExecutedBlock } from "../types.ts";
import { closingOnWeekdaysAt } from "./calendars.ts";
import {
  batchOf,
  bundle,
  delegating,
  message,
  newReference,
  type PaymentFields,
  signAction,
  testChain,
} from "./chain.ts";
import { type ModelDays, type ModelPayment, PendingModel } from "./pending-model.ts";
import { orderOf, referenceOfCode } from "./pending-samples.ts";

const [euro, dollar] = [978, 840];
const hourMs = 3_600_000;
const institutions = delegating().institutions!.map((each, bank) => ({
  ...each,
  controls: { latePayments: bank % 2 === 0 ? ("next-day" as const) : ("reject" as const) },
  delegate: { ...each.delegate!, decides: true },
}));
/** Only the euro has a calendar. */
const accounts = institutions.flatMap(({ bic: institution }, bank) =>
  [{ currency: "EUR" }, { currency: "EUR", name: "instant" }, { currency: "USD" }].map((account, i) => {
    const settings = { confirmInstant: bank !== 1, queue: bank !== 2 && i !== 1 };
    return { ...account, ...settings, institution, openingBalance: 1_000, debitCap: 200 * bank, perDayLimit: 4_000 };
  }),
);

/** Weekdays but every twentieth day, closing at 17:00 UTC, and three hours earlier for customers. */
function calendarFrom(start: number, days: number): ModelDays {
  const midnights = Array.from({ length: 2 * days + 200 }, (_, i) => start + (i - 1) * dayMs);
  const open = midnights.filter((at, i) => new Date(at).getUTCDay() % 6 !== 0 && (i - 1) % 20 !== 19);
  return open.map((at) => ({ date: dateAt(at), closesAt: at + 17 * hourMs, cutOff: at + 14 * hourMs }));
}

/** The same as a rule, for 200 days from shortly before `time` on. */
function ruleFrom(start: number, time: number): CalendarRule {
  const today = Math.floor((time - start) / dayMs);
  const holidays = Array.from({ length: 200 }, (_, i) => today + i - 20).filter((i) => i % 20 === 19);
  const dates = holidays.map((i) => new Date(start + i * dayMs).toISOString().slice(0, 10));
  return { ...closingOnWeekdaysAt("17:00", "14:00"), exceptions: dates.map((date) => ({ date, open: false })) };
}

class BusinessDayRun {
  /** How often each result occurred. */
  readonly tally: Record<string, number> = {};
  private readonly chain = testChain({ institutions, accounts });
  /** Executes the same blocks, and is often restored from a snapshot. */
  private readonly twin = testChain({ institutions, accounts });
  private readonly model: PendingModel;
  private readonly calendar: ModelDays;
  private readonly booked = accounts.map(({ openingBalance }) => openingBalance);
  private readonly issued = { EUR: 8_000, USD: 4_000 };
  private recent: ModelPayment[] = [];
  private time = this.chain.genesis.time;
  private plannedAt = 0;
  private serial = 0;
  private seed: number;

  constructor(seed: number, days: number) {
    this.seed = seed;
    this.calendar = calendarFrom(this.time, days);
    const own = accounts.map((each, i) => {
      return {
        ...each,
        bank: Math.floor(i / 3),
        currency: each.currency === "EUR" ? euro : dollar,
        balance: each.openingBalance,
        nextDay: institutions[Math.floor(i / 3)]!.controls.latePayments === "next-day",
      };
    });
    this.model = new PendingModel(own, new Map([[euro, this.calendar]]), this.time);
  }

  private draw(below: number): number {
    this.seed = (Math.imul(this.seed, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((this.seed / 2 ** 32) * below);
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[this.draw(items.length)] as Item;
  }

  private count(name: string): void {
    this.tally[name] = (this.tally[name] ?? 0) + 1;
  }

  private drawPayment(sender: number) {
    const kind = this.draw(3);
    const currency = kind === 2 ? dollar : euro;
    const type = recordTypes[this.pick([0, 0, 0, 0, 0, 0, 1, 2, 3, 4])];
    const ahead = this.pick([0, 0, 0, 0, 0, 0, 0, 0, -1, 1, 3, 10]) * dayMs;
    // Most banks know the open business day, and the others go by their clocks.
    const valueDate = ahead === 0 && this.draw(4) > 0 ? this.model.today(currency).date : dateAt(this.time + ahead);
    const hasTimes = type !== "return" && type !== "notice";
    const drawTime = () =>
      this.draw(8) === 0 && hasTimes
        ? Math.floor((this.time + ahead + this.draw(9 * hourMs) - hourMs) / 1_000)
        : undefined;
    return {
      id: (this.draw(8) === 0 && this.pick(this.recent.filter((each) => each.sender === sender))?.id) || ++this.serial,
      ...{ debtor: 3 * sender + kind, creditor: 3 * this.draw(4) + (kind === 2 ? 2 : this.draw(2)), currency, type },
      ...{ amount: 1 + this.draw(this.pick([200, 1_800])), valueDate },
      ...{
        instant: this.draw(3) === 0,
        priority: priorities[this.draw(12)],
        notBefore: drawTime(),
        rejectAt: drawTime(),
      },
      review: this.draw(8) === 0,
    };
  }

  /** Returns a record, and a function that gives it to the model once its pending id is known. */
  private drawRecord(sender: number, expiry: number): [PaymentFields, (attempt: string, isBundle: boolean) => string] {
    const asked = this.model.pending.filter(
      ({ reason, creditor }) => reason === "held" && Math.floor(creditor / 3) === sender,
    );
    // Every fourth review is left to expire.
    const reviews = this.model.pending.filter((each) => each.review && each.sender === sender && each.id % 4 > 0);
    const queued = this.model.pending.filter((each) => each.reason === "queued" && each.sender === sender);
    const target = this.pick(
      this.pick([
        asked,
        asked,
        this.draw(3) ? asked : queued,
        reviews,
        this.draw(2) ? this.model.pending : this.recent,
      ]),
    );
    if (target) {
      const type = this.pick(["accept", "accept", "reject", "cancel"] as const);
      const { debtor, creditor, amount, currency, attempt } = target;
      return [
        { id: BigInt(`0x${attempt}`), type, debtor, creditor, amount, currency },
        (_, isBundle) => this.model.decide(sender, attempt, type, isBundle),
      ];
    }
    const fields = this.drawPayment(sender);
    const pay = (attempt: string, isBundle: boolean) => {
      // A liquidity transfer to another bank asks a funder, which only the bank's own key may do.
      const isRequest = fields.type === "liquidity-transfer" && Math.floor(fields.creditor / 3) !== sender;
      if (isRequest && isBundle) return "delegate-limit";
      const payment = { ...fields, sender, expiry, attempt };
      this.recent.push(payment);
      return this.model.pay(payment);
    };
    return [fields, pay];
  }

  /** Mostly picks a queued payment and its own bank, and otherwise any payment and any bank. */
  private drawReorder(target: ModelPayment) {
    const { debtor, creditor, amount, currency, attempt } = target;
    const from = { institution: this.draw(6) > 0 ? target.sender : this.draw(4), expiry: this.time + hourMs };
    const change = this.pick([...priorities, "INCR", "INCR", "DECR", "DECR", "LOWW"]);
    const decision = { id: BigInt(`0x${attempt}`), type: "reorder", reference: referenceOfCode(change) } as const;
    const entry = { ...decision, debtor, creditor, amount, currency, ...from, message: `m${++this.serial}` };
    const signed = this.draw(2) ? bundle(this.chain, [entry]) : message(this.chain, entry.message, [entry], from);
    const result = this.model.reorder(from.institution, attempt, change);
    if (result === "applied") this.count(`reordered ${change}`);
    return { signed, expected: [result] };
  }

  /** A third of the orders are late, and a third end their reservation. */
  private drawOrder() {
    const account = this.draw(accounts.length);
    const kind = this.pick(["urgent", "instant"] as const);
    const amount = this.pick([0, this.draw(300), this.draw(1_200)]);
    const createdAt = this.time - this.pick([0, 0, this.draw(3 * dayMs)]);
    const { bank: institution, currency } = this.model.accounts[account]!;
    const order = orderOf({ account, currency, createdAt, changes: { [`${kind}Reservation`]: amount } });
    const signed = message(this.chain, `m${++this.serial}`, [order], { institution, expiry: this.time + hourMs });
    return { signed, expected: [this.model.reserve(account, kind, amount, createdAt)] };
  }

  private drawMessage(): { readonly signed: PaymentMessage; readonly expected: readonly string[] } {
    const queued = this.model.pending.filter(({ reason }) => reason === "queued");
    const target = this.draw(5) === 0 && this.pick(this.pick([queued, queued, this.model.pending, this.recent]));
    if (target) return this.drawReorder(target);
    if (this.draw(10) === 0) return this.drawOrder();
    const from = { institution: this.draw(4), expiry: this.time + this.pick([7_000, 20_000, hourMs]) };
    const records = Array.from({ length: 1 + this.draw(4) }, () => this.drawRecord(from.institution, from.expiry));
    const entries = records.map(([fields]) => ({ ...fields, ...from, message: `m${++this.serial}` }));
    const isBundle = this.draw(2) === 0;
    const signed = isBundle ? bundle(this.chain, entries) : message(this.chain, `m${this.serial}`, entries, from);
    const idAt = (i: number) =>
      isBundle ? pendingId(entryHashesOf(signed).subarray(32 * i), 0) : pendingId(messageHash(signed.bytes), i);
    return { signed, expected: records.map(([, apply], i) => apply(toHex(idAt(i)), isBundle)) };
  }

  /** Applies an action to the model, and returns it with whether it is to be granted. */
  private drawAction(): readonly [ActionDocument, boolean] | undefined {
    if (this.time - this.plannedAt > 30 * dayMs) {
      this.plannedAt = this.time;
      return [{ kind: "set-calendar", currency: "EUR", calendar: ruleFrom(this.chain.genesis.time, this.time) }, true];
    }
    const [index, choice, amount] = [this.draw(accounts.length), this.draw(40), this.draw(800)];
    const { institution, currency, name } = accounts[index]!;
    const [account, available] = [this.model.accounts[index]!, this.model.available(index)];
    if (this.model.suspended.delete(account.bank)) return [{ kind: "resume-institution", bic: institution }, true];
    if (choice === 0) {
      this.model.suspended.add(account.bank);
      return [{ kind: "suspend-institution", bic: institution }, true];
    }
    if (choice === 1) {
      const isGranted = account.debitCap - amount <= available;
      if (isGranted) account.debitCap = amount;
      return [{ kind: "relimit", institution, currency, name, debitCap: amount }, isGranted];
    }
    if (choice > 4) return undefined;
    const moved = choice === 2 ? amount : -amount;
    if (available + moved >= 0) {
      account.balance += moved;
      this.issued[currency as "EUR" | "USD"] += moved;
    }
    const kind = choice === 2 ? "fund" : "withdraw";
    return [{ kind, institution, currency, name, amount, reference: newReference() }, available + moved >= 0];
  }

  /** Often lands exactly on a deadline, a cut-off or a day's close, or a millisecond before. */
  private advance(): void {
    const { cutOff, closesAt } = this.model.today(euro);
    const next = Math.min(
      cutOff > this.time ? cutOff : closesAt,
      ...this.model.pending.map(({ deadline }) => deadline),
    );
    const step = this.pick([
      2_000,
      2_000,
      2_000,
      this.draw(6 * hourMs),
      Math.min(next - this.draw(2) - this.time, 6 * hourMs),
    ]);
    this.time += Math.max(step, 1);
    this.recent = this.recent.filter(({ expiry }) => expiry > this.time - hourMs).slice(-30);
  }

  executeBlock(): void {
    this.advance();
    const closings = this.model.begin(this.time);
    const drawn = Array.from({ length: this.plannedAt === 0 ? 0 : this.draw(4) }, () => this.drawMessage());
    this.model.release();
    const [action, granted = false] = this.drawAction() ?? [];
    const governance = action ? [signAction(this.chain, action)] : [];
    const block = [
      drawn.map(({ signed }) => batchOf(signed)),
      { governance },
      { header: { time: this.time } },
    ] as const;
    const done = this.chain.execute(...block);
    assert.equal(this.twin.execute(...block).root, done.root);
    const nameOf = (code: number) => receiptOf(code)?.name;
    assert.deepEqual(
      done.messages.map(({ codes }) => Array.from(codes, nameOf)),
      drawn.map(({ expected }) => expected),
    );
    assert.deepEqual(
      Object.fromEntries(done.resolutions.map(({ payment, code }) => [toHex(idOf(payment)), nameOf(code)])),
      this.model.ended,
    );
    assert.deepEqual(
      done.closings.map(({ date, balances }) => ({ date, balances })),
      closings,
    );
    assert.equal(done.governance[0]?.granted ?? false, granted, done.governance[0]?.reason);
    this.checkBooks(
      done,
      drawn.map(({ signed }) => signed),
      governance.map(({ bytes }) => bytes),
    );
    this.checkMoney();
    this.checkQueues();
    for (const name of drawn.flatMap(({ expected }) => expected)) this.count(name);
    for (const { payment, code } of done.resolutions) this.count(`${nameOf(payment.reason)}, then ${nameOf(code)}`);
    if (this.draw(20) > 0) return;
    this.twin.reopen();
    this.count("restores");
  }

  private checkBooks(
    done: ExecutedBlock,
    signed: readonly PaymentMessage[],
    transactions: readonly Uint8Array[],
  ): void {
    const out = createWriter();
    writeChainReceipts(out, done);
    const made = readChainReceipts(createReader(out.finish()))!;
    for (const { currency, balances } of made.closings) {
      for (const [account, balance] of balances) assert.equal(this.booked[account], balance);
      this.count(`${currency} days`);
    }
    const messages = signed.map((each, i) => ({ signed: each, codes: done.messages[i]!.codes }));
    const governance = transactions.map((transaction, i) => ({ transaction, granted: done.governance[i]!.granted }));
    for (const { debit, credit, amount, record } of bookBlock(
      { accounts, dates: {} },
      {
        ...made,
        height: done.height,
        time: this.time,
        messages,
        governance,
      },
    )) {
      if (debit !== "outside") this.booked[debit]! -= amount;
      if (credit !== "outside") this.booked[credit]! += amount;
      if (record) this.count(`booked ${record.type ?? "customer-transfer"}`);
    }
  }

  private checkQueues(): void {
    for (const account of accounts.keys()) {
      const entries = this.twin.ledger.pending.queueOf(account)?.take(0, Number.POSITIVE_INFINITY) ?? [];
      assert.deepEqual(
        entries.map(({ bytes }) => toHex(idOf(readPending(bytes)))),
        this.model.queueOf(account).map(({ attempt }) => attempt),
      );
    }
  }

  /** What the accounts can spend and what the holds reserve add up to the money issued and the debit caps. */
  private checkMoney(): void {
    const { ledger } = this.twin;
    const sums = { EUR: 0, USD: 0 };
    for (const [i, { currency }] of accounts.entries()) {
      const [{ balance, debitCap }, { held }] = [ledger.accounts.fields(i), ledger.pending.totals(i)];
      assert.equal(balance, this.model.accounts[i]!.balance);
      assert.equal(balance + debitCap - held, this.model.available(i));
      assert.ok(balance + debitCap >= held);
      const today = this.model.today(this.model.accounts[i]!.currency);
      // The next block ends the payments of a bank that this one has suspended, and the model only then.
      if (this.model.suspended.size === 0)
        assert.deepEqual(ledger.pending.dueSums.on(i, today), this.model.dueToday(i));
      sums[currency as "EUR" | "USD"] += balance - held + this.model.held(i);
    }
    assert.deepEqual(sums, this.issued);
  }
}

/** Results that any run of some weeks must have had. */
export const expectedResults = [
  ...["settled", "timed-out", "refused-by-creditor"].map((result) => `held, then ${result}`),
  ...["settled", "day-closed", "cancelled", "suspended", "reject-time"].map((result) => `queued, then ${result}`),
  ...["settled", "cancelled", "insufficient-funds"].map((result) => `scheduled, then ${result}`),
  ...["settled", "review-rejected", "review-expired", "late"].map((result) => `under-review, then ${result}`),
  ...recordTypes.slice(0, 4).map((type) => `booked ${type}`),
  ...[...priorities, "INCR", "DECR"].map((change) => `reordered ${change}`),
  ...["delivered", "duplicate-pending", "duplicate-payment", "not-pending", "not-allowed", "day-limit", "restores"],
  ...["late", "no-business-day", "funds-reserved", "superseded"],
];

/** Runs until so many of the euro's days have closed. Returns how often each result occurred; throws at a difference. */
export function runBusinessDays(seed: number, days: number): Readonly<Record<string, number>> {
  const run = new BusinessDayRun(seed, days);
  while ((run.tally["EUR days"] ?? 0) < days) run.executeBlock();
  return run.tally;
}
