/**
 * Converts settled blocks for the streams that report them. A block may have thousands of sheets' rows. As objects of
 * the protobuf library they would cost a validator ten times as much, so they are encoded in place.
 */
import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { copyWords, viewOf } from "../../protocol/codec/bytes.ts";
import { ofMany } from "../../protocol/codec/payment-message.ts";
import { isOpen, outcomeOffset, outcomesOf, rowOutcomeLength, saysNothing } from "../../protocol/ledger/rows.ts";
import type { MessageOutcome } from "../../protocol/ledger/types.ts";
import { MessageOutcomeSchema, SettledBlockSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { SettledBlock } from "../driver/services.ts";
import { bytesOf, outcomeMessage } from "./convert.ts";

/**
 * Returns the block with the messages that this institution sent or receives; all if it is undefined. Rows of sheets
 * count as messages.
 */
export function settledBlockMessage(
  block: SettledBlock,
  wanted: number | undefined,
): MessageInitShape<typeof SettledBlockSchema> {
  const head = {
    height: BigInt(block.height),
    view: BigInt(block.view),
    epoch: BigInt(block.epoch),
    time: BigInt(block.time),
    block: bytesOf(block.block),
    receiptsRoot: block.receiptsRoot,
  };
  const isWanted = ({ institution, creditors }: MessageOutcome) =>
    wanted === undefined || institution === wanted || creditors.includes(wanted);
  if (!block.messages.some(({ rows }) => rows))
    return { ...head, messages: block.messages.flatMap(outcomesOf).filter(isWanted).map(outcomeMessage) };
  const encoded = create(SettledBlockSchema, head);
  // The library writes a field that it does not know as a tag and its data, which may go on with further fields.
  encoded.$unknown = block.messages.flatMap((message) => {
    const { rows, codes } = message;
    if (!rows && (isOpen(message) || !isWanted(message))) return [];
    const data = rows ? encodeRows(rows, codes, wanted).subarray(1) : encodeMessage(message);
    return data.length > 0 ? [{ no: messagesField, wireType: WireType.LengthDelimited, data }] : [];
  });
  return encoded;
}

/** Encodes the outcome of a message as the data of a field: its length and its bytes. */
function encodeMessage(message: MessageOutcome): Uint8Array {
  const bytes = toBinary(MessageOutcomeSchema, create(MessageOutcomeSchema, outcomeMessage(message)));
  return new BinaryWriter().bytes(bytes).finish();
}

const messagesField = SettledBlockSchema.field.messages.number;
const tagOf = (name: keyof typeof MessageOutcomeSchema.field, type: WireType) =>
  (MessageOutcomeSchema.field[name].number << 3) | type;
const institutionTag = tagOf("institution", WireType.Varint);
const messageKeyTag = tagOf("messageKey", WireType.LengthDelimited);
const messageTag = tagOf("message", WireType.LengthDelimited);
const settledTag = tagOf("settled", WireType.Varint);
const rejectedTag = tagOf("rejected", WireType.Varint);
const reasonsTag = tagOf("reasons", WireType.LengthDelimited);
const creditorsTag = tagOf("creditors", WireType.LengthDelimited);
/** Longest encoded row. Below 128 bytes, its length takes one byte. */
const longestRow = 96;

/** Encodes the outcome of each row as one of a block's messages, like the library does, without fields that are zero. */
function encodeRows(rows: Uint8Array, codes: Uint8Array, wanted: number | undefined): Uint8Array {
  const out = new Uint8Array(longestRow * codes.length);
  const [from, to] = [viewOf(rows), viewOf(out)];
  let at = 0;
  const number = (value: number) => {
    let rest = value;
    for (; rest > 0x7f; rest >>>= 7) out[at++] = (rest & 0x7f) | 0x80;
    out[at++] = rest;
  };
  for (const [i, code] of codes.entries()) {
    const row = rowOutcomeLength * i;
    const institution = from.getUint32(row, true);
    const creditor = from.getUint32(row + outcomeOffset.credited, true);
    if (saysNothing(code) || (wanted !== undefined && institution !== wanted && creditor !== wanted)) continue;
    out[at] = (messagesField << 3) | WireType.LengthDelimited;
    const start = at + 2;
    at = start;
    if (institution > 0) {
      out[at++] = institutionTag;
      number(institution);
    }
    for (const [tag, offset] of [
      [messageKeyTag, outcomeOffset.messageKey],
      [messageTag, outcomeOffset.name],
    ] as const) {
      out[at] = tag;
      out[at + 1] = 32;
      copyWords(from, row + offset, to, at + 2, 8);
      at += 34;
    }
    out[at++] = code === 0 ? settledTag : rejectedTag;
    out[at++] = 1;
    if (code !== 0) {
      out[at++] = reasonsTag;
      out[at++] = 1;
      out[at++] = code;
    }
    if (creditor !== ofMany) {
      out[at] = creditorsTag;
      const length = at + 1;
      at += 2;
      number(creditor);
      out[length] = at - length - 1;
    }
    out[start - 1] = at - start;
  }
  return out.subarray(0, at);
}
