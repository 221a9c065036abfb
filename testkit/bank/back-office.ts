/** A bank that keeps its own books under one cursor for each feed, and reverses what a restore undid, as the guide says. */
import assert from "node:assert/strict";
import { eventually } from "../wait.ts";
import type { Bank } from "./bank.ts";
import type { FeedEntry } from "./connection.ts";
import { type Entry, OwnBooks, textIn } from "./own-books.ts";

const openStatuses = ["ACSP", "PDNG"];

/** Returns the first reason in a pacs.002, or else its status. */
const outcomeIn = (xml: string) =>
  textIn(textIn(xml, "StsRsnInf") ?? "", "Cd") ?? textIn(xml, "TxSts") ?? textIn(xml, "GrpSts") ?? xml;

export class BackOffice {
  readonly bic: string;
  /** The bookings that restores have undone, until the test takes them out. */
  readonly reversed: Entry[] = [];
  readonly #bank: () => Bank;
  readonly #books = new OwnBooks();
  readonly #feeds = ["feed", "reports"].map((name) => ({ name, cursor: "0", entries: [] as FeedEntry[] }));

  /** `bank` is asked for each request, because a restored hub has other gateways. */
  constructor(bank: () => Bank) {
    this.bic = bank().bic;
    this.#bank = bank;
  }

  /** Hands a document to a validator, without waiting for a block. Rejects if the gateway refuses it. */
  async send(document: string, gateway: number): Promise<void> {
    const { status, body } = await this.#sending(document, gateway).submit(document);
    assert(status === 202 || status === 200, `${this.bic} at gateway ${gateway}: ${status} ${body}`);
  }

  /** Repeats a document of one transaction until it has a final answer. Returns `ACSC`, or the rejection's code. */
  conclude(document: string, gateway: number): Promise<string> {
    return eventually(async () => {
      const { status, body } = await this.#sending(document, gateway).post(document);
      if (status !== 200) return outcomeIn(body);
      const state = textIn(body, "TxSts") ?? textIn(body, "GrpSts") ?? textIn(body, "StsCd") ?? body;
      assert(!openStatuses.includes(state), `${this.bic} at gateway ${gateway}: ${body}`);
      return state;
    });
  }

  /** Reads what is new in the feeds, and returns the books. One call at a time. */
  async read(gateway: number): Promise<Entry[]> {
    for (const feed of this.#feeds) {
      for (let isEnd = false; !isEnd;) {
        const path = `/institutions/${this.bic}/${feed.name}?wait=0&from=${feed.cursor}`;
        const { status, body } = await this.#bank().at(gateway).send(path);
        const page = JSON.parse(body);
        if (status === 200) feed.entries.push(...page.entries);
        else {
          assert(status === 410 && page.restoredHeight !== undefined, `${path}: ${status} ${body}`);
          const isUndone = (entry: FeedEntry) => entry.shard === page.shard && entry.height > page.restoredHeight;
          this.reversed.push(...this.#books.entries(feed.entries.filter(isUndone)));
          feed.entries = feed.entries.filter((entry) => !isUndone(entry));
        }
        feed.cursor = page.next ?? page.from;
        isEnd = page.entries?.length === 0;
      }
    }
    return this.#books.entries(this.#feeds.flatMap(({ entries }) => entries));
  }

  #sending(document: string, gateway: number): Bank {
    this.#books.sending(document);
    return this.#bank().at(gateway);
  }
}
