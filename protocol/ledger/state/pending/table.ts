/**
 * The table of pending payments (docs/internals/state-root.md). Its state is the payment in each slot. Every order and
 * sum follows from that, so a ledger restored from a snapshot goes on like one that executed all blocks.
 */

import { assert } from "../../../../lib/assert.ts";
import { viewOf, writeU64 } from "../../../codec/binary-reader-writer.ts";
import { flatHash } from "../../../codec/flat-hash.ts";
import { entryOffset } from "../../../codec/payment-bundle.ts";
import {
  encodePending,
  idOf,
  type PendingPayment,
  pendingOffset,
  readPending,
} from "../../../codec/pending-payment.ts";
import { priorities } from "../../../codec/record-types.ts";
import type { Accounts } from "../accounts/accounts.ts";
import { receiptCode } from "../receipt-codes.ts";
import { DueSums } from "./due-sums.ts";
import { createPendingIndex } from "./pending-index.ts";
import { createSlotTree, maxSlots } from "./slot-tree.ts";
import { SortedList } from "./sorted-list.ts";

const held = receiptCode("held");
const queued = receiptCode("queued");
const underReview = receiptCode("under-review");
const awaitsFunder = receiptCode("awaits-funder");

/**
 * Of one institution: the holds that it is asked about, the funding requests to it, its own payments under review, or
 * those and all it has sent.
 */
export type PendingFilter = "to-decide" | "to-fund" | "under-review" | "all";

/** Holds have room and a budget of their own, so that files which wait cannot delay instant payments. */
export type Lane = "holds" | "waiting";
const laneOf = (reason: number): Lane => (reason === held ? "holds" : "waiting");

export interface PendingSlot {
  readonly slot: number;
  /** Result of `encodePending`. */
  readonly bytes: Uint8Array;
}

/** A payment's place in the chain: its origin's height, and its position in that block. */
export interface Arrival {
  readonly height: number;
  readonly position: number;
}

/** A slot with the fields that orders and queues read. Decoded payments would take three times the memory. */
export interface PendingEntry
  extends PendingSlot,
    Arrival,
    Pick<PendingPayment, "sender" | "receiver" | "reason" | "deadline" | "place">,
    Pick<PendingPayment["record"], "debtor" | "creditor" | "amount"> {
  /** Position in `priorities`: 0 for a normal payment. */
  readonly priority: number;
}

export interface AccountTotals {
  /** Minor units. */
  readonly held: number;
  /** The part of `held` that is for instant payments. */
  readonly heldForPayments: number;
  readonly queued: bigint;
  readonly queuedPayments: number;
}

type Due = Arrival & Pick<PendingEntry, "deadline">;

const byArrival = (a: Arrival, b: Arrival) => a.height - b.height || a.position - b.position;
const byDeadline = (a: Due, b: Due) => a.deadline - b.deadline || byArrival(a, b);
const byPlace = (a: PendingEntry, b: PendingEntry) => a.place - b.place || byArrival(a, b);
const byPriority = (a: PendingEntry, b: PendingEntry) => b.priority - a.priority || byPlace(a, b);
const ascending = (a: number, b: number) => a - b;

/** Places start from 0 whenever a queue has been empty. Payments that reach this bound are ordered by their arrival. */
const maxPlace = 2 ** 31 - 1;

/** `entries`: in the order in which they settle. `places`: the same, whatever their priority. */
const createQueue = () => ({
  entries: new SortedList<PendingEntry>(byPriority),
  places: new SortedList<PendingEntry>(byPlace),
  sum: 0n,
});

/** `bySender`: the entries of each sender that has any, by deadline. */
const createLane = () => ({ size: 0, bySender: new Map<number, SortedList<PendingEntry, Due>>() });

function listOf(lists: Map<number, SortedList<PendingEntry, Arrival>>, institution: number) {
  if (!lists.has(institution)) lists.set(institution, new SortedList(byArrival));
  return lists.get(institution)!;
}

export class PendingTable {
  readonly index = createPendingIndex<PendingEntry>();
  /** Accounts with queued payments. */
  readonly queueing = new SortedList<number>(ascending);
  readonly dueSums = new DueSums();
  private readonly accounts: Accounts;
  private readonly tree = createSlotTree();
  private readonly slots: (PendingEntry | undefined)[] = [];
  private readonly free = new SortedList<number>(ascending);
  private readonly lanes = { holds: createLane(), waiting: createLane() };
  private readonly queues = new Map<number, ReturnType<typeof createQueue>>();
  private readonly sent = new Map<number, SortedList<PendingEntry, Arrival>>();
  private readonly asked: typeof this.sent = new Map();
  /** Counts by institution the entries that are both in `sent` and in `asked`. */
  private readonly ownAsked = new Map<number, number>();
  private readonly reviewed: typeof this.sent = new Map();
  private readonly toFund: typeof this.sent = new Map();
  private readonly requests = new Map<number, number>();
  private readonly touchedSenders = new Set<number>();
  private requestCount = 0;
  private readonly committed = new Map<number, AccountTotals>();
  private readonly committedSlots = new Map<number, Record<Lane, number>>();
  private readonly touched = new Set<number>();
  private queuedCount = 0;
  private reviewCount = 0;

  /** Keeps the column `held` of the accounts. `stored`: ascending. */
  constructor(accounts: Accounts, stored: readonly PendingSlot[] = []) {
    this.accounts = accounts;
    for (const { slot, bytes } of stored) {
      while (this.slots.length < slot) this.free.add(this.slots.push(undefined) - 1);
      this.add(readPending(bytes), slot);
    }
  }

  get counts() {
    const { holds, waiting } = this.lanes;
    return {
      held: holds.size,
      queued: this.queuedCount,
      scheduled: waiting.size - this.queuedCount - this.reviewCount - this.requestCount,
      "under-review": this.reviewCount,
      "awaits-funder": this.requestCount,
    };
  }

  /** The earliest deadline, ms since the Unix epoch; infinite if nothing is pending. */
  get firstDeadline(): number {
    let deadline = Number.POSITIVE_INFINITY;
    for (const { bySender } of [this.lanes.holds, this.lanes.waiting])
      for (const { first } of bySender.values()) deadline = Math.min(deadline, first!.deadline);
    return deadline;
  }

  /** Number of slots in use. */
  get size(): number {
    return this.slots.length - this.free.size;
  }

  /** Returns the number of the institution's payments in the lane. */
  sentBy(institution: number, lane: Lane): number {
    const { bySender } = lane === "holds" ? this.lanes.holds : this.lanes.waiting;
    return bySender.get(institution)?.size ?? 0;
  }

  /** Returns the number of the institution's requests that wait for a funder. */
  requestsBy(institution: number): number {
    return this.requests.get(institution) ?? 0;
  }

  /** Like `sentBy`, as of the newest root. */
  committedBy(institution: number): Record<Lane, number> {
    return this.committedSlots.get(institution) ?? { holds: 0, waiting: 0 };
  }

  /** Puts the payment into the lowest free slot. */
  add(payment: PendingPayment, slot = this.free.first ?? this.slots.length): void {
    const { sender, receiver, reason, deadline, position, place } = payment;
    const { debtor, creditor, amount } = payment.record;
    const priority = priorities.indexOf(payment.priority);
    const { height } = payment.origin;
    const bytes = encodePending(payment);
    const entry = {
      slot,
      bytes,
      height,
      position,
      sender,
      receiver,
      reason,
      deadline,
      debtor,
      creditor,
      amount,
      priority,
      place,
    };
    this.free.delete(slot);
    this.slots[slot] = entry;
    this.tree.set(slot, flatHash(bytes));
    this.index.add(entry, idOf(payment));
    this.update(entry, "add");
  }

  /** Frees the entry's slot and held money. Its pending id, UETR and second reference stay in `index` until the caller frees them. */
  remove(entry: PendingEntry): void {
    assert(this.has(entry), "a pending payment ends once");
    this.free.add(entry.slot);
    this.slots[entry.slot] = undefined;
    this.tree.set(entry.slot);
    this.update(entry, "delete");
  }

  replace(entry: PendingEntry, payment: PendingPayment): void {
    this.remove(entry);
    this.index.freeIds(entry);
    this.add(payment, entry.slot);
  }

  /**
   * Changes the entry's deadline in place. A suspension does this for all of a bank's payments within one block, where
   * `replace` would stop the validator for seconds.
   */
  moveDeadline(entry: PendingEntry, deadline: number): void {
    assert(this.has(entry), "only a pending payment has a deadline");
    if (deadline === entry.deadline) return;
    const deadlines = this.lanes[laneOf(entry.reason)].bySender.get(entry.sender)!;
    deadlines.delete(entry);
    this.dueSums.count(entry, -1);
    deadlines.add(Object.assign(entry, { deadline }));
    this.dueSums.count(entry, 1);
    writeU64(viewOf(entry.bytes), entryOffset.expiry, deadline);
    this.tree.set(entry.slot, flatHash(entry.bytes));
  }

  /** Changes the entry's priority, as a position in `priorities`, and its place. It stays the same object. */
  reorder(entry: PendingEntry, priority: number, place: number): void {
    assert(this.has(entry), "only a pending payment has a priority");
    const queue = entry.reason === queued ? this.queues.get(entry.debtor)! : undefined;
    const orders = queue ? [queue.entries, queue.places] : [];
    for (const order of orders) order.delete(entry);
    Object.assign(entry, { priority, place });
    for (const order of orders) order.add(entry);
    entry.bytes[pendingOffset.priority] = priority;
    viewOf(entry.bytes).setInt32(pendingOffset.place, place, true);
    this.tree.set(entry.slot, flatHash(entry.bytes));
  }

  /** Returns a place before all payments in the account's queue. */
  placeAtFront(account: number): number {
    return Math.max((this.queues.get(account)?.places.first?.place ?? 1) - 1, -maxPlace);
  }

  /** Returns a place after all of them. */
  placeAtEnd(account: number): number {
    return Math.min((this.queues.get(account)?.places.last?.place ?? -1) + 1, maxPlace);
  }

  has(entry: PendingEntry): boolean {
    return this.slots[entry.slot] === entry;
  }

  private update(entry: PendingEntry, change: "add" | "delete"): void {
    const { sender, receiver, debtor, creditor, amount, reason } = entry;
    const sign = change === "add" ? 1 : -1;
    const lane = this.lanes[laneOf(reason)];
    const deadlines = lane.bySender.get(sender) ?? new SortedList<PendingEntry, Due>(byDeadline);
    deadlines[change](entry);
    if (deadlines.size > 0) lane.bySender.set(sender, deadlines);
    else lane.bySender.delete(sender);
    lane.size += sign;
    listOf(this.sent, sender)[change](entry);
    if (reason === held) listOf(this.asked, receiver)[change](entry);
    if (reason === held && sender === receiver) this.ownAsked.set(sender, (this.ownAsked.get(sender) ?? 0) + sign);
    if (reason === underReview) {
      listOf(this.reviewed, sender)[change](entry);
      this.reviewCount += sign;
    }
    const isSendersMoney = this.accounts.columns.institution[debtor] === sender;
    if (reason === awaitsFunder) {
      listOf(this.toFund, receiver)[change](entry);
      this.requests.set(sender, this.requestsBy(sender) + sign);
      this.requestCount += sign;
      // A defunding holds the bank's money. A funding holds none of the funder's.
      if (isSendersMoney) this.accounts.columns.held[debtor]! += sign * amount;
    }
    this.touchedSenders.add(sender);
    this.touched.add(debtor);
    if (isSendersMoney) this.dueSums.count(entry, sign);
    if (reason === held && debtor !== creditor) this.accounts.columns.held[debtor]! += sign * amount;
    if (reason === held && debtor !== creditor) this.accounts.columns.heldForPayments[debtor]! += sign * amount;
    if (reason !== queued) return;
    const queue = this.queues.get(debtor) ?? createQueue();
    this.queues.set(debtor, queue);
    if (queue.entries.size === 0) this.queueing.add(debtor);
    queue.entries[change](entry);
    queue.places[change](entry);
    if (queue.entries.size === 0) this.queueing.delete(debtor);
    queue.sum += BigInt(sign * amount);
    this.queuedCount += sign;
  }

  /**
   * Returns up to `count` of the lane's entries that are due at this time, earliest first. If more are due, their senders
   * get equal parts, and what one does not need goes to the others.
   */
  due(lane: Lane, time: number, count: number): PendingEntry[] {
    const end = { deadline: time, height: Number.POSITIVE_INFINITY, position: 0 };
    const senders = [...this.lanes[lane].bySender.values()]
      .filter(({ first }) => first!.deadline <= time)
      .map((entries) => ({ entries, wanted: entries.rank(end) }))
      .sort((a, b) => a.wanted - b.wanted || byDeadline(a.entries.first!, b.entries.first!));
    const taken: PendingEntry[] = [];
    for (const [i, { entries, wanted }] of senders.entries()) {
      const part = Math.ceil((count - taken.length) / (senders.length - i));
      taken.push(...entries.take(0, Math.min(wanted, part)));
    }
    return taken.sort(byDeadline);
  }

  /** Returns the account's queued payments: by priority, then by place. */
  queueOf(account: number): SortedList<PendingEntry> | undefined {
    return this.queues.get(account)?.entries;
  }

  /** Returns the institution's entries by arrival. */
  list(
    institution: number,
    from: Arrival = { height: 0, position: 0 },
    count = maxSlots,
    filter: PendingFilter = "all",
  ) {
    const sources = {
      "to-decide": [this.asked],
      "to-fund": [this.toFund],
      "under-review": [this.reviewed],
      all: [this.asked, this.toFund, this.sent],
    };
    const found = sources[filter].flatMap((lists) => {
      const own = lists.get(institution);
      return own?.take(own.rank(from), count) ?? [];
    });
    return [...new Set(found)].sort(byArrival).slice(0, count);
  }

  /** Returns the number of entries that `list` has for the filter. */
  countOf(institution: number, filter: PendingFilter): number {
    const sizeOf = (lists: typeof this.sent) => lists.get(institution)?.size ?? 0;
    if (filter === "to-fund") return sizeOf(this.toFund);
    if (filter !== "all") return sizeOf(filter === "to-decide" ? this.asked : this.reviewed);
    return sizeOf(this.sent) + sizeOf(this.asked) + sizeOf(this.toFund) - (this.ownAsked.get(institution) ?? 0);
  }

  /** Reserves money of an account for something other than a payment. A negative amount releases it. */
  hold(account: number, amount: number): void {
    this.accounts.columns.held[account]! += amount;
    this.touched.add(account);
  }

  /** Returns all entries by slot. */
  entries(): PendingEntry[] {
    return this.slots.filter((entry) => entry !== undefined);
  }

  /** Returns an account's sums as of the newest root, without changes by the current block. */
  totals(account: number): AccountTotals {
    return this.committed.get(account) ?? { held: 0, heldForPayments: 0, queued: 0n, queuedPayments: 0 };
  }

  /** Returns the bare root over the slots, 32 bytes. */
  root(): Uint8Array {
    for (const account of this.touched) {
      const { sum = 0n, entries } = this.queues.get(account) ?? {};
      const reserved = this.accounts.columns.held[account] as number;
      const heldForPayments = this.accounts.columns.heldForPayments[account] as number;
      this.committed.set(account, { held: reserved, heldForPayments, queued: sum, queuedPayments: entries?.size ?? 0 });
    }
    for (const sender of this.touchedSenders)
      this.committedSlots.set(sender, { holds: this.sentBy(sender, "holds"), waiting: this.sentBy(sender, "waiting") });
    this.touchedSenders.clear();
    this.touched.clear();
    this.dueSums.commit();
    return this.tree.root();
  }
}
