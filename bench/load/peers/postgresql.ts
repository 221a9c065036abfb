/** Settles payments in PostgreSQL: one prepared statement with binary parameters for each transaction. */
import { DatabaseError, Pool } from "pg";
import { recordOffset } from "../../../protocol/codec/payment-message.ts";
import type { PostgresTarget } from "../generator-ipc-messages.ts";
import type { LedgerState, Payments, PeerClient } from "./engine.ts";

/** Object ids and sizes of PostgreSQL's types. */
const [uuid, bigint, int] = [
  { oid: 2950, size: 16 },
  { oid: 20, size: 8 },
  { oid: 23, size: 4 },
];
/** The parameters of the functions in `ledger.sql`. The last, the institution, is not part of a record. */
const columns = [
  { ...uuid, offset: recordOffset.uetr },
  { ...uuid, offset: recordOffset.reference },
  { ...bigint, offset: recordOffset.amount },
  { ...int, offset: recordOffset.debtor },
  { ...int, offset: recordOffset.creditor },
  { ...int, offset: undefined },
];
const arrayHeaderLength = 20;

/** Encodes a column as a binary array. Reversing the bytes makes numbers big-endian, and keeps ids distinct. */
function encodeColumn({ records, stride, institutionAt }: Payments, column: (typeof columns)[number]): Buffer {
  const { oid, size, offset } = column;
  const count = records.length / stride;
  const array = Buffer.allocUnsafe(arrayHeaderLength + count * (4 + size));
  let at = 0;
  // Dimensions, flags, element type, length, lower bound.
  for (const word of [1, 0, oid, count, 1]) at = array.writeInt32BE(word, at);
  for (let start = 0; start < records.length; start += stride) {
    at = array.writeInt32BE(size, at);
    if (offset === undefined) at = array.writeInt32BE(institutionAt(start), at);
    else for (let byte = size - 1; byte >= 0; byte--) array[at++] = records[start + offset + byte]!;
  }
  return array;
}

/** Returns the number of rejected payments: a violated constraint rejects the whole transaction. */
async function settle(primary: Pool, payments: Payments): Promise<number> {
  const count = payments.records.length / payments.stride;
  const arrays = columns.map((column) => encodeColumn(payments, column));
  const name = count === 1 ? "settle_one" : "settle_batch";
  const values = count === 1 ? arrays.map((array) => array.subarray(arrayHeaderLength + 4)) : arrays;
  try {
    await primary.query({ name, text: `SELECT ${name}($1, $2, $3, $4, $5, $6)`, values });
    return 0;
  } catch (error) {
    // SQLSTATE class 23: integrity constraint violation.
    if (error instanceof DatabaseError && error.code?.startsWith("23")) return count;
    throw error;
  }
}

async function readLedger(server: Pool): Promise<LedgerState> {
  const { rows } = await server.query(
    "SELECT (SELECT count(*)::int FROM payments) AS payments, json_agg(balance ORDER BY id) AS balances FROM accounts",
  );
  return { payments: rows[0].payments, balances: rows[0].balances };
}

/** Throws unless a commit waits until both servers have flushed it. */
async function assertSynchronous(primary: Pool, standby: Pool): Promise<void> {
  const durable = "current_setting('fsync') = 'on' AND current_setting('synchronous_commit') = 'on'";
  const results = await Promise.all([
    primary.query(`SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync' AND ${durable}`),
    standby.query(`SELECT 1 WHERE pg_is_in_recovery() AND ${durable}`),
  ]);
  if (results.some(({ rowCount }) => rowCount !== 1)) throw new Error("the standby is not synchronous and durable");
}

export async function connectPostgres({ urls, connections, batched }: PostgresTarget): Promise<PeerClient> {
  const open = (connectionString: string) => new Pool({ connectionString, max: connections, idleTimeoutMillis: 0 });
  const [primary, standby] = [open(urls[0]), open(urls[1])];
  await assertSynchronous(primary, standby);
  return {
    lanes: batched ? connections : 0,
    submit: (payments) => settle(primary, payments),
    async readReplicas() {
      await assertSynchronous(primary, standby);
      return Promise.all([primary, standby].map(readLedger));
    },
    retries: () => 0,
    close: () => void Promise.all([primary.end(), standby.end()]),
  };
}
