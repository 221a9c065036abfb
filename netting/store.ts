/** The agent's volume, in SQLite. A write is durable when it returns, and throws if the volume fails. */
import { statfsSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync, type SQLInputValue } from "node:sqlite";
import { fromBinary } from "@bufbuild/protobuf";
import type { SettledCycle } from "../protocol/netting/group.ts";
import { type Segment, SegmentSchema } from "../protocol/proto/netting/v1/agent_pb.js";
import type { Summary } from "./admission.ts";

export interface HeldSegment extends Summary {
  readonly id: number;
  /** ms since the Unix epoch. */
  readonly acceptedAt: number;
}

const pageBytes = 4_096;
/** A segment's summary, and the cycle that it may cause. */
export const segmentOverheadBytes = 4_096;
/** Bodies have their own table, so that settling a cycle does not rewrite them. Ids are never reused. */
const schema = `
  PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA secure_delete = ON;
  PRAGMA temp_store = MEMORY; PRAGMA recursive_triggers = ON; PRAGMA journal_size_limit = ${32 << 20};
  CREATE TABLE IF NOT EXISTS facts (name TEXT PRIMARY KEY, value ANY) STRICT;
  CREATE TABLE IF NOT EXISTS cycles (cycle INTEGER PRIMARY KEY, time INTEGER, json TEXT) STRICT;
  CREATE TABLE IF NOT EXISTS segments (id INTEGER PRIMARY KEY AUTOINCREMENT, debtor INTEGER, json TEXT,
    cycle INTEGER REFERENCES cycles ON DELETE CASCADE) STRICT;
  CREATE INDEX IF NOT EXISTS segments_by_cycle ON segments (cycle, debtor);
  CREATE TABLE IF NOT EXISTS bodies (id INTEGER PRIMARY KEY REFERENCES segments ON DELETE CASCADE, body BLOB) STRICT;
  CREATE TABLE IF NOT EXISTS usage (debtor INTEGER PRIMARY KEY, bytes INTEGER) STRICT;
  CREATE TRIGGER IF NOT EXISTS added AFTER INSERT ON segments BEGIN
    INSERT INTO usage VALUES (new.debtor, (new.json ->> 'bytes') + ${segmentOverheadBytes})
      ON CONFLICT DO UPDATE SET bytes = bytes + excluded.bytes; END;
  CREATE TRIGGER IF NOT EXISTS removed AFTER DELETE ON segments BEGIN
    UPDATE usage SET bytes = bytes - (old.json ->> 'bytes') - ${segmentOverheadBytes} WHERE debtor = old.debtor; END;`;

export type Store = ReturnType<typeof openStore>;

export function openStore(folder: string) {
  const db = new DatabaseSync(join(folder, "agent.sqlite"));
  db.exec(schema);
  const run = (sql: string, ...values: SQLInputValue[]) => db.prepare(sql).run(...values);
  const column = <Value>(sql: string, ...values: SQLInputValue[]) =>
    db
      .prepare(sql)
      .all(...values)
      .map((row) => Object.values(row)[0] as Value);
  const idsOf = (segments: readonly HeldSegment[]) => JSON.stringify(segments.map(({ id }) => id));
  const among = "id IN (SELECT value FROM json_each(?))";
  return {
    transaction<Result>(work: () => Result): Result {
      db.exec("BEGIN");
      try {
        const result = work();
        db.exec("COMMIT");
        return result;
      } finally {
        if (db.isTransaction) db.exec("ROLLBACK");
      }
    },
    fact: (name: string) => column<string | number>("SELECT value FROM facts WHERE name = ?", name)[0],
    setFact: (name: string, value: string | number) => run("REPLACE INTO facts VALUES (?, ?)", name, value),
    /** Returns a cycle's segments in its order; for null, the unsettled ones. */
    segments: (cycle: number | null): HeldSegment[] =>
      column<string>("SELECT json_set(json, '$.id', id) FROM segments WHERE cycle IS ? ORDER BY debtor, id", cycle).map(
        (json) => JSON.parse(json),
      ),
    body({ id }: HeldSegment): Segment {
      const [body] = column<Uint8Array>("SELECT body FROM bodies WHERE id = ?", id);
      if (!body) throw new Error("a segment was voided or pruned while it was in use");
      return fromBinary(SegmentSchema, body);
    },
    /** Adds a segment, or replaces the one with this id. */
    put(segment: Omit<HeldSegment, "id">, body: Uint8Array, replaced: number | null): HeldSegment {
      const row = [replaced, segment.debtor, JSON.stringify(segment)];
      const id = Number(run("REPLACE INTO segments VALUES (?, ?, ?, NULL)", ...row).lastInsertRowid);
      run("REPLACE INTO bodies VALUES (?, ?)", id, body);
      return { ...segment, id };
    },
    drop: (segments: readonly HeldSegment[]) => run(`DELETE FROM segments WHERE ${among}`, idsOf(segments)),
    lastCycle: () => column<number | null>("SELECT max(cycle) FROM cycles")[0] ?? 0,
    cycle: (cycle: number): SettledCycle | undefined =>
      column<string>("SELECT json FROM cycles WHERE cycle = ?", cycle).map((json) => JSON.parse(json))[0],
    settle(cycle: SettledCycle, segments: readonly HeldSegment[]): void {
      run("INSERT INTO cycles VALUES (?, ?, ?)", cycle.cycle, cycle.time, JSON.stringify(cycle));
      run(`UPDATE segments SET cycle = ? WHERE ${among}`, cycle.cycle, idsOf(segments));
    },
    dropCyclesAfter: (cycle: number) => run("DELETE FROM cycles WHERE cycle > ?", cycle),
    /** Deletes the oldest cycle if it is not after `cycle`, and settled before `time`. Returns its number. */
    pruneOne: (cycle: number, time: number) =>
      column<number>(
        "DELETE FROM cycles WHERE cycle = (SELECT min(cycle) FROM cycles) AND cycle <= ? AND time < ? RETURNING cycle",
        cycle,
        time,
      )[0],
    freeBytes(): number {
      const { bavail, bsize } = statfsSync(folder);
      return bavail * bsize + pageBytes * column<number>("PRAGMA freelist_count")[0]!;
    },
    /** Returns the free space less what the member's segments take, settled or not. Default: the largest member. */
    headroom(member: number | null = null): number {
      const [used] = column<number | null>("SELECT max(bytes) FROM usage WHERE debtor = coalesce(?, debtor)", member);
      return this.freeBytes() - (used ?? 0);
    },
    close: () => db.close(),
  };
}
