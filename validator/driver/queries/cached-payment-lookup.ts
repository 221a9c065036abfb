/** Finds payments in the batches that are still in memory. These are many megabytes, and any client may query often. */

import type { Batch } from "../../../protocol/codec/batch.ts";
import { matchesAt } from "../../../protocol/codec/binary-reader-writer.ts";
import { hashEntry, readEntry } from "../../../protocol/codec/payment-bundle.ts";
import {
  creditBundle,
  entryLength,
  type PaymentMessage,
  recordLength,
  recordOffset,
  strideOf,
} from "../../../protocol/codec/payment-message.ts";
import type { PaymentIds } from "../../../protocol/ledger/state/remembered-ids/payment-ids.ts";
import type { Clock } from "../io-interfaces.ts";
import type { BatchStore } from "../mempool/batches/store.ts";

interface FoundRecord {
  readonly messageIdHash: Uint8Array;
  /** Hash of the message or bundle entry. */
  readonly hash: Uint8Array;
  readonly record: Uint8Array;
  /** Position among the message's payments. A bundle entry counts as a message with one payment. */
  readonly offset: number;
}

export interface RecentPaymentsOptions {
  readonly clock: Clock;
  readonly batches: Pick<BatchStore, "recent" | "recentCandidates">;
}

/** How long batches are scanned before yielding to the event loop. */
const sliceMs = 0.5;

/**
 * Returns a function that yields the batches in which a payment has either id, newest first. Its searches share their
 * slices, so a long series of short ones pauses too.
 */
export function createRecentBatches({ clock, batches }: RecentPaymentsOptions) {
  let spentMs = 0;
  return async function* find(ids: PaymentIds): AsyncGenerator<Batch> {
    let began = clock.now().monotonic;
    for (const digests of batches.recentCandidates(ids)) {
      const found = digests.flatMap((digest) => {
        const batch = batches.recent(digest)?.batch;
        return batch?.messages.some((message) => hasPayment(message, ids)) ? batch : [];
      });
      if (found.length > 0) yield* found;
      const now = clock.now().monotonic;
      spentMs += now - began;
      began = now;
      if (spentMs < sliceMs) continue;
      await clock.yield();
      spentMs = 0;
      began = clock.now().monotonic;
    }
  };
}

function hasPayment({ header, records }: PaymentMessage, ids: PaymentIds): boolean {
  const stride = strideOf(header.kind);
  for (let i = 0; i < header.count; i++) if (hasId(records, i * stride, ids)) return true;
  return false;
}

/** Returns a function that finds an institution's payments with either id, newest first, at most one in each batch. */
export function createRecentPayments(options: RecentPaymentsOptions) {
  const recentBatches = createRecentBatches(options);
  /** Resolves when the latest search ends. Searches are serialized, so together they use one slice per iteration. */
  let last: Promise<void> = Promise.resolve();

  return async function* find(institution: number, ids: PaymentIds): AsyncGenerator<FoundRecord> {
    const before = last;
    const { promise, resolve } = Promise.withResolvers<void>();
    last = promise;
    await before;
    try {
      for await (const batch of recentBatches(ids)) {
        const found = findRecord(batch, institution, ids);
        if (found) yield found;
      }
    } finally {
      resolve();
    }
  };
}

export function recordAt({ header, records }: PaymentMessage, index: number): Uint8Array {
  const start = index * strideOf(header.kind);
  return records.slice(start, start + recordLength);
}

/** Returns whether the record that begins at `start` has one of the ids. */
export const hasId = (records: Uint8Array, start: number, { uetr, reference }: PaymentIds): boolean =>
  (uetr !== undefined && matchesAt(records, start + recordOffset.uetr, uetr, 16)) ||
  (reference !== undefined && matchesAt(records, start + recordOffset.reference, reference, 16));

function findRecord({ messages, hashes }: Batch, institution: number, ids: PaymentIds): FoundRecord | undefined {
  for (const [at, message] of messages.entries()) {
    const { kind, count, messageIdHash } = message.header;
    const isBundle = kind === creditBundle;
    if (!isBundle && message.header.institution !== institution) continue;
    for (let i = 0; i < count; i++) {
      if (!hasId(message.records, i * strideOf(kind), ids)) continue;
      const record = recordAt(message, i);
      if (!isBundle) return { messageIdHash, hash: hashes[at] as Uint8Array, record, offset: i };
      const entry = readEntry(message.records, i);
      if (entry.institution !== institution) continue;
      const hash = hashEntry(message.records.subarray(i * entryLength, (i + 1) * entryLength));
      return { messageIdHash: entry.messageIdHash, hash, record, offset: 0 };
    }
  }
  return undefined;
}
