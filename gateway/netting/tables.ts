/** The database of one bank's writer (docs/decisions/netting.md). Heads are hexadecimal. */

import { createMutex } from "../../lib/async/mutex.ts";
import type { Database, Statement } from "./database.ts";
import { openDatabase, USED_BYTES } from "./database.ts";
import {
  type HeldSeeds,
  openDetails,
  type PaymentDetails,
  sealDetails,
  unwrapSeeds,
  type VolumeKeys,
} from "./volume-keys.ts";
import type { NettedFile, NettedPayment } from "./writer-api.ts";

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS settings (name TEXT PRIMARY KEY, value TEXT);
  CREATE TABLE IF NOT EXISTS journals (journal TEXT PRIMARY KEY, cycle INTEGER, head TEXT, generation INTEGER);
  CREATE TABLE IF NOT EXISTS files (file TEXT PRIMARY KEY, header TEXT, time INTEGER, closed INTEGER);
  CREATE INDEX IF NOT EXISTS files_by_time ON files (time);
  CREATE TABLE IF NOT EXISTS payments (
    id INTEGER PRIMARY KEY AUTOINCREMENT, journal TEXT, file TEXT, at INTEGER, uetr TEXT, reference TEXT, state TEXT,
    debtor INTEGER, creditor INTEGER, amount INTEGER, segment TEXT, before TEXT, cycle INTEGER, height INTEGER,
    time INTEGER, refs TEXT, commitment TEXT, details BLOB, UNIQUE (file, at));
  CREATE INDEX IF NOT EXISTS payments_by_uetr ON payments (uetr);
  CREATE INDEX IF NOT EXISTS payments_by_reference ON payments (reference);
  CREATE INDEX IF NOT EXISTS payments_by_time ON payments (time);
  CREATE INDEX IF NOT EXISTS open_payments ON payments (journal, segment) WHERE state = 'open';
  CREATE TABLE IF NOT EXISTS claims (id TEXT PRIMARY KEY, time INTEGER);
  CREATE INDEX IF NOT EXISTS claims_by_time ON claims (time);
  CREATE TABLE IF NOT EXISTS segments (
    id INTEGER PRIMARY KEY, journal TEXT, head TEXT, paid INTEGER, creditors INTEGER, bytes BLOB);
  CREATE TABLE IF NOT EXISTS cycles (
    journal TEXT, cycle INTEGER, height INTEGER, time INTEGER, paid INTEGER, due INTEGER, delivered INTEGER DEFAULT 0,
    json TEXT, leaves BLOB, shares TEXT, PRIMARY KEY (journal, cycle));
  CREATE INDEX IF NOT EXISTS due_cycles ON cycles (journal, due, cycle) WHERE due IS NOT NULL;
  CREATE INDEX IF NOT EXISTS cycles_by_time ON cycles (time);
  CREATE TABLE IF NOT EXISTS rejections (id INTEGER PRIMARY KEY, sender TEXT, height INTEGER, time INTEGER, ids TEXT);
  CREATE TABLE IF NOT EXISTS feed (
    cursor INTEGER PRIMARY KEY AUTOINCREMENT, sender TEXT, height INTEGER, time INTEGER, ids TEXT);
  CREATE INDEX IF NOT EXISTS feed_by_time ON feed (time);`;

const TABLES = SCHEMA.match(/(?<=TABLE IF NOT EXISTS )\w+/g)!;

export interface PaymentRow extends PaymentDetails, Pick<NettedPayment, "state" | "height" | "time"> {
  readonly id: number;
  readonly journal: string;
  /** MsgId and position there; null for a received payment. */
  readonly file: string | null;
  readonly at: number | null;
  readonly uetr: string | null;
  readonly reference: string | null;
  /** Indexes among the group's members. */
  readonly debtor: number;
  readonly creditor: number;
  readonly amount: number;
  /** The head of its segment, and the head before it; null until it is in one. */
  readonly segment: string | null;
  readonly before: string | null;
  readonly cycle: number | null;
  /** A `FilePayment` in JSON. */
  readonly refs: string;
  readonly commitment: string;
}

/** A payment as it is on the volume, with its details encrypted. */
export interface StoredPayment extends Omit<PaymentRow, keyof PaymentDetails> {
  readonly details: Uint8Array;
}

export type NewPayment = Partial<PaymentRow> & Pick<PaymentRow, "state" | "refs" | "height" | "time">;

const COLUMNS =
  "journal,file,at,uetr,reference,state,debtor,creditor,amount,segment,before,cycle,height,time,refs,commitment";
const COLUMN_NAMES = COLUMNS.split(",") as (keyof PaymentRow)[];
const SAVE_PAYMENT = `REPLACE INTO payments (details,${COLUMNS}) VALUES (?,${COLUMN_NAMES.map(() => "?")})`;

export const saveFile = (file: NettedFile): Statement => [
  "INSERT OR IGNORE INTO files VALUES (?, ?, ?, 0)",
  file.messageId,
  JSON.stringify(file),
  file.received,
];

const saveSetting = (name: string, value: string): Statement => ["REPLACE INTO settings VALUES (?, ?)", name, value];

export const toNettedPayment = ({ state, refs, height, time, journal, cycle }: NewPayment): NettedPayment => ({
  state,
  references: JSON.parse(refs),
  height,
  time,
  cycle: cycle ? `${journal?.split("/")[0]}/${cycle}` : undefined,
});

/** SQL for the items of a JSON array. */
export const LISTED = "(SELECT value FROM json_each(?))";

/** Makes later feed entries follow the start of this block, so that a new volume reuses no cursor. */
export const advanceFeed = (cursor: bigint): readonly Statement[] => [
  ["INSERT OR IGNORE INTO feed (cursor) VALUES (?)", cursor],
  ["DELETE FROM feed WHERE cursor = ? AND ids IS NULL", cursor],
];

const PRUNED_ROWS = 2_000;
/** Outlasts any request that asked the ledger before the claim ended. */
export const CLAIM_RETENTION_MS = 600_000;

export class WriterTables {
  readonly database: Database;
  /** Held from a read to the write that depends on it. */
  readonly exclusive = createMutex();
  /** Empty until `unlock`. */
  keys: VolumeKeys = { seeds: [], vaults: [], wrapped: [], lockedAt: 0 };
  private readonly maxBytes: number;

  private constructor(database: Database, maxBytes: number) {
    this.database = database;
    this.maxBytes = maxBytes;
  }

  static async open(file: string, maxBytes: number): Promise<WriterTables> {
    return new WriterTables(await openDatabase(file, SCHEMA, maxBytes), maxBytes);
  }

  all<Row>(...statement: Statement): Promise<readonly Row[]> {
    return this.database.run<Row>(statement);
  }

  async one<Row>(...statement: Statement): Promise<Row | undefined> {
    return (await this.all<Row>(...statement))[0];
  }

  async setting(name: string): Promise<string | undefined> {
    return (await this.one<{ value: string }>("SELECT value FROM settings WHERE name = ?", name))?.value;
  }

  /** Records that payments of the bank are missing which settled up to this time, ms since the Unix epoch. */
  async noteSkipped(time: number): Promise<void> {
    const sql = "INSERT INTO settings VALUES ('skipped', ?) ON CONFLICT DO UPDATE SET value = excluded.value";
    await this.database.run([`${sql} WHERE CAST(excluded.value AS INTEGER) > CAST(value AS INTEGER)`, `${time}`]);
  }

  /** Takes the bank's keys. Call it before any payment is saved, and whenever they change. */
  async unlock(held: HeldSeeds, now: number): Promise<void> {
    const keys = unwrapSeeds(JSON.parse((await this.setting("seeds")) ?? "[]"), held, now);
    await this.database.run(saveSetting("seeds", JSON.stringify(keys.wrapped)));
    this.keys = keys;
  }

  readonly savePayment = (row: NewPayment): Statement => {
    const { commitment, salt = "", content = "" } = row;
    const details = commitment === undefined ? null : sealDetails(this.keys, commitment, { salt, content });
    return [SAVE_PAYMENT, details, ...COLUMN_NAMES.map((name) => row[name] ?? null)];
  };

  /** Decrypts a payment that was not refused. Returns undefined if its key is missing. */
  decrypt({ details, ...row }: StoredPayment): PaymentRow | undefined {
    const opened = openDetails(this.keys, row.commitment, details);
    return opened && { ...row, ...opened };
  }

  async files(ids: readonly (string | null)[]): Promise<NettedFile[]> {
    const rows = await this.all<{ header: string }>(
      `SELECT header FROM files WHERE file IN ${LISTED}`,
      JSON.stringify(ids),
    );
    return rows.map(({ header }) => JSON.parse(header));
  }

  /** Returns the share of the bound that is in use. */
  async usage(): Promise<number> {
    const used = await this.one<{ bytes: number }>(`SELECT ${USED_BYTES} AS bytes`);
    return used!.bytes / this.maxBytes;
  }

  /** Deletes ended claims, and what ended before `horizon`, in short transactions. */
  async prune(now: number, horizon: number): Promise<void> {
    const remove = async (table: string, time: number, condition = "true") => {
      const old = `SELECT rowid FROM ${table} WHERE time < ? AND ${condition} LIMIT ${PRUNED_ROWS}`;
      while ((await this.all(`DELETE FROM ${table} WHERE rowid IN (${old}) RETURNING 1`, time)).length > 0);
    };
    await remove("claims", now - CLAIM_RETENTION_MS);
    await this.all(
      "REPLACE INTO settings SELECT 'pruned', max(+cursor) FROM feed WHERE time < ? HAVING count(*) > 0",
      horizon,
    );
    await remove("feed", horizon);
    await remove("rejections", horizon);
    // A cycle that was fetched late has old payments in new feed entries.
    const listed = await this.one<{ height: number | null }>("SELECT min(height) AS height FROM feed WHERE height > 0");
    const [oldest] = await this.all<{ time: number }>("SELECT time FROM cycles WHERE height = ?", listed!.height);
    const before = Math.min(horizon, oldest?.time ?? horizon);
    await remove("payments", before, "state != 'open'");
    await remove("files", before, "NOT EXISTS (SELECT 1 FROM payments WHERE payments.file = files.file)");
    const applied = "cycle < (SELECT cycle FROM journals WHERE journals.journal = cycles.journal)";
    await remove("cycles", before, `due IS NULL AND ${applied}`);
  }

  /** Moves to the current chain: undoes what a restore has undone, or drops the records of an unrelated chain. */
  async followChain(
    chainId: string,
    restored?: { readonly chainDigest: string; readonly height: number },
  ): Promise<void> {
    const known = await this.setting("chain");
    if (known === chainId) return;
    const kept = "FROM cycles WHERE cycles.journal = journals.journal AND cycles.cycle <= journals.cycle";
    const changes: Statement[] =
      restored && restored.chainDigest === known
        ? [
            ["DELETE FROM payments WHERE state = 'received' AND height > ?", restored.height],
            ["UPDATE payments SET state = 'open', cycle = NULL, height = 0 WHERE height > ?", restored.height],
            ["UPDATE files SET closed = 0"],
            ["DELETE FROM feed WHERE height > ?", restored.height],
            ["DELETE FROM cycles WHERE height > ?", restored.height],
            // The journal takes its head from that cycle again, and then voids what is open.
            [`UPDATE journals SET generation = -1, head = NULL, cycle = (SELECT coalesce(max(cycle), 0) ${kept})`],
          ]
        : [...TABLES, "sqlite_sequence"].map((table) => [`DELETE FROM ${table}`]);
    await this.database.run(...changes, saveSetting("chain", chainId));
  }
}
