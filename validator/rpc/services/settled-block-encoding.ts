/**
 * Converts settled blocks for the streams that report them. A block may have thousands of bundle entries. As objects of
 * the protobuf library they would cost a validator ten times as much, so they are encoded in place.
 */

import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { createCache } from "../../../lib/cache.ts";
import { copyWords, viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { multipleInstitutions } from "../../../protocol/codec/payment-message.ts";
import type { Resolution } from "../../../protocol/codec/pending-payment.ts";
import { entryOutcomeLength, outcomeOffset } from "../../../protocol/ledger/payments/bundle-execution.ts";
import type { MessageOutcome } from "../../../protocol/ledger/payments/message-outcome.ts";
import { isRejection, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { MessageOutcomeSchema, SettledBlockSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { SettledBlock } from "../../driver/service-interfaces.ts";
import { indexOutcomes, type OutcomeIndex, selectOutcomes } from "./outcome-index.ts";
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
  const encoded = create(SettledBlockSchema, head);
  const messages = encodeWanted(sortedOnce(block.messages), wanted);
  // The library writes a field that it does not know as a tag and its data, which may go on with further fields.
  encoded.$unknown =
    messages.length > 0 ? [{ no: messagesField, wireType: WireType.LengthDelimited, data: messages.subarray(1) }] : [];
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

/** What the streams share of a block. */
interface Sorted extends OutcomeIndex {
  readonly messages: readonly MessageOutcome[];
  /** Each is encoded when the first stream wants it: the messages other than bundles, and the whole block. */
  readonly encoded: Map<MessageOutcome | "all", Uint8Array>;
}

/** All streams that keep up get a block within moments, and with the same list of messages. */
const recentlySorted = createCache<readonly MessageOutcome[], Sorted>(8);

function sortedOnce(messages: readonly MessageOutcome[]): Sorted {
  const sorted = recentlySorted.get(messages) ?? { ...indexOutcomes(messages), messages, encoded: new Map() };
  recentlySorted.set(messages, sorted);
  return sorted;
}

/** Returns the occurrences of `SettledBlock.messages`, each with its tag of one byte. */
function encodeWanted(sorted: Sorted, wanted: ReadonlySet<number> | undefined): Uint8Array {
  const chosen = wanted && selectOutcomes(sorted, wanted);
  if (chosen) return encodeOutcomes(sorted, chosen);
  return sorted.encoded.getOrInsertComputed("all", () =>
    encodeOutcomes(
      sorted,
      sorted.messageAt.map((_, outcome) => outcome),
    ),
  );
}

function encodeMessage(message: MessageOutcome): Uint8Array {
  const bytes = toBinary(MessageOutcomeSchema, create(MessageOutcomeSchema, outcomeMessage(message)));
  return new BinaryWriter().tag(messagesField, WireType.LengthDelimited).bytes(bytes).finish();
}

/** `outcomes`: ascending. */
function encodeOutcomes({ messages, messageAt, entryAt, encoded }: Sorted, outcomes: Uint32Array): Uint8Array {
  const whole = (message: MessageOutcome) => encoded.getOrInsertComputed(message, () => encodeMessage(message));
  let capacity = 0;
  for (const outcome of outcomes) {
    const message = messages[messageAt[outcome]!]!;
    capacity += message.entries ? maxEntryBytes : whole(message).length;
  }
  const writer = new EntryWriter(capacity);
  for (const outcome of outcomes) {
    const message = messages[messageAt[outcome]!]!;
    if (message.entries) writer.writeEntry(message.entries, entryAt[outcome]!, message.codes[entryAt[outcome]!]!);
    else writer.writeBytes(whole(message));
  }
  return writer.finish();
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

/** Encodes the outcomes of entries as a block's messages, as the library would, omitting fields that are zero. */
class EntryWriter {
  readonly #out: Uint8Array;
  readonly #to: DataView;
  #at = 0;
  /** The entries of the last bundle, and a view of them. */
  #entries: Uint8Array | undefined;
  #from: DataView;

  constructor(capacity: number) {
    this.#out = new Uint8Array(capacity);
    this.#to = viewOf(this.#out);
    this.#from = this.#to;
  }

  writeBytes(bytes: Uint8Array): void {
    this.#out.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  writeEntry(entries: Uint8Array, index: number, code: number): void {
    if (entries !== this.#entries) this.#from = viewOf(entries);
    this.#entries = entries;
    const out = this.#out;
    const entryStart = entryOutcomeLength * index;
    const institution = this.#from.getUint32(entryStart, true);
    const creditor = this.#from.getUint32(entryStart + outcomeOffset.credited, true);
    out[this.#at] = (messagesField << 3) | WireType.LengthDelimited;
    this.#at += 2;
    const start = this.#at;
    if (institution > 0) {
      out[this.#at++] = institutionTag;
      this.#writeVarint(institution);
    }
    this.#writeHash(messageIdHashTag, entryStart + outcomeOffset.messageIdHash);
    this.#writeHash(messageTag, entryStart + outcomeOffset.name);
    this.#at = writeCode(out, this.#at, code);
    if (creditor !== multipleInstitutions) {
      out[this.#at] = code === held ? askedTag : creditorsTag;
      const length = this.#at + 1;
      this.#at += 2;
      this.#writeVarint(creditor);
      out[length] = this.#at - length - 1;
    }
    out[start - 1] = this.#at - start;
  }

  finish(): Uint8Array {
    return this.#out.subarray(0, this.#at);
  }

  #writeVarint(value: number): void {
    let rest = value;
    for (; rest > 0x7f; rest >>>= 7) this.#out[this.#at++] = (rest & 0x7f) | 0x80;
    this.#out[this.#at++] = rest;
  }

  #writeHash(tag: number, start: number): void {
    this.#out[this.#at] = tag;
    this.#out[this.#at + 1] = 32;
    copyWords(this.#from, start, this.#to, this.#at + 2, 8);
    this.#at += 34;
  }
}
