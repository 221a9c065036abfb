/** The two ids of a payment, its UETR and its second reference. Settling uses up both, and either makes a duplicate. */

import { viewOf } from "../../../codec/binary-reader-writer.ts";
import {
  creditorOf,
  creditTransfer,
  hasReference,
  type PaymentMessage,
  recordOffset,
  strideOf,
} from "../../../codec/payment-message.ts";
import { referenceKind, resolutionIdKind } from "./kinds.ts";
import { noticeBit } from "./layout.ts";
import { openIdColumn } from "./lookup.ts";
import { resultIn } from "./resolution-ids.ts";
import type { IdLocation, RememberedIds } from "./store.ts";

/** The ids by which a payment is sought, 16 bytes each. */
export interface PaymentIds {
  readonly uetr?: Uint8Array | undefined;
  readonly reference?: Uint8Array | undefined;
}

/** Returns where the institution's payment with this UETR settled, or else the one with this reference. */
export function findPayment(
  ids: RememberedIds,
  institution: number,
  { uetr, reference }: PaymentIds,
): IdLocation | undefined {
  return (
    (uetr && ids.find(creditTransfer, institution, uetr, 0)) ??
    (reference && ids.find(creditTransfer | referenceKind, institution, reference, 0))
  );
}

/** Returns how and where the payment with this pending id ended; undefined if it has not, within the duplicate window. */
export function findResolution(ids: RememberedIds, id: Uint8Array) {
  const found = ids.find(resolutionIdKind, 0, id, 0);
  return found && { height: found.height, position: found.position, ...resultIn(found.detail) };
}

/** The ids of a message's payments, by a payment's number in it. */
export interface PaymentColumns {
  /** The records, and the bytes from one to the next. */
  readonly view: DataView;
  readonly stride: number;
  isUsed(index: number): boolean;
  /** Uses up the ids of a payment for which `isUsed` is false. `code`: settled or delivered. */
  use(index: number, height: number, position: number, code: number): void;
  /** Uses up the number of a follow-up that was rejected. */
  useNumber(index: number, height: number, position: number): void;
}

/** `institutions`: the sender of each payment, which a bundle has to give. */
export function openPaymentColumns(
  ids: RememberedIds,
  { header, records: source }: PaymentMessage,
  institutions: Uint32Array = new Uint32Array(header.count).fill(header.institution),
): PaymentColumns {
  const stride = strideOf(header.kind);
  const view = viewOf(source);
  const open = (kind: number, offset: number) => openIdColumn(ids, { kind, institutions, source, offset, stride });
  const uetrs = open(creditTransfer, recordOffset.uetr);
  const references = open(creditTransfer | referenceKind, recordOffset.reference);
  return {
    view,
    stride,
    isUsed: (i) => uetrs.find(i) !== undefined || (hasReference(view, i * stride) && references.find(i) !== undefined),
    use(i, height, position, code) {
      const creditor = creditorOf(view, i * stride) | (code === 0 ? 0 : noticeBit);
      uetrs.insert(i, height, position, creditor);
      if (hasReference(view, i * stride)) references.insert(i, height, position, creditor);
    },
    useNumber: (i, height, position) =>
      references.insert(i, height, position, creditorOf(view, i * stride) | noticeBit),
  };
}
