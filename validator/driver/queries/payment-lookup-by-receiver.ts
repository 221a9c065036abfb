/** Finds payments by their receiver. Remembered ids name only senders, so it tries every institution of the chain. */

import { createMutex } from "../../../lib/async/mutex.ts";
import { readEntry } from "../../../protocol/codec/payment-bundle.ts";
import { creditBundle, type PaymentMessage, readRecord, strideOf } from "../../../protocol/codec/payment-message.ts";
import { receiverOfRecord } from "../../../protocol/ledger/payments/funding.ts";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { noticeBit } from "../../../protocol/ledger/state/remembered-ids/layout.ts";
import { findPayment, type PaymentIds } from "../../../protocol/ledger/state/remembered-ids/payment-ids.ts";
import type { PaymentState, ReceivedPayment, ReceivedQuery, ValidatorServices } from "../service-interfaces.ts";
import { createRecentBatches, hasId } from "./cached-payment-lookup.ts";
import { lookupsPerSlice, type Queries, type QueriesOptions } from "./payment-queries.ts";

const ranks = { none: 0, other: 1, held: 2, settled: 3 };

export function createReceivedPaymentLookup(
  { clock, store, batches, chain, ledger }: Pick<QueriesOptions, "ledger" | "clock" | "store" | "batches" | "chain">,
  { payment }: Pick<Queries, "payment">,
): ValidatorServices["received"] {
  type Found = Promise<ReceivedPayment | undefined>;
  const recentBatches = createRecentBatches({ clock, batches });
  const ownerOf = (account: number) => chain.directory().accounts[account]?.institution;
  const receiverIn = (sender: number, state: PaymentState) =>
    state.kind === "unknown" || state.record.length === 0
      ? undefined
      : receiverOfRecord(ownerOf, sender, readRecord(state.record, 0));

  /**
   * A payment's ids name the credited account, so only a funding needs its block. Any institution can use a UETR at no
   * cost in a notice or a waiting payment, so those do not hide one that has settled or is held.
   */
  async function findSettled(receiver: number, query: ReceivedQuery, signal: AbortSignal): Found {
    const senders = query.sender === undefined ? chain.directory().institutions.keys() : [query.sender];
    let best: { readonly sender: number; readonly id: PaymentIds; readonly rank: number } | undefined;
    for (const sender of senders) {
      if (sender % lookupsPerSlice === 0) await clock.yield();
      if (signal.aborted) return undefined;
      if (query.withoutSenders?.has(sender)) continue;
      // The two ids may be of different payments, of which only one is the receiver's.
      for (const id of [{ uetr: query.uetr }, { reference: query.reference }]) {
        const known = rankOf(receiver, sender, id);
        const isFunded = known === undefined && receiverIn(sender, await payment(sender, id)) === receiver;
        const rank = known ?? (isFunded ? ranks.settled : ranks.none);
        if (rank > (best?.rank ?? ranks.none)) best = { sender, id, rank };
      }
      if (best?.rank === ranks.settled) break;
    }
    return best && { sender: best.sender, state: await payment(best.sender, best.id) };
  }

  /** Returns undefined for a payment that has credited its own sender: only its record says whether the receiver funded it. */
  function rankOf(receiver: number, sender: number, id: PaymentIds): number | undefined {
    const paid = findPayment(store.ids, sender, id);
    if (paid && sender !== receiver && !(paid.detail & noticeBit) && ownerOf(paid.detail) === sender) return undefined;
    const entry = paid ? undefined : ledger().pending.index.byPaymentIds(sender, id);
    if ((paid ? ownerOf(paid.detail & ~noticeBit) : entry?.receiver) !== receiver) return ranks.none;
    if (paid) return paid.detail & noticeBit ? ranks.other : ranks.settled;
    return entry?.reason === receiptCode("held") ? ranks.held : ranks.other;
  }

  async function findRecent(receiver: number, query: ReceivedQuery, signal: AbortSignal): Found {
    if (signal.aborted) return undefined;
    const tried = new Set(query.withoutSenders);
    for await (const { messages } of recentBatches(query)) {
      if (signal.aborted) return undefined;
      for (const sender of messages.values().flatMap((message) => sendersIn(message, query))) {
        if (tried.has(sender) || sender !== (query.sender ?? sender)) continue;
        tried.add(sender);
        const state = await payment(sender, query);
        if (receiverIn(sender, state) === receiver) return { sender, state };
      }
    }
    return undefined;
  }

  // One search of each kind at a time, so that many of them delay neither consensus nor a search for a settled payment.
  const turns = { settled: createMutex(), recent: createMutex() };
  return async (receiver, query, signal) => {
    const settled = await turns.settled(() => findSettled(receiver, query, signal));
    return settled || query.skipsUnpaid ? settled : turns.recent(() => findRecent(receiver, query, signal));
  };
}

function* sendersIn({ header, records }: PaymentMessage, ids: PaymentIds): Generator<number> {
  const stride = strideOf(header.kind);
  for (let i = 0; i < header.count; i++) {
    if (!hasId(records, i * stride, ids)) continue;
    yield header.kind === creditBundle ? readEntry(records, i).institution : header.institution;
  }
}
