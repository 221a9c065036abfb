/** What became of one payment message, and which institutions its result concerns. */

import { viewOf } from "../../codec/binary-reader-writer.ts";
import { creditorOf, type PaymentMessage, readersOf, strideOf } from "../../codec/payment-message.ts";
import { isPending, isReceived, receiptCode } from "../state/receipt-codes.ts";

/** Outcome of one payment message of a block. */
export interface MessageOutcome {
  /** 0xffffffff for a bundle, whose messageIdHash is its messageHash. `entries` has its payments' institutions and ids. */
  readonly institution: number;
  readonly messageIdHash: Uint8Array;
  readonly messageHash: Uint8Array;
  readonly payments: number;
  readonly settled: number;
  /** One byte for each payment in order: 0 settled, otherwise the reason (`receipt-codes.ts`). */
  readonly codes: Uint8Array;
  /** Institutions that were credited or got a notice, ascending. */
  readonly creditors: readonly number[];
  /** Institutions that have a held payment to decide, ascending; absent if none has. */
  readonly asked?: readonly number[] | undefined;
  /** 72 bytes for each payment of a bundle (`bundle-execution.ts`); absent for other messages. */
  readonly entries?: Uint8Array | undefined;
}

/** Returns the owners of the credited accounts of the records with such a code, ascending. */
export function receiversOf(
  { header, records }: PaymentMessage,
  codes: Uint8Array,
  institutionOf: (account: number) => number,
  isWanted: (code: number) => boolean,
): number[] {
  const view = viewOf(records);
  const stride = strideOf(header.kind);
  const receivers = new Set<number>();
  for (let i = 0; i < codes.length; i++)
    if (isWanted(codes[i]!)) receivers.add(institutionOf(creditorOf(view, i * stride)));
  return [...receivers].sort((a, b) => a - b);
}

/**
 * Returns the institutions that may read their items of the private payload of a message, or of one entry of a bundle.
 * That includes payments which wait, because a site's archive stores payloads with the block that ordered them.
 */
export function payloadReaders(
  message: PaymentMessage,
  codes: Uint8Array,
  entry: number | undefined,
  institutionOf: (account: number) => number,
): number[] {
  const view = viewOf(message.records);
  const stride = strideOf(message.header.kind);
  const readers = new Set<number>();
  for (let i = 0; i < (entry === undefined ? codes.length : 1); i++)
    if (mayBeReceived(codes[i]!))
      for (const account of readersOf(view, (entry ?? i) * stride)) readers.add(institutionOf(account));
  return [...readers].sort((a, b) => a - b);
}

const mayBeReceived = (code: number) => isReceived(code) || isPending(code);

const held = receiptCode("held");

/** Returns the field `asked` of a message's outcome. */
export const askedBy = (message: PaymentMessage, codes: Uint8Array, institutionOf: (account: number) => number) =>
  codes.includes(held) ? { asked: receiversOf(message, codes, institutionOf, (code) => code === held) } : undefined;
