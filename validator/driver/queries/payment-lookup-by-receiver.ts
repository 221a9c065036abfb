/** Finds payments by their receiver. Executed keys name only senders, so it tries every institution of the chain. */
import { createMutex } from "../../../lib/async/mutex.ts";
import { bytesEqual } from "../../../protocol/codec/binary-reader-writer.ts";
import { readEntry } from "../../../protocol/codec/payment-bundle.ts";
import {
  creditBundle,
  creditTransfer,
  type PaymentMessage,
  readRecord,
  strideOf,
} from "../../../protocol/codec/payment-message.ts";
import type { ReceivedPayment, ValidatorServices } from "../service-interfaces.ts";
import type { Queries, QueriesOptions } from "./payment-queries.ts";

/** Senders looked up before yielding to the event loop: about 0.3 ms. */
const lookupsPerSlice = 64;

export function createReceivedPaymentLookup(
  { clock, store, batches, chain }: Pick<QueriesOptions, "clock" | "store" | "batches" | "chain">,
  { payment }: Pick<Queries, "payment">,
): ValidatorServices["received"] {
  /** Yields institutions that may have sent the payment: first those with a settled one, then those of recent batches. */
  async function* sendersOf(uetr: Uint8Array, signal: AbortSignal): AsyncGenerator<number> {
    for (const { index } of chain.directory().institutions) {
      if (index % lookupsPerSlice === 0) await clock.yield();
      if (signal.aborted) return;
      if (store.keys.find(creditTransfer, index, uetr, 0)) yield index;
    }
    for (const digest of [...batches.recentDigests()].reverse()) {
      await clock.yield();
      if (signal.aborted) return;
      for (const message of batches.recent(digest)?.batch.messages ?? []) yield* sendersIn(message, uetr);
    }
  }

  async function find(
    institution: number,
    uetr: Uint8Array,
    signal: AbortSignal,
  ): Promise<ReceivedPayment | undefined> {
    const tried = new Set<number>();
    for await (const sender of sendersOf(uetr, signal)) {
      if (tried.has(sender)) continue;
      tried.add(sender);
      const state = await payment(sender, uetr);
      // Without its block a payment's receiver is unknown, and it must not be revealed to any other institution.
      if (state.kind === "unknown" || state.record.length === 0) continue;
      const { creditor } = readRecord(state.record, 0);
      if (chain.directory().accounts[creditor]?.institution === institution) return { sender, state };
    }
    return undefined;
  }

  // One search at a time, so that many of them do not delay consensus.
  const searches = createMutex();
  return (...query) => searches(() => find(...query));
}

function* sendersIn({ header, records }: PaymentMessage, uetr: Uint8Array): Generator<number> {
  const stride = strideOf(header.kind);
  for (let i = 0; i < header.count; i++) {
    if (!bytesEqual(records.subarray(i * stride, i * stride + uetr.length), uetr)) continue;
    yield header.kind === creditBundle ? readEntry(records, i).institution : header.institution;
  }
}
