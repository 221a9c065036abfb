/**
 * Builds a block's receipts as Merkle leaves, and the digest of the keys that it executed (docs/reference/formats.md, Receipts),
 * for execution and for proofs. A message is one leaf over two trees: its records, which its institution signed, and
 * its codes, one byte for each payment.
 */
import { hash } from "@chainsafe/hashtree";
import { concat, copyWords, viewOf, writeU64 } from "../codec/binary-reader-writer.ts";
import { hashChunks, merkleRoot, unmixedRoot } from "../codec/merkle.ts";
import { entryOffset } from "../codec/payment-bundle.ts";
import {
  creditBundle,
  creditTransfer,
  entryLength,
  type PaymentMessage,
  recordLeaves,
  recordLength,
} from "../codec/payment-message.ts";
import { consumesNoKey } from "./receipt-codes.ts";

/** One message of a block with its results. */
export interface ReceiptSource {
  readonly kind: number;
  readonly institution: number;
  readonly zone: number;
  /** 32 bytes each. */
  readonly messageKey: Uint8Array;
  readonly messageHash: Uint8Array;
  readonly recordsRoot: Uint8Array;
  /** 64 bytes for each payment, 128 for each bundle entry. */
  readonly records: Uint8Array;
  readonly codes: Uint8Array;
}

export function receiptSource(
  { header, records }: PaymentMessage,
  messageHash: Uint8Array,
  codes: Uint8Array,
): ReceiptSource {
  const { kind, institution, zone, messageKey, recordsRoot } = header;
  return { kind, institution, zone, messageKey, messageHash, recordsRoot, records, codes };
}

/** Receipt of a governance transaction. */
export interface GovernanceReceipt {
  /** sha256 of the transaction's bytes. */
  readonly hash: Uint8Array;
  readonly granted: boolean;
  /** Why the transaction was refused; "" if it was granted. */
  readonly reason: string;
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
 * Returns the leaf of one message: `sha256(recordsRoot ‖ sha256(codesRoot 32, institution u32, kind u16, zone u16,
 * first position u32, payments of the block u32, height u64, time u64))`. Roots are mixed with their counts.
 */
export function messageLeaf(recordsRoot: Uint8Array, codesRoot: Uint8Array, context: ReceiptContext): Uint8Array {
  const chunk = new Uint8Array(64);
  chunk.set(codesRoot, 0);
  writeContext(viewOf(chunk), 0, context);
  return hash(concat(recordsRoot, hash(chunk)));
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
  for (const [i, { recordsRoot }] of sources.entries()) {
    chunks.set(recordsRoot, 64 * i);
    chunks.set(contextHashes.subarray(32 * i, 32 * i + 32), 64 * i + 32);
  }
  return concat(hashChunks(chunks), ...governance.map((receipt) => governanceLeaf(receipt, block)));
}

/** Returns the published root over the receipt leaves. An empty block has one too. */
export function receiptsRoot(leaves: Uint8Array): Uint8Array {
  return merkleRoot(leaves);
}

/**
 * Returns what a message adds to the executed keys. `id`: a payment settled, so the institution's message id is used
 * up. `bytes`: none settled, so another message may use the id, but this exact one never executes again. `nothing`: the
 * message was not its institution's, or not in time.
 */
export function consumedKeyKind(codes: Uint8Array): "id" | "bytes" | "nothing" {
  if (codes.includes(0)) return "id";
  return consumesNoKey(codes[0] as number) ? "nothing" : "bytes";
}

/**
 * Returns the digest of the keys that a block consumed. Each message has a leaf, and each bundle entry that of the
 * message it stands for: `sha256(uetrs 32 ‖ institution u32, kind u16, 1: message id, 2: message bytes u16, settled
 * u32, zero u32, first 16 bytes of messageKey or messageHash)`. `uetrs` is the mixed Merkle root of the settled
 * payments' UETRs, four to a chunk of 64 bytes.
 */
export function keysDigest(sources: readonly ReceiptSource[]): Uint8Array {
  const maxChunks = sources.reduce((sum, { kind, codes: { length } }) => {
    return sum + (kind === creditBundle ? length : chunksOf(length));
  }, 0);
  const memory = maxChunks <= scratchChunks ? scratch : new Uint8Array(160 * maxChunks);
  const keys = memory.subarray(0, 64 * maxChunks);
  const uetrs = memory.subarray(64 * maxChunks, 128 * maxChunks).fill(0);
  const hashes = memory.subarray(128 * maxChunks);
  const consumed: Consumed = { keys: viewOf(keys), uetrs: viewOf(uetrs), messages: 0, chunks: 0 };
  for (const source of sources) (source.kind === creditBundle ? consumeEntries : consumeMessage)(consumed, source);
  const { messages, chunks } = consumed;

  const leaves = hashChunks(uetrs.subarray(0, 64 * chunks), hashes);
  const leafView = viewOf(leaves);
  const mixed = uetrs.subarray(0, 64 * messages).fill(0);
  const view = viewOf(mixed);
  let from = 0;
  for (let at = 0; at < mixed.length; at += 64) {
    const count = chunksOf(consumed.keys.getUint32(at + settledOffset, true));
    // Nearly every entry has one leaf, and a `subarray` for each would cost more than its hash.
    if (count === 1) {
      copyWords(leafView, from, view, at, 8);
      view.setUint32(at + 32, 1, true);
    } else writeMixed(mixed, view, at, leaves.subarray(from, from + 32 * count));
    from += 32 * count;
  }
  const roots = viewOf(hashChunks(mixed, hashes));
  for (let i = 0; i < messages; i++) copyWords(roots, 32 * i, consumed.keys, 64 * i, 8);
  return merkleRoot(hashChunks(keys.subarray(0, 64 * messages), hashes));
}

/** Capacity of the scratch buffer: 8,192 bundle entries, or 32,768 payments in other messages. */
const scratchChunks = 8_192;
/**
 * Memory for a block's keys, its UETRs and their hashes. New memory for each block would have to be cleared and
 * collected, which takes a third of the time.
 */
const scratch = new Uint8Array(160 * scratchChunks);

/** The keys that messages consumed, and the UETRs of their settled payments. */
interface Consumed {
  /** A chunk of 64 bytes for each message; its first half will be the root of its UETRs. */
  readonly keys: DataView;
  /** Four UETRs to a chunk of 64 bytes. Each message begins a new one. */
  readonly uetrs: DataView;
  messages: number;
  /** Number of chunks of UETRs. */
  chunks: number;
}

const settledOffset = 40;
const chunksOf = (uetrs: number) => Math.ceil(uetrs / 4);

/** Adds the key that begins at `at` of `key`: a message id if payments settled, otherwise the message's hash. */
function consume(into: Consumed, institution: number, kind: number, settled: number, key: DataView, at: number): void {
  const chunk = 64 * into.messages;
  into.keys.setUint32(chunk + 32, institution, true);
  into.keys.setUint16(chunk + 36, kind, true);
  into.keys.setUint16(chunk + 38, settled > 0 ? 1 : 2, true);
  into.keys.setUint32(chunk + settledOffset, settled, true);
  into.keys.setUint32(chunk + settledOffset + 4, 0, true);
  copyWords(key, at, into.keys, chunk + 48, 4);
  into.messages += 1;
  into.chunks += chunksOf(settled);
}

function consumeMessage(into: Consumed, { institution, kind, records, codes, messageKey, messageHash }: ReceiptSource) {
  if (consumedKeyKind(codes) === "nothing") return;
  const view = viewOf(records);
  let settled = 0;
  for (let i = 0; i < codes.length; i++)
    if (codes[i] === 0) copyWords(view, recordLength * i, into.uetrs, 64 * into.chunks + 16 * settled++, 4);
  consume(into, institution, kind, settled, viewOf(settled > 0 ? messageKey : messageHash), 0);
}

/** Adds the keys of the messages that a bundle's entries stand for. */
function consumeEntries(into: Consumed, { records, codes }: ReceiptSource): void {
  const view = viewOf(records);
  let names: DataView | undefined;
  for (let i = 0; i < codes.length; i++) {
    const entry = entryLength * i;
    const institution = view.getUint32(entry + entryOffset.institution, true);
    if (codes[i] === 0) {
      copyWords(view, entry, into.uetrs, 64 * into.chunks, 4);
      consume(into, institution, creditTransfer, 1, view, entry + entryOffset.messageKey);
    } else if (!consumesNoKey(codes[i] as number)) {
      names ??= viewOf(recordLeaves(creditBundle, records));
      consume(into, institution, creditTransfer, 0, names, 32 * i);
    }
  }
}
