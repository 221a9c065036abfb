/** Double-entry books in PostgreSQL. Each transaction begins by locking the cursor that it expects. */

import type { Cursor } from "../cursor.ts";
import { CursorMovedError, type Sink } from "../sink.ts";
import { loadAccounts } from "./accounts.ts";
import type { Database } from "./database.ts";
import { appendBookings, appendReversals, type Journal } from "./journal.ts";
import { migrate } from "./migrations.ts";

type Stored = Omit<Cursor, "accounts">;

const lockCursor = `select 1 from export_cursor
  where (chain_id, height, bookings) = ($1::text, $2::text::bigint, $3::text::bigint) for update`;
const moveCursor = `update export_cursor set (chain_id, height, bookings, state, exported_at) =
  ($1::text, $2::text::bigint, $3::text::bigint, $4::text::jsonb, now())`;

/**
 * A failure leaves the transaction to `close`. Settings are local, so a pooler may share the connection. The timeout
 * frees the cursor if an exporter's node is lost in mid-transaction.
 */
async function transact<Result>(database: Database, schema: string, work: () => Promise<Result>): Promise<Result> {
  await database.exec(`begin isolation level read committed; set local search_path = "${schema}";
    set local idle_in_transaction_session_timeout = '60s'; set local extra_float_digits = 3`);
  const result = await work();
  await database.exec("commit");
  return result;
}

/** `schema` must be a plain identifier. */
export function createPostgresSink(connect: () => Promise<Database>, schema: string): Sink {
  let connection: Database | undefined;
  let journal: Journal;
  /** Number of rows in `chains`. The last is the cursor's. */
  let chains = 0;

  function write(before: Cursor | undefined, after: Stored, append: () => Promise<void>): Promise<void> {
    const { database, accounts } = journal;
    const keyOf = (cursor?: Stored) => [cursor?.chainId ?? "", `${cursor?.height ?? 0}`, `${journal.length}`];
    return transact(database, schema, async () => {
      if ((await database.query(lockCursor, keyOf(before))).rows.length === 0)
        throw new CursorMovedError(`the cursor is no longer at height ${before?.height ?? 0}`);
      if (before?.chainId !== after.chainId)
        await database.query(`insert into chains values (${++chains}, $1)`, [after.chainId]);
      await append();
      await accounts.save();
      await database.query(moveCursor, [...keyOf(after), JSON.stringify({ ...after, accounts: undefined })]);
    });
  }

  return {
    overwritesCursor: true,
    async open() {
      const database = await connect();
      connection = database;
      return transact(database, schema, async () => {
        await migrate(database, schema);
        const { rows } = await database.query<{ state: Stored | null; length: number }>(
          "select state, bookings::float8 as length from export_cursor for update",
        );
        const { state, length } = rows[0]!;
        chains = (await database.query("select id from chains")).rows.length;
        journal = { database, length, accounts: await loadAccounts(database) };
        return state ? { ...state, accounts: journal.accounts.forCursor() } : undefined;
      });
    },
    commit: ({ before, after, bookings }) =>
      write(before, after, () => {
        journal.accounts.follow(after.accounts);
        return appendBookings(journal, chains, bookings);
      }),
    async reverse({ before, to }) {
      await write(before, to, () => {
        journal.accounts.follow(before.accounts.filter(({ openedAt }) => openedAt <= to.height));
        return appendReversals(journal, to.height, to.genesisTime);
      });
      return { ...to, accounts: journal.accounts.forCursor() };
    },
    async close() {
      const open = connection;
      connection = undefined;
      await open?.close();
    },
  };
}
