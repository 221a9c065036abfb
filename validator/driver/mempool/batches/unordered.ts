/** Finds the stored batches and messages that a block can still execute. */
import { parseBatch } from "../../../../protocol/codec/batch.ts";
import { creditBundle, type PaymentMessage } from "../../../../protocol/codec/payment-message.ts";
import type { BatchReference } from "../../../../protocol/consensus/types.ts";
import { areEntriesExecutedOrExpired } from "../../../../protocol/ledger/payments/bundle-execution.ts";
import { messageIdKind } from "../../../../protocol/ledger/state/remembered-ids/kinds.ts";
import type { Store } from "../../../storage/types.ts";
import type { ChainView } from "../../chain/executed-state-view.ts";
import { referenceOf } from "./store.ts";

/**
 * Returns stored batches that are in no final block. They may have been accepted before the restart and are still to be
 * ordered. The block of an ordered batch may be gone from the log, so the remembered ids decide.
 */
export async function findUnorderedBatches(store: Store, chain: ChainView): Promise<readonly BatchReference[]> {
  const references: BatchReference[] = [];
  for (const digest of store.recovered.batches) {
    const bytes = await store.batch(digest);
    const parsed = bytes && parseBatch(bytes);
    if (parsed?.kind !== "ok") continue;
    if (parsed.value.messages.every((message) => isExecutedOrExpired(store, message, chain.time))) continue;
    const zone = chain.zoneName(parsed.value.zone);
    if (zone !== undefined) references.push(referenceOf(parsed.value, zone));
  }
  return references;
}

/**
 * Returns whether no block after this time can execute the message: a block up to the ledger's height has a message
 * with its id, or it has expired.
 */
export function isExecutedOrExpired({ ids }: Pick<Store, "ids">, message: PaymentMessage, time: number): boolean {
  const { kind, institution, messageIdHash, expiry } = message.header;
  if (kind === creditBundle) return areEntriesExecutedOrExpired(ids, message, time);
  return expiry <= time || ids.find(kind | messageIdKind, institution, messageIdHash, 0) !== undefined;
}
