/** Derives outcomes, payments and index entries from archived blocks. */

import { isZero, viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { entryOffset } from "../../protocol/codec/payment-bundle.ts";
import {
  creditBundle,
  messageHash,
  multipleInstitutions,
  recordLength,
  recordOffset,
  strideOf,
} from "../../protocol/codec/payment-message.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { RangeBlock, RangeMessage } from "../../protocol/ledger/block-range-codec.ts";
import { isInconclusiveCode, isUndecided } from "../../protocol/ledger/bundle-execution.ts";
import type { PaymentKeys } from "../../protocol/ledger/payment-keys.ts";
import type { ProvenDirectory } from "../../protocol/ledger/proven-directory.ts";
import { rebuildOutcome } from "../driver/catch-up/outcome-verification.ts";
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
      if (isBundle ? isInconclusiveCode(code) : isOpen) continue;
      const at = offset * strideOf(header.kind);
      const sender = isBundle ? view.getUint32(at + entryOffset.institution, true) : header.institution;
      const messageKey = isBundle
        ? records.subarray(at + entryOffset.messageKey, at + entryOffset.institution)
        : header.messageKey;
      yield { message, offset, position, sender, code, messageKey, record: records.subarray(at, at + recordLength) };
    }
  }
}

export const paymentKeyOf = ({ record }: DecidedPayment, kind: keyof PaymentKeys): Uint8Array =>
  record.subarray(recordOffset[kind], recordOffset[kind] + 16);

const keyKinds = { uetr: 1, reference: 2, message: 3 } as const;

/** The sender is not part of the hash, so that receivers can search too. */
export const indexHash = (kind: keyof typeof keyKinds, key: Uint8Array): Uint8Array =>
  sha256(Uint8Array.of(keyKinds[kind]), key).subarray(0, indexHashBytes);

/** Returns a block's index entries: for each payment its UETR and second reference, and for each message its id. */
export function indexEntriesOf(block: RangeBlock): Buffer {
  const entries = Buffer.alloc(
    indexEntryBytes * block.messages.reduce((sum, { codes }) => sum + 3 * codes.length + 1, 0),
  );
  let at = 0;
  const add = (kind: keyof typeof keyKinds, key: Uint8Array, sender: number, settled: boolean) => {
    entries.set(indexHash(kind, key), at);
    writeIndexHit(entries, at, { height: block.height, sender, settled });
    at += indexEntryBytes;
  };
  for (const payment of decidedPayments(block)) {
    const { message, offset, sender, code, messageKey } = payment;
    const reference = paymentKeyOf(payment, "reference");
    add("uetr", paymentKeyOf(payment, "uetr"), sender, code === 0);
    if (!isZero(reference)) add("reference", reference, sender, code === 0);
    if (message.signed.header.kind === creditBundle) add("message", messageKey, sender, code === 0);
    else if (offset === 0) add("message", messageKey, sender, message.codes.includes(0));
  }
  for (const { signed, codes } of block.messages)
    if (signed.header.kind === creditBundle)
      add("message", messageHash(signed.bytes, sha256), multipleInstitutions, codes.includes(0));
  return entries.subarray(0, at);
}

/** Returns `HeightSpan.institutions` for these blocks. */
export function institutionMask(blocks: readonly RangeBlock[], { owners }: ProvenDirectory): string {
  const involved = new Set<number>();
  for (const { sender, code, record } of blocks.values().flatMap(decidedPayments)) {
    involved.add(sender);
    if (code === 0) involved.add(owners[viewOf(record).getUint32(recordOffset.creditor, true)] ?? 0);
  }
  return involved
    .values()
    .reduce((mask, each) => mask | institutionBit(each), 0n)
    .toString(16);
}
