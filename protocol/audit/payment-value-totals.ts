/**
 * Computes the value of payments from the batches that ordered them. A batch is content-addressed, so its bytes prove
 * its amounts wherever they were found.
 */
import { batchHeaderLength, checkBatch, maxBatchBytes } from "../codec/batch.ts";
import { toHex, viewOf } from "../codec/binary-reader-writer.ts";
import { messageHeaderLength, type PaymentMessage, recordOffset, strideOf } from "../codec/payment-message.ts";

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

  function add({ header, records }: PaymentMessage, uetrs: Set<string>): void {
    const view = viewOf(records);
    for (let at = 0; at < records.length; at += strideOf(header.kind)) {
      if (!uetrs.delete(toHex(records.subarray(at, at + 16)))) continue;
      const currency = view.getUint16(at + recordOffset.currency, true);
      const { payments: count, amount } = totals.get(currency) ?? { payments: 0, amount: 0n };
      const paid = view.getBigUint64(at + recordOffset.amount, true);
      totals.set(currency, { currency, payments: count + 1, amount: amount + paid });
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
    at += messageHeaderLength + bytes.readUInt32LE(at + 88) * strideOf(bytes.readUInt16LE(at + 6));
  return at;
}
