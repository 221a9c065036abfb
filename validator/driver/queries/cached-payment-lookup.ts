/** Finds payments in the batches that are still in memory. These are many megabytes, and any client may query often. */

import { matchesAt } from "../../../protocol/codec/binary-reader-writer.ts";
import { readEntry } from "../../../protocol/codec/payment-bundle.ts";
import { creditBundle, type PaymentMessage, recordLength, strideOf } from "../../../protocol/codec/payment-message.ts";
import type { Clock } from "../io-interfaces.ts";
import type { BatchStore } from "../mempool/batch-store.ts";

interface FoundRecord {
  readonly messageKey: Uint8Array;
  readonly record: Uint8Array;
  /** Position among the message's payments. A bundle entry counts as a message with one payment. */
  readonly offset: number;
}

export interface RecentPaymentsOptions {
  readonly clock: Clock;
  readonly batches: Pick<BatchStore, "recent" | "recentDigests">;
}

/** How long batches are scanned before yielding to the event loop. */
const sliceMs = 0.5;

/** Returns a function that finds an institution's payments with this UETR, newest first, at most one in each batch. */
export function createRecentPayments({ clock, batches }: RecentPaymentsOptions) {
  /** Resolves when the latest search ends. Searches are serialized, so together they use one slice per iteration. */
  let last: Promise<void> = Promise.resolve();

  return async function* find(institution: number, uetr: Uint8Array): AsyncGenerator<FoundRecord> {
    const before = last;
    const { promise, resolve } = Promise.withResolvers<void>();
    last = promise;
    await before;
    try {
      let began = clock.now().monotonic;
      for (const digest of [...batches.recentDigests()].reverse()) {
        if (clock.now().monotonic - began >= sliceMs) {
          await clock.yield();
          began = clock.now().monotonic;
        }
        const stored = batches.recent(digest);
        const found = stored && findRecord(stored.batch.messages, institution, uetr);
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

function findRecord(
  messages: readonly PaymentMessage[],
  institution: number,
  uetr: Uint8Array,
): FoundRecord | undefined {
  for (const message of messages) {
    const { kind, count, messageKey } = message.header;
    const isBundle = kind === creditBundle;
    if (!isBundle && message.header.institution !== institution) continue;
    for (let i = 0; i < count; i++) {
      if (!matchesAt(message.records, i * strideOf(kind), uetr, uetr.length)) continue;
      const record = recordAt(message, i);
      if (!isBundle) return { messageKey, record, offset: i };
      const entry = readEntry(message.records, i);
      if (entry.institution === institution) return { messageKey: entry.messageKey, record, offset: 0 };
    }
  }
  return undefined;
}
