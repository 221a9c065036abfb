/** What the chaincode and its clients share (docs/integration/fabric.md). Amounts are in minor units. */

import type { RecordType } from "../../../protocol/codec/record-types.ts";
import type { Cursor, CursorAccount } from "../../cursor.ts";
import type { JournalEntry, JournalLink } from "../../journal.ts";

/**
 * The key of `Append`'s transient data, which is a `GetBlockRangeResponse`. Fabric shows such data to the endorsing peers
 * and puts it into no block, so a range may exceed a transaction, and the channel does not keep it for ever.
 */
export const rangeKey = "range";

/** Accounts in one answer of `Accounts` or `Balances`. */
export const accountsPerPage = 500;

/** Prefixes of error messages, which are all that Fabric's gateway passes on. */
export const errorPrefixes = {
  /** The peer's books are not those for which the transaction was made. They may be earlier or later ones. */
  conflict: "SWARM_CONFLICT: ",
  refused: "SWARM_REFUSED: ",
  /** The chaincode cannot tell, which is not a "no". */
  unknown: "SWARM_UNKNOWN: ",
};

/** Returns `BIC/CURRENCY` for a main account, and `BIC/CURRENCY/NAME` for another. Unlike its index, this outlasts a restore. */
export const accountNameOf = ({ institution, currency, name }: CursorAccount): string =>
  name ? `${institution}/${currency}/${name}` : `${institution}/${currency}`;

/** One item of the answer of `Accounts`, which is in the ledger's order. */
export type ListedAccount = readonly [name: string, openedAt: number];

/** The answer of `Books`. */
export interface FabricBooks {
  /** Absent in empty books. */
  readonly cursor?: Omit<Cursor, "accounts"> | undefined;
  readonly top?: JournalLink | undefined;
  readonly accounts: number;
  /** Journal entries, numbered from 0. */
  readonly entries: number;
  readonly bookings: number;
  readonly reversals: number;
}

/** Returns the books' cursor, whose balances are all 0: verifying a range needs only the accounts' names. */
export async function readCursor(
  { cursor, accounts }: FabricBooks,
  readPage: (page: number) => Promise<readonly ListedAccount[]>,
): Promise<Cursor | undefined> {
  if (!cursor) return undefined;
  const listed: ListedAccount[] = [];
  for (let page = 0; page * accountsPerPage < accounts; page++) listed.push(...(await readPage(page)));
  // Another peer may have answered for a page. Accounts are added at the end, so only too few of them do harm.
  if (listed.length < accounts) throw new Error(`the books list ${listed.length} of their ${accounts} accounts`);
  const toAccount = ([text, openedAt]: ListedAccount): CursorAccount => {
    const [institution = "", currency = "", name] = text.split("/");
    return { institution, currency, ...(name && { name }), balance: 0, openedAt };
  };
  return { ...cursor, accounts: listed.slice(0, accounts).map(toAccount) };
}

export interface BlockTotals {
  readonly height: number;
  readonly bookings: number;
  /** The business date, yyyymmdd, of each currency that it has booked. */
  readonly dates: Readonly<Record<string, number>>;
  /** The change of each account's balance, by the account's name. */
  readonly changes: Readonly<Record<string, number>>;
}

/** The answer of `Entry`. */
export interface FabricEntry extends JournalEntry<BlockTotals> {
  readonly chainId: string;
  /** Id of the Fabric transaction that wrote the entry. */
  readonly transaction: string;
  /** The entry whose blocks this one undoes, with opposite changes. */
  readonly reverses?: number;
}

/** The answer of `Payment`. */
export interface ProvenPayment {
  /** The same for all proofs of one payment, also after a refresh, and if a restore has undone it and it was resent. */
  readonly id: string;
  /** The payment's UETR or, for a return, that of the returned payment. Absent if the payment has none. */
  readonly uetr?: string | undefined;
  readonly type: RecordType;
  /** BICs of the banks whose accounts were debited and credited. */
  readonly debtor: string;
  readonly creditor: string;
  readonly amount: number;
  /** ISO 4217 alphabetic code. */
  readonly currency: string;
  /** When it settled, ISO 8601 in UTC. */
  readonly time: string;
  readonly height: number;
}
