/** The SQLite file of a run. What is written there outlasts `kill -9`, and takes none of the runner's memory. */
import { DatabaseSync, type SQLInputValue, type StatementSync } from "node:sqlite";

export type Database = ReturnType<typeof openDatabase>;

/** `file`: a path, or `:memory:`. Every function throws SQLite's errors. */
export function openDatabase(file: string) {
  const database = new DatabaseSync(file);
  database.exec("pragma journal_mode = wal; pragma synchronous = normal");
  const statements = new Map<string, StatementSync>();
  const prepare = (sql: string) => statements.getOrInsertComputed(sql, () => database.prepare(sql));
  return {
    define: (sql: string) => database.exec(sql),
    /** Returns the id of the row that it has inserted. */
    run: (sql: string, ...values: SQLInputValue[]) => Number(prepare(sql).run(...values).lastInsertRowid),
    all: <Row>(sql: string, ...values: SQLInputValue[]) => prepare(sql).all(...values) as Row[],
    atomically(write: () => void): void {
      database.exec("savepoint whole");
      try {
        write();
      } catch (error) {
        database.exec("rollback to whole");
        throw error;
      } finally {
        database.exec("release whole");
      }
    },
    /** What `write` stores, and all before it, also outlasts a power cut. Not within `atomically`. */
    durably(write: () => void): void {
      database.exec("pragma synchronous = full");
      try {
        write();
      } finally {
        database.exec("pragma synchronous = normal");
      }
    },
    bytes: () =>
      Number(
        prepare("select page_count * page_size as bytes from pragma_page_count, pragma_page_size").get()?.["bytes"],
      ),
    [Symbol.dispose]: () => database.close(),
  };
}
