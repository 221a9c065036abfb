import type { PGlite } from "@electric-sql/pglite";
import { table } from "../client/terminal-formatting.ts";
import { awaitStdoutDrain, type Output, writeJson } from "../output/output.ts";

type Row = readonly (string | null)[];

const pageRows = 10_000;
/** Object ids of PostgreSQL's integer, floating-point and numeric types. */
const numberTypes = [20, 21, 23, 700, 701, 1700];

/** RFC 4180. As with COPY, NULL is an empty field and the empty string is quoted. */
const csvLine = (row: Row) =>
  row.map((cell) => (cell !== null && /^$|[",\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell)).join(",");

/** Prints a read-only query page by page, with values as PostgreSQL writes them. Rejects if the query is wrong. */
export async function printQuery(database: PGlite, query: string, csv: boolean, output: Output): Promise<void> {
  await database.exec("begin read only; set local timezone = 'UTC'");
  await database.query(`declare result no scroll cursor for ${query}`);
  const parsers = Object.fromEntries(Object.keys(database.parsers).map((type) => [type, (text: string) => text]));
  for (let page = 0; ; page++) {
    const { fields, rows } = await database.query<Row>(`fetch ${pageRows} result`, [], { rowMode: "array", parsers });
    if (page > 0 && rows.length === 0) return;
    const names = fields.map(({ name }) => name);
    if (output.json) {
      if (new Set(names).size < names.length) throw new Error("JSON needs distinct column names; use AS");
      for (const row of rows) writeJson(output, Object.fromEntries(names.map((name, i) => [name, row[i]])));
    } else if (csv) output.line((page === 0 ? [names, ...rows] : rows).map(csvLine).join("\n"));
    else {
      const columns = fields.map(({ name, dataTypeID }) => ({ title: name, right: numberTypes.includes(dataTypeID) }));
      const cells = rows.map((row) => row.map((cell) => cell ?? ""));
      output.line(table(columns, cells).join("\n"));
    }
    await awaitStdoutDrain();
  }
}
