/**
 * A bank's list: what the blocks say about one bank, as raw records and receipts (docs/reference/formats.md, Bank list).
 * The archive makes it from verified blocks, and gateways read it instead of all banks' blocks.
 */

import { createReader, createWriter, type Reader, type Writer } from "../codec/binary-reader-writer.ts";
import { hashEntry, readEntryFields } from "../codec/payment-bundle.ts";
import {
  commitmentLength,
  entryLength,
  type MessageHeader,
  recordLength,
  recordOffset,
} from "../codec/payment-message.ts";
import type { BookAccount, Movement } from "./bookings.ts";
import { type ChainReceipts, noChainReceipts, readChainReceipts, writeChainReceipts } from "./trees/chain-receipts.ts";
import type { ReceiptBlock } from "./trees/receipt-tree.ts";

/** Stands for an institution in the list that all banks read. It has the closes of business days, without balances. */
export const commonList = 0xffff;

/**
 * How many entries a bank's accounts have had. Payments count under the account's index, and governance's bookings
 * under `accountName`, because blocks name accounts in these two ways. The common list counts closed days by currency.
 */
export type Counters = Readonly<Record<string, number>>;

export const accountName = ({ currency, name = "" }: Pick<BookAccount, "currency" | "name">): string =>
  `${currency}/${name}`;

/** A record that the bank has sent, or whose account it owns, with its receipt. */
export interface ListedRecord {
  /** Its number in its message, and among all records of its block. */
  readonly index: number;
  readonly position: number;
  readonly code: number;
  /** `Booking.index`, if the receipt is 0. */
  readonly booking: number;
  /** 80 bytes. */
  readonly record: Uint8Array;
}

/** A message, or an entry of a bundle, with the bank's records. Its sender has all of them. */
export interface ListedMessage extends Pick<MessageHeader, "institution" | "messageIdHash" | "expiry" | "count"> {
  /** The hash of the message or entry, 32 bytes. */
  readonly name: Uint8Array;
  readonly hasPayload: boolean;
  /** True if all of its records have settled, also those of other banks. */
  readonly isSettled: boolean;
  readonly records: ListedRecord[];
}

/** A booking by governance on one of the bank's accounts, which `account` names as `accountName` does. */
export interface ListedMovement extends Omit<Movement, "debit" | "credit"> {
  readonly index: number;
  readonly account: string;
  readonly isCredit: boolean;
}

/** What a block has for the bank beside messages. Closings have only its own balances, and sweeps are left out. */
export interface ListedReceipts extends ChainReceipts {
  /** `Booking.index` of each resolution, if its receipt is 0. */
  readonly resolutionBookings: readonly number[];
  readonly movements: readonly ListedMovement[];
}

export const noListedReceipts: ListedReceipts = { ...noChainReceipts, resolutionBookings: [], movements: [] };

export interface ListedBlock extends ReceiptBlock {
  readonly messages: readonly ListedMessage[];
  readonly receipts: ListedReceipts;
}

/** Consecutive blocks of a list, with the counters before the first of them. */
export interface ListPart {
  readonly counters: Counters;
  readonly blocks: readonly ListedBlock[];
}

const tag = { block: 1, entry: 2, message: 3, record: 4, receipts: 5 } as const;
const flag = { hasPayload: 1, isSettled: 2 } as const;

function writeJson(out: Writer, value: unknown): void {
  const bytes = Buffer.from(JSON.stringify(value));
  out.u32(bytes.length);
  out.bytes(bytes);
}

const readJson = <Value>(input: Reader): Value => JSON.parse(new TextDecoder().decode(input.bytes(input.u32())));

/** Writes one part of a list. Blocks come in ascending order, and a message's records directly after it. */
export class ListWriter {
  readonly #out: Writer;
  #height = 0;

  /** `capacity`: the bytes that are expected. */
  constructor(counters: Counters, capacity: number) {
    this.#out = createWriter(capacity);
    writeJson(this.#out, counters);
  }

  /** Begins the block, unless it is the current one. */
  in({ height, time }: ReceiptBlock): this {
    if (height === this.#height) return this;
    this.#height = height;
    this.#out.u8(tag.block);
    this.#out.u64(height);
    this.#out.u64(time);
    return this;
  }

  /** `entry`: 128 bytes of a bundle. */
  addEntry(entry: Uint8Array, position: number, code: number, booking: number): void {
    this.#out.u8(tag.entry);
    this.#addReceipt(position, code, booking);
    this.#out.bytes(entry);
  }

  addMessage(message: Omit<ListedMessage, "records">): void {
    const out = this.#out;
    out.u8(tag.message);
    out.u8((message.hasPayload ? flag.hasPayload : 0) | (message.isSettled ? flag.isSettled : 0));
    out.u16(message.institution);
    out.u16(message.count);
    out.u64(message.expiry);
    out.bytes(message.messageIdHash);
    out.bytes(message.name);
  }

  addRecord(record: Uint8Array, index: number, position: number, code: number, booking: number): void {
    this.#out.u8(tag.record);
    this.#addReceipt(position, code, booking);
    this.#out.u16(index);
    this.#out.bytes(record);
  }

  addReceipts({ resolutionBookings, movements, ...receipts }: ListedReceipts): void {
    this.#out.u8(tag.receipts);
    writeChainReceipts(this.#out, receipts);
    writeJson(this.#out, { resolutionBookings, movements });
  }

  finish(): Uint8Array {
    return this.#out.finish();
  }

  #addReceipt(position: number, code: number, booking: number): void {
    this.#out.u32(position);
    this.#out.u8(code);
    this.#out.u32(booking);
  }
}

function readEntry(input: Reader): ListedMessage {
  const [position, code, booking] = [input.u32(), input.u8(), input.u32()];
  const entry = input.bytes(entryLength);
  const { institution, messageIdHash, expiry } = readEntryFields(entry);
  const record = entry.subarray(0, recordLength);
  const hasPayload = record.subarray(recordOffset.commitment, recordOffset.commitment + commitmentLength).some(Boolean);
  const records = [{ index: 0, position, code, booking, record }];
  const name = hashEntry(entry).slice();
  return { institution, messageIdHash, expiry, count: 1, name, hasPayload, isSettled: code === 0, records };
}

function readMessage(input: Reader): ListedMessage {
  const flags = input.u8();
  return {
    hasPayload: (flags & flag.hasPayload) !== 0,
    isSettled: (flags & flag.isSettled) !== 0,
    institution: input.u16(),
    count: input.u16(),
    expiry: input.u64(),
    messageIdHash: input.bytes(32),
    name: input.bytes(32),
    records: [],
  };
}

const readRecord = (input: Reader): ListedRecord => ({
  position: input.u32(),
  code: input.u8(),
  booking: input.u32(),
  index: input.u16(),
  record: input.bytes(recordLength),
});

/**
 * Reads a part up to the block at height `last`. `length`: the bytes that were read, which are a part too. The result
 * has views into `bytes`. Throws if they are not what `ListWriter` writes, so check their digest first.
 */
export function readListPart(bytes: Uint8Array, last = Number.POSITIVE_INFINITY): ListPart & { length: number } {
  const input = createReader(bytes);
  const counters = readJson<Counters>(input);
  const blocks: (ReceiptBlock & { messages: ListedMessage[]; receipts: ListedReceipts })[] = [];
  while (input.remaining > 0) {
    const length = bytes.length - input.remaining;
    const kind = input.u8();
    const block = blocks.at(-1)!;
    if (kind === tag.block) {
      const height = input.u64();
      if (height > last) return { counters, blocks, length };
      blocks.push({ height, time: input.u64(), messages: [], receipts: noListedReceipts });
    } else if (kind === tag.entry) block.messages.push(readEntry(input));
    else if (kind === tag.message) block.messages.push(readMessage(input));
    else if (kind === tag.record) block.messages.at(-1)!.records.push(readRecord(input));
    else {
      const receipts = kind === tag.receipts && readChainReceipts(input);
      if (!receipts) throw new Error("a bank's list has an invalid layout");
      block.receipts = { ...receipts, ...readJson<Omit<ListedReceipts, keyof ChainReceipts>>(input) };
    }
    if (input.failed) throw new Error("a bank's list is truncated");
  }
  return { counters, blocks, length: bytes.length };
}
