/** The receiving side of a bank: it decides on instant payments, and books the money that arrives. */
import { writeFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import type { Gateway, Schemas } from "./gateway.ts";
import { decision, type Incoming, readPayments } from "./messages.ts";

export const customer = { name: "Rheingau Maschinenbau GmbH", iban: "DE81500105171029384756" };
export const booksFolder = process.env["BOOKS"] ?? ".";
export const closedAccount = "SE3550000000054910000003";

/** Returns ACCP or a reason code. A real bank looks up the account and screens the payment here. */
export const checkPayment = async ({ iban }: Incoming): Promise<string> => (iban === closedAccount ? "AC04" : "ACCP");

/** Where the entry has settled. A cursor does not identify it: two readers can get different ones for it. */
const placeOf = ({ shard = "hub", height, position }: Schemas["FeedEntry"]) => `${shard}-${height}-${position}`;

/** Leaves an entry that cannot be read to a person, in a file, so that its sender stops no other's payments. */
function readOrSetAside(gateway: Gateway, entry: Schemas["FeedEntry"]): Incoming[] {
  try {
    return readPayments(entry);
  } catch (error) {
    writeFileSync(`${booksFolder}/unread-${placeOf(entry)}.xml`, entry.xml);
    gateway.log(`set aside ${entry.name} from ${entry.from}, block ${entry.height}: ${error}`);
    return [];
  }
}

/** Answers requests until the connection's signal aborts. It needs no stored cursor: 0 yields all open requests. */
export async function decideRequests(gateway: Gateway, check = checkPayment): Promise<void> {
  // Not awaited: an answer takes a block, and the deadlines of the other requests are running.
  for await (const entry of gateway.follow("requests", "0"))
    for (const payment of readOrSetAside(gateway, entry))
      check(payment)
        .then((verdict) => gateway.send(decision(payment, verdict)))
        .then(({ status }) => gateway.log(`decided ${payment.uetr}: ${status}`))
        .catch((error) => gateway.log(`could not decide ${payment.uetr}: ${error}`));
}

/** One row holds an entry's cursor and its payments, so a crash cannot keep one without the other. */
export function openBooks(file: string): DatabaseSync {
  const books = new DatabaseSync(file, { timeout: 10_000 });
  books.exec(
    "CREATE TABLE IF NOT EXISTS entries (number INTEGER PRIMARY KEY, id TEXT UNIQUE, cursor TEXT, payments TEXT)",
  );
  return books;
}

/** Books each delivery exactly once, until the connection's signal aborts. */
export async function bookDeliveries(gateway: Gateway, books: DatabaseSync): Promise<void> {
  const last = books.prepare("SELECT cursor FROM entries ORDER BY number DESC LIMIT 1").get();
  const insert = books.prepare("INSERT INTO entries (id, cursor, payments) VALUES (?, ?, ?) ON CONFLICT DO NOTHING");
  for await (const entry of gateway.follow("feed", String(last?.["cursor"] ?? 0))) {
    // A restored chain uses its heights again.
    const id = `${placeOf(entry)} ${entry.settled}`;
    if (insert.run(id, entry.cursor, JSON.stringify(readOrSetAside(gateway, entry))).changes)
      gateway.log(`booked ${entry.name} from ${entry.from}, block ${entry.height}`);
  }
}

export function readCredits(books: DatabaseSync): Incoming[] {
  const rows = books.prepare("SELECT payments FROM entries ORDER BY number").all();
  return rows.flatMap(({ payments }) => JSON.parse(String(payments)));
}
