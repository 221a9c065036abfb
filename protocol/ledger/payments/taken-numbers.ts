/** Finds the messages that have lost the race for a follow-up's number. */
import { toHex } from "../../codec/binary-reader-writer.ts";
import { creditTransfer, recordOffset } from "../../codec/payment-message.ts";
import type { PendingTable } from "../state/pending/table.ts";
import { claimsNumber } from "../state/remembered-ids/follow-up-numbers.ts";
import { referenceKind } from "../state/remembered-ids/kinds.ts";
import type { PaymentColumns } from "../state/remembered-ids/payment-ids.ts";
import type { RememberedIds } from "../state/remembered-ids/store.ts";

/** Returns whether one of the sender's records, from `first` to before `end`, claims a number that is not free. */
export function hasTakenNumber(
  { ids, rules }: { readonly ids: RememberedIds; readonly rules: { readonly table: PendingTable } },
  sender: number,
  { view, stride }: Pick<PaymentColumns, "view" | "stride">,
  first: number,
  end: number,
): boolean {
  let claimed: Set<string> | undefined;
  for (let i = first; i < end; i++) {
    if (!claimsNumber(view, i * stride)) continue;
    const reference = referenceAt(view, i * stride);
    if (ids.find(creditTransfer | referenceKind, sender, reference, 0)) return true;
    if (rules.table.index.byPaymentIds(sender, { reference })) return true;
    claimed ??= referencesOfUnnumbered(view, stride, first, end);
    if (claimed.has(toHex(reference))) return true;
    claimed.add(toHex(reference));
  }
  return false;
}

const referenceAt = (view: DataView, start: number) =>
  new Uint8Array(view.buffer, view.byteOffset + start + recordOffset.reference, 16);

/** An ordinary record of the same message could use the id first, and no id may be added twice. */
function referencesOfUnnumbered(view: DataView, stride: number, first: number, end: number): Set<string> {
  const references = new Set<string>();
  for (let i = first; i < end; i++)
    if (!claimsNumber(view, i * stride)) references.add(toHex(referenceAt(view, i * stride)));
  return references;
}
