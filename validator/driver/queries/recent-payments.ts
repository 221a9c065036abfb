/** Finds payments in the batches that are still in memory. These are many megabytes, and anybody may ask often. */
import { hasAt } from "../../../protocol/codec/bytes.ts";
import { creditSheet, type PaymentMessage, recordLength, strideOf } from "../../../protocol/codec/payment-message.ts";
import { readRow } from "../../../protocol/codec/sheet.ts";
import type { Batches } from "../mempool/batches.ts";
import type { Clock } from "../ports.ts";

interface FoundRecord {
  readonly messageKey: Uint8Array;
  readonly record: Uint8Array;
  /** Position among the message's payments. A row counts as a message with one payment. */
  readonly offset: number;
}

export interface RecentPaymentsOptions {
  readonly clock: Clock;
  readonly batches: Pick<Batches, "recent" | "recentDigests">;
}

/** Time for which batches are searched before other work gets a turn, ms. */
const atOnceMs = 0.5;

/** Returns a function that finds an institution's payments with this UETR, newest first, at most one in each batch. */
export function createRecentPayments({ clock, batches }: RecentPaymentsOptions) {
  /**
   * Resolves when the search that began last is over. One at a time, so that many take no more of each turn than one.
   */
  let last: Promise<void> = Promise.resolve();

  return async function* find(institution: number, uetr: Uint8Array): AsyncGenerator<FoundRecord> {
    const before = last;
    const { promise, resolve } = Promise.withResolvers<void>();
    last = promise;
    await before;
    try {
      let began = clock.now().monotonic;
      for (const digest of [...batches.recentDigests()].reverse()) {
        if (clock.now().monotonic - began >= atOnceMs) {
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
    const isSheet = kind === creditSheet;
    if (!isSheet && message.header.institution !== institution) continue;
    for (let i = 0; i < count; i++) {
      if (!hasAt(message.records, i * strideOf(kind), uetr, uetr.length)) continue;
      const record = recordAt(message, i);
      if (!isSheet) return { messageKey, record, offset: i };
      const row = readRow(message.records, i);
      if (row.institution === institution) return { messageKey: row.messageKey, record, offset: 0 };
    }
  }
  return undefined;
}
