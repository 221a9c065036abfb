/** Encodes block ranges (docs/reference/formats.md, Block range). Each range has exactly one valid encoding. */

import { utf8ToBytes } from "@noble/hashes/utils.js";
import { bytesEqual, createReader, createWriter, type Reader } from "../../codec/binary-reader-writer.ts";
import { type Decoded, decoded, refused } from "../../codec/decode-result.ts";
import { checkMessage, type PaymentMessage } from "../../codec/payment-message.ts";
import { eraDepth } from "../state/era-length.ts";
import {
  type ChainReceipts,
  chainReceiptsLength,
  readChainReceipts,
  writeChainReceipts,
} from "../trees/chain-receipts.ts";
import { eraEndOf } from "../trees/receipt-history-tree.ts";
import type { ReceiptBlock } from "../trees/receipt-tree.ts";
import { componentPathLength, decodeCoverage, encodeCoverage } from "../trees/state-root.ts";
import {
  decodeHandover,
  encodeHandover,
  type Handover,
  readHistory,
  type StateProof,
  writeHistory,
  writeSized,
} from "./settlement-proof-codec.ts";

export interface RangeMessage {
  readonly signed: PaymentMessage;
  /** One receipt code for each payment. */
  readonly codes: Uint8Array;
}

/** What a block executed. `time`: ms since the Unix epoch. */
export interface RangeBlock extends ReceiptBlock, ChainReceipts {
  readonly messages: readonly RangeMessage[];
  readonly governance: readonly { readonly transaction: Uint8Array; readonly granted: boolean }[];
}

export const hasReceipts = ({
  messages,
  resolutions,
  closings,
  sweeps,
  notifications,
  governance,
}: RangeBlock): boolean =>
  messages.length + resolutions.length + closings.length + sweeps.length + notifications.length + governance.length > 0;

/** The path from a block's history leaf to a state root, with the final header that names this root. */
export interface RangeProof extends StateProof, Handover {}

/** Consecutive blocks of one era, from height `first` to `last`. */
export interface BlockRange {
  readonly first: number;
  readonly last: number;
  /** The genesis document if the range begins its chain, otherwise empty. */
  readonly genesis: Uint8Array;
  /** Ascending. Blocks without receipts are left out: they all have the same leaf. */
  readonly blocks: readonly RangeBlock[];
  /** The 12 siblings of the first block within the era. */
  readonly firstPath: Uint8Array;
  /** Proof of the last block. */
  readonly proof: RangeProof;
}

/** Largest range in bytes. Blocks are never split, and one may have 320 batches of 640 KiB. */
export const maxRangeBytes = 256 << 20;
export const eraPathLength = 32 * eraDepth;
const magic = utf8ToBytes("VSR1");

export function encodeRange({ first, last, genesis, blocks, firstPath, proof }: BlockRange): Uint8Array {
  const out = createWriter(blocks.reduce((sum, block) => sum + encodedLength(block), 16_384));
  out.bytes(magic);
  out.u64(first);
  out.u64(last);
  writeSized(out, genesis);
  out.u32(blocks.length);
  for (const { height, time, messages, governance, ...made } of blocks) {
    out.u64(height);
    out.u64(time);
    out.u32(messages.length);
    for (const { signed, codes } of messages) {
      writeSized(out, signed.bytes);
      out.bytes(codes);
    }
    writeChainReceipts(out, made);
    out.u32(governance.length);
    for (const { transaction, granted } of governance) {
      writeSized(out, transaction);
      out.u8(granted ? 1 : 0);
    }
  }
  out.bytes(firstPath);
  out.bytes(encodeRangeProof(proof));
  return out.finish();
}

/** Returns the bytes that a block takes in a range. */
export const encodedLength = ({ messages, governance, ...made }: RangeBlock): number =>
  chainReceiptsLength(made) +
  messages.reduce((sum, { signed, codes }) => sum + 4 + signed.bytes.length + codes.length, 24) +
  governance.reduce((sum, { transaction }) => sum + 5 + transaction.length, 0);

export function encodeRangeProof(proof: RangeProof): Uint8Array {
  const out = createWriter(8_192);
  writeHistory(out, proof.history);
  out.bytes(proof.historyPath);
  writeSized(out, encodeCoverage(proof));
  out.bytes(proof.coveragePath);
  out.bytes(encodeHandover(proof));
  return out.finish();
}

/** Returns undefined for bytes that `encodeRangeProof` would not write. */
export function decodeRangeProof(bytes: Uint8Array): RangeProof | undefined {
  const input = createReader(bytes);
  const history = readHistory(input);
  const historyPath = input.bytes(componentPathLength).slice();
  const coverage = decodeCoverage(input.bytes(input.u32()));
  const coveragePath = input.bytes(componentPathLength).slice();
  const signed = decodeHandover(input.bytes(input.remaining).slice());
  if (!coverage || !signed || history.era.length !== eraPathLength) return undefined;
  const proof = { history, historyPath, ...coverage, coveragePath, ...signed };
  return bytesEqual(encodeRangeProof(proof), bytes) ? proof : undefined;
}

/** Checks the layout, and each message's records against its header. The result has views into `bytes`. */
export function decodeRange(bytes: Uint8Array): Decoded<BlockRange> {
  if (bytes.length > maxRangeBytes) return refused("range: too large", "too-large");
  const input = createReader(bytes);
  if (!bytesEqual(input.bytes(4), magic)) return refused("range: magic");
  const first = input.u64();
  const last = input.u64();
  if (first < 1 || last < first || last > eraEndOf(first)) return refused("range: its heights are not of one era");
  const genesis = input.bytes(input.u32());
  const blocks: RangeBlock[] = [];
  for (let left = input.u32(); left > 0; left--) {
    const block = readRangeBlock(input);
    if (block.kind === "refused") return block;
    const { height } = block.value;
    if (height <= (blocks.at(-1)?.height ?? first - 1) || height > last)
      return refused("range: a block is out of order");
    blocks.push(block.value);
  }
  const firstPath = input.bytes(eraPathLength);
  const proof = decodeRangeProof(input.bytes(input.remaining));
  return proof ? decoded({ first, last, genesis, blocks, firstPath, proof }) : refused("range: invalid layout");
}

function readRangeBlock(input: Reader): Decoded<RangeBlock> {
  const height = input.u64();
  const time = input.u64();
  const messages: RangeMessage[] = [];
  for (let left = input.u32(); left > 0; left--) {
    const message = checkMessage(input.bytes(input.u32()));
    if (message.kind === "refused") return message;
    messages.push({ signed: message.value, codes: input.bytes(message.value.header.count) });
  }
  const made = readChainReceipts(input);
  if (!made) return refused("range: resolutions or closings have an invalid layout");
  const governance: RangeBlock["governance"][number][] = [];
  const transactions = input.u32();
  if (transactions > 0xffff) return refused("range: too many transactions in a block", "too-large");
  while (governance.length < transactions) {
    const transaction = input.bytes(input.u32());
    const granted = input.u8();
    if (input.failed || granted > 1) return refused("range: a transaction has an invalid layout");
    governance.push({ transaction, granted: granted === 1 });
  }
  const block = { height, time, messages, governance, ...made };
  return input.failed || !hasReceipts(block) ? refused("range: a block has an invalid layout") : decoded(block);
}
