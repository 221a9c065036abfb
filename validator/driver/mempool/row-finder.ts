/** Finds rows of a batch's sheets by message id, in one step whatever else the batch contains. */
import { type Batch, batchHeaderLength } from "../../../protocol/codec/batch.ts";
import { hasAt } from "../../../protocol/codec/bytes.ts";
import { creditSheet, messageHeaderLength, rowLength } from "../../../protocol/codec/payment-message.ts";
import { rowOffset } from "../../../protocol/codec/sheet.ts";
import { randomBytes } from "../../../protocol/crypto/hash.ts";
import { hashKey, hashSeed, seedWords } from "../../storage/key-table.ts";

/** Returns the row for the institution's message with this id, as a view of the batch. */
export type FindRow = (institution: number, messageKey: Uint8Array) => Uint8Array | undefined;

/** A secret, so that nobody can choose many ids with the same hash. */
const seed = hashSeed(randomBytes(4 * seedWords));

const u32 = (source: Uint8Array, at: number): number =>
  (source[at]! | (source[at + 1]! << 8) | (source[at + 2]! << 16) | (source[at + 3]! << 24)) >>> 0;

/** Like the executed keys, this tells ids apart by their first 16 bytes. */
const hashOf = (institution: number, id: Uint8Array, at: number): number =>
  hashKey(seed, u32(id, at), u32(id, at + 4), u32(id, at + 8), u32(id, at + 12), institution);

function startsOfRows({ messages }: Batch): readonly number[] {
  const starts: number[] = [];
  let at = batchHeaderLength;
  for (const { header, bytes } of messages) {
    const end = at + bytes.length;
    if (header.kind === creditSheet)
      for (let row = at + messageHeaderLength; row < end; row += rowLength) starts.push(row);
    at = end;
  }
  return starts;
}

/** Returns undefined if the batch has no sheets. */
export function createRowFinder(batch: Batch): FindRow | undefined {
  const { bytes } = batch;
  const starts = startsOfRows(batch);
  if (starts.length === 0) return undefined;
  const institutionAt = (start: number) => u32(bytes, start + rowOffset.institution);
  /** Rows with equal hashes form a chain. It names them by their number, from 1 on, and ends with 0. */
  const first = new Uint16Array(2 ** Math.ceil(Math.log2(starts.length)));
  const next = new Uint16Array(starts.length + 1);
  const mask = first.length - 1;
  for (let row = starts.length; row > 0; row--) {
    const start = starts[row - 1]!;
    const chain = hashOf(institutionAt(start), bytes, start + rowOffset.messageKey) & mask;
    next[row] = first[chain]!;
    first[chain] = row;
  }

  const isOf = (start: number, institution: number, messageKey: Uint8Array) =>
    hasAt(bytes, start + rowOffset.messageKey, messageKey, 16) && institutionAt(start) === institution;

  return (institution, messageKey) => {
    for (let row = first[hashOf(institution, messageKey, 0) & mask]!; row > 0; row = next[row]!) {
      const start = starts[row - 1]!;
      if (isOf(start, institution, messageKey)) return bytes.subarray(start, start + rowLength);
    }
    return undefined;
  };
}
