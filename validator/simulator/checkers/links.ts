/** Checks linked chains against the banks' own books, which know payments and homes, and nothing of sweeps. */
import { isDeepStrictEqual } from "node:util";
import { banks, ownerOf } from "../parties.ts";
import { type FactOf, type History, listReceipts, type Violation } from "../run-history-types.ts";
import { listGovernedBookings } from "./governed-money.ts";

type Past = Pick<History, "facts" | "submitted">;

export function checkLinks(history: Past): readonly Violation[] {
  const linked = history.facts.find((fact) => fact.kind === "linked");
  if (!linked) return [];
  const rests = history.facts.filter((fact) => fact.kind === "at-rest");
  return [...checkHomes(history, linked), ...rests.flatMap((rest) => checkRest(history, linked, rest))];
}

const listPaidHere = ({ facts, submitted }: Past) =>
  listReceipts(facts).flatMap(({ hash, index, code, height, at }) => {
    const payment = submitted.get(hash)?.payments[index];
    return code === 0 && payment ? [{ ...payment, height, at }] : [];
  });

/** Returns what payments and governance did to accounts on the shipped chain, up to the height. */
const listBookings = (history: Past, height: number) =>
  [
    ...listPaidHere(history).flatMap((paid) => bookingsOf(paid).map((each) => ({ ...each, height: paid.height }))),
    ...listGovernedBookings(history.facts),
  ].filter((booking) => booking.height <= height);

const bookingsOf = ({ debtor, creditor, amount }: { debtor: number; creditor: number; amount: number }) => [
  { account: debtor, amount: -amount },
  { account: creditor, amount },
];

function sumByAccount(bookings: readonly { account: number; amount: number }[]): bigint[] {
  const sums = new Array<bigint>(2 * banks.length).fill(0n);
  for (const { account, amount } of bookings) sums[account]! += BigInt(amount);
  return sums;
}

/** Returns what each account was paid or funded on the shipped chain, up to the height. */
export const creditsUpTo = (history: Past, height: number): readonly bigint[] =>
  sumByAccount(listBookings(history, height).filter(({ amount }) => amount > 0));

/** A bank pays only in its home, and never again in the old one once it has paid in the new one. */
function checkHomes(history: Past, { here, homes, move }: FactOf<"linked">): readonly Violation[] {
  const payments = [
    ...listPaidHere(history).map((payment) => ({ ...payment, chain: here })),
    ...history.facts.filter((fact) => fact.kind === "paid-elsewhere"),
  ].sort((a, b) => a.height - b.height);
  const present = [...homes];
  return payments.flatMap(({ debtor, chain, height, at }) => {
    const bank = ownerOf(debtor);
    if (bank === move.bank && chain === move.to) present[bank] = chain;
    const detail = `bank ${bank} of ${present[bank]} pays in ${chain}, at block ${height}`;
    return chain === present[bank] ? [] : [{ rule: "pays at home", detail, at }];
  });
}

/**
 * At rest all chains agree on the banks, and each account has all its money in its home. It has more than its due only
 * by credits that a restore has undone after they had left.
 */
function checkRest(history: Past, { openings, undone }: FactOf<"linked">, rest: FactOf<"at-rest">): Violation[] {
  const { books, height, at } = rest;
  const elsewhere = history.facts
    .slice(0, history.facts.indexOf(rest))
    .filter((fact) => fact.kind === "paid-elsewhere");
  const moved = sumByAccount([...listBookings(history, height), ...elsewhere.flatMap(bookingsOf)]);
  const directory = books[0]!.banks;
  const details = books.flatMap(({ chain, banks, balances }) => {
    if (!isDeepStrictEqual(banks, directory)) return [`${chain} and ${books[0]!.chain} disagree on the banks`];
    return balances.flatMap((balance, account) => {
      const isHome = directory[ownerOf(account)]!.home === chain;
      const due = isHome ? openings[account]! + moved[account]! : 0n;
      const excess = isHome ? (undone[account] ?? 0n) : 0n;
      const isRight = due <= balance && balance <= due + excess;
      return isRight ? [] : [`account ${account} has ${balance} in ${chain} instead of ${due}, at block ${height}`];
    });
  });
  return details.map((detail) => ({ rule: "money arrives", detail, at }));
}
