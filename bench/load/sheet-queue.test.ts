import { expect, test } from "vitest";
import { maxSheetRows } from "../../protocol/codec/payment-message.ts";
import { createSheetQueue } from "./sheet-queue.ts";

test("rows that come while a sheet is on its way follow in order, in sheets that are as full as allowed", async () => {
  const sheets: (readonly [rows: number[], tags: readonly number[]])[] = [];
  const later = Array.from({ length: maxSheetRows + 2 }, (_, i) => i % 251);
  await new Promise<void>((resolve) => {
    const add = createSheetQueue<number>(async (rows, tags) => {
      sheets.push([[...rows], tags]);
      if (sheets.length === 1) for (const n of later) add(Uint8Array.of(n), n);
      if (sheets.length === 3) resolve();
    });
    for (const n of [7, 8]) add(Uint8Array.of(n), n);
  });
  const expected = [[7, 8], later.slice(0, maxSheetRows), later.slice(maxSheetRows)];
  expect(sheets).toEqual(expected.map((rows) => [rows, rows]));
});
