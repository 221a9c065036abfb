/**
 * Converts settled blocks for the streams that report them. A block may have thousands of bundle entries. As objects of
 * the protobuf library they would cost a validator ten times as much, so they are encoded in place.
 */

import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { copyWords, viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { multipleInstitutions } from "../../../protocol/codec/payment-message.ts";
import type { Resolution } from "../../../protocol/codec/pending-payment.ts";
import {
  entryOutcomeLength,
  isUndecided,
  outcomeOffset,
  outcomesOf,
} from "../../../protocol/ledger/payments/bundle-execution.ts";
import type { MessageOutcome } from "../../../protocol/ledger/payments/message-outcome.ts";
import { consumesNoId, isRejection, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { MessageOutcomeSchema, SettledBlockSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { SettledBlock } from "../../driver/service-interfaces.ts";
import { encodeResolutionFields } from "./resolution-encoding.ts";
import { bytesOf, notificationMessage, outcomeMessage } from "./to-proto.ts";

/**
 * Returns the block with the messages that these institutions sent or receive; all if undefined. Bundle entries
 * count as messages.
 */
export function settledBlockMessage(
  block: SettledBlock,
  wanted: ReadonlySet<number> | undefined,
): MessageInitShape<typeof SettledBlockSchema> {
  const head = {
    height: BigInt(block.height),
    view: BigInt(block.view),
    epoch: BigInt(block.epoch),
    time: BigInt(block.time),
    block: bytesOf(block.block),
    receiptsRoot: block.receiptsRoot,
    notifications: (block.notifications ?? [])
      .filter(({ institution }) => !wanted || wanted.has(institution))
      .map(notificationMessage),
  };
  const resolutions = (block.resolutions ?? []).filter((each) => !wanted || concerns(each, wanted));
  const isWanted = ({ institution, creditors, asked = [] }: MessageOutcome) =>
    wanted === undefined || wanted.has(institution) || [...creditors, ...asked].some((each) => wanted.has(each));
  if (resolutions.length === 0 && !block.messages.some(({ entries }) => entries))
    return { ...head, messages: block.messages.flatMap(outcomesOf).filter(isWanted).map(outcomeMessage) };
  const encoded = create(SettledBlockSchema, head);
  // The library writes a field that it does not know as a tag and its data, which may go on with further fields.
  encoded.$unknown = block.messages.flatMap((message) => {
    const { entries, codes } = message;
    if (!entries && (isUndecided(message) || !isWanted(message))) return [];
    const data = entries ? encodeEntries(entries, codes, wanted).subarray(1) : encodeMessage(message);
    return data.length > 0 ? [{ no: messagesField, wireType: WireType.LengthDelimited, data }] : [];
  });
  if (resolutions.length > 0) {
    const data = encodeResolutionFields(resolutions).subarray(1);
    encoded.$unknown.push({
      no: SettledBlockSchema.field.resolutions.number,
      wireType: WireType.LengthDelimited,
      data,
    });
  }
  return encoded;
}

const held = receiptCode("held");
const awaitsFunder = receiptCode("awaits-funder");

/** The receiver has not heard of a payment that was only queued or scheduled. */
const concerns = ({ payment: { sender, receiver, reason }, code }: Resolution, wanted: ReadonlySet<number>) =>
  wanted.has(sender) || (wanted.has(receiver) && (code === 0 || reason === held || reason === awaitsFunder));

/** Encodes the outcome of a message as the data of a field: its length and its bytes. */
function encodeMessage(message: MessageOutcome): Uint8Array {
  const bytes = toBinary(MessageOutcomeSchema, create(MessageOutcomeSchema, outcomeMessage(message)));
  return new BinaryWriter().bytes(bytes).finish();
}

const messagesField = SettledBlockSchema.field.messages.number;
const tagOf = (name: keyof typeof MessageOutcomeSchema.field, type: WireType) =>
  (MessageOutcomeSchema.field[name].number << 3) | type;
const institutionTag = tagOf("institution", WireType.Varint);
const messageIdHashTag = tagOf("messageIdHash", WireType.LengthDelimited);
const messageTag = tagOf("message", WireType.LengthDelimited);
const settledTag = tagOf("settled", WireType.Varint);
const rejectedTag = tagOf("rejected", WireType.Varint);
const reasonsTag = tagOf("reasons", WireType.LengthDelimited);
const creditorsTag = tagOf("creditors", WireType.LengthDelimited);
const askedTag = tagOf("asked", WireType.LengthDelimited);
/** Maximum size of an encoded entry. Below 128 bytes, its length takes one byte. */
const maxEntryBytes = 96;

/** Writes the counts and reasons of one record from byte `start` on. Returns where they end. */
function writeCode(out: Uint8Array, start: number, code: number): number {
  let at = start;
  if (code === 0 || isRejection(code)) {
    out[at++] = code === 0 ? settledTag : rejectedTag;
    out[at++] = 1;
  }
  if (code !== 0) {
    out[at++] = reasonsTag;
    out[at++] = 1;
    out[at++] = code;
  }
  return at;
}

/** Encodes each entry's outcome as one of a block's messages, as the library would, omitting fields that are zero. */
function encodeEntries(entries: Uint8Array, codes: Uint8Array, wanted: ReadonlySet<number> | undefined): Uint8Array {
  const out = new Uint8Array(maxEntryBytes * codes.length);
  const from = viewOf(entries);
  const to = viewOf(out);
  let at = 0;
  const writeVarint = (value: number) => {
    let rest = value;
    for (; rest > 0x7f; rest >>>= 7) out[at++] = (rest & 0x7f) | 0x80;
    out[at++] = rest;
  };
  const writeHash = (tag: number, start: number) => {
    out[at] = tag;
    out[at + 1] = 32;
    copyWords(from, start, to, at + 2, 8);
    at += 34;
  };
  for (let i = 0; i < codes.length; i++) {
    const code = codes[i]!;
    const entryStart = entryOutcomeLength * i;
    const institution = from.getUint32(entryStart, true);
    const creditor = from.getUint32(entryStart + outcomeOffset.credited, true);
    if (consumesNoId(code) || (wanted && !wanted.has(institution) && !wanted.has(creditor))) continue;
    out[at] = (messagesField << 3) | WireType.LengthDelimited;
    const start = at + 2;
    at = start;
    if (institution > 0) {
      out[at++] = institutionTag;
      writeVarint(institution);
    }
    writeHash(messageIdHashTag, entryStart + outcomeOffset.messageIdHash);
    writeHash(messageTag, entryStart + outcomeOffset.name);
    at = writeCode(out, at, code);
    if (creditor !== multipleInstitutions) {
      out[at] = code === held ? askedTag : creditorsTag;
      const length = at + 1;
      at += 2;
      writeVarint(creditor);
      out[length] = at - length - 1;
    }
    out[start - 1] = at - start;
  }
  return out.subarray(0, at);
}
