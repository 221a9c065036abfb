/** Checks linked chains against the banks' own books (`books/books.ts`). */
import { isDeepStrictEqual } from "node:util";
import { Books, type Entry, type Finding } from "../books/books.ts";
import { isTradeAccount, ownerOf } from "../parties.ts";
import { type FactOf, type History, listReceipts, type Violation } from "../run-history-types.ts";
import { listGovernedBookings } from "./governed-money.ts";

type Past = Pick<History, "facts" | "submitted">;
type Event = FactOf<"elsewhere" | "move" | "holdings" | "at-rest">;

export function checkLinks(history: Past): readonly Violation[] {
  const linked = history.facts.find((fact) => fact.kind === "linked");
  if (!linked) return [];
  const books = openBooks(linked);
  const checkHome = createHomeCheck(linked);
  return listEvents(history, linked).flatMap((event) =>
    [...checkHome(event), ...checkEvent(books, event)].map((finding) => ({ ...finding, at: event.at })),
  );
}

/** Returns the books after all that has happened on the linked chains. */
export function readBooks(history: Past): Books {
  const linked = history.facts.find((fact) => fact.kind === "linked")!;
  const books = openBooks(linked);
  for (const event of listEvents(history, linked)) enterEvent(books, event);
  return books;
}

function openBooks({ openings, caps, past }: FactOf<"linked">): Books {
  const books = new Books(openings, caps);
  for (const entry of past) books.enter(entry);
  return books;
}

/** Returns the shipped chain's transfers, each before the facts that were recorded after its block. */
function listEvents({ facts, submitted }: Past, { here, from }: FactOf<"linked">): Event[] {
  const payments = listReceipts(facts).flatMap(({ hash, index, code, height, at }) => {
    const payment = submitted.get(hash)?.payments[index];
    if (code !== 0 || !payment) return [];
    const { debtor, creditor, amount, ids } = payment;
    // Only a trade is resent on other chains, under its UETR.
    const id = isTradeAccount(debtor) ? ids![0]! : `${hash} ${index}`;
    return { height, at, transfer: { id, debtor, creditor, amount } };
  });
  const governed = listGovernedBookings(facts).map(({ height, account, amount }, i) => {
    const side = amount > 0 ? { creditor: account, amount } : { debtor: account, amount: -amount };
    return { height, at: 0, transfer: { id: `booking ${i} after ${from}`, ...side } };
  });
  const own = [...payments, ...governed]
    .filter(({ height }) => height > from)
    .map(({ height, at, transfer }): Event => {
      return { kind: "elsewhere", height, at, entry: { kind: "transfer", chain: here, height, transfer } };
    });
  const recorded = facts.filter((fact): fact is Event =>
    ["elsewhere", "move", "holdings", "at-rest"].includes(fact.kind),
  );
  return [...own, ...recorded].sort((a, b) => a.height - b.height);
}

function enterEvent(books: Books, event: Event): void {
  if (event.kind === "elsewhere") books.enter(event.entry);
  if (event.kind === "at-rest") books.enter({ kind: "rest" });
}

function checkEvent(books: Books, event: Event): Finding[] {
  enterEvent(books, event);
  if (event.kind === "holdings") return books.check(event.holdings);
  if (event.kind !== "at-rest") return [];
  const [atHub, ...copies] = event.directories;
  if (!copies.every((copy) => isDeepStrictEqual(copy, atHub)))
    return [{ rule: "money arrives", detail: "the chains disagree on the banks" }];
  const homes = books.balances.map((_, account) => atHub![ownerOf(account)]!.home);
  return [...books.check(event.holdings), ...books.checkRest(event.holdings, homes)];
}

/**
 * A bank pays only in its home, and never again in the old one once it has paid in the new one. Only a restore of that
 * new home can undo this.
 */
function createHomeCheck({ homes, past }: FactOf<"linked">) {
  const allowed = homes.map((home) => [home]);
  const left = homes.map((): string[] => []);
  function follow(entry: Entry, isPast: boolean): Finding[] {
    if (entry.kind === "restore")
      for (const [bank, chains] of allowed.entries())
        if (chains.includes(entry.chain)) chains.unshift(...left[bank]!.splice(0));
    if (entry.kind !== "transfer") return [];
    const { debtor, creditor } = entry.transfer;
    if (debtor === undefined || creditor === undefined) return [];
    const bank = ownerOf(debtor);
    const chains = allowed[bank]!;
    if (isPast && !chains.includes(entry.chain)) chains.push(entry.chain);
    const at = chains.indexOf(entry.chain);
    if (at < 0) return [{ rule: "pays at home", detail: `bank ${bank} of ${chains[0]} pays in ${entry.chain}` }];
    left[bank]!.push(...chains.splice(0, at));
    return [];
  }
  for (const entry of past) follow(entry, true);
  return (event: Event): Finding[] => {
    if (event.kind === "move") allowed[event.bank]!.push(event.to);
    return event.kind === "elsewhere" ? follow(event.entry, false) : [];
  };
}
