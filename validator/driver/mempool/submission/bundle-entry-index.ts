/** Finds entries of a batch's bundles by message id, in constant time. */
import { type Batch, batchHeaderLength } from "../../../../protocol/codec/batch.ts";
import { matchesAt } from "../../../../protocol/codec/binary-reader-writer.ts";
import { entryOffset } from "../../../../protocol/codec/payment-bundle.ts";
import { creditBundle, entryLength, messageHeaderLength } from "../../../../protocol/codec/payment-message.ts";
import { randomBytes } from "../../../../protocol/crypto/hash.ts";
import { hashId, hashSeed, seedWords } from "../../../storage/remembered-ids/hash-table.ts";

/** Returns the entry for the institution's message with this id, as a view of the batch. */
export type FindEntry = (institution: number, messageIdHash: Uint8Array) => Uint8Array | undefined;

/** Secret, so that an attacker cannot choose colliding ids. */
const seed = hashSeed(randomBytes(4 * seedWords));

const u32 = (source: Uint8Array, at: number): number =>
  (source[at]! | (source[at + 1]! << 8) | (source[at + 2]! << 16) | (source[at + 3]! << 24)) >>> 0;

/** Like the ledger, this distinguishes ids by their first 16 bytes. */
const hashOf = (institution: number, id: Uint8Array, at: number): number =>
  hashId(seed, u32(id, at), u32(id, at + 4), u32(id, at + 8), u32(id, at + 12), institution);

function startsOfEntries({ messages }: Batch): readonly number[] {
  const starts: number[] = [];
  let at = batchHeaderLength;
  for (const { header, bytes, records } of messages) {
    const end = at + messageHeaderLength + records.length;
    if (header.kind === creditBundle)
      for (let entry = at + messageHeaderLength; entry < end; entry += entryLength) starts.push(entry);
    at += bytes.length;
  }
  return starts;
}

/** Returns undefined if the batch has no bundles. */
export function createEntryFinder(batch: Batch): FindEntry | undefined {
  const { bytes } = batch;
  const starts = startsOfEntries(batch);
  if (starts.length === 0) return undefined;
  const institutionAt = (start: number) => u32(bytes, start + entryOffset.institution);
  /** Entries with equal hashes form a chain of 1-based entry numbers, which ends with 0. */
  const first = new Uint16Array(2 ** Math.ceil(Math.log2(starts.length)));
  const next = new Uint16Array(starts.length + 1);
  const mask = first.length - 1;
  for (let entry = starts.length; entry > 0; entry--) {
    const start = starts[entry - 1]!;
    const chain = hashOf(institutionAt(start), bytes, start + entryOffset.messageIdHash) & mask;
    next[entry] = first[chain]!;
    first[chain] = entry;
  }

  const isOf = (start: number, institution: number, messageIdHash: Uint8Array) =>
    matchesAt(bytes, start + entryOffset.messageIdHash, messageIdHash, 16) && institutionAt(start) === institution;

  return (institution, messageIdHash) => {
    for (let entry = first[hashOf(institution, messageIdHash, 0) & mask]!; entry > 0; entry = next[entry]!) {
      const start = starts[entry - 1]!;
      if (isOf(start, institution, messageIdHash)) return bytes.subarray(start, start + entryLength);
    }
    return undefined;
  };
}
