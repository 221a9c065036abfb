/** The database schema (docs/integration/exports.md). */

import { SinkRefusedError } from "../sink.ts";
import type { Database } from "./database.ts";

const tables = `
create table export_cursor (
  only_row boolean primary key default true check (only_row),
  chain_id text not null default '',
  height bigint not null default 0,
  bookings bigint not null default 0,
  exported_at timestamptz,
  state jsonb
);
insert into export_cursor default values;

create table chains (
  id integer primary key,
  chain_id text not null unique
);

create table accounts (
  id integer primary key,
  bic text not null,
  currency text not null,
  name text not null,
  minor_unit numeric not null,
  ledger_index integer,
  opened_at_height bigint not null,
  debits_minor numeric not null,
  credits_minor numeric not null,
  unique (bic, currency, name)
);
comment on column accounts.bic is 'OUTSIDE: the counterpart of money that enters or leaves the ledger';
comment on column accounts.ledger_index is 'Null for OUTSIDE, and if a restore has undone the opening';

-- A row holds both sides, so no booking can be unbalanced. Foreign keys would cost a query for each row and side.
create table bookings (
  number bigint primary key,
  height bigint not null,
  booked_at timestamptz not null,
  amount_minor bigint not null check (amount_minor >= 0),
  debit_balance_minor bigint not null,
  credit_balance_minor bigint not null,
  chain integer not null,
  index integer not null,
  debit_account integer not null,
  credit_account integer not null,
  value_date date not null,
  uetr uuid,
  reversal boolean not null,
  kind text not null,
  payment_id uuid,
  original_id uuid,
  original_kind text,
  return_reason text,
  cycle text,
  unique (height, index, chain, reversal)
);
comment on column bookings.payment_id is 'Null where it equals uetr';
create index on bookings (uetr);
create index on bookings using brin (booked_at, value_date) with (autosummarize = on);

create function refuse_change() returns trigger language plpgsql as $$
  begin raise exception '% on % is not allowed: the books are append-only', tg_op, tg_table_name; end
$$;
create trigger append_only before update or delete or truncate on bookings execute function refuse_change();
create trigger append_only before update or delete or truncate on chains execute function refuse_change();
create trigger append_only before delete or truncate on accounts execute function refuse_change();
`;

const views = `
create view journal as
select b.number, b.booked_at, b.value_date, b.kind, b.reversal,
  d.bic as debit_bic, d.name as debit_account, c.bic as credit_bic, c.name as credit_account,
  d.currency, b.amount_minor * d.minor_unit as amount, b.uetr, chains.chain_id, b.height, b.index,
  coalesce(b.payment_id, b.uetr) as payment_id, b.original_id, b.original_kind, b.return_reason, b.cycle
from bookings b
join accounts d on d.id = b.debit_account
join accounts c on c.id = b.credit_account
join chains on chains.id = b.chain;

create view balances as
select bic, currency, name as account, (credits_minor - debits_minor) * minor_unit as balance
from accounts where ledger_index is not null order by 1, 2, 3;

create view trial_balance as
select currency, bic, name as account, debits_minor * minor_unit as debits, credits_minor * minor_unit as credits,
  greatest(debits_minor - credits_minor, 0) * minor_unit as debit_balance,
  greatest(credits_minor - debits_minor, 0) * minor_unit as credit_balance
from accounts order by 1, 2, 3;

create view account_statement as
select a.bic, a.currency, a.name as account, b.number, b.booked_at, b.value_date, b.kind, b.reversal,
  other.bic as counterparty, side.debit * a.minor_unit as debit, side.credit * a.minor_unit as credit,
  side.balance * a.minor_unit as balance, b.uetr, b.height, b.index,
  coalesce(b.payment_id, b.uetr) as payment_id, b.original_id, b.original_kind, b.return_reason, b.cycle
from bookings b
cross join lateral (values
  (b.debit_account, b.credit_account, b.amount_minor, 0, b.debit_balance_minor),
  (b.credit_account, b.debit_account, 0, b.amount_minor, b.credit_balance_minor)
) side (account, other, debit, credit, balance)
join accounts a on a.id = side.account
join accounts other on other.id = side.other;

-- As in a statement, the balances of genesis are no entries, and neither is what a restore has undone.
create view daily_totals as
select value_date, bic, currency, account, sum(case when reversal then -1 else 1 end) as entries,
  sum(case when reversal then -credit else debit end) as debits,
  sum(case when reversal then -debit else credit end) as credits, sum(credit - debit) as net
from account_statement where height > 0 and debit + credit > 0 group by 1, 2, 3, 4 order by 1, 2, 3, 4;
`;

/** Version n is the result of the first n scripts. A released script never changes. */
const migrations = [tables + views];

const findSchema = "select 1 from pg_namespace where nspname = $1";
const findVersions = "select 1 from pg_tables where schemaname = $1 and tablename = 'export_migrations'";
const createVersions = `create table if not exists export_migrations
  (version integer primary key, applied_at timestamptz not null default now())`;

/** Runs in a transaction whose search path is `schema`. Rejects with `SinkRefusedError` if the schema is newer. */
export async function migrate(database: Database, schema: string): Promise<void> {
  // Any role can hold an advisory lock, so a start with nothing to migrate must not wait for one.
  if ((await readVersion(database, schema)) === migrations.length) return;
  await database.query("select pg_advisory_xact_lock(hashtext($1))", [`validator-swarm ${schema}`]);
  // "if not exists" would need the right to create schemas, even if there is nothing to do.
  if ((await database.query(findSchema, [schema])).rows.length === 0) await database.exec(`create schema "${schema}"`);
  const version = await readVersion(database, schema);
  if (version > migrations.length)
    throw new SinkRefusedError(`schema ${schema} has version ${version}; this release knows ${migrations.length}`);
  if (version === 0) await database.exec(createVersions);
  for (const [i, script] of migrations.entries())
    if (i >= version) await database.exec(`${script}; insert into export_migrations values (${i + 1})`);
}

/** Returns 0 for a schema that is missing or empty. */
async function readVersion(database: Database, schema: string): Promise<number> {
  if ((await database.query(findVersions, [schema])).rows.length === 0) return 0;
  const { rows } = await database.query<{ max: number | null }>("select max(version) from export_migrations");
  return rows[0]?.max ?? 0;
}
