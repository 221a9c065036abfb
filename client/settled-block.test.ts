import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { concat } from "../protocol/codec/binary-reader-writer.ts";
import { MessageOutcomeSchema, SettledBlockSchema } from "../protocol/proto/validator/v1/validator_pb.js";
import { decodeSettledBlock } from "./settled-block.ts";

const number = fc.oneof(fc.constant(0), fc.nat(200), fc.integer({ min: 0, max: 0xffff_ffff }));
const bytes = fc.uint8Array({ maxLength: 200, size: "max" });
const outcomeFields = {
  institution: number,
  messageIdHash: bytes,
  message: bytes,
  settled: number,
  rejected: number,
  reasons: bytes,
  creditors: fc.array(number),
  asked: fc.array(number),
};
const blocks = fc
  .record({
    height: number.map(BigInt),
    receiptsRoot: bytes,
    messages: fc.array(fc.record(outcomeFields)),
    resolutions: fc.array(fc.record({ code: number, payment: fc.record({ id: bytes }) })),
  })
  .map((fields) => toBinary(SettledBlockSchema, create(SettledBlockSchema, fields)));

test("every field of an outcome is decoded as by the library, in whatever order a block has its fields", async () => {
  expect(Object.keys(outcomeFields)).toEqual(MessageOutcomeSchema.fields.map(({ localName }) => localName));
  await fc.assert(
    fc.property(fc.array(blocks, { maxLength: 3 }), (parts) => {
      expect(decodeSettledBlock(concat(...parts))).toEqual(fromBinary(SettledBlockSchema, concat(...parts)));
    }),
  );
});

test("lists may be unpacked, unknown fields are skipped, and a cut outcome is refused", () => {
  const out = new BinaryWriter().tag(SettledBlockSchema.field.messages.number, WireType.LengthDelimited).fork();
  for (const each of [3, 300]) out.tag(MessageOutcomeSchema.field.creditors.number, WireType.Varint).uint32(each);
  const encoded = out.tag(99, WireType.LengthDelimited).string("later").join().finish();
  expect(decodeSettledBlock(encoded).messages).toEqual([create(MessageOutcomeSchema, { creditors: [3, 300] })]);
  for (let length = 1; length < encoded.length; length++)
    expect(() => decodeSettledBlock(encoded.subarray(0, length))).toThrow();
});
