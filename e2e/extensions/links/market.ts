/** Four banks that pay each other, and the list of what they meant to pay, against which all records are judged. */
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { expect } from "vitest";
import { newId, writeReturn } from "../../../gateway/testing/follow-up-documents.ts";
import { type TestFile, writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { BackOffice } from "../../../testkit/bank/back-office.ts";
import type { Bank } from "../../../testkit/bank/bank.ts";
import { type Entry, entriesIn, euros, linesOf, sumOf } from "../../../testkit/bank/own-books.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import { eventually } from "../../../testkit/wait.ts";

export const banks = [frankfurt, newYork, singapore, stockholm];
export const gateways = [0, 1];
/** Of each bank, in cents. */
export const openingBalance = 5_000_000;
/** Between two payments of one bank. */
const intervalMs = 1_000;

export interface Payment {
  readonly from: string;
  readonly to: string;
  readonly cents: number;
  readonly uetr: string;
  /** As in the banks' books. */
  readonly identity: string;
  readonly transactionId: string;
  readonly xml: string;
}

/** Returns a payment in a file with a new id. */
export function transfer(
  {
    from,
    to,
    cents,
    uetr = randomUUID(),
    transactionId = newId(),
  }: Pick<Payment, "from" | "to" | "cents"> & Partial<Payment>,
  write: (file: TestFile) => string = writeFile,
): Payment {
  const payments = [{ uetr, transactionId, amount: euros(cents), debtorAgent: from, creditorAgent: to }];
  const xml = write({ messageId: newId(), creationTime: new Date().toISOString(), instructingAgent: from, payments });
  return { from, to, cents, uetr, identity: uetr, transactionId, xml };
}

export function returnOf({ from: to, to: from, uetr }: Payment, cents: number): Payment {
  const transactionId = newId();
  const xml = writeReturn({ uetr, amount: euros(cents), returnId: transactionId, reason: "AC04" }, { from, to });
  return { from, to, cents, uetr, identity: `${uetr} AC04`, transactionId, xml };
}

/** Returns the payment in new files: with only the same UETR, and with only the same TxId. */
export const disguisesOf = (payment: Payment): Payment[] => [
  transfer({ ...payment, transactionId: newId() }),
  transfer({ ...payment, uetr: randomUUID() }),
];

const undated = (entries: readonly Pick<Entry, "cents" | "identity">[]) =>
  entries.map(({ cents, identity }) => `${identity} ${cents}`).sort();

export class Market {
  /** Each must be booked exactly once, and nothing else. */
  readonly intended: Payment[] = [];
  readonly #offices: ReadonlyMap<string, BackOffice>;
  readonly #bank: (bic: string) => Bank;
  #readings = 0;

  constructor(bank: (bic: string) => Bank) {
    this.#bank = bank;
    this.#offices = new Map(banks.map((bic) => [bic, new BackOffice(() => bank(bic))]));
  }

  office(bic: string): BackOffice {
    return this.#offices.get(bic)!;
  }

  /** Returns the final answer to a payment, which is not thereby intended. */
  attempt({ from, xml }: Payment, gateway: number): Promise<string> {
    return this.office(from).conclude(xml, gateway);
  }

  async pay(payment: Payment, gateway = 0): Promise<Payment> {
    this.intended.push(payment);
    expect(await this.attempt(payment, gateway), payment.xml).toBe("ACSC");
    return payment;
  }

  /** Each bank pays the others in turn while `work` runs, and each of them once more. Returns these payments. */
  async trade(through: readonly number[], work?: () => Promise<unknown>): Promise<Payment[]> {
    const first = this.intended.length;
    let isWorking = true;
    const keepPaying = async (from: string) => {
      const others = banks.filter((bic) => bic !== from);
      for (let turn = 0, left = others.length; left > 0; turn++, await delay(intervalMs)) {
        if (!isWorking) left--;
        const payment = transfer({ from, to: others[turn % others.length]!, cents: 100 + this.intended.length });
        this.intended.push(payment);
        await this.office(from).send(payment.xml, through[turn % through.length]!);
      }
    };
    const working = Promise.try(() => work?.()).finally(() => {
      isWorking = false;
    });
    await Promise.all([working, ...banks.map(keepPaying)]);
    return this.intended.slice(first);
  }

  /** Reads on at the other gateway than last time. */
  async read(): Promise<Map<string, Entry[]>> {
    const gateway = this.#readings++ % gateways.length;
    return new Map(await Promise.all(banks.map(async (bic) => [bic, await this.office(bic).read(gateway)] as const)));
  }

  /** Sends the files again that their senders have no report of, as after a fence. Returns how many. */
  async resendUnanswered(): Promise<number> {
    const books = await this.read();
    const open = this.intended.filter(
      ({ from, identity }) => !books.get(from)!.some((one) => one.identity === identity),
    );
    for (const payment of open) expect(await this.attempt(payment, 0), payment.xml).toBe("ACSC");
    return open.length;
  }

  /** Waits until the banks' own books and balances show exactly the intended payments, with nothing in transit. */
  expectPaidOnce(): Promise<Map<string, Entry[]>> {
    return eventually(async () => {
      const books = await this.read();
      for (const [bic, entries] of books) {
        expect(undated(entries), `own books of ${bic}`).toEqual(undated(entriesOf(this.intended, bic)));
        const [account] = (await this.#bank(bic).get("/accounts")).accounts;
        expect(account, bic).toMatchObject({ balance: euros(openingBalance + sumOf(entries)), inTransit: "0.00" });
      }
      return books;
    }, 30_000);
  }

  /** Waits until the banks have reversed exactly these payments since the last call. */
  async expectReversed(undone: readonly Payment[]): Promise<void> {
    await eventually(async () => {
      await this.read();
      for (const bic of banks)
        expect(undated(this.office(bic).reversed), `reversed by ${bic}`).toEqual(undated(entriesOf(undone, bic)));
    }, 30_000);
    for (const bic of banks) this.office(bic).reversed.length = 0;
  }

  /** Compares own books with the camt.052 of the open day, and after midnight with the day before's camt.053. */
  async expectStatements(): Promise<void> {
    for (const [bic, own] of await this.expectPaidOnce())
      await eventually(async () => {
        const closed = new Set(own.map(({ date }) => date).filter((date) => date < utcDayOf(Date.now())));
        const documents: string[] = [];
        for (const query of [...Array.from(closed, (date) => `statement?date=${date}`), "report"]) {
          const { status, body } = await this.#bank(bic).request(`/accounts/EUR/${query}`);
          expect(status, body).toBe(200);
          documents.push(body);
        }
        expect(linesOf(entriesIn(documents.join(), "")), `statement of ${bic}`).toEqual(linesOf(own));
        const balances = Array.from(documents.join().matchAll(/<Bal>.*?<Amt[^>]*>([^<]+)/gs), ([, amount]) => amount);
        expect([balances[0], balances.at(-1)], bic).toEqual([openingBalance, openingBalance + sumOf(own)].map(euros));
      }, 30_000);
  }
}

function entriesOf(payments: readonly Payment[], bic: string) {
  return payments
    .filter(({ from, to }) => from === bic || to === bic)
    .map(({ from, cents, identity }) => ({ identity, cents: from === bic ? -cents : cents }));
}
