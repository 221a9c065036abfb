/** Serves queries for held, queued and scheduled payments, from the ledger's table and the remembered ids. */

import { recordLength, writeRecord } from "../../../protocol/codec/payment-message.ts";
import { idOf, type PendingPayment, type Resolution, readPending } from "../../../protocol/codec/pending-payment.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import { waitStateOf } from "../../../protocol/ledger/payments/pending/wait-state.ts";
import type { PendingEntry } from "../../../protocol/ledger/state/pending/table.ts";
import { findResolution } from "../../../protocol/ledger/state/remembered-ids/payment-ids.ts";
import type { Settlement } from "../execution/settled-block-tracker.ts";
import type { DriverContext } from "../options.ts";
import type { PaymentState, PendingState, ValidatorServices } from "../service-interfaces.ts";

export interface PendingQueriesOptions extends Pick<DriverContext, "store" | "ledger"> {
  readonly settlement: Pick<Settlement, "height">;
}

export function recordBytes({ record }: PendingPayment): Uint8Array {
  const bytes = new Uint8Array(recordLength);
  writeRecord(bytes, 0, record);
  return bytes;
}

export const stateWhilePending = (pending: PendingPayment): PaymentState => {
  return { kind: "pending", messageIdHash: pending.messageIdHash, record: recordBytes(pending), pending };
};

/** `height`: that of the resolution's block, which is settled. */
export const stateWhenResolved = ({ payment: pending, ...result }: Resolution, height: number): PaymentState => {
  const { messageIdHash } = pending;
  return { kind: "settled", height: toHeight(height), messageIdHash, record: recordBytes(pending), pending, ...result };
};

/** A payment counts as pending until the block that ended it is settled. */
export function findPendingState({ store, ledger, settlement }: PendingQueriesOptions, id: Uint8Array): PendingState {
  const { pending, accounts } = ledger();
  const entry = pending.index.byId(id);
  if (entry)
    return {
      kind: "pending",
      payment: readPending(entry.bytes),
      waitState: waitStateOf(pending, accounts.columns, entry),
    };
  const found = findResolution(store.ids, id);
  if (!found) return { kind: "unknown" };
  return found.height > settlement.height ? { kind: "pending" } : { kind: "resolved", ...found };
}

export type PendingLists = Pick<ValidatorServices, "listPending" | "countPending" | "listQueue" | "waitStateOf">;

export function createPendingLists({ ledger, settlement }: PendingQueriesOptions): PendingLists {
  const readSettled = (entries: readonly PendingEntry[]) =>
    entries.filter(({ height }) => height <= settlement.height).map(({ bytes }) => readPending(bytes));
  return {
    listPending: (institution, { from, count, filter }) =>
      readSettled(ledger().pending.list(institution, from, count, filter)),
    countPending: (institution, filter) => ledger().pending.countOf(institution, filter),
    listQueue(institution, { account, start, count }) {
      const queue = ledger().pending.queueOf(account);
      if (queue?.first?.sender !== institution) return { payments: [], total: 0 };
      return { payments: readSettled(queue.take(start, count)), total: queue.size };
    },
    waitStateOf(payment) {
      const { pending, accounts } = ledger();
      return waitStateOf(pending, accounts.columns, pending.index.byId(idOf(payment))!);
    },
  };
}
