/** Derives outcomes, payments and index entries from archived blocks. */

import { matchesAt, viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { entryOffset } from "../../protocol/codec/payment-bundle.ts";
import {
  creditBundle,
  creditorOf,
  debtorOf,
  entryHashesOf,
  type MessageHeader,
  messageHash,
  multipleInstitutions,
  recordLength,
  recordOffset,
  strideOf,
} from "../../protocol/codec/payment-message.ts";
import { idOf, pendingId, type Resolution } from "../../protocol/codec/pending-payment.ts";
import { isVerdict, recordFlag, recordTypes } from "../../protocol/codec/record-types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { isUndecided } from "../../protocol/ledger/payments/bundle-execution.ts";
import type { RangeBlock, RangeMessage } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { hasReceipts } from "../../protocol/ledger/proofs/block-range-codec.ts";
import type { ProvenDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import {
  consumesMessageId,
  consumesNoId,
  isPending,
  isReceived,
  receiptCode,
} from "../../protocol/ledger/state/receipt-codes.ts";
import { rebuildOutcome } from "../../validator/driver/catch-up/outcome-verification.ts";
import { recordBytes } from "../../validator/driver/queries/pending-queries.ts";
import { IndexEntries } from "./id-index.ts";

/** Returns the outcomes of a block's messages, as validators report them. */
export const blockOutcomes = ({ messages }: RangeBlock, { owners }: ProvenDirectory) =>
  messages.map(({ signed, codes }) =>
    rebuildOutcome(signed, messageHash(signed.bytes, sha256), codes, (account) => owners[account] ?? 0),
  );

/** A payment's place and result. It has no views of its bytes, because archiving makes one for each payment. */
export interface DecidedPayment {
  readonly message: RangeMessage;
  /** Position in its message, and in its block. */
  readonly offset: number;
  readonly position: number;
  /** Where its record begins in the message's records, bytes. */
  readonly start: number;
  readonly sender: number;
  /** The credited account. */
  readonly creditor: number;
  readonly code: number;
}

/** Returns the payments whose result stands. The others may be forged copies, which say nothing about their sender. */
export function decidedPayments({ messages }: RangeBlock): DecidedPayment[] {
  const payments: DecidedPayment[] = [];
  let first = 0;
  for (const message of messages) {
    const { signed, codes } = message;
    const isBundle = signed.header.kind === creditBundle;
    const isOpen = isUndecided(message);
    const view = viewOf(signed.records);
    for (let offset = 0; offset < codes.length; offset++) {
      const code = codes[offset]!;
      if (isBundle ? consumesNoId(code) : isOpen) continue;
      const start = offset * strideOf(signed.header.kind);
      const sender = senderAt(signed.header, view, start);
      const creditor = creditorOf(view, start);
      payments.push({ message, offset, start, position: first + offset, sender, creditor, code });
    }
    first += codes.length;
  }
  return payments;
}

/** Returns the institution that sent the record which begins at byte `start` of a message's records. */
export const senderAt = ({ kind, institution }: MessageHeader, records: DataView, start: number): number =>
  kind === creditBundle ? records.getUint32(start + entryOffset.institution, true) : institution;

/**
 * Returns the bank that has or may yet get this record beside its sender; the sender if there is none. That is the
 * creditor's bank, except for a funding, which debits the account of another bank than its sender.
 */
export function counterpartyOf(
  records: DataView,
  start: number,
  sender: number,
  code: number,
  { owners }: ProvenDirectory,
): number {
  if (!isReceived(code) && !isPending(code)) return sender;
  const credited = owners[creditorOf(records, start)] ?? sender;
  return credited === sender ? (owners[debtorOf(records, start)] ?? sender) : credited;
}

/** Returns the payment's 80 bytes, as a view. */
export const recordOf = ({ message, start }: DecidedPayment): Uint8Array =>
  message.signed.records.subarray(start, start + recordLength);

/** A receipt that names a payment: that of its message, or its resolution. */
export interface PaymentReceipt extends Pick<DecidedPayment, "position" | "sender" | "code"> {
  readonly messageIdHash: Uint8Array;
  /** 80 bytes. */
  readonly record: Uint8Array;
  /** Present if the payment is or was pending. */
  readonly id?: Uint8Array;
  readonly resolution?: Resolution;
}

export function* paymentReceipts(block: RangeBlock): Generator<PaymentReceipt> {
  for (const payment of decidedPayments(block)) {
    const { message, start, position, sender, code } = payment;
    const { header, records } = message.signed;
    const messageIdHash =
      header.kind === creditBundle
        ? records.subarray(start + entryOffset.messageIdHash, start + entryOffset.institution)
        : header.messageIdHash;
    const receipt = { position, sender, code, messageIdHash, record: recordOf(payment) };
    yield isPending(code) ? { ...receipt, id: pendingIdOf(payment) } : receipt;
  }
  let position = block.messages.reduce((sum, { codes }) => sum + codes.length, 0);
  for (const resolution of block.resolutions) {
    const { payment, code } = resolution;
    const { sender, messageIdHash } = payment;
    yield {
      position: position++,
      sender,
      code,
      messageIdHash,
      record: recordBytes(payment),
      id: idOf(payment),
      resolution,
    };
  }
}

function pendingIdOf({ message: { signed }, offset }: DecidedPayment): Uint8Array {
  if (signed.header.kind === creditBundle) return pendingId(entryHashesOf(signed).subarray(32 * offset), 0);
  return pendingId(messageHash(signed.bytes, sha256), offset);
}

const refused = receiptCode("refused");
const forgottenDate = receiptCode("forgotten-date");

/** Returns whether the message may hide an earlier one with its id. A copy from before the duplicate window may not. */
export const supersedes = (code: number): boolean => consumesMessageId(code) && code !== forgottenDate;

/** Returns a block's index entries: for each payment its UETR, second reference and any pending id, and for each message its id. */
export function indexEntriesOf(block: RangeBlock): Buffer {
  const payments = decidedPayments(block);
  const index = new IndexEntries(
    block.height,
    4 * payments.length + 3 * block.resolutions.length + block.messages.length,
  );
  for (const payment of payments) {
    const { message, offset, start, sender, code } = payment;
    const { header, records } = message.signed;
    addPaymentIds(index, records, start, payment, isPending(code) ? pendingIdOf(payment) : undefined);
    if (header.kind === creditBundle)
      index.add("message", records, start + entryOffset.messageIdHash, sender, supersedes(code));
    else if (offset === 0) index.add("message", header.messageIdHash, 0, sender, message.codes.some(supersedes));
  }
  for (const { payment, code } of block.resolutions)
    addPaymentIds(index, recordBytes(payment), 0, { sender: payment.sender, code }, idOf(payment));
  for (const { signed, codes } of block.messages)
    if (signed.header.kind === creditBundle)
      index.add("message", messageHash(signed.bytes, sha256), 0, multipleInstitutions, codes.some(supersedes));
  return index.finish();
}

const noId = new Uint8Array(16);

/** Adds the ids of the record that begins at byte `start`. `id`: its pending id, if it is or was pending. */
function addPaymentIds(
  index: IndexEntries,
  records: Uint8Array,
  start: number,
  { sender, code }: Pick<DecidedPayment, "sender" | "code">,
  id: Uint8Array | undefined,
): void {
  const uetr = start + recordOffset.uetr;
  const reference = start + recordOffset.reference;
  // A decision has no ids: its reference is a reason code, which thousands share.
  const type = recordTypes[records[start + recordOffset.flags]! & recordFlag.type];
  if (isVerdict(type)) return;
  // Nor has a liquidity order, or the refusal of a whole file.
  if (type === "liquidity-order") return;
  if (code === refused && matchesAt(records, uetr, noId, 16)) return;
  index.add("uetr", records, uetr, sender, isReceived(code));
  if (!matchesAt(records, reference, noId, 16)) index.add("reference", records, reference, sender, isReceived(code));
  if (id) index.add("pending", id, 0, sender, !isPending(code));
}

/** Returns whether the block has anything for a bank's feeds. */
export const concernsBanks = (block: RangeBlock): boolean => hasReceipts({ ...block, closings: [], sweeps: [] });
