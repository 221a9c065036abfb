/** A bank for tests. Every call rejects if a response violates the gateway's OpenAPI document. */
import assert from "node:assert/strict";
import type { SecureContextOptions } from "node:tls";
import { patientNow, sleepScaled } from "../../lib/testing/cpu-speed-clock.ts";
import {
  type BankRequest,
  type BankResponse,
  type Connection,
  connect,
  type FeedEntry,
  NoResponse,
} from "./connection.ts";
import { Payments, type PayOptions } from "./payments.ts";

export interface BankOptions {
  readonly bic: string;
  readonly tls: SecureContextOptions & { readonly servername?: string };
  /** Returns the gateways' URLs. The bank stays with one until it fails. */
  readonly gateways: () => readonly string[];
  /** Finds the creditors that `pay` names by BIC. */
  readonly bankOf?: (bic: string) => Bank;
}

/** What `entry` has read of a feed. All its callers share one long poll. */
interface ReadFeed {
  readonly entries: FeedEntry[];
  polling?: Promise<unknown> | undefined;
}

/** In scaled time. */
const patienceMs = 120_000;
const retryMs = 100;
const longPollSeconds = 5;

export const openBank = (options: BankOptions): Bank => new Bank(options, connect(options.bic, options.tls));

/** Feeds are named as in their paths: `feed` has the deliveries, `reports` the answers to the bank's own documents. */
export class Bank {
  readonly bic: string;
  readonly tls: BankOptions["tls"];
  readonly #options: BankOptions;
  readonly #connection: Connection;
  readonly #feeds = new Map<string, ReadFeed>();
  #failovers = 0;

  constructor(options: BankOptions, connection: Connection) {
    this.bic = options.bic;
    this.tls = options.tls;
    this.#options = options;
    this.#connection = connection;
  }

  /** How often `send` has given up on a gateway and turned to the next, which may be the same. */
  get failovers(): number {
    return this.#failovers;
  }

  /** Returns this bank as a client of only one gateway. Closing either closes both. */
  at(ordinal: number): Bank {
    const gateways = () => this.#options.gateways().slice(ordinal, ordinal + 1);
    return new Bank({ ...this.#options, gateways }, this.#connection);
  }

  /** Makes one attempt. Rejects with `NoResponse` if the gateway is gone. */
  request(path: string, request?: BankRequest): Promise<BankResponse> {
    const urls = this.#options.gateways();
    assert(urls.length > 0, `${this.bic} has no gateway`);
    return this.#connection.request(new URL(path, urls[this.#failovers % urls.length]), request);
  }

  /** Repeats the request at the next gateway after 429, 503 or no response, for two minutes of scaled time. */
  async send(path: string, request?: BankRequest): Promise<BankResponse> {
    const deadline = patientNow() + patienceMs;
    for (;;) {
      const failovers = this.#failovers;
      try {
        const response = await this.request(path, request);
        if (response.status !== 429 && response.status !== 503) return response;
        assert(patientNow() < deadline, `${path}: still ${response.status} ${response.body}`);
      } catch (error) {
        if (!(error instanceof NoResponse) || patientNow() >= deadline) throw error;
      }
      // Requests that fail together move on by one gateway, not by one each.
      if (this.#failovers === failovers) this.#failovers++;
      await sleepScaled(retryMs);
    }
  }

  /** Sends an ISO 20022 document until it has an outcome. `query` begins with `?`. */
  post(document: string, query = ""): Promise<BankResponse> {
    return this.send(`/iso20022${query}`, { body: document });
  }

  /** Like `post`, but gets an empty 202 once a validator has the document, which promises nothing. */
  submit(document: string, query = ""): Promise<BankResponse> {
    return this.send(`/iso20022${query}`, { body: document, headers: { prefer: "respond-async" } });
  }

  /** Returns the document's outcome: 422 if the withdrawal has won. */
  withdraw(document: string): Promise<BankResponse> {
    return this.send("/iso20022/withdrawals", { body: document });
  }

  /** Gives the bank's webhook a cursor in each of these feeds, without which it pushes nothing. */
  async startWebhook(feeds: readonly string[] = ["feed", "reports"]): Promise<void> {
    for (const feed of feeds) {
      const path = `/institutions/${this.bic}/webhook/replay?feed=${feed}&from=0`;
      const { status, body } = await this.send(path, { method: "POST" });
      assert(status === 202, `${path}: ${status} ${body}`);
    }
  }

  /** Returns the parsed JSON. Rejects unless the status is 200. */
  async get(path: string) {
    return JSON.parse((await this.#read(path)).body);
  }

  /** Returns `GET /accounts` once every chain answers, so that the balances are known. */
  async accounts() {
    const deadline = patientNow() + patienceMs;
    for (; ; await sleepScaled(retryMs)) {
      const { accounts, silentChains } = await this.get("/accounts");
      if (!silentChains) return accounts;
      assert(patientNow() < deadline, `${this.bic} gets no answer from ${silentChains}`);
    }
  }

  /** Returns the balance of the first account in this currency, in minor units. */
  async balance(currency = "EUR"): Promise<number> {
    const accounts = await this.accounts();
    const account = accounts.find((each: { currency: string }) => each.currency === currency);
    assert(account, `${this.bic} has no account in ${currency}`);
    return Number(account.balance.replace(".", ""));
  }

  /** Reads a feed to its present end: all of it, or what follows the entry `after`. */
  async feed(name = "feed", after?: FeedEntry): Promise<FeedEntry[]> {
    const entries: FeedEntry[] = [];
    let deadline = patientNow() + patienceMs;
    for (;;) {
      const page = await this.#page(name, entries.at(-1) ?? after, 0);
      if (page.isEnd) return entries;
      if (page.entries.length > 0) deadline = patientNow() + patienceMs;
      assert(patientNow() < deadline, `${name} of ${this.bic} still waits for a slow sender`);
      entries.push(...page.entries);
    }
  }

  /** Yields a feed from its beginning until the bank is closed. */
  async *follow(name = "feed"): AsyncGenerator<FeedEntry> {
    let last: FeedEntry | undefined;
    try {
      for (;;) for (last of (await this.#page(name, last, longPollSeconds)).entries) yield last;
    } catch (error) {
      if (!this.#connection.isClosed()) throw error;
    }
  }

  /** Waits for a feed's entry about a payment, after `skip` earlier ones, for two minutes of scaled time. */
  async entry(name: string, uetr: string, skip = 0): Promise<FeedEntry> {
    const feed = this.#feeds.get(name) ?? { entries: [] };
    this.#feeds.set(name, feed);
    const deadline = patientNow() + patienceMs;
    for (;;) {
      const found = feed.entries.filter(({ uetrs }) => uetrs.includes(uetr))[skip];
      if (found) return found;
      assert(patientNow() < deadline, `${name} of ${this.bic} lacks ${uetr}`);
      feed.polling ??= this.#page(name, feed.entries.at(-1), longPollSeconds)
        .then((page) => feed.entries.push(...page.entries))
        .finally(() => {
          feed.polling = undefined;
        });
      await feed.polling;
    }
  }

  /** Starts to pay a bank of this swarm, named by its BIC, or any other. */
  pay(creditor: string | Bank, options: PayOptions = {}): Payments {
    const payee = typeof creditor === "string" ? this.#options.bankOf?.(creditor) : creditor;
    assert(payee, `${this.bic} knows no other banks by BIC`);
    return new Payments(this, payee, options);
  }

  close(): void {
    this.#connection.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #page(name: string, after: FeedEntry | undefined, waitSeconds: number) {
    const query = new URLSearchParams({ wait: String(waitSeconds), ...(after && { from: after.cursor }) });
    const page = await this.get(`/institutions/${this.bic}/${name}?${query}`);
    const entries: FeedEntry[] = page.entries;
    return { entries, isEnd: entries.length === 0 && page.delayedSenders === undefined };
  }

  async #read(path: string): Promise<BankResponse> {
    const response = await this.send(path);
    assert(response.status === 200, `${path}: ${response.status} ${response.body}`);
    return response;
  }
}
