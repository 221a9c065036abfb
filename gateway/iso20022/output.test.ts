import { expect, test } from "vitest";
import { reportOutput } from "./output.ts";

function piecesOf(payments: number): Iterable<string> {
  const references = { instructionId: undefined, endToEndId: "E", transactionId: "T", uetr: undefined };
  return reportOutput({
    messageId: "S",
    time: 0,
    version: "pacs.008.001.08",
    original: { messageId: "M", creationTime: undefined },
    status: "ACSC",
    reasons: [],
    transactions: new Array(payments).fill({ ...references, status: "ACSC", reason: undefined }),
  }).xml;
}

test("the report on one payment is one string", () => {
  expect(piecesOf(1)).toEqual([expect.stringMatching(/^<\?xml.*<TxSts>ACSC.*<\/Document>\n$/s)]);
});

test("the report on many payments comes in short pieces", () => {
  const pieces = [...piecesOf(1_000)];
  expect(pieces.join("").match(/<TxSts>/g)).toHaveLength(1_000);
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(8_192);
});
