/**
 * Finds records by the ids of their messages and the references of their unpaid payments. It is in memory, because
 * every document asks it, and a table of random terms on disk would cost each a page.
 */
import { hash, randomInt } from "node:crypto";
import { type FileState, REFERENCES, unpaidPayments } from "./file-record.ts";
import { isDone, type MessageState } from "./message-state.ts";

/** Returns the term of a message's id hash, hexadecimal: a positive integer of 48 bits. A collision costs one read. */
export const termOf = (institution: number, idHash: string): number =>
  Number.parseInt(idHash.slice(0, 12), 16) + institution + 1;

export const referenceTermOf = (institution: number, name: string): number =>
  termOf(institution, hash("sha256", `reference/${name}`));

/** Unpaid payments of one file that are found by their references. The others are found through the file. */
const MAX_INDEXED_PAYMENTS = 1_000;

export function messageTermsOf(files: readonly FileState[]): readonly number[] {
  const terms: number[] = [];
  for (const { institution, messages } of files)
    for (const { idHash } of messages) terms.push(termOf(institution, idHash));
  return terms;
}

/** Returns the terms of finished files' unpaid payments. The chain and the archive find the paid ones. */
export function unpaidTermsOf(files: readonly FileState[]): readonly number[] {
  const terms: number[] = [];
  for (const file of files) {
    if (!isDone(file.parts) || (file.parts.length > 0 && file.parts.every(isPaid))) continue;
    const unpaid = unpaidPayments(file, MAX_INDEXED_PAYMENTS);
    if (unpaid.length === 0) continue;
    const names = new Set(unpaid.flatMap((one) => REFERENCES.flatMap((name) => one[name] ?? []))).add(file.messageId);
    for (const name of names) terms.push(referenceTermOf(file.institution, name));
  }
  return terms;
}

const isPaid = (state: MessageState): boolean => state.kind === "settled" && state.reasons.length === 0;

/** The newest records that are found under one term. */
export const MAX_RECORDS_PER_TERM = 16;

const SLOT_BITS = 18;
const SLOTS = 2 ** SLOT_BITS;
const TERMS_PER_SEGMENT = 0.75 * SLOTS;
/** 60 MB for 3.9 million terms: twice as many as a store of the default size has. */
const MAX_SEGMENTS = 20;
/** What a term takes on disk with its share of a record, at least, bytes. */
const MIN_STORED_BYTES = 100;

const createSegment = () => ({ terms: new Float64Array(SLOTS), ids: new Uint32Array(SLOTS), size: 0 });

/** Hash tables with linear probing. Nothing is deleted but the oldest table, so an id may be of a record that is gone. */
export class RecordIndex {
  /** Newest first. */
  private readonly segments = [createSegment()];
  private readonly maxSegments: number;
  /** A bank chooses its terms, but must not choose their slots. */
  private readonly factors = { low: randomInt(2 ** 32) | 1, high: randomInt(2 ** 32) | 1 };

  /** `storedBytes`: how much the store keeps of finished records. */
  constructor(storedBytes: number) {
    this.maxSegments = Math.min(MAX_SEGMENTS, 1 + Math.ceil(storedBytes / MIN_STORED_BYTES / TERMS_PER_SEGMENT));
  }

  add(term: number, id: number): void {
    if (this.segments[0]!.size === TERMS_PER_SEGMENT) {
      this.segments.unshift(createSegment());
      this.segments.splice(this.maxSegments);
    }
    const segment = this.segments[0]!;
    const { terms, ids } = segment;
    let slot = this.firstSlotOf(term);
    let oldest = slot;
    let equal = 0;
    for (; terms[slot] !== 0; slot = (slot + 1) % SLOTS) {
      if (terms[slot] !== term) continue;
      if (ids[slot] === id) return;
      if (equal++ === 0 || ids[slot]! < ids[oldest]!) oldest = slot;
    }
    // A reference that every payment has would otherwise fill the table with one long run.
    if (equal === MAX_RECORDS_PER_TERM) slot = oldest;
    else segment.size += 1;
    terms[slot] = term;
    ids[slot] = id;
  }

  /** Returns the ids of the newest records with this term, newest first. */
  find(term: number): readonly number[] {
    const found: number[] = [];
    const first = this.firstSlotOf(term);
    for (const { terms, ids } of this.segments)
      for (let slot = first; terms[slot] !== 0; slot = (slot + 1) % SLOTS)
        if (terms[slot] === term && !found.includes(ids[slot]!)) found.push(ids[slot]!);
    return found.length < 2 ? found : found.sort((a, b) => b - a).slice(0, MAX_RECORDS_PER_TERM);
  }

  private firstSlotOf(term: number): number {
    const { low, high } = this.factors;
    return (Math.imul(term, low) + Math.imul(term / 2 ** 32, high)) >>> (32 - SLOT_BITS);
  }
}
