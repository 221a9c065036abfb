/** A run of payments from one bank to another, which goes on while the test does something else. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import { patientNow, sleepScaled } from "../../lib/testing/cpu-speed-clock.ts";
import { eventually } from "../wait.ts";
import type { BankResponse, FeedEntry } from "./connection.ts";
import { judgeFeeds } from "./exactly-once.ts";

/** What a run needs of a `Bank`. */
interface Party {
  readonly bic: string;
  post(document: string): Promise<BankResponse>;
  feed(name: string, after?: FeedEntry): Promise<FeedEntry[]>;
  balance(currency: string): Promise<number>;
}

export interface PayOptions {
  /** Default 1. `Infinity` pays until `stop` or `expectSettledOnce`. */
  readonly count?: number;
  /** Payments in each pacs.008. Default 1. */
  readonly perFile?: number;
  /** Least time between two files, by the wall clock: a swarm that saturates its host gets no less load. Default 0. */
  readonly intervalMs?: number;
  /** Most files that await their outcome, which takes a block. Default 128. */
  readonly concurrency?: number;
  /** Of each payment. Default 100. */
  readonly cents?: number;
  /** One with two decimals. Default EUR. */
  readonly currency?: string;
  /** Gets each file at the same moment, and has to accept it too: the same bank at another gateway. */
  readonly copyTo?: Party;
}

export interface PaymentFile {
  readonly messageId: string;
  readonly uetrs: readonly string[];
  readonly xml: string;
}

const defaults = { count: 1, perFile: 1, intervalMs: 0, concurrency: 128, cents: 100, currency: "EUR" };

/** Writes a pacs.008 of today with new identifiers. The banks are BICs. */
export function paymentFile(
  debtorAgent: string,
  creditorAgent: string,
  options: Pick<PayOptions, "count" | "cents" | "currency"> = {},
): PaymentFile {
  const { count, cents, currency } = { ...defaults, ...options };
  const messageId = randomUUID().replaceAll("-", "");
  const uetrs = Array.from({ length: count }, () => randomUUID());
  const amount = (cents / 100).toFixed(2);
  const payments = uetrs.map((uetr) => ({ uetr, amount, currency, debtorAgent, creditorAgent }));
  const xml = writeFile({ messageId, creationTime: new Date().toISOString(), instructingAgent: debtorAgent, payments });
  return { messageId, uetrs, xml };
}

/** Once a gateway has refused a file, the run ends and its methods reject. */
export class Payments {
  /** Those sent so far, with an outcome or not yet. */
  readonly files: PaymentFile[] = [];
  readonly #debtor: Party;
  readonly #creditor: Party;
  readonly #options: typeof defaults;
  readonly #events = new EventEmitter();
  readonly #opening: Promise<readonly [number, number]>;
  readonly #done: Promise<void>;
  #accepted = 0;
  #isStopped = false;

  constructor(debtor: Party, creditor: Party, options: PayOptions) {
    this.#debtor = debtor;
    this.#creditor = creditor;
    this.#options = { ...defaults, ...options };
    this.#opening = this.#balances();
    this.#done = this.#opening.then(() =>
      this.#send(options.copyTo ? [debtor, options.copyTo] : [debtor], this.#newFiles(), ({ uetrs }) => {
        this.#accepted += uetrs.length;
        this.#events.emit("accepted");
      }),
    );
    // Whoever waits next gets the error.
    this.#done.catch(() => {});
  }

  get uetrs(): readonly string[] {
    return this.files.flatMap(({ uetrs }) => uetrs);
  }

  /** Resolves when blocks have accepted this many payments; by default, all. */
  async accepted(count = this.#options.count): Promise<void> {
    const reach = async () => {
      while (this.#accepted < count) await once(this.#events, "accepted");
    };
    await Promise.race([this.#done, reach()]);
    assert(this.#accepted >= count, `the run ended after ${this.#accepted} of ${count} payments`);
  }

  /** Begins no further file, and resolves when those under way are accepted. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#done;
  }

  /** Sends every file so far again, byte for byte, such as through `bank.at(1)`. */
  resend(bank = this.#debtor): Promise<void> {
    return this.#send([bank], [...this.files].values(), () => {});
  }

  /**
   * Waits for the run's end, and rejects unless each payment was reported as settled once and delivered once, and both
   * balances moved by their sum. Pass `balances: false` if other payments use the accounts too. `ms`: scaled time.
   */
  async expectSettledOnce({ balances = true, ms = 120_000 } = {}): Promise<void> {
    await (Number.isFinite(this.#options.count) ? this.#done : this.stop());
    const { uetrs } = this;
    assert(uetrs.length > 0, "no payment was sent");
    let reports: FeedEntry[] = [];
    let deliveries: FeedEntry[] = [];
    for (const deadline = patientNow() + ms; ; await sleepScaled(100)) {
      reports = reports.concat(await this.#debtor.feed("reports", reports.at(-1)));
      deliveries = deliveries.concat(await this.#creditor.feed("feed", deliveries.at(-1)));
      const { missing, wrong } = judgeFeeds(uetrs, reports, deliveries);
      assert(wrong.length === 0, `${wrong[0]} (1 of ${wrong.length} faults)`);
      if (missing.length === 0) break;
      assert(patientNow() < deadline, `${missing[0]} (1 of ${missing.length} missing entries)`);
    }
    if (!balances) return;
    const sum = uetrs.length * this.#options.cents;
    const [debtorBefore, creditorBefore] = await this.#opening;
    // Balances come from validators, which may be a block behind those that the feeds came from.
    await eventually(async () => {
      const [debtor, creditor] = await this.#balances();
      const moved = { debited: debtorBefore - debtor, credited: creditor - creditorBefore };
      assert.deepEqual(moved, { debited: sum, credited: sum });
    }, ms / 10);
  }

  #balances(): Promise<[number, number]> {
    const { currency } = this.#options;
    return Promise.all([this.#debtor.balance(currency), this.#creditor.balance(currency)]);
  }

  async *#newFiles(): AsyncGenerator<PaymentFile> {
    const { count, perFile, intervalMs, cents, currency } = this.#options;
    for (let left = count; left > 0 && !this.#isStopped; left -= perFile) {
      const file = paymentFile(this.#debtor.bic, this.#creditor.bic, {
        count: Math.min(left, perFile),
        cents,
        currency,
      });
      this.files.push(file);
      yield file;
      if (intervalMs > 0) await delay(intervalMs);
    }
  }

  /** All senders draw from the one iterator. */
  async #send(
    banks: readonly Party[],
    files: IterableIterator<PaymentFile> | AsyncGenerator<PaymentFile>,
    onAccepted: (file: PaymentFile) => void,
  ): Promise<void> {
    async function sender(): Promise<void> {
      for await (const file of files) {
        for (const { status, body } of await Promise.all(banks.map((bank) => bank.post(file.xml))))
          assert(status === 200, `${file.messageId} was refused: ${status} ${body}`);
        onAccepted(file);
      }
    }
    await Promise.all(Array.from({ length: this.#options.concurrency }, sender));
  }
}
