import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readRecord, recordLength, writeRecord } from "./payment-message.ts";
import { priorities, recordFlag, recordTimeRange, recordTypes, unusedBits } from "./record-types.ts";

test("any record with a safe amount, a known type and a known priority is written as it was read", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: recordLength, maxLength: recordLength }), (bytes) => {
      bytes[30]! &= 0x1f;
      bytes[33]! &= ~(unusedBits >> 8);
      fc.pre(((bytes[33]! >> 2) & 3) < priorities.length && (bytes[34]! & recordFlag.type) < recordTypes.length);
      const again = new Uint8Array(recordLength).fill(0xff);
      writeRecord(again, 0, readRecord(bytes, 0));
      expect(again).toEqual(bytes);
    }),
  );
});

test("a record holds times of six days around its date, and refuses others", () => {
  const bytes = new Uint8Array(recordLength);
  const { first, last } = recordTimeRange(20_260_407);
  expect([first, last].map((time) => new Date(1_000 * time).toISOString())).toEqual([
    "2026-04-01T00:00:01.000Z",
    "2026-04-13T03:16:15.000Z",
  ]);
  const record = { ...readRecord(bytes, 0), valueDate: 20_260_407, notBefore: first, rejectAt: last };
  writeRecord(bytes, 0, record);
  expect(readRecord(bytes, 0)).toEqual(record);
  for (const rejectAt of [first - 1, last + 1])
    expect(() => writeRecord(bytes, 0, { ...record, rejectAt })).toThrow(RangeError);
});
