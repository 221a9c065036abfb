/** Finds the stored batches and messages that a block can still execute. */
import { parseBatch } from "../../../../protocol/codec/batch.ts";
import { creditBundle, type PaymentMessage } from "../../../../protocol/codec/payment-message.ts";
import type { BatchReference } from "../../../../protocol/consensus/types.ts";
import { areEntriesExecutedOrExpired } from "../../../../protocol/ledger/payments/bundle-execution.ts";
import { messageKeyKind } from "../../../../protocol/ledger/state/executed-keys/kinds.ts";
import type { Store } from "../../../storage/types.ts";
import type { ChainView } from "../../chain/executed-state-view.ts";
import { referenceOf } from "./store.ts";

/**
 * Returns stored batches that are in no final block. They may have been accepted before the restart and are still to be
 * ordered. The block of an ordered batch may be gone from the log, so the executed keys decide.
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
 * with its key, or it has expired.
 */
export function isExecutedOrExpired({ keys }: Pick<Store, "keys">, message: PaymentMessage, time: number): boolean {
  const { kind, institution, messageKey, expiry } = message.header;
  if (kind === creditBundle) return areEntriesExecutedOrExpired(keys, message, time);
  return expiry <= time || keys.find(kind | messageKeyKind, institution, messageKey, 0) !== undefined;
}
