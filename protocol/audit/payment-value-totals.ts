/**
 * Computes the value of payments from the batches that ordered them. A batch is content-addressed, so its bytes prove
 * its amounts wherever they were found.
 */

import { batchHeaderLength, checkBatch, maxBatchBytes } from "../codec/batch.ts";
import { toHex, viewOf } from "../codec/binary-reader-writer.ts";
import { isPacket } from "../codec/link-packet.ts";
import {
  amountOf,
  creditBundle,
  entryHashesOf,
  messageHash,
  messageHeaderLength,
  messageLengthAt,
  type PaymentMessage,
  recordOffset,
  strideOf,
} from "../codec/payment-message.ts";
import { pendingId } from "../codec/pending-payment.ts";
import { currencyMask, isVerdict, recordFlag, recordTypes } from "../codec/record-types.ts";

/** Payments in one currency. */
export interface CurrencyTotal {
  /** ISO 4217 numeric code. */
  readonly currency: number;
  readonly payments: number;
  /** Sum, minor units. */
  readonly amount: bigint;
}

export interface Valuation {
  /** Looks for the batches in the content of any file: blocks are stored with their batches as they were sent. */
  scan(content: Uint8Array): void;
  /** Number of payments whose batch was not found. */
  readonly unproven: number;
  /** By currency, ascending. */
  readonly totals: readonly CurrencyTotal[];
}

const magic = Buffer.from("VSB1");

/** `payments`: UETRs (hexadecimal) by the digest of the batch in which each is to be found. */
export function createValuation(payments: ReadonlyMap<string, readonly string[]>): Valuation {
  const wanted = new Map([...payments].map(([batch, uetrs]) => [batch, new Set(uetrs)]));
  const totals = new Map<number, CurrencyTotal>();

  /** By pending id and currency, so that a payment and the decisions about it count once, in any order. */
  const counted = new Map<string, number>();

  function add(message: PaymentMessage, uetrs: Set<string>): void {
    if (isPacket(message)) return;
    const { header, records } = message;
    const view = viewOf(records);
    const hashes = header.kind === creditBundle ? entryHashesOf(message) : messageHash(message.bytes);
    for (let i = 0; i < header.count; i++) {
      const at = i * strideOf(header.kind);
      const uetr = toHex(records.subarray(at, at + 16));
      if (!uetrs.delete(uetr)) continue;
      // It has neither amount nor currency.
      if (view.getUint8(at + recordOffset.flags) & recordFlag.refused) continue;
      const currency = view.getUint16(at + recordOffset.currency, true) & currencyMask;
      const type = recordTypes[view.getUint8(at + recordOffset.flags) & recordFlag.type];
      if (type === "liquidity-order") continue;
      const id = header.kind === creditBundle ? pendingId(hashes.subarray(32 * i), 0) : pendingId(hashes, i);
      const key = `${isVerdict(type) ? uetr : toHex(id)} ${currency}`;
      // An accept has a value, because it moves the money of a hold from an earlier block.
      const value = type === "notice" || (isVerdict(type) && type !== "accept") ? 0 : amountOf(view, at);
      const before = counted.get(key) ?? 0;
      const { payments: count, amount } = totals.get(currency) ?? { payments: 0, amount: 0n };
      const added = BigInt(Math.max(0, value - before));
      totals.set(currency, { currency, payments: counted.has(key) ? count : count + 1, amount: amount + added });
      counted.set(key, Math.max(value, before));
    }
  }

  return {
    scan(content) {
      const bytes = Buffer.from(content.buffer, content.byteOffset, content.length);
      for (let at = bytes.indexOf(magic); at >= 0; at = bytes.indexOf(magic, at + magic.length)) {
        const batch = checkBatch(bytes.subarray(at, endOf(bytes, at)));
        const uetrs = batch.kind === "ok" ? wanted.get(batch.value.digest) : undefined;
        if (batch.kind === "ok" && uetrs) for (const message of batch.value.messages) add(message, uetrs);
      }
    },
    get unproven() {
      return [...wanted.values()].reduce((sum, { size }) => sum + size, 0);
    },
    get totals() {
      return [...totals.values()].sort((a, b) => a.currency - b.currency);
    },
  };
}

/** Returns where the batch that begins here ends, by the counts in its headers. */
function endOf(bytes: Buffer, start: number): number {
  const last = Math.min(bytes.length - messageHeaderLength, start + maxBatchBytes);
  let at = start + batchHeaderLength;
  for (let left = at <= last ? bytes.readUInt32LE(start + 8) : 0; left > 0 && at <= last; left -= 1)
    at += messageLengthAt(viewOf(bytes), at);
  return at;
}
