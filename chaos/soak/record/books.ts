/** The banks' own books on disk, beside what the swarm has told them, and where the two differ. */
import { deflateSync, inflateSync } from "node:zlib";
import type { FeedEntry } from "../../../testkit/bank/connection.ts";
import { type Entry, elementsIn, entriesIn, idOf, OwnBooks, textIn } from "../../../testkit/bank/own-books.ts";
import type { Database } from "./database.ts";

/** `own`: worked out from the bank's documents and feeds. The others are the documents of its accounts. */
type Source = "own" | "camt.054" | "camt.053";

const maxDifferences = 10;
const isPaymentOrder = (document: string) => /xsd:pacs\.00[89]/.test(document);
const uetrsIn = (xml: string) => elementsIn(xml, "CdtTrfTxInf").flatMap((one) => textIn(one, "UETR") ?? []);
/** These reject only a copy, and say nothing against its payment. */
const aboutCopy = /<Cd>(DU01|DU03|DUPL)</;

export class Books {
  readonly #database: Database;
  readonly #own = new Map<string, OwnBooks>();

  constructor(database: Database) {
    this.#database = database;
    database.define(`
      create table if not exists texts (bic, kind, key, text, unique (bic, kind, key));
      create table if not exists unanswered (bic, id, primary key (bic, id));
      create table if not exists cursors (bic, name, cursor, primary key (bic, name));
      create table if not exists entries (source, bic, account, date, cents, identity);
      create table if not exists returns (id);
      create table if not exists days (date primary key);
      create table if not exists payments (uetr primary key, settled, rejected, netting, delivered) without rowid`);
  }

  /** A document that these books are given is on disk before it is sent. */
  of(bic: string): OwnBooks {
    const texts = (kind: string) => ({
      get: (key: string) => this.#text(bic, kind, key),
      set: (key: string, text: string) => this.#database.durably(() => this.#store(bic, kind, key, text)),
    });
    return this.#own.getOrInsertComputed(
      bic,
      () => new OwnBooks({ bic, sent: texts("sent"), returned: texts("returned") }),
    );
  }

  /** `report`: the answer, if it gives the document's outcome. */
  answered(bic: string, document: string, report?: string): void {
    this.#database.atomically(() => {
      this.#database.run("delete from unanswered where bic = ? and id = ?", bic, idOf(document));
      if (report !== undefined) this.#noteReport(document, report);
    });
  }

  unanswered(): { readonly bic: string; readonly document: string }[] {
    const rows = this.#database.all<{ bic: string; id: string }>("select * from unanswered");
    return rows.map(({ bic, id }) => ({ bic, document: this.#text(bic, "sent", id)! }));
  }

  /** `name`: of a feed, or of an account's notifications. */
  cursor(bic: string, name: string): string | undefined {
    return this.#database.all<{ cursor: string }>("select cursor from cursors where bic = ? and name = ?", bic, name)[0]
      ?.cursor;
  }

  /** Books a page of a feed together with its cursor, so that it is booked exactly once. */
  bookFeed(bic: string, name: string, page: { readonly entries: readonly FeedEntry[]; readonly next: string }): void {
    this.#database.atomically(() => {
      this.#add("own", bic, this.of(bic).entries(page.entries), name, page.next);
      for (const { kind, xml } of page.entries) {
        if (kind === "pacs.008" || kind === "pacs.009") for (const uetr of uetrsIn(xml)) this.#note(uetr, "delivered");
        for (const one of kind === "pacs.004" ? elementsIn(xml, "TxInf") : [])
          this.#database.run("insert into returns values (?)", textIn(one, "RtrId") ?? null);
        if (!xml.includes("<OrgnlGrpInfAndSts>")) continue;
        this.#noteReport(this.#text(bic, "sent", textIn(xml, "OrgnlMsgId") ?? "") ?? "", xml);
      }
    });
  }

  /** Stores a camt.054 together with its cursor, which has the name `camt.054 ACCOUNT`. */
  bookNotification(bic: string, account: string, xml: string, cursor: string): void {
    this.#database.atomically(() => this.#add("camt.054", bic, entriesIn(xml, account), `camt.054 ${account}`, cursor));
  }

  /** Stores the camt.053 of a business day. */
  bookStatement(bic: string, account: string, date: string, xml: string): void {
    this.#database.atomically(() =>
      this.#add("camt.053", bic, entriesIn(xml, account), `camt.053 ${date} ${account}`, ""),
    );
  }

  /** Returns the business days before `today` on which anything was booked, and whose statement is not stored. */
  daysWithoutStatement(bic: string, account: string, today: string): string[] {
    const rows = this.#database.all<{ date: string }>("select date from days where date < ?", today);
    return rows.map(({ date }) => date).filter((date) => this.cursor(bic, `camt.053 ${date} ${account}`) === undefined);
  }

  /** Returns by how many cents the bank's own books say that the account has changed. */
  change(bic: string, account: string): number {
    const sql = "select total(cents) as cents from entries where source = 'own' and bic = ? and account = ?";
    return this.#database.all<{ cents: number }>(sql, bic, account)[0]!.cents;
  }

  counts(): { readonly entries: number; readonly statements: number } {
    const sql = `select (select count(*) from entries where source = 'own') as entries,
      (select count(*) from cursors where name like 'camt.053 %') as statements`;
    return { ...this.#database.all<ReturnType<Books["counts"]>>(sql)[0]! };
  }

  /** Returns some of the entries that disagree. It is empty if nothing is under way and all documents have been read. */
  differences(): string[] {
    // The ledger books only the sum of a netting cycle, whose id has a slash. A bank cannot always know a
    // booking's date, for example that of a liquidity transfer just at the close.
    const compare = (source: Source, other: Source, among: string) => `
      select format('%s %s: %d cents in %s, and %d in %s', rtrim(bic || ' ' || account), identity,
        total(cents) filter (where source = '${source}'), '${source === "own" ? "its own books" : source}',
        total(cents) filter (where source = '${other}'), '${other}') as line
      from entries where source in ('${source}', '${other}') and ${among}
      group by bic, account, identity, ${source === "own" ? "" : "date,"} iif(identity like '%/%', 0, cents)
      having total(iif(source = '${source}', cents, -cents)) != 0`;
    const hasStatement = "(bic, 'camt.053 ' || date || ' ' || account) in (select bic, name from cursors)";
    return this.#lines([
      compare("own", "camt.054", "true"),
      compare("camt.053", "camt.054", hasStatement),
      `select format('%s has booked %s %d times', bic, identity, count(*)) as line from entries
       where source = 'own' and length(identity) = 36 group by bic, account, identity having count(*) > 1`,
      `select format('%s: more has come back than %s paid', bic, substr(identity, 1, 36)) as line from entries
       where source = 'own' and identity not like '%/%' group by bic, account, substr(identity, 1, 36)
       having total(cents) * total(cents) filter (where length(identity) = 36) < 0`,
      // Two copies of a partial return may add up to no more than the payment.
      `select format('the return %s was delivered %d times', id, count(*)) as line from returns
       where id is not null group by id having count(*) > 1`,
      // A creditor's books and statements would agree on a delivery that has the wrong amount.
      `select format('%s: credits exceed debits by %d cents', identity, total(cents)) as line from entries
       where source = 'own' group by identity having total(cents) != 0`,
    ]);
  }

  /** Returns some of the payments whose answers contradict each other or their delivery, under the same condition. */
  contradictions(): string[] {
    const cases = {
      "was delivered more than once": "delivered > 1",
      "was reported as rejected, and was paid": "rejected and (settled or delivered)",
      "was reported as settled, and not delivered": "settled and not delivered",
      "was delivered, and not reported as settled": "delivered and not settled",
      "still waits for its netting cycle": "netting and not settled and not rejected",
    };
    return this.#lines(
      Object.entries(cases).map(([text, test]) => `select uetr || ' ${text}' as line from payments where ${test}`),
    );
  }

  #lines(queries: readonly string[]): string[] {
    return queries.flatMap((sql) =>
      this.#database.all<{ line: string }>(`${sql} limit ${maxDifferences}`).map(({ line }) => line),
    );
  }

  #store(bic: string, kind: string, key: string, text: string): void {
    this.#database.atomically(() => {
      this.#database.run("insert or ignore into texts values (?, ?, ?, ?)", bic, kind, key, deflateSync(text));
      if (kind === "sent") this.#database.run("insert or ignore into unanswered values (?, ?)", bic, key);
    });
  }

  #text(bic: string, kind: string, key: string): string | undefined {
    const sql = "select text from texts where bic = ? and kind = ? and key = ?";
    const [row] = this.#database.all<{ text: Uint8Array }>(sql, bic, kind, key);
    return row && inflateSync(row.text).toString();
  }

  #add(source: Source, bic: string, entries: readonly Entry[], name: string, cursor: string): void {
    for (const { account, date, cents, identity } of entries)
      this.#database.run("insert into entries values (?, ?, ?, ?, ?, ?)", source, bic, account, date, cents, identity);
    if (source === "camt.054")
      for (const { date } of entries) this.#database.run("insert or ignore into days values (?)", date);
    this.#database.run("replace into cursors values (?, ?, ?)", bic, name, cursor);
  }

  #note(uetr: string, fact: "settled" | "rejected" | "netting" | "delivered"): void {
    this.#database.run("insert or ignore into payments values (?, 0, 0, 0, 0)", uetr);
    this.#database.run(`update payments set ${fact} = ${fact} + 1 where uetr = ?`, uetr);
  }

  /** Notes what a pacs.002 says of the payments that `document` orders, or asks for. */
  #noteReport(document: string, report: string): void {
    if (!isPaymentOrder(document) && !document.includes("xsd:pacs.028")) return;
    const transactions = elementsIn(report, "TxInfAndSts");
    if (transactions.length === 0 && textIn(report, "GrpSts") === "RJCT" && !aboutCopy.test(report))
      for (const uetr of uetrsIn(document)) this.#note(uetr, "rejected");
    for (const one of transactions) {
      const [uetr, status] = [textIn(one, "OrgnlUETR"), textIn(one, "TxSts")];
      if (uetr === undefined) continue;
      if (status === "ACSC" || status === "ACWP" || status === "ACCC") this.#note(uetr, "settled");
      else if (status === "RJCT" && !aboutCopy.test(one)) this.#note(uetr, "rejected");
      else if (status === "ACSP" && document.includes("<ClrSys>")) this.#note(uetr, "netting");
    }
  }
}
