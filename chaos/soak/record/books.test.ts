import { expect, test } from "vitest";
import type { FeedEntry } from "../../../testkit/bank/connection.ts";
import { Books } from "./books.ts";
import { openDatabase } from "./database.ts";

const uetr = "7d3c5a10-0000-4000-8000-000000000001";
const day = "2027-01-08";
const order = `<Document xmlns="xsd:pacs.008"><MsgId>M</MsgId><CdtTrfTxInf><TxId>T</TxId><UETR>${uetr}</UETR><IntrBkSttlmAmt>1.00</IntrBkSttlmAmt><IntrBkSttlmDt>${day}</IntrBkSttlmDt></CdtTrfTxInf></Document>`;
const report = (status: string, reason = "") =>
  `<FIToFIPmtStsRpt><OrgnlGrpInfAndSts><OrgnlMsgId>M</OrgnlMsgId></OrgnlGrpInfAndSts><TxInfAndSts><OrgnlTxId>T</OrgnlTxId><OrgnlUETR>${uetr}</OrgnlUETR><TxSts>${status}</TxSts><Cd>${reason}</Cd><FctvIntrBkSttlmDt><Dt>${day}</Dt></FctvIntrBkSttlmDt></TxInfAndSts></FIToFIPmtStsRpt>`;
const booking = (side: string) =>
  `<Ntry><Amt>1.00</Amt><CdtDbtInd>${side}</CdtDbtInd><BookgDt><Dt>${day}</Dt></BookgDt><UETR>${uetr}</UETR></Ntry>`;
const partialReturn = `<PmtRtr><TxInf><RtrId>R</RtrId><OrgnlUETR>${uetr}</OrgnlUETR><RtrdIntrBkSttlmAmt>0.30</RtrdIntrBkSttlmAmt><IntrBkSttlmDt>${day}</IntrBkSttlmDt><RtrRsnInf><Cd>AC04</Cd></RtrRsnInf></TxInf></PmtRtr>`;
const pageOf = (kind: string, xml: string) => ({ entries: [{ kind, xml } as FeedEntry], next: "7" });

/** A has paid B one euro. */
function paid() {
  const database = openDatabase(":memory:");
  const books = new Books(database);
  books.of("A").sending(order);
  books.bookFeed("A", "reports", pageOf("pacs.002", report("ACSC")));
  books.bookFeed("B", "feed", pageOf("pacs.008", order));
  books.bookNotification("A", "", booking("DBIT"), "1");
  books.bookNotification("B", "", booking("CRDT"), "1");
  return { database, books };
}

test("a later stretch finds the books, their cursors, and what has no answer yet", () => {
  const books = new Books(paid().database);
  expect([books.change("A", ""), books.change("B", ""), books.cursor("B", "feed")]).toEqual([-100, 100, "7"]);
  expect(books.unanswered()).toEqual([{ bic: "A", document: order }]);
  books.answered("A", order, report("RJCT", "DU03"));
  expect([books.unanswered(), books.differences(), books.contradictions()]).toEqual([[], [], []]);
});

test.each<[string, (books: Books) => void, RegExp]>([
  [
    "a second debit",
    (books) => books.bookNotification("A", "", booking("DBIT"), "2"),
    /-100 cents in its own books, and -200/,
  ],
  [
    "a second delivery",
    (books) => books.bookFeed("B", "feed", pageOf("pacs.008", order)),
    /B has booked .* 2 times.*more than once/s,
  ],
  [
    "a rejection of what was paid",
    (books) => books.answered("A", order, report("RJCT", "AM04")),
    /as rejected, and was paid/,
  ],
  [
    "a second delivery of a partial return",
    (books) => {
      for (const _ of [1, 2]) books.bookFeed("A", "feed", pageOf("pacs.004", partialReturn));
    },
    /the return R was delivered 2 times/,
  ],
  [
    "a credit without a debit",
    (books) => {
      books.bookFeed("C", "feed", pageOf("pacs.008", order));
      books.bookNotification("C", "", booking("CRDT"), "1");
    },
    /credits exceed debits by 100 cents/,
  ],
  ["a statement that lacks an entry", (books) => books.bookStatement("A", "", day, ""), /0 cents in camt.053/],
])("%s is found", (_, happen, expected) => {
  const { books } = paid();
  happen(books);
  expect([...books.differences(), ...books.contradictions()].join("\n")).toMatch(expected);
});

test("entries are not booked if their cursor cannot be stored", () => {
  const { books } = paid();
  const { entries } = pageOf("pacs.008", order);
  expect(() => books.bookFeed("B", "feed", { entries, next: {} as string })).toThrow();
  expect([books.change("B", ""), books.cursor("B", "feed")]).toEqual([100, "7"]);
});
