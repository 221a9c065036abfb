/** Derives outcomes, payments and index entries from archived blocks. */

import { isZero, viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { entryOffset } from "../../protocol/codec/payment-bundle.ts";
import {
  creditBundle,
  creditorOf,
  entryHashesOf,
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
import type { PaymentKeys } from "../../protocol/ledger/payments/keys.ts";
import {
  consumesMessageId,
  consumesNoKey,
  isPending,
  isReceived,
  receiptCode,
} from "../../protocol/ledger/payments/receipt-codes.ts";
import type { RangeBlock, RangeMessage } from "../../protocol/ledger/proofs/block-range-codec.ts";
import type { ProvenDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import { rebuildOutcome } from "../driver/catch-up/outcome-verification.ts";
import { recordBytes } from "../driver/queries/pending-queries.ts";
import { institutionBit } from "./catalog.ts";
import { indexEntryBytes, indexHashBytes, writeIndexHit } from "./key-index.ts";

/** Returns the outcomes of a block's messages, as validators report them. */
export const blockOutcomes = ({ messages }: RangeBlock, { owners }: ProvenDirectory) =>
  messages.map(({ signed, codes }) =>
    rebuildOutcome(signed, messageHash(signed.bytes, sha256), codes, (account) => owners[account] ?? 0),
  );

export interface DecidedPayment {
  readonly message: RangeMessage;
  /** Position in its message, and in its block. */
  readonly offset: number;
  readonly position: number;
  readonly sender: number;
  readonly code: number;
  readonly messageKey: Uint8Array;
  /** 80 bytes. */
  readonly record: Uint8Array;
}

/** Yields the payments whose result stands. The others may be forged copies, which say nothing about their sender. */
export function* decidedPayments({ messages }: RangeBlock): Generator<DecidedPayment> {
  let position = -1;
  for (const message of messages) {
    const { header, records } = message.signed;
    const isBundle = header.kind === creditBundle;
    const isOpen = isUndecided(message);
    const view = viewOf(records);
    for (const [offset, code] of message.codes.entries()) {
      position += 1;
      if (isBundle ? consumesNoKey(code) : isOpen) continue;
      const at = offset * strideOf(header.kind);
      const sender = isBundle ? view.getUint32(at + entryOffset.institution, true) : header.institution;
      const messageKey = isBundle
        ? records.subarray(at + entryOffset.messageKey, at + entryOffset.institution)
        : header.messageKey;
      yield { message, offset, position, sender, code, messageKey, record: records.subarray(at, at + recordLength) };
    }
  }
}

/** A receipt that names a payment: that of its message, or its resolution. */
export interface PaymentReceipt extends Omit<DecidedPayment, "message" | "offset"> {
  /** Present if the payment is or was pending. */
  readonly id?: Uint8Array;
  readonly resolution?: Resolution;
}

export function* paymentReceipts(block: RangeBlock): Generator<PaymentReceipt> {
  for (const payment of decidedPayments(block))
    yield isPending(payment.code) ? { ...payment, id: pendingIdOf(payment) } : payment;
  let position = block.messages.reduce((sum, { codes }) => sum + codes.length, 0);
  for (const resolution of block.resolutions) {
    const { payment, code } = resolution;
    const { sender, messageKey } = payment;
    yield {
      position: position++,
      sender,
      code,
      messageKey,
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

export const paymentKeyOf = ({ record }: PaymentReceipt, kind: keyof PaymentKeys): Uint8Array =>
  record.subarray(recordOffset[kind], recordOffset[kind] + 16);

const keyKinds = { uetr: 1, reference: 2, message: 3, pending: 4 } as const;

/** The sender is not part of the hash, so that receivers can search too. */
export const indexHash = (kind: keyof typeof keyKinds, key: Uint8Array): Uint8Array =>
  sha256(Uint8Array.of(keyKinds[kind]), key).subarray(0, indexHashBytes);

/** Returns whether the message may hide an earlier one with its id. A copy from before the duplicate window may not. */
export const supersedes = (code: number): boolean => consumesMessageId(code) && code !== receiptCode("forgotten-date");

/** Returns a block's index entries: for each payment its two keys and any pending id, and for each message its id. */
export function indexEntriesOf(block: RangeBlock): Buffer {
  const entries = Buffer.alloc(
    indexEntryBytes *
      block.messages.reduce((sum, { codes }) => sum + 4 * codes.length + 1, 3 * block.resolutions.length),
  );
  let at = 0;
  const add = (kind: keyof typeof keyKinds, key: Uint8Array, sender: number, settled: boolean) => {
    entries.set(indexHash(kind, key), at);
    writeIndexHit(entries, at, { height: block.height, sender, settled });
    at += indexEntryBytes;
  };
  for (const payment of paymentReceipts(block)) {
    const { sender, code, id } = payment;
    const reference = paymentKeyOf(payment, "reference");
    // A decision has no keys: its reference is a reason code, which thousands share.
    if (isVerdict(recordTypes[payment.record[recordOffset.flags]! & recordFlag.type])) continue;
    const uetr = paymentKeyOf(payment, "uetr");
    // Nor has the refusal of a whole file.
    if (code === receiptCode("refused") && isZero(uetr)) continue;
    add("uetr", uetr, sender, isReceived(code));
    if (!isZero(reference)) add("reference", reference, sender, isReceived(code));
    if (id) add("pending", id, sender, !isPending(code));
  }
  for (const { message, offset, sender, code, messageKey } of decidedPayments(block)) {
    if (message.signed.header.kind === creditBundle) add("message", messageKey, sender, supersedes(code));
    else if (offset === 0) add("message", messageKey, sender, message.codes.some(supersedes));
  }
  for (const { signed, codes } of block.messages)
    if (signed.header.kind === creditBundle)
      add("message", messageHash(signed.bytes, sha256), multipleInstitutions, codes.some(supersedes));
  return entries.subarray(0, at);
}

/** Returns `HeightSpan.institutions` for these blocks. */
export function institutionMask(blocks: readonly RangeBlock[], { owners }: ProvenDirectory): string {
  const involved = new Set<number>();
  for (const { sender, code, record, id } of blocks.values().flatMap(paymentReceipts)) {
    involved.add(sender);
    if (id || isReceived(code)) involved.add(owners[creditorOf(viewOf(record), 0)] ?? 0);
  }
  return involved
    .values()
    .reduce((mask, each) => mask | institutionBit(each), 0n)
    .toString(16);
}
