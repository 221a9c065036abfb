/** Finds payments that wait for a block, so that a gateway does not reject a copy of one that settles a moment later. */
import { createMutex } from "../../../lib/async/mutex.ts";
import { toHex, viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { entryOffset } from "../../../protocol/codec/payment-bundle.ts";
import { creditBundle, type PaymentMessage, recordOffset, strideOf } from "../../../protocol/codec/payment-message.ts";
import { isExecutedOrExpired } from "../mempool/batches/unordered.ts";
import type { ValidatorServices } from "../service-interfaces.ts";
import type { QueriesOptions } from "./payment-queries.ts";

const kinds = ["uetr", "reference"] as const;

export function createPendingLookup({
  clock,
  store,
  batches,
  index,
  chain,
}: QueriesOptions): ValidatorServices["pending"] {
  // Callers take turns by the batch, so that many of them do not delay consensus.
  const turns = createMutex();
  return async (institution, payments, signal) => {
    const ids = payments.map((payment) => kinds.flatMap((kind) => payment[kind] ?? []));
    const endings = new Set(ids.flat().map((id) => viewOf(id).getInt32(12)));
    const held = new Set<string>();
    for (const digest of [...index.batches()]) {
      await turns(() => clock.yield());
      if (signal.aborted) break;
      for (const message of (await batches.load(digest))?.batch.messages ?? []) {
        const found = idsIn(message, institution, endings);
        if (found.length > 0 && !isExecutedOrExpired(store, message, chain.time)) for (const id of found) held.add(id);
      }
    }
    return ids.map((own) => held.size > 0 && own.some((id) => held.has(toHex(id))));
  };
}

/** Returns the institution's ids, hexadecimal, whose last word is among `endings`. Allocates nothing for others. */
function idsIn({ header, records }: PaymentMessage, institution: number, endings: ReadonlySet<number>): string[] {
  const isBundle = header.kind === creditBundle;
  if (!isBundle && header.institution !== institution) return [];
  const view = viewOf(records);
  const found: string[] = [];
  for (let start = 0; start < records.length; start += strideOf(header.kind)) {
    if (isBundle && view.getUint32(start + entryOffset.institution, true) !== institution) continue;
    for (const kind of kinds) {
      const at = start + recordOffset[kind];
      if (endings.has(view.getInt32(at + 12))) found.push(toHex(records.subarray(at, at + 16)));
    }
  }
  return found;
}
