/**
 * Builds a block's receipts as Merkle leaves, and the digest of the ids that it executed (docs/reference/formats.md, Receipts),
 * for execution and for proofs. A message is one leaf over two trees: its records, which its institution signed, and
 * its codes, one byte for each payment.
 */

import { hash } from "@chainsafe/hashtree";
import { concat, copyWords, viewOf, writeU64 } from "../../codec/binary-reader-writer.ts";
import { readReasonCode } from "../../codec/decision-record.ts";
import { flatHash } from "../../codec/flat-hash.ts";
import { hashChunks, merkleRoot, unmixedRoot } from "../../codec/merkle.ts";
import { entryOffset } from "../../codec/payment-bundle.ts";
import {
  creditBundle,
  creditorOf,
  creditTransfer,
  entryLength,
  hasReference,
  type PaymentMessage,
  recordLength,
  recordOffset,
  resolutionLength,
  resolutionsKind,
} from "../../codec/payment-message.ts";
import { pendingId, pendingOffset } from "../../codec/pending-payment.ts";
import { consumesMessageId, isReceived, isRejection } from "../state/receipt-codes.ts";
import { claimsNumber, usesOnlyNumber } from "../state/remembered-ids/follow-up-numbers.ts";
import { messageIdKind, referenceKind, resolutionIdKind } from "../state/remembered-ids/kinds.ts";
import { noticeBit, placeOf, tagOf } from "../state/remembered-ids/layout.ts";
import { resolutionDetail } from "../state/remembered-ids/resolution-ids.ts";

/** One message of a block with its results. */
export interface ReceiptSource {
  readonly kind: number;
  readonly institution: number;
  readonly zone: number;
  /** 32 bytes each. */
  readonly messageIdHash: Uint8Array;
  readonly messageHash: Uint8Array;
  readonly recordsRoot: Uint8Array;
  /** 80 bytes for each payment, 128 for each bundle entry, 192 for each resolution. */
  readonly records: Uint8Array;
  readonly codes: Uint8Array;
}

export function receiptSource(
  { header, records }: PaymentMessage,
  messageHash: Uint8Array,
  codes: Uint8Array,
): ReceiptSource {
  const { kind, institution, zone, messageIdHash, recordsRoot } = header;
  return { kind, institution, zone, messageIdHash, messageHash, recordsRoot, records, codes };
}

/** Receipt of a governance transaction. */
export interface GovernanceReceipt {
  /** sha256 of the transaction's bytes. */
  readonly hash: Uint8Array;
  readonly granted: boolean;
  /** Why the transaction was refused; "" if it was granted. */
  readonly reason: string;
  /** Public keys that authorized it, hexadecimal, for the audit trail. Absent if none did. */
  readonly signers?: readonly string[];
}

/** The block to which receipts belong. */
export interface ReceiptBlock {
  readonly height: number;
  /** Block time, ms since the Unix epoch. */
  readonly time: number;
}

/** The fields that a message's leaf binds in addition to records and codes. */
export interface ReceiptContext extends ReceiptBlock {
  readonly institution: number;
  readonly kind: number;
  readonly zone: number;
  /** Position in the block of the message's first payment. */
  readonly first: number;
  /** Number of payments in all messages executed in the block. */
  readonly receipts: number;
}

/**
 * Returns the leaf of one message: `sha256(sha256(recordsRoot ‖ messageHash) ‖
 * sha256(codesRoot 32, institution u32, kind u16, zone u16,
 * first position u32, payments of the block u32, height u64, time u64))`. Roots are mixed with their counts.
 */
export function messageLeaf(
  { recordsRoot, messageHash }: Pick<ReceiptSource, "recordsRoot" | "messageHash">,
  codesRoot: Uint8Array,
  context: ReceiptContext,
): Uint8Array {
  const chunk = new Uint8Array(64);
  chunk.set(codesRoot, 0);
  writeContext(viewOf(chunk), 0, context);
  return hash(concat(hash(concat(recordsRoot, messageHash)), hash(chunk)));
}

/** Writes the second half of a chunk, after the codesRoot. The chunk begins at `at`. */
function writeContext(view: DataView, at: number, context: ReceiptContext): void {
  view.setUint32(at + 32, context.institution, true);
  view.setUint16(at + 36, context.kind, true);
  view.setUint16(at + 38, context.zone, true);
  view.setUint32(at + 40, context.first, true);
  view.setUint32(at + 44, context.receipts, true);
  writeU64(view, at + 48, context.height);
  writeU64(view, at + 56, context.time);
}

/** Writes the root and leaf count of one tree, as the chunk that `mixedRoot` hashes. The chunk begins at `at`. */
function writeMixed(chunks: Uint8Array, view: DataView, at: number, leaves: Uint8Array): void {
  chunks.set(leaves.length === 32 ? leaves : unmixedRoot(leaves), at);
  writeU64(view, at + 32, leaves.length / 32);
}

/** Returns the codes as leaves of 32 bytes, the last padded with zeros. */
export function codeLeaves(codes: Uint8Array): Uint8Array {
  const leaves = new Uint8Array(32 * Math.ceil(codes.length / 32));
  leaves.set(codes);
  return leaves;
}

const governanceMark = 0xffff_ffff;

/** `sha256(transaction hash 32, 0xffffffff u32, refused u32 (0 or 1), height u64, time u64, zero 8)`. */
export function governanceLeaf(
  { hash: transaction, granted }: Pick<GovernanceReceipt, "hash" | "granted">,
  block: ReceiptBlock,
): Uint8Array {
  const chunk = new Uint8Array(64);
  const view = viewOf(chunk);
  chunk.set(transaction, 0);
  view.setUint32(32, governanceMark, true);
  view.setUint32(36, granted ? 0 : 1, true);
  writeU64(view, 40, block.height);
  writeU64(view, 48, block.time);
  return hash(chunk);
}

/** Returns the leaves of a block's receipts, 32 bytes each: messages in order, then governance. */
export function receiptLeaves(
  sources: readonly ReceiptSource[],
  governance: readonly GovernanceReceipt[],
  block: ReceiptBlock,
): Uint8Array {
  const receipts = sources.reduce((sum, source) => sum + source.codes.length, 0);
  // The chunks of all messages are in one buffer, so that each step takes one call of the hashing library.
  const chunks = new Uint8Array(64 * sources.length);
  const view = viewOf(chunks);
  for (const [i, { codes }] of sources.entries()) writeMixed(chunks, view, 64 * i, codeLeaves(codes));
  const codesRoots = hashChunks(chunks);
  let first = 0;
  for (const [i, { institution, kind, zone, codes }] of sources.entries()) {
    chunks.set(codesRoots.subarray(32 * i, 32 * i + 32), 64 * i);
    writeContext(view, 64 * i, { ...block, institution, kind, zone, first, receipts });
    first += codes.length;
  }
  const contextHashes = hashChunks(chunks);
  for (const [i, { recordsRoot, messageHash }] of sources.entries()) {
    chunks.set(recordsRoot, 64 * i);
    chunks.set(messageHash, 64 * i + 32);
  }
  const contentHashes = hashChunks(chunks);
  for (let i = 0; i < sources.length; i++) {
    chunks.set(contentHashes.subarray(32 * i, 32 * i + 32), 64 * i);
    chunks.set(contextHashes.subarray(32 * i, 32 * i + 32), 64 * i + 32);
  }
  return concat(hashChunks(chunks), ...governance.map((receipt) => governanceLeaf(receipt, block)));
}

/** Returns the published root over the receipt leaves. An empty block has one too. */
export function receiptsRoot(leaves: Uint8Array): Uint8Array {
  return merkleRoot(leaves);
}

/** Returns the number of records that moved no money. */
export function countUnsettled(codes: Uint8Array): number {
  let unsettled = 0;
  for (let i = 0; i < codes.length; i++) if (codes[i] !== 0) unsettled += 1;
  return unsettled;
}

export const countRejected = (codes: Uint8Array): number =>
  codes.reduce((sum, code) => (isRejection(code) ? sum + 1 : sum), 0);

/** Length of an id in a block's digest: its 16 bytes, tag u32, place u32 (`remembered-ids/layout.ts`). */
const listedIdBytes = 24;
/** Memory for the ids of most blocks. Clearing and collecting new memory would take a third of the time. */
const scratch = new Uint8Array(1 << 20);

/** A block's ids, ascending by position and then descending by kind. */
export interface IdList {
  readonly view: DataView;
  /** Bytes written. */
  length: number;
}

/** Begins a list of at most so many ids. The next list may use the same memory. */
export function openIdList(ids: number): IdList {
  const bytes = listedIdBytes * ids;
  return { view: viewOf(bytes <= scratch.length ? scratch : new Uint8Array(bytes)), length: 0 };
}

/** Appends the id whose 16 bytes begin at `at` of `source`. */
export function listId(list: IdList, source: DataView, at: number, tag: number, place: number): void {
  const { view, length } = list;
  copyWords(source, at, view, length, 4);
  view.setInt32(length + 16, tag, true);
  view.setInt32(length + 20, place, true);
  list.length = length + listedIdBytes;
}

/** Returns the SHA-256 of the list. No proof is about a single id, so a tree would only cost more. */
export function idListDigest({ view, length }: IdList): Uint8Array {
  return flatHash(new Uint8Array(view.buffer, 0, length));
}

/** Returns the digest of the ids that a block consumed. A bundle entry has those of the message it stands for. */
export function idsDigest(sources: readonly ReceiptSource[]): Uint8Array {
  const list = openIdList(sources.reduce((sum, { codes }) => sum + 3 * codes.length, 0));
  let position = 0;
  for (const source of sources) {
    if (source.kind === resolutionsKind) listResolutions(list, source, position);
    else (source.kind === creditBundle ? listEntries : listMessage)(list, source, position);
    position += source.codes.length;
  }
  return idListDigest(list);
}

const idKind = creditTransfer | messageIdKind;

/** Lists the ids that a record with this code has used up: both, or else at most its number. */
function listPayment(
  list: IdList,
  records: DataView,
  start: number,
  institution: number,
  position: number,
  code: number,
): void {
  const creditor = creditorOf(records, start) | (code === 0 ? 0 : noticeBit);
  const place = placeOf(position, creditor);
  if (hasReference(records, start)) {
    const tag = tagOf(creditTransfer | referenceKind, institution, creditor);
    listId(list, records, start + recordOffset.reference, tag, place);
  }
  if (isReceived(code))
    listId(list, records, start + recordOffset.uetr, tagOf(creditTransfer, institution, creditor), place);
}

const usesId = (records: DataView, start: number, code: number): boolean =>
  isReceived(code) || usesOnlyNumber(records, start, code);

function listMessage(list: IdList, source: ReceiptSource, first: number): void {
  const { institution, records, codes, messageIdHash } = source;
  if (!codes.some(consumesMessageId)) return;
  listId(list, viewOf(messageIdHash), 0, tagOf(idKind, institution), placeOf(first, countUnsettled(codes)));
  const view = viewOf(records);
  for (let i = 0; i < codes.length; i++)
    if (usesId(view, recordLength * i, codes[i]!))
      listPayment(list, view, recordLength * i, institution, first + i, codes[i]!);
}

function listResolutions(list: IdList, { records, codes }: ReceiptSource, first: number): void {
  const view = viewOf(records);
  for (const [i, code] of codes.entries()) {
    const at = resolutionLength * i;
    const id = pendingId(records.subarray(at + pendingOffset.message), view.getUint16(at + pendingOffset.index, true));
    const reasonCode = readReasonCode(records.subarray(at + pendingOffset.reasonCode));
    const detail = resolutionDetail({ code, reasonCode });
    listId(list, viewOf(id), 0, tagOf(resolutionIdKind, 0, detail), placeOf(first + i, detail));
    if (code === 0 || claimsNumber(view, at))
      listPayment(list, view, at, view.getUint32(at + entryOffset.institution, true), first + i, code);
  }
}

function listEntries(list: IdList, { records, codes }: ReceiptSource, first: number): void {
  const view = viewOf(records);
  for (let i = 0; i < codes.length; i++) {
    const entry = entryLength * i;
    const institution = view.getUint32(entry + entryOffset.institution, true);
    const code = codes[i] as number;
    if (consumesMessageId(code)) {
      const place = placeOf(first + i, code === 0 ? 0 : 1);
      listId(list, view, entry + entryOffset.messageIdHash, tagOf(idKind, institution), place);
      if (usesId(view, entry, code)) listPayment(list, view, entry, institution, first + i, code);
    }
  }
}
