/**
 * Decodes a settled block as the protobuf library would. A block has an outcome for each single payment, and the
 * library's reflection takes several times as long for one, so these are read here.
 */
import { create, mergeFromBinary } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import {
  type MessageOutcome,
  MessageOutcomeSchema,
  type SettledBlock,
  SettledBlockSchema,
} from "../protocol/proto/validator/v1/validator_pb.js";

const messagesField = SettledBlockSchema.field.messages.number;
const { institution, messageIdHash, message, settled, rejected, reasons, creditors, asked } =
  MessageOutcomeSchema.field;
const noBytes = new Uint8Array(0);

/** Byte fields are views of `bytes`. Throws if they are malformed. Memory is not bounded: wait for a quorum first. */
export function decodeSettledBlock(bytes: Uint8Array): SettledBlock {
  const block = create(SettledBlockSchema);
  const reader = new BinaryReader(bytes);
  /** Where the fields begin that follow the last outcome. They are left to the library. */
  let others = 0;
  while (reader.pos < bytes.length) {
    const start = reader.pos;
    const tag = reader.uint32();
    if (tag >>> 3 !== messagesField) {
      reader.skip(tag & 7, tag >>> 3);
      continue;
    }
    if (others < start) mergeFromBinary(SettledBlockSchema, block, bytes.subarray(others, start));
    block.messages.push(readOutcome(reader));
    others = reader.pos;
  }
  return mergeFromBinary(SettledBlockSchema, block, bytes.subarray(others));
}

/** Reads an outcome's length and fields. Those of later releases are skipped. */
function readOutcome(reader: BinaryReader): MessageOutcome {
  const outcome: MessageOutcome = {
    $typeName: "validator.v1.MessageOutcome",
    institution: 0,
    messageIdHash: noBytes,
    message: noBytes,
    settled: 0,
    rejected: 0,
    reasons: noBytes,
    creditors: [],
    asked: [],
  };
  const end = reader.uint32() + reader.pos;
  while (reader.pos < end) {
    const tag = reader.uint32();
    const number = tag >>> 3;
    if (number === institution.number) outcome.institution = reader.uint32();
    else if (number === messageIdHash.number) outcome.messageIdHash = reader.bytes();
    else if (number === message.number) outcome.message = reader.bytes();
    else if (number === settled.number) outcome.settled = reader.uint32();
    else if (number === rejected.number) outcome.rejected = reader.uint32();
    else if (number === reasons.number) outcome.reasons = reader.bytes();
    else if (number === creditors.number) outcome.creditors = readNumbers(reader, tag & 7, outcome.creditors);
    else if (number === asked.number) outcome.asked = readNumbers(reader, tag & 7, outcome.asked);
    else reader.skip(tag & 7, number);
  }
  if (reader.pos !== end) throw new RangeError("a field is longer than its outcome");
  return outcome;
}

/** Returns the list with the numbers of one more field, which may be packed. */
function readNumbers(reader: BinaryReader, type: WireType, before: number[]): number[] {
  const end = type === WireType.LengthDelimited ? reader.uint32() + reader.pos : reader.pos + 1;
  if (reader.pos === end) return before;
  // Nearly all lists have one number, and `push` would make room for 17.
  const numbers = before.length === 0 ? [reader.uint32()] : [...before, reader.uint32()];
  while (reader.pos < end) numbers.push(reader.uint32());
  return numbers;
}
