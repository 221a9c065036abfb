/** Finds pending payments by their pending id, their UETR or their second reference. */
import { viewOf } from "../../../codec/binary-reader-writer.ts";
import { hasReference, recordOffset } from "../../../codec/payment-message.ts";
import type { PaymentIds } from "../remembered-ids/payment-ids.ts";

/** A payment's ids are unique within one sender and kind, which is their offset in a record. Pending ids have this one. */
const pendingIdKind = 1;

function nameOf(sender: number, kind: number, view: DataView, at: number): string {
  const unit = (i: number) => view.getUint16(at + 2 * i);
  return String.fromCharCode(sender, kind, unit(0), unit(1), unit(2), unit(3), unit(4), unit(5), unit(6), unit(7));
}

const bothIds = [recordOffset.uetr, recordOffset.reference];

const filterBits = 16;

function bucketOf(view: DataView, at: number): number {
  const folded = view.getInt32(at) ^ view.getInt32(at + 4) ^ view.getInt32(at + 8) ^ view.getInt32(at + 12);
  return Math.imul(folded, 0x9e3779b1) >>> (32 - filterBits);
}

/** `bytes` begin with the payment's record. */
export function createPendingIndex<Entry extends { readonly sender: number; readonly bytes: Uint8Array }>() {
  const entries = new Map<string, Entry>();
  /** Counts ids by a cheap hash, so that a payment whose ids are not here rarely costs a string. */
  let filter: Uint32Array | undefined;

  const find = (sender: number, kind: number, view: DataView, at: number) =>
    filter?.[bucketOf(view, at)] ? entries.get(nameOf(sender, kind, view, at)) : undefined;

  function updateIds(entry: Entry, change: 1 | -1, kinds: readonly number[] = bothIds): void {
    const view = viewOf(entry.bytes);
    filter ??= new Uint32Array(2 ** filterBits);
    for (const at of kinds) {
      if (at === recordOffset.reference && !hasReference(view, 0)) continue;
      const name = nameOf(entry.sender, at, view, at);
      if (change > 0) entries.set(name, entry);
      else entries.delete(name);
      filter[bucketOf(view, at)]! += change;
    }
  }

  return {
    add(entry: Entry, id: Uint8Array): void {
      entries.set(nameOf(0, pendingIdKind, viewOf(id), 0), entry);
      updateIds(entry, 1);
    },
    freeIds: (entry: Entry) => updateIds(entry, -1),
    freeOneId: (entry: Entry, which: keyof PaymentIds) => updateIds(entry, -1, [recordOffset[which]]),
    freePendingId: (id: Uint8Array) => entries.delete(nameOf(0, pendingIdKind, viewOf(id), 0)),
    byId: (id: Uint8Array) => entries.get(nameOf(0, pendingIdKind, viewOf(id), 0)),
    byPaymentIds: (sender: number, { uetr, reference }: PaymentIds) =>
      (uetr && find(sender, recordOffset.uetr, viewOf(uetr), 0)) ??
      (reference && find(sender, recordOffset.reference, viewOf(reference), 0)),
    /** Like `byPaymentIds`, for the record that begins at byte `start`. */
    byRecord(sender: number, records: DataView, start: number): Entry | undefined {
      if (entries.size === 0) return undefined;
      const { uetr, reference } = recordOffset;
      return find(sender, uetr, records, start + uetr) ?? find(sender, reference, records, start + reference);
    },
  };
}
