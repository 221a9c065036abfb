/** Appends to the table `bookings`. */

import { statedUetrOf, typeOfId, uetrOrId } from "../../protocol/codec/stated-uetr.ts";
import type { Booking } from "../../protocol/ledger/bookings.ts";
import { midnightOf } from "../../protocol/ledger/state/business-days.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { AccountRow, Accounts } from "./accounts.ts";
import type { Database } from "./database.ts";

interface Entry<Account = AccountRow> {
  /** Row of `chains`. */
  readonly chain: number;
  readonly height: number;
  readonly index: number;
  /** Milliseconds and days since the Unix epoch. */
  readonly time: number;
  readonly day: number;
  readonly kind: string;
  readonly debit: Account;
  readonly credit: Account;
  readonly amount: number;
  /** Each is "null" where it does not apply. The first three are hexadecimal. */
  readonly uetr: string;
  readonly payment_id: string;
  readonly original_id: string;
  readonly original_kind: string;
  readonly return_reason: string;
  readonly cycle: string;
}

export interface Journal {
  readonly database: Database;
  readonly accounts: Accounts;
  /** Number of the last booking. */
  length: number;
}

const rowsPerStatement = 4_000;

/** One array for each column is as fast as COPY, and also works on PGlite. */
const insert = `
insert into bookings (number, reversal, chain, height, index, booked_at, value_date, kind, debit_account,
  credit_account, amount_minor, uetr, debit_balance_minor, credit_balance_minor, payment_id, original_id,
  return_reason, cycle, original_kind)
select generate_series($1::text::bigint, $2::text::bigint), $3::text = 'true', unnest($4::text::int[]),
  unnest($5::text::bigint[]), unnest($6::text::int[]), timestamptz 'epoch' + unnest($7::text::bigint[]) * interval '1 ms',
  date 'epoch' + unnest($8::text::int[]), unnest($9::text::text[]), unnest($10::text::int[]), unnest($11::text::int[]),
  unnest($12::text::bigint[]), unnest($13::text::uuid[]), unnest($14::text::bigint[]), unnest($15::text::bigint[]),
  unnest($16::text::uuid[]), unnest($17::text::uuid[]), unnest($18::text::text[]), unnest($19::text::text[]),
  unnest($20::text::text[])`;

function append(journal: Journal, entries: readonly Entry[], reversal: boolean): Promise<unknown> {
  const { database, accounts } = journal;
  const debitBalances: bigint[] = [];
  const creditBalances: bigint[] = [];
  for (const { debit, credit, amount } of entries) {
    debitBalances.push(accounts.post(debit, "debits_minor", amount));
    creditBalances.push(accounts.post(credit, "credits_minor", amount));
  }
  const columns = [
    entries.map(({ chain }) => chain),
    entries.map(({ height }) => height),
    entries.map(({ index }) => index),
    entries.map(({ time }) => time),
    entries.map(({ day }) => day),
    entries.map(({ kind }) => kind),
    entries.map(({ debit }) => debit.id),
    entries.map(({ credit }) => credit.id),
    entries.map(({ amount }) => amount),
    entries.map(({ uetr }) => uetr),
    debitBalances,
    creditBalances,
    entries.map(({ payment_id }) => payment_id),
    entries.map(({ original_id }) => original_id),
    entries.map(({ return_reason }) => return_reason),
    entries.map(({ cycle }) => cycle),
    entries.map(({ original_kind }) => original_kind),
  ].map((values) => `{${values.join()}}`);
  const first = journal.length + 1;
  journal.length += entries.length;
  return database.query(insert, [`${first}`, `${journal.length}`, `${reversal}`, ...columns]);
}

export async function appendBookings(journal: Journal, chain: number, bookings: readonly Booking[]): Promise<void> {
  const buffer = Buffer.alloc(16);
  const hexOf = (id: Uint8Array | undefined) => (id ? buffer.fill(id).toString("hex") : "null");
  function entryOf(booking: Booking): Entry {
    const { height, index, time, date, kind, debit, credit, amount, record, uetr, original } = booking;
    return {
      chain,
      height,
      index,
      time,
      day: midnightOf(date) / dayMs,
      kind: record ? (record.type ?? "customer-transfer") : kind,
      debit: journal.accounts.at(debit, credit),
      credit: journal.accounts.at(credit, debit),
      amount,
      uetr: hexOf(uetr),
      payment_id: record && statedUetrOf(record.uetr) && !original ? "null" : hexOf(record?.uetr),
      original_id: hexOf(original && uetrOrId(original)),
      original_kind: (original && typeOfId(original)) ?? "null",
      return_reason: booking.returnReason ?? "null",
      cycle: booking.cycle ?? "null",
    };
  }
  for (let at = 0; at < bookings.length; at += rowsPerStatement)
    await append(journal, bookings.slice(at, at + rowsPerStatement).map(entryOf), false);
}

/** Reverses the bookings above a height that still stand, newest first. `time`: ms since the Unix epoch. */
export async function appendReversals(journal: Journal, above: number, time: number): Promise<void> {
  const { database, accounts } = journal;
  await database.exec(`
    declare lost no scroll cursor for
    select chain, height::float8, index, value_date - date 'epoch' as day, kind, debit_account as debit,
      credit_account as credit, amount_minor::float8 as amount, coalesce(uetr::text, 'null') as uetr,
      coalesce(payment_id::text, 'null') as payment_id, coalesce(original_id::text, 'null') as original_id,
      coalesce(return_reason, 'null') as return_reason, coalesce(cycle, 'null') as cycle,
      coalesce(original_kind, 'null') as original_kind
    from bookings b
    where height > ${above} and not exists (
      select from bookings r
      where r.height > ${above} and (r.height, r.index, r.chain) = (b.height, b.index, b.chain) and r.reversal)
    order by b.height desc, b.index desc`);
  for (;;) {
    const { rows } = await database.query<Omit<Entry<number>, "time">>(`fetch ${rowsPerStatement} from lost`);
    if (rows.length === 0) return;
    const { byId } = accounts;
    const reversals = rows.map((row) => ({ ...row, time, debit: byId[row.credit]!, credit: byId[row.debit]! }));
    await append(journal, reversals, true);
  }
}
