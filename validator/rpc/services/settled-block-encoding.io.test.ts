import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { clientsOver } from "../../../client/connect.ts";
import { viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { multipleInstitutions, resolutionLength } from "../../../protocol/codec/payment-message.ts";
import { readPending } from "../../../protocol/codec/pending-payment.ts";
import { bytesOf } from "../../../protocol/codec/testing/arbitraries.ts";
import { epoch, height, view, zeroDigest } from "../../../protocol/consensus/types.ts";
import { entryOutcomeLength, outcomesOf } from "../../../protocol/ledger/payments/bundle-execution.ts";
import type { MessageOutcome } from "../../../protocol/ledger/payments/message-outcome.ts";
import { isReceived, receiptCode, receiptTable } from "../../../protocol/ledger/state/receipt-codes.ts";
import { MessageOutcomeSchema, SettledBlockSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { scriptedHost, scriptedServices, startTestServer } from "../testing/servers.ts";
import { encodeResolutionFields } from "./resolution-encoding.ts";
import { settledBlockMessage } from "./settled-block-encoding.ts";
import { outcomeMessage, pendingMessage } from "./to-proto.ts";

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

const head = {
  height: height(7),
  view: view(9),
  epoch: epoch(1),
  time: 1_767_225_600_000,
  block: zeroDigest,
  receiptsRoot: new Uint8Array(32).fill(1),
};
const encode = (messages: readonly MessageOutcome[], wanted?: ReadonlySet<number>) =>
  toBinary(SettledBlockSchema, create(SettledBlockSchema, settledBlockMessage({ ...head, messages }, wanted)));

test("each stream gets its banks' outcomes as the library would encode them, in the block's order", async () => {
  const banks = fc.option(fc.uniqueArray(fc.nat(3)), { nil: undefined });
  const property = fc.property(fc.array(message, { maxLength: 6 }), fc.array(banks), (messages, streams) => {
    for (const wanted of streams) {
      const isWanted = ({ institution, creditors, asked = [] }: MessageOutcome) =>
        [institution, ...creditors, ...asked].some((bank) => wanted?.includes(bank) ?? true);
      const expected = fromBinary(SettledBlockSchema, encode([]));
      const outcomes = messages.flatMap(outcomesOf).filter(isWanted).map(outcomeMessage);
      const byLibrary = toBinary(
        SettledBlockSchema,
        create(SettledBlockSchema, {
          ...expected,
          messages: outcomes.map((each) => create(MessageOutcomeSchema, each)),
        }),
      );
      expect(encode(messages, wanted && new Set(wanted))).toEqual(byLibrary);
    }
  });
  await fc.assert(property);
});

test("a block is sorted once, so that a further group's stream reads only its own banks' messages", () => {
  let reads = 0;
  const hashes = { messageIdHash: new Uint8Array(32), messageHash: new Uint8Array(32) };
  const messages = Array.from({ length: 100 }, (_, bank): MessageOutcome => {
    const outcome = {
      ...hashes,
      institution: bank,
      payments: 1,
      settled: 1,
      codes: Uint8Array.of(0),
      creditors: [bank],
    };
    return new Proxy(outcome, {
      get(target, name) {
        reads += Number(bank >= 20);
        return Reflect.get(target, name);
      },
    });
  });
  const groupFrom = (first: number) => new Set(Array.from({ length: 10 }, (_, at) => first + at));
  encode(messages, groupFrom(0));
  const forSorting = reads;
  expect(fromBinary(SettledBlockSchema, encode(messages, groupFrom(10))).messages).toHaveLength(10);
  expect([forSorting > 0, reads]).toEqual([true, forSorting]);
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
