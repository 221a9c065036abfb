import { expect, test } from "vitest";
import { createRandom } from "../../../lib/random.ts";
import { addToTable, createRunTable, dropId, type RunTable, runsOf, takeId } from "./run-table.ts";

const draw = createRandom(1);
const randomRows = (count: number) => Uint32Array.from({ length: 3 * count }, () => draw() * 2 ** 32);

/** Returns the number of rows for which the table names one of these runs. */
function countFound(table: RunTable, rows: Uint32Array, runs: number): number {
  const key = new Uint32Array(8);
  let found = 0;
  for (let at = 0; at < rows.length; at += 3) {
    [key[0], key[6]] = [rows[at]!, rows[at + 1]!];
    if (runsOf(table, key, 0) & runs) found++;
  }
  return found;
}

test("through 120 runs a full table misses no key, and names a run for few absent ones", () => {
  const table = createRunTable(28 * 2_000, true);
  const live: { id: number; rows: Uint32Array }[] = [];
  for (let run = 0; run < 120; run++) {
    if (live.length === 29) dropId(table, live.shift()!.id);
    live.push({ id: takeId(table), rows: randomRows(2_000) });
    addToTable(table, live.at(-1)!.rows, live.at(-1)!.id);
  }
  for (const { id, rows } of live) expect(countFound(table, rows, 1 << id)).toBe(2_000);
  expect(countFound(table, randomRows(100_000), ~0)).toBeLessThan(400);
  expect(table.stash).toEqual([]);
});

test("a table with more keys than slots still misses none", () => {
  const table = createRunTable(1, true);
  const [id, rows] = [takeId(table), randomRows(table.slots.length + 100)];
  addToTable(table, rows, id);
  expect(countFound(table, rows, 1 << id)).toBe(rows.length / 3);
  dropId(table, id);
  expect([countFound(table, rows, ~0), table.stash]).toEqual([0, []]);
});
