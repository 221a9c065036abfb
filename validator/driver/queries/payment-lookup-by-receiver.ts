/** Finds payments by their receiver. Executed keys name only senders, so it tries every institution of the chain. */
import { createMutex } from "../../../lib/async/mutex.ts";
import { readEntry } from "../../../protocol/codec/payment-bundle.ts";
import { creditBundle, type PaymentMessage, readRecord, strideOf } from "../../../protocol/codec/payment-message.ts";
import { findPayment, type PaymentKeys } from "../../../protocol/ledger/payment-keys.ts";
import type { ReceivedPayment, ReceivedQuery, ValidatorServices } from "../service-interfaces.ts";
import { hasKey } from "./cached-payment-lookup.ts";
import { lookupsPerSlice, type Queries, type QueriesOptions } from "./payment-queries.ts";

export function createReceivedPaymentLookup(
  { clock, store, batches, chain }: Pick<QueriesOptions, "clock" | "store" | "batches" | "chain">,
  { payment }: Pick<Queries, "payment">,
): ValidatorServices["received"] {
  type Found = Promise<ReceivedPayment | undefined>;
  const ownerOf = (account: number) => chain.directory().accounts[account]?.institution;

  /** A payment's keys name the credited account, so this needs no block. */
  async function findSettled(receiver: number, query: ReceivedQuery, signal: AbortSignal): Found {
    const senders = query.sender === undefined ? chain.directory().institutions.keys() : [query.sender];
    for (const sender of senders) {
      if (sender % lookupsPerSlice === 0) await clock.yield();
      if (signal.aborted) return undefined;
      // The two keys may be of different payments, of which only one is the receiver's.
      for (const key of [{ uetr: query.uetr }, { reference: query.reference }]) {
        const paid = findPayment(store.keys, sender, key);
        if (paid && ownerOf(paid.detail) === receiver) return { sender, state: await payment(sender, key) };
      }
    }
    return undefined;
  }

  async function findRecent(receiver: number, query: ReceivedQuery, signal: AbortSignal): Found {
    const tried = new Set<number>();
    for (const digest of [...batches.recentDigests()].reverse()) {
      await clock.yield();
      if (signal.aborted) return undefined;
      const messages = batches.recent(digest)?.batch.messages ?? [];
      for (const sender of messages.values().flatMap((message) => sendersIn(message, query))) {
        if (tried.has(sender) || sender !== (query.sender ?? sender)) continue;
        tried.add(sender);
        const state = await payment(sender, query);
        if (state.kind === "unknown" || state.record.length === 0) continue;
        if (ownerOf(readRecord(state.record, 0).creditor) === receiver) return { sender, state };
      }
    }
    return undefined;
  }

  // One search at a time, so that many of them do not delay consensus.
  const searches = createMutex();
  return (...query) => searches(async () => (await findSettled(...query)) ?? findRecent(...query));
}

function* sendersIn({ header, records }: PaymentMessage, keys: PaymentKeys): Generator<number> {
  const stride = strideOf(header.kind);
  for (let i = 0; i < header.count; i++) {
    if (!hasKey(records, i * stride, keys)) continue;
    yield header.kind === creditBundle ? readEntry(records, i).institution : header.institution;
  }
}
