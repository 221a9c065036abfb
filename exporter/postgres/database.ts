/** One connection to PostgreSQL or, in tests, to PGlite. They convert values differently, so parameters are always text. */
export interface Database {
  query<Row>(sql: string, parameters?: string[]): Promise<{ readonly rows: Row[] }>;
  /** Runs several statements. */
  exec(sql: string): Promise<unknown>;
  close(): Promise<void>;
}
