import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { readEntry } from "../../protocol/codec/payment-bundle.ts";
import { parseMessage } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { SettledBlockSchema, SubmitRequestSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import { readBlock } from "./settlement-watcher.ts";
import { createMessageMaker } from "./signed-message-builder.ts";

test("a block reports this process's entries and messages by number, with their rejected payments", () => {
  const seed = "11".repeat(32);
  const make = createMessageMaker({
    chainId: seed,
    expiry: 1,
    delegate: seed,
    institutions: [0, 1].map((index) => ({ index, seed })),
    accounts: [0, 1].map((index) => ({ index, institution: index, code: 978 })),
  });
  const [single, file] = [make(1), make(300)];
  const read = unwrap(parseMessage(fromBinary(SubmitRequestSchema, file.body).message));
  const messages = [
    { institution: 1, messageIdHash: readEntry(single.body, 0).messageIdHash, settled: 1, creditors: [0] },
    { messageIdHash: read.header.messageIdHash, rejected: 300, reasons: new Uint8Array(300).fill(4) },
    { messageIdHash: new Uint8Array(32), settled: 1 },
  ];
  const block = create(SettledBlockSchema, { height: 700n, time: 2n ** 41n, block: new Uint8Array(32), messages });
  const reports: number[][] = [];
  const reported = (...report: number[]) => void reports.push(report);
  expect(readBlock(toBinary(SettledBlockSchema, block), 3, { reported })).toBe(700);
  expect(reports).toEqual([
    [3, single.number, 700, 0],
    [3, file.number, 700, 300],
    [3, -1, 700, 0],
  ]);
});
