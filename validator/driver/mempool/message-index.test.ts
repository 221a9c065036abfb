import { expect, test } from "vitest";
import { buildBatch } from "../../../protocol/codec/batch.ts";
import { toHex } from "../../../protocol/codec/bytes.ts";
import { checkMessage, maxSheetRows, rowLength } from "../../../protocol/codec/payment-message.ts";
import { buildSheet, rowName, rowOffset } from "../../../protocol/codec/sheet.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import { createMessageIndex } from "./message-index.ts";

/** Builds a full sheet. Its rows have the message ids `first` and following ones, of institution 1. */
function sheetFrom(first: number) {
  const rows = new Uint8Array(maxSheetRows * rowLength);
  const view = new DataView(rows.buffer);
  for (let i = 0; i < maxSheetRows; i++) {
    view.setUint32(i * rowLength + rowOffset.messageKey, first + i, true);
    view.setUint32(i * rowLength + rowOffset.institution, 1, true);
  }
  const fields = { chainId: digest("11".repeat(32)), zone: 0, delegate: new Uint8Array(32), signedAt: 1 };
  const privateRoot = new Uint8Array(32);
  const read = checkMessage(buildSheet({ ...fields, privateRoot }, rows, () => new Uint8Array(64)));
  if (read.kind === "refused") throw new Error(read.error.reason);
  return { rows, batch: buildBatch(0, [read.value]) };
}

const keyOf = (id: number) => new Uint8Array(new Uint32Array([id, 0, 0, 0, 0, 0, 0, 0]).buffer);

test("the rows of many sheets are searched in a small part of a millisecond", () => {
  const index = createMessageIndex();
  const sheets = Array.from({ length: 50 }, (_, i) => sheetFrom(i * maxSheetRows));
  for (const { batch } of sheets) index.add(batch);
  const { rows, batch } = sheets[49]!;
  const last = { batch: batch.digest, hash: toHex(rowName(rows.subarray(-rowLength))) };
  expect(index.find(1, keyOf(50 * maxSheetRows - 1))).toEqual(last);
  expect(index.find(2, keyOf(50 * maxSheetRows - 1))).toBeUndefined();
  const began = performance.now();
  for (let i = 0; i < 20; i++) expect(index.find(1, keyOf(50 * maxSheetRows))).toBeUndefined();
  expect((performance.now() - began) / 20).toBeLessThan(1);
  index.remove(batch);
  expect(index.find(1, keyOf(50 * maxSheetRows - 1))).toBeUndefined();
});
