import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { testDirectory } from "../../gateway/testing/fake-swarm.ts";
import { entryLength, writeRecord } from "../../protocol/codec/payment-message.ts";
import { SettledBlockSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorLink } from "../validator-status-stream.ts";
import { readPayments } from "./read-block-payments.ts";

test("a payment from a bundle is listed like any other", async () => {
  const row = new Uint8Array(entryLength);
  const accounts = { debtor: 0, creditor: 2, amount: 12_345, currency: 978, purpose: 0, valueDate: 0 };
  writeRecord(row, 0, { uetr: new Uint8Array(16).fill(1), ...accounts, commitment: new Uint8Array(24) });
  const settlement = { getDirectory: async () => testDirectory(), getPrivate: async () => ({ signed: [row] }) };
  const block = create(SettledBlockSchema, { height: 1n, messages: [{ message: new Uint8Array(32) }] });
  const link = { settlement } as unknown as ValidatorLink;
  const paid = { from: "QSWADEFFXXX", to: "QSWBUS33XXX", amount: "123.45", currency: "EUR", settled: true };
  expect(await readPayments(block, link)).toMatchObject([paid]);
});
