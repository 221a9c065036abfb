import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { clientsOver } from "../../../client/connect.ts";
import { viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { multipleInstitutions, resolutionLength } from "../../../protocol/codec/payment-message.ts";
import { readPending } from "../../../protocol/codec/pending-payment.ts";
import { bytesOf, someDigest } from "../../../protocol/codec/testing/arbitraries.ts";
import { epoch, height, view } from "../../../protocol/consensus/types.ts";
import { entryOutcomeLength, outcomesOf } from "../../../protocol/ledger/payments/bundle-execution.ts";
import { isReceived, receiptCode, receiptTable } from "../../../protocol/ledger/state/receipt-codes.ts";
import { SettledBlockSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { scriptedHost, scriptedServices, startTestServer } from "../testing/servers.ts";
import { encodeResolutionFields } from "./resolution-encoding.ts";
import { settledBlockMessage } from "./settled-block-encoding.ts";
import { pendingMessage } from "./to-proto.ts";

const institution = fc.oneof(fc.nat(3), fc.nat(0xff_ffff));
const entry = fc.record({
  institution,
  creditor: institution,
  code: fc.constantFrom(...receiptTable.map(({ code }) => code)),
  names: bytesOf(entryOutcomeLength),
});
const bundle = fc.array(entry, { minLength: 1, maxLength: 8 }).map((entries) => {
  const outcomes = new Uint8Array(entryOutcomeLength * entries.length);
  for (const [i, { names, ...each }] of entries.entries()) {
    outcomes.set(names, entryOutcomeLength * i);
    viewOf(outcomes).setUint32(entryOutcomeLength * i, each.institution, true);
    viewOf(outcomes).setUint32(
      entryOutcomeLength * i + 4,
      isReceived(each.code) || each.code === receiptCode("held") ? each.creditor : multipleInstitutions,
      true,
    );
  }
  const codes = Uint8Array.from(entries, ({ code }) => code);
  const settled = codes.filter((code) => code === 0).length;
  return {
    institution: multipleInstitutions,
    payments: codes.length,
    settled,
    codes,
    creditors: [],
    entries: outcomes,
  };
});
const codes = fc.constantFrom(Uint8Array.of(0, 4), new Uint8Array(2).fill(receiptCode("bad-signature")));
const single = fc
  .record({ institution, creditors: fc.array(institution, { maxLength: 3 }), codes })
  .map((message) => ({ ...message, payments: 2, settled: message.codes.filter((code) => code === 0).length }));
const message = fc
  .tuple(fc.oneof(bundle, single), bytesOf(32), bytesOf(32))
  .map(([outcome, messageIdHash, messageHash]) => ({ ...outcome, messageIdHash, messageHash }));

test("a bundle's entries are encoded like the messages that they stand for, in the same order", async () => {
  const wanted = fc.option(fc.nat(3), { nil: undefined });
  const property = fc.property(fc.array(message, { maxLength: 6 }), someDigest, wanted, (messages, block, only) => {
    const head = { height: height(7), view: view(9), epoch: epoch(1), time: 1_767_225_600_000, block };
    const settled = { ...head, receiptsRoot: new Uint8Array(32).fill(1), messages };
    const [objects, encoded] = [{ ...settled, messages: messages.flatMap(outcomesOf) }, settled].map((each) =>
      toBinary(
        SettledBlockSchema,
        create(SettledBlockSchema, settledBlockMessage(each, only === undefined ? only : new Set([only]))),
      ),
    );
    expect(fromBinary(SettledBlockSchema, encoded!)).toEqual(fromBinary(SettledBlockSchema, objects!));
    expect(encoded).toEqual(objects);
  });
  await fc.assert(property);
});

test("resolutions are encoded as the library encodes them", async () => {
  const payment = fc.tuple(bytesOf(resolutionLength), fc.maxSafeNat(), fc.maxSafeNat()).map(([bytes, time, at]) => {
    const read = readPending(bytes);
    return { ...read, time, deadline: at, origin: { ...read.origin, height: Math.floor(at / 2) } };
  });
  const resolution = fc.record({ payment, code: fc.nat(40), reasonCode: fc.constantFrom("", "AC04") });
  const property = fc.property(fc.array(resolution), (all) => {
    const resolutions = all.map((each) => ({ ...each, payment: pendingMessage(each.payment) }));
    expect(encodeResolutionFields(all)).toEqual(
      toBinary(SettledBlockSchema, create(SettledBlockSchema, { resolutions })),
    );
  });
  await fc.assert(property);
});

test("settlements are never served as JSON, which would block the validator", async () => {
  const { url, rpc } = await startTestServer(scriptedHost(scriptedServices().services));
  const transport = createConnectTransport({ baseUrl: url, httpVersion: "2", useBinaryFormat: false });
  const blocks = clientsOver(transport).settlement.watchSettlements({ fromHeight: 1n });
  await expect(blocks[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: Code.InvalidArgument });
  await rpc.close();
});
