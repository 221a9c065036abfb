/** Divides blocks into the banks' lists, and counts each account's entries. The same blocks always give the same bytes. */

import { viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import {
  amountOf,
  creditBundle,
  creditorOf,
  debtorOf,
  entryLength,
  messageHash,
  recordLength,
  strideOf,
} from "../../../protocol/codec/payment-message.ts";
import { hasPrivatePayload } from "../../../protocol/codec/private-payload.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import {
  accountName,
  type Counters,
  commonList,
  type ListedMovement,
  type ListedReceipts,
  ListWriter,
} from "../../../protocol/ledger/bank-list.ts";
import { governedMovements } from "../../../protocol/ledger/bookings.ts";
import { isUndecided } from "../../../protocol/ledger/payments/bundle-execution.ts";
import {
  encodedLength,
  type RangeBlock,
  type RangeMessage,
} from "../../../protocol/ledger/proofs/block-range-codec.ts";
import type { ProvenDirectory } from "../../../protocol/ledger/proofs/proven-directory.ts";
import { consumesNoId } from "../../../protocol/ledger/state/receipt-codes.ts";
import type { Closing } from "../../../protocol/ledger/trees/chain-receipts.ts";
import { counterpartyOf, senderAt } from "../block-contents.ts";

/** By the index of the institution, or `commonList`. */
export type AllCounters = Readonly<Record<number, Counters>>;

export interface Split {
  /** One part for each list that the blocks add to, by the index of its institution, or `commonList`. */
  readonly parts: ReadonlyMap<number, Uint8Array>;
  /** After the last block. */
  readonly counters: AllCounters;
}

/** `directory`: of the last block, or a later one. `before`: the counters before the first block. */
export function splitBlocks(blocks: readonly RangeBlock[], directory: ProvenDirectory, before: AllCounters): Split {
  // Each record goes into two lists, with its receipt.
  const bytes = blocks.reduce((sum, block) => sum + encodedLength(block), 0);
  const splitter = new Splitter(directory, before, Math.ceil(256 + (3 * bytes) / directory.institutions.length));
  for (const block of blocks) splitter.add(block);
  return splitter.finish();
}

type Collected = { -readonly [Key in keyof ListedReceipts]: ListedReceipts[Key][number][] };

class Splitter {
  readonly #directory: ProvenDirectory;
  readonly #before: AllCounters;
  /** The bytes that a list is expected to get. */
  readonly #capacity: number;
  readonly #writers = new Map<number, ListWriter>();
  /** Entries that payments have added, by account. The other counters are rare enough to be kept as they are stored. */
  readonly #paid: Uint32Array;
  readonly #counters: Record<number, Record<string, number>> = {};
  /** The next record's place among all records of its block, and the next booking's among all bookings. */
  #position = 0;
  #booking = 0;

  constructor(directory: ProvenDirectory, before: AllCounters, capacity: number) {
    this.#capacity = capacity;
    this.#directory = directory;
    this.#before = before;
    this.#paid = new Uint32Array(directory.owners.length);
  }

  add(block: RangeBlock): void {
    this.#position = 0;
    this.#booking = 0;
    for (const message of block.messages) {
      if (message.signed.header.kind === creditBundle) this.#addBundle(block, message);
      else if (!isUndecided(message)) this.#addMessage(block, message);
      this.#position += message.codes.length;
    }
    for (const [list, receipts] of this.#collectReceipts(block)) this.#writerOf(list).in(block).addReceipts(receipts);
  }

  finish(): Split {
    const { owners } = this.#directory;
    for (const [account, entries] of this.#paid.entries())
      if (entries > 0) this.#count(owners[account]!, String(account), entries);
    const parts = new Map(this.#writers.entries().map(([list, writer]) => [list, writer.finish()]));
    return { parts, counters: { ...this.#before, ...this.#counters } };
  }

  #writerOf(list: number): ListWriter {
    return this.#writers.getOrInsertComputed(list, this.#createWriter);
  }

  readonly #createWriter = (list: number) => new ListWriter(this.#before[list] ?? {}, this.#capacity);

  #count(list: number, key: string, added = 1): void {
    this.#counters[list] ??= { ...this.#before[list] };
    const counters = this.#counters[list];
    counters[key] = (counters[key] ?? 0) + added;
  }

  /** Returns the index of a settled record's booking. One that moves no money is no entry of a statement. */
  #book(debtor: number, creditor: number, amount: number): number {
    if (amount > 0) {
      this.#paid[debtor]! += 1;
      this.#paid[creditor]! += 1;
    }
    return this.#booking++;
  }

  #bookAt(view: DataView, start: number, code: number): number {
    return code === 0 ? this.#book(debtorOf(view, start), creditorOf(view, start), amountOf(view, start)) : 0;
  }

  #addBundle(block: RangeBlock, { signed, codes }: RangeMessage): void {
    const view = viewOf(signed.records);
    for (let index = 0; index < codes.length; index++) {
      const code = codes[index]!;
      if (consumesNoId(code)) continue;
      const start = index * entryLength;
      const entry = signed.records.subarray(start, start + entryLength);
      const sender = senderAt(signed.header, view, start);
      const other = counterpartyOf(view, start, sender, code, this.#directory);
      const position = this.#position + index;
      const booking = this.#bookAt(view, start, code);
      this.#writerOf(sender).in(block).addEntry(entry, position, code, booking);
      if (other !== sender) this.#writerOf(other).in(block).addEntry(entry, position, code, booking);
    }
  }

  #addMessage(block: RangeBlock, { signed, codes }: RangeMessage): void {
    const { header, records } = signed;
    const view = viewOf(records);
    const sender = header.institution;
    const name = messageHash(signed.bytes, sha256);
    const listed = { ...header, name, hasPayload: hasPrivatePayload(signed), isSettled: !codes.some(Boolean) };
    const begin = (list: number) => {
      const writer = this.#writerOf(list).in(block);
      writer.addMessage(listed);
      return writer;
    };
    const own = begin(sender);
    const others = new Map<number, ListWriter>();
    for (let index = 0; index < codes.length; index++) {
      const code = codes[index]!;
      const start = index * strideOf(header.kind);
      const record = records.subarray(start, start + recordLength);
      const other = counterpartyOf(view, start, sender, code, this.#directory);
      const position = this.#position + index;
      const booking = this.#bookAt(view, start, code);
      own.addRecord(record, index, position, code, booking);
      if (other !== sender) others.getOrInsertComputed(other, begin).addRecord(record, index, position, code, booking);
    }
  }

  #collectReceipts(block: RangeBlock): ReadonlyMap<number, ListedReceipts> {
    const { owners } = this.#directory;
    const all = new Map<number, Collected>();
    const of = (list: number) => all.getOrInsertComputed(list, noneYet);
    for (const resolution of block.resolutions) {
      const { sender, receiver, record } = resolution.payment;
      const booking = resolution.code === 0 ? this.#book(record.debtor, record.creditor, record.amount) : 0;
      for (const list of sender === receiver ? [sender] : [sender, receiver]) {
        of(list).resolutions.push(resolution);
        of(list).resolutionBookings.push(booking);
      }
    }
    for (const [list, movement] of this.#listMovements(block)) of(list).movements.push(movement);
    for (const notification of block.notifications) of(notification.institution).notifications.push(notification);
    for (const closing of block.closings) {
      // A bank that is admitted later needs the days before too, so these are not in each bank's own list.
      of(commonList).closings.push(withBalances(closing, []));
      this.#count(commonList, closing.currency);
      for (const [list, own] of Map.groupBy(closing.balances.keys(), (at) => owners[closing.balances[at]![0]]!))
        of(list).closings.push(withBalances(closing, own));
    }
    return all;
  }

  *#listMovements(block: RangeBlock): Generator<readonly [list: number, ListedMovement]> {
    for (const { account, movement } of governedMovements(block)) {
      const { debit, credit, ...rest } = movement;
      const index = this.#booking++;
      const list = this.#directory.institutions.findIndex(({ bic }) => bic === account.institution);
      if (movement.amount === 0 || list < 0) continue;
      this.#count(list, accountName(account));
      yield [list, { ...rest, index, account: accountName(account), isCredit: credit !== "outside" }];
    }
  }
}

const noneYet = (): Collected => ({
  resolutions: [],
  resolutionBookings: [],
  movements: [],
  notifications: [],
  closings: [],
  sweeps: [],
});

/** Returns the closing with only the balances at these places. */
const withBalances = ({ balances, swept, ...day }: Closing, places: readonly number[]): Closing => ({
  ...day,
  balances: places.map((at) => balances[at]!),
  ...(swept && { swept: places.map((at) => swept[at]!) }),
});
