/** The receipts that the ledger makes itself, after those of a block's messages (docs/reference/formats.md, Receipts). */
import { bytesEqual, createWriter, type Reader, viewOf, type Writer } from "../codec/binary-reader-writer.ts";
import { flatHash } from "../codec/flat-hash.ts";
import { merkleRoot } from "../codec/merkle.ts";
import {
  closingsKind,
  multipleInstitutions,
  recordLeaves,
  resolutionLength,
  resolutionsKind,
} from "../codec/payment-message.ts";
import { encodePending, isPartyTo, type Resolution, readResolution } from "../codec/pending-payment.ts";
import { currencyByNumber, currencyOf } from "./accounts/currencies.ts";
import type { ReceiptSource } from "./proofs/receipt-tree.ts";

/** The close of a business day, before the payments of its block. */
export interface Closing {
  /** ISO 4217 alphabetic code. */
  readonly currency: string;
  /** Of the day that has closed, and of the one that this block begins, yyyymmdd. */
  readonly date: number;
  readonly nextDate: number;
  /** Every account of the currency, ascending, in minor units. Held money is part of the debtor's balance. */
  readonly balances: readonly (readonly [account: number, balance: number])[];
}

export interface ChainReceipts {
  readonly resolutions: readonly Resolution[];
  readonly closings: readonly Closing[];
}

export const noChainReceipts: ChainReceipts = { resolutions: [], closings: [] };

const encoded = new WeakMap<readonly Resolution[], Pick<ReceiptSource, "records" | "codes">>();

/** Memoized, because a block's resolutions are hashed, stored and served. */
function encodeResolutions(resolutions: readonly Resolution[]) {
  const known = encoded.get(resolutions);
  if (known) return known;
  const records = new Uint8Array(resolutionLength * resolutions.length);
  for (const [i, { payment, reasonCode }] of resolutions.entries())
    encodePending(payment, reasonCode, records.subarray(resolutionLength * i, resolutionLength * (i + 1)));
  const made = { records, codes: Uint8Array.from(resolutions, ({ code }) => code) };
  if (resolutions.length > 0) encoded.set(resolutions, made);
  return made;
}

function writeClosings(out: Writer, closings: readonly Closing[]): void {
  out.u16(closings.length);
  for (const { currency, date, nextDate, balances } of closings) {
    out.u16(currencyOf(currency)?.numeric ?? 0);
    out.u32(date);
    out.u32(nextDate);
    out.u32(balances.length);
    for (const [account, balance] of balances) {
      out.u32(account);
      out.u8(balance < 0 ? 1 : 0);
      out.u64(Math.abs(balance));
    }
  }
}

const zeros = new Uint8Array(32);
const unsigned = { institution: multipleInstitutions, zone: 0, messageKey: zeros, messageHash: zeros };

/** Returns the resolutions and the closings as one message each, if there are any. */
export function chainSources({ resolutions, closings }: ChainReceipts): ReceiptSource[] {
  const sources: ReceiptSource[] = [];
  if (resolutions.length > 0) {
    const { records, codes } = encodeResolutions(resolutions);
    const recordsRoot = merkleRoot(recordLeaves(resolutionsKind, records));
    sources.push({ ...unsigned, kind: resolutionsKind, records, codes, recordsRoot });
  }
  if (closings.length > 0) {
    const out = createWriter();
    const none = new Uint8Array(0);
    writeClosings(out, closings);
    sources.push({ ...unsigned, kind: closingsKind, records: none, codes: none, recordsRoot: flatHash(out.finish()) });
  }
  return sources;
}

export function writeChainReceipts(out: Writer, { resolutions, closings }: ChainReceipts): void {
  const { records, codes } = encodeResolutions(resolutions);
  out.u32(codes.length);
  out.bytes(records);
  out.bytes(codes);
  writeClosings(out, closings);
}

/** Returns the bytes that `writeChainReceipts` writes. */
export const chainReceiptsLength = ({ resolutions, closings }: ChainReceipts): number =>
  closings.reduce((sum, { balances }) => sum + 14 + 13 * balances.length, 6) +
  (resolutionLength + 1) * resolutions.length;

/** The resolutions to decode: a number stands for those of one institution. A flood fills blocks with another's. */
export type WantedResolutions = "all" | "none" | number;

function readResolutions(records: Uint8Array, codes: Uint8Array, wanted: WantedResolutions): Resolution[] {
  if (wanted === "none") return [];
  const view = viewOf(records);
  const resolutions: Resolution[] = [];
  for (let i = 0, at = 0; i < codes.length; i++, at += resolutionLength)
    if (wanted === "all" || isPartyTo(wanted, view, at))
      resolutions.push(readResolution(records.subarray(at, at + resolutionLength), codes[i]!));
  return resolutions;
}

/** Returns undefined for bytes that `writeChainReceipts` would not write. Resolutions are checked only if all are wanted. */
export function readChainReceipts(input: Reader, wanted: WantedResolutions = "all"): ChainReceipts | undefined {
  const count = input.u32();
  if (count * (resolutionLength + 1) > input.remaining) return undefined;
  const records = input.bytes(resolutionLength * count);
  const resolutions = readResolutions(records, input.bytes(count), wanted);
  if (wanted === "all" && !bytesEqual(encodeResolutions(resolutions).records, records)) return undefined;
  const closings: Closing[] = [];
  for (let left = input.u16(); left > 0; left--) {
    const closing = readClosing(input);
    if (!closing) return undefined;
    closings.push(closing);
  }
  return input.failed ? undefined : { resolutions, closings };
}

function readClosing(input: Reader): Closing | undefined {
  const currency = currencyByNumber(input.u16())?.code;
  const date = input.u32();
  const nextDate = input.u32();
  const balances: [number, number][] = [];
  for (let left = input.u32(); left > 0; left--) {
    const account = input.u32();
    const sign = input.u8();
    const units = input.u64();
    if (input.failed || sign > Math.min(1, units)) return undefined;
    balances.push([account, sign === 1 ? -units : units]);
  }
  return currency === undefined ? undefined : { currency, date, nextDate, balances };
}
