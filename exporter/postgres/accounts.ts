/** The table `accounts`, kept in memory between commits. It is valid as long as no other writer moves the cursor. */

import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import type { CursorAccount } from "../cursor.ts";
import type { Database } from "./database.ts";

export interface AccountRow {
  readonly id: number;
  readonly bic: string;
  readonly currency: string;
  readonly name: string;
  readonly minor_unit: string;
  ledger_index: number | null;
  opened_at_height: number;
  debits_minor: bigint;
  credits_minor: bigint;
}

export type Accounts = Awaited<ReturnType<typeof loadAccounts>>;

/** No BIC has seven letters. */
const outsideBic = "OUTSIDE";

const select = `select id, bic, currency, name, minor_unit::text, ledger_index, opened_at_height::float8,
  debits_minor::text, credits_minor::text from accounts order by id`;
const upsert = `insert into accounts select * from json_populate_recordset(null::accounts, $1::text::json)
  on conflict (id) do update set (ledger_index, opened_at_height, debits_minor, credits_minor) =
    (excluded.ledger_index, excluded.opened_at_height, excluded.debits_minor, excluded.credits_minor)`;

const balanceOf = (row: AccountRow) => row.credits_minor - row.debits_minor;

export async function loadAccounts(database: Database) {
  const byId = (await database.query<AccountRow>(select)).rows.map((row) => ({
    ...row,
    debits_minor: BigInt(row.debits_minor),
    credits_minor: BigInt(row.credits_minor),
  }));
  const byName = new Map(byId.map((row) => [`${row.bic} ${row.currency} ${row.name}`, row]));
  const byIndex = byId.filter((row) => row.ledger_index !== null).sort((a, b) => a.ledger_index! - b.ledger_index!);
  const changed = new Set<AccountRow>();

  function findOrAdd(bic: string, currency: string, name = ""): AccountRow {
    const key = `${bic} ${currency} ${name}`;
    const known = byName.get(key);
    if (known) return known;
    const unused = { ledger_index: null, opened_at_height: 0, debits_minor: 0n, credits_minor: 0n };
    const row = { id: byId.length, bic, currency, name, minor_unit: `1e-${currencyOf(currency)!.digits}`, ...unused };
    byId.push(row);
    byName.set(key, row);
    changed.add(row);
    return row;
  }

  return {
    byId,
    /** Returns a booking's account on one side. The other side gives the currency of `outside`. */
    at: (index: number | "outside", other: number | "outside"): AccountRow =>
      index === "outside" ? findOrAdd(outsideBic, byIndex[Number(other)]!.currency) : byIndex[index]!,
    /** Adds the cursor's new accounts, or unlists those that it no longer has. */
    follow(accounts: readonly CursorAccount[]): void {
      for (const row of byIndex.splice(accounts.length)) changed.add(Object.assign(row, { ledger_index: null }));
      for (const { institution, currency, name, openedAt } of accounts.slice(byIndex.length)) {
        findOrAdd(outsideBic, currency);
        const row = findOrAdd(institution, currency, name);
        changed.add(Object.assign(row, { ledger_index: byIndex.push(row) - 1, opened_at_height: openedAt }));
      }
    },
    /** Returns the new balance. */
    post(row: AccountRow, side: "debits_minor" | "credits_minor", amount: number): bigint {
      row[side] += BigInt(amount);
      changed.add(row);
      return balanceOf(row);
    },
    forCursor: (): CursorAccount[] =>
      byIndex.map((row) => ({
        institution: row.bic,
        currency: row.currency,
        ...(row.name && { name: row.name }),
        balance: Number(balanceOf(row)),
        openedAt: row.opened_at_height,
      })),
    async save(): Promise<void> {
      const json = JSON.stringify([...changed], (_, value) => (typeof value === "bigint" ? String(value) : value));
      if (changed.size > 0) await database.query(upsert, [json]);
      changed.clear();
    },
  };
}
