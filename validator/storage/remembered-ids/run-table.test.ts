import { expect, test } from "vitest";
import { createRandom } from "../../../lib/random.ts";
import { addToTable, createRunTable, dropNumber, type RunTable, runsOf, takeNumber } from "./run-table.ts";

const draw = createRandom(1);
const randomRows = (count: number) => Uint32Array.from({ length: 3 * count }, () => draw() * 2 ** 32);

/** Returns the number of rows for which the table names one of these runs. */
function countFound(table: RunTable, rows: Uint32Array, runs: number): number {
  const id = new Uint32Array(8);
  let found = 0;
  for (let at = 0; at < rows.length; at += 3) {
    [id[0], id[6]] = [rows[at]!, rows[at + 1]!];
    if (runsOf(table, id, 0) & runs) found++;
  }
  return found;
}

test("through 120 runs a full table misses no id, and names a run for few absent ones", () => {
  const table = createRunTable(28 * 2_000, true);
  const live: { number: number; rows: Uint32Array }[] = [];
  for (let run = 0; run < 120; run++) {
    if (live.length === 29) dropNumber(table, live.shift()!.number);
    live.push({ number: takeNumber(table), rows: randomRows(2_000) });
    addToTable(table, live.at(-1)!.rows, live.at(-1)!.number);
  }
  for (const { number, rows } of live) expect(countFound(table, rows, 1 << number)).toBe(2_000);
  expect(countFound(table, randomRows(100_000), ~0)).toBeLessThan(400);
  expect(table.stash).toEqual([]);
});

test("a table with more ids than slots still misses none", () => {
  const table = createRunTable(1, true);
  const [number, rows] = [takeNumber(table), randomRows(table.slots.length + 100)];
  addToTable(table, rows, number);
  expect(countFound(table, rows, 1 << number)).toBe(rows.length / 3);
  dropNumber(table, number);
  expect([countFound(table, rows, ~0), table.stash]).toEqual([0, []]);
});
