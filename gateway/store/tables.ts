/** The store's tables, and their bounds in bytes and age (docs/decisions/gateway.md). */
import { readdir, rm, stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import { type Database, openDatabase, type Statement, USED_BYTES } from "./database.ts";

/** A record holds the files of a bundle, or others that came together. What changes is in a small row of its own. */
const SCHEMA = `
  CREATE TABLE IF NOT EXISTS records (id INTEGER PRIMARY KEY, expiry INTEGER, height INTEGER, files BLOB);
  CREATE TABLE IF NOT EXISTS states (
    id INTEGER PRIMARY KEY REFERENCES records ON DELETE CASCADE, open INTEGER, terms TEXT, unpaid TEXT, states TEXT);
  CREATE INDEX IF NOT EXISTS open_states ON states (id) WHERE open;
  CREATE TABLE IF NOT EXISTS reports (
    institution INTEGER, height INTEGER, position INTEGER, id INTEGER REFERENCES records ON DELETE CASCADE, report TEXT,
    PRIMARY KEY (institution, height, position)) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS reports_by_record ON reports (id);
  CREATE TABLE IF NOT EXISTS outbox (hash BLOB PRIMARY KEY, owner TEXT, sealed BLOB);
  CREATE TABLE IF NOT EXISTS progress (name TEXT PRIMARY KEY, value);
  CREATE TEMP TABLE excess (bytes CONSTRAINT "the store is full of payments without an outcome" CHECK (bytes < 0));`;

/** How long a file is remembered after its messages expired, ms. */
export const RETENTION_MS = 7 * 86_400_000;
const MIN_BYTES = 256 * 1024;

export interface Tables extends Database {
  /** Size above which finished records are deleted. */
  readonly keptBytes: number;
  /** Like `run`, for new rows. Fails above this share of the bound, so that the outcomes that free a store fit. */
  insert(share: number, ...statements: readonly Statement[]): Promise<unknown>;
  /** Deletes finished records, oldest first: those past retention at this time, and any above `keptBytes`. */
  trim(time: number): Promise<void>;
  /** Deletes the databases of other chains that are past retention at this time. */
  removeOtherChains(time: number): Promise<void>;
}

const OLDEST =
  "SELECT id, expiry, length(files) AS size FROM records JOIN states USING (id) WHERE NOT open ORDER BY id LIMIT 64";
const TRIM = `DELETE FROM records WHERE id IN (
  SELECT id FROM (SELECT *, sum(size) OVER (ORDER BY id) - size AS before FROM (${OLDEST})) WHERE expiry < ? OR
  before < ${USED_BYTES} - ?
) RETURNING id`;

/** Opens a chain's database. Those of all `chains` together take at most `maxBytes`, and half of their volume. */
export async function openTables(dataDir: string, chain: string, maxBytes: number, chains = 1): Promise<Tables> {
  const { blocks, bsize } = await statfs(dataDir);
  const bound = Math.max(MIN_BYTES, Math.min(maxBytes, (blocks * bsize) / 2) / chains);
  const database = await openDatabase(join(dataDir, `${chain}.sqlite`), SCHEMA, bound);
  const keptBytes = bound / 2;
  return {
    ...database,
    keptBytes,
    insert: (share, ...statements) =>
      database.run([`REPLACE INTO excess (rowid, bytes) VALUES (1, ${USED_BYTES} - ?)`, share * bound], ...statements),
    async trim(time) {
      // Short transactions, between which new files are recorded.
      while ((await database.run([TRIM, time - RETENTION_MS, keptBytes])).length > 0);
    },
    async removeOtherChains(time) {
      for (const name of await readdir(dataDir)) {
        if (!name.includes(".sqlite") || name.startsWith(chain)) continue;
        if ((await stat(join(dataDir, name))).mtimeMs < time - RETENTION_MS) await rm(join(dataDir, name));
      }
    },
  };
}
