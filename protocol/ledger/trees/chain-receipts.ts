/** The receipts that the ledger makes itself, after those of a block's messages (docs/reference/formats.md, Receipts). */

import { bytesEqual, createWriter, type Reader, viewOf, type Writer } from "../../codec/binary-reader-writer.ts";
import { flatHash } from "../../codec/flat-hash.ts";
import { merkleRoot } from "../../codec/merkle.ts";
import {
  closingsKind,
  multipleInstitutions,
  notificationsKind,
  recordLeaves,
  resolutionLength,
  resolutionsKind,
  sweepsKind,
} from "../../codec/payment-message.ts";
import { encodePending, isPartyTo, type Resolution, readResolution } from "../../codec/pending-payment.ts";
import { currencyByNumber, currencyOf } from "../state/accounts/currencies.ts";
import { type Notification, notificationsLength, readNotifications, writeNotifications } from "./notifications.ts";
import type { ReceiptSource } from "./receipt-tree.ts";

/** The close of a business day, before the payments of its block. */
export interface Closing {
  /** ISO 4217 alphabetic code. */
  readonly currency: string;
  /** Of the day that has closed, and of the one that this block begins, yyyymmdd. */
  readonly date: number;
  readonly nextDate: number;
  /** Every account of the currency, ascending, in minor units. Held money is part of the debtor's balance. */
  readonly balances: readonly (readonly [account: number, balance: number])[];
  /** On a linked chain, for each of these: the sum of all its sweeps, modulo 2^64. */
  readonly swept?: readonly bigint[];
}

/** What a block's sweeps have credited to an account in all, minor units. Negative if money has left. */
export type Sweep = readonly [account: number, amount: number];

export interface ChainReceipts {
  readonly resolutions: readonly Resolution[];
  readonly closings: readonly Closing[];
  /** Ascending by account. */
  readonly sweeps: readonly Sweep[];
  readonly notifications: readonly Notification[];
}

export const noChainReceipts: ChainReceipts = { resolutions: [], closings: [], sweeps: [], notifications: [] };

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
  for (const { currency, date, nextDate, balances, swept } of closings) {
    out.u16(currencyOf(currency)?.numeric ?? 0);
    out.u32(date);
    out.u32(nextDate);
    writeAmounts(out, balances);
    out.u8(swept ? 1 : 0);
    if (swept) out.bytes(new Uint8Array(BigInt64Array.from(swept).buffer));
  }
}

function writeAmounts(out: Writer, amounts: readonly Sweep[]): void {
  out.u32(amounts.length);
  for (const [account, amount] of amounts) {
    out.u32(account);
    out.u8(amount < 0 ? 1 : 0);
    out.u64(Math.abs(amount));
  }
}

function readAmounts(input: Reader): Sweep[] | undefined {
  const amounts: Sweep[] = [];
  for (let left = input.u32(); left > 0; left--) {
    const account = input.u32();
    const sign = input.u8();
    const units = input.u64();
    if (input.failed || sign > Math.min(1, units)) return undefined;
    amounts.push([account, sign === 1 ? -units : units]);
  }
  return amounts;
}

const zeros = new Uint8Array(32);
const unsigned = { institution: multipleInstitutions, zone: 0, messageIdHash: zeros, messageHash: zeros };

/** Returns the resolutions, the closings, the sweeps and the notifications as one message each, if there are any. */
export function chainSources({ resolutions, closings, sweeps, notifications }: ChainReceipts): ReceiptSource[] {
  const sources: ReceiptSource[] = [];
  if (resolutions.length > 0) {
    const { records, codes } = encodeResolutions(resolutions);
    const recordsRoot = merkleRoot(recordLeaves(resolutionsKind, records));
    sources.push({ ...unsigned, kind: resolutionsKind, records, codes, recordsRoot });
  }
  if (closings.length > 0) sources.push(hashedSource(closingsKind, (out) => writeClosings(out, closings)));
  if (sweeps.length > 0) sources.push(hashedSource(sweepsKind, (out) => writeAmounts(out, sweeps)));
  if (notifications.length > 0)
    sources.push(hashedSource(notificationsKind, (out) => writeNotifications(out, notifications)));
  return sources;
}

function hashedSource(kind: number, write: (out: Writer) => void): ReceiptSource {
  const out = createWriter();
  const none = new Uint8Array(0);
  write(out);
  return { ...unsigned, kind, records: none, codes: none, recordsRoot: flatHash(out.finish()) };
}

export function writeChainReceipts(out: Writer, { resolutions, closings, sweeps, notifications }: ChainReceipts): void {
  const { records, codes } = encodeResolutions(resolutions);
  out.u32(codes.length);
  out.bytes(records);
  out.bytes(codes);
  writeClosings(out, closings);
  writeAmounts(out, sweeps);
  writeNotifications(out, notifications);
}

/** Returns the bytes that `writeChainReceipts` writes. */
export const chainReceiptsLength = ({ resolutions, closings, sweeps, notifications }: ChainReceipts): number =>
  closings.reduce((sum, { balances, swept }) => sum + 15 + (swept ? 21 : 13) * balances.length, 10) +
  13 * sweeps.length +
  notificationsLength(notifications) +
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
  const sweeps = readAmounts(input);
  const notifications = readNotifications(input);
  return input.failed || !sweeps || !notifications ? undefined : { resolutions, closings, sweeps, notifications };
}

function readClosing(input: Reader): Closing | undefined {
  const currency = currencyByNumber(input.u16())?.code;
  const date = input.u32();
  const nextDate = input.u32();
  const balances = readAmounts(input);
  const isLinked = input.u8();
  if (!balances || currency === undefined || isLinked > 1) return undefined;
  const closing = { currency, date, nextDate, balances };
  if (isLinked === 0) return closing;
  const words = input.bytes(8 * balances.length);
  if (input.failed) return undefined;
  return { ...closing, swept: balances.map((_, i) => viewOf(words).getBigInt64(8 * i, true)) };
}
