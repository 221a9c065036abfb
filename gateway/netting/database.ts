/** SQLite in a worker thread, so that no sync blocks the event loop. Concurrent transactions share one commit. */

import { once } from "node:events";
import type { SQLInputValue } from "node:sqlite";
import { Worker } from "node:worker_threads";
import { createBatcher } from "../runtime/batcher.ts";
import { StorageError } from "../runtime/storage-error.ts";

export type Statement = readonly [sql: string, ...parameters: SQLInputValue[]];

export interface Database {
  /** Runs statements atomically, in the order of the calls. Resolves with the last one's rows once all are durable. */
  run<Row>(...statements: readonly Statement[]): Promise<readonly Row[]>;
  /** The same for more statements than a call has room for. */
  runAll<Row>(statements: readonly Statement[]): Promise<readonly Row[]>;
  close(): Promise<void>;
}

/** Source text, because a release is one bundled file. */
const WORKER = `
const { parentPort, workerData } = process.getBuiltinModule("node:worker_threads");
const db = new (process.getBuiltinModule("node:sqlite").DatabaseSync)(workerData.file);
db.exec(workerData.setup);
const prepared = new Map();
function execute([sql, ...parameters]) {
  if (!prepared.has(sql)) prepared.set(sql, db.prepare(sql));
  return prepared.get(sql).all(...parameters);
}
function checkpoint(mode) {
  try { db.exec("PRAGMA wal_checkpoint(" + mode + ")"); } catch {}
}
function commit(group) {
  try {
    db.exec("BEGIN");
    const results = group.map((statements) => statements.map(execute).at(-1));
    db.exec("COMMIT");
    return results;
  } catch (error) {
    if (db.isTransaction) db.exec("ROLLBACK");
    checkpoint("RESTART");
    return group.length === 1 ? [error.message.replace("CHECK constraint failed: ", "")] : group.flatMap((one) => commit([one]));
  }
}
// Deleted rows must not stay in the write-ahead log of an idle gateway.
setInterval(checkpoint, 60000, "TRUNCATE").unref();
parentPort.on("message", (group) => {
  if (group) return parentPort.postMessage(commit(group));
  db.close();
  parentPort.close();
});
parentPort.postMessage("ready");`;

const PAGE_BYTES = 4096;
/** SQL for the size of a database without its free pages. */
export const USED_BYTES = `(SELECT (page_count - freelist_count) * ${PAGE_BYTES} FROM pragma_page_count, pragma_freelist_count)`;

/** Opens or creates a database of at most `maxBytes`, plus its write-ahead log. Rejects if it cannot. */
export async function openDatabase(file: string, schema: string, maxBytes: number): Promise<Database> {
  const pages = Math.floor(maxBytes / PAGE_BYTES);
  const logPages = Math.min(4096, Math.ceil(pages / 4));
  // Exclusive locking needs no shared-memory file, so the database also opens on a full volume.
  const setup = `
    PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA secure_delete = ON;
    PRAGMA temp_store = MEMORY; PRAGMA max_page_count = ${pages}; PRAGMA wal_autocheckpoint = ${logPages};
    PRAGMA journal_size_limit = ${logPages * PAGE_BYTES}; BEGIN; ${schema} COMMIT;`;
  const resourceLimits = { maxYoungGenerationSizeMb: 2 };
  const worker = new Worker(WORKER, { eval: true, execArgv: [], env: {}, resourceLimits, workerData: { file, setup } });
  await once(worker, "message");
  let closed: Promise<unknown> | undefined;
  const batcher = createBatcher<readonly Statement[], readonly unknown[] | string>({
    maxItems: 4096,
    async send(group) {
      worker.postMessage(group);
      return (await once(worker, "message"))[0];
    },
  });
  async function runAll<Row>(statements: readonly Statement[]) {
    const result = closed ? "the store is closed" : await batcher.add(statements);
    if (typeof result === "string") throw new StorageError(`the netting writer's volume cannot be used: ${result}`);
    return result as readonly Row[];
  }
  return {
    run: (...statements) => runAll(statements),
    runAll,
    async close() {
      closed ??= batcher.add([]).then(() => {
        worker.postMessage(undefined);
        return once(worker, "exit");
      });
      await closed;
    },
  };
}
