/**
 * Finds records by the keys of their messages and the references of their unpaid payments. It is in memory, because
 * every document asks it, and a table of random keys on disk would cost each a page.
 */
import { hash, randomInt } from "node:crypto";
import { type FileState, REFERENCES, unpaidPayments } from "./file-record.ts";
import { isDone, type MessageState } from "./message-state.ts";

/** Returns the index key of a message's key, hexadecimal: a positive integer of 48 bits. A collision costs one read. */
export const indexKeyOf = (institution: number, key: string): number =>
  Number.parseInt(key.slice(0, 12), 16) + institution + 1;

export const referenceKeyOf = (institution: number, name: string): number =>
  indexKeyOf(institution, hash("sha256", `reference/${name}`));

/** Unpaid payments of one file that are found by their references. The others are found through the file. */
const MAX_INDEXED_PAYMENTS = 1_000;

export function messageKeysOf(files: readonly FileState[]): readonly number[] {
  const keys: number[] = [];
  for (const { institution, messages } of files)
    for (const { key } of messages) keys.push(indexKeyOf(institution, key));
  return keys;
}

/** Returns the keys of finished files' unpaid payments. The chain and the archive find the paid ones. */
export function unpaidKeysOf(files: readonly FileState[]): readonly number[] {
  const keys: number[] = [];
  for (const file of files) {
    if (!isDone(file.parts) || (file.parts.length > 0 && file.parts.every(isPaid))) continue;
    const unpaid = unpaidPayments(file, MAX_INDEXED_PAYMENTS);
    if (unpaid.length === 0) continue;
    const names = new Set(unpaid.flatMap((one) => REFERENCES.flatMap((name) => one[name] ?? []))).add(file.messageId);
    for (const name of names) keys.push(referenceKeyOf(file.institution, name));
  }
  return keys;
}

const isPaid = (state: MessageState): boolean => state.kind === "settled" && state.reasons.length === 0;

/** The newest records that are found under one key. */
export const MAX_RECORDS_PER_KEY = 16;

const SLOT_BITS = 18;
const SLOTS = 2 ** SLOT_BITS;
const KEYS_PER_SEGMENT = 0.75 * SLOTS;
/** 60 MB for 3.9 million keys: twice as many as a store of the default size has. */
const MAX_SEGMENTS = 20;
/** What a key takes on disk with its share of a record, at least, bytes. */
const MIN_STORED_BYTES = 100;

const createSegment = () => ({ keys: new Float64Array(SLOTS), ids: new Uint32Array(SLOTS), size: 0 });

/** Hash tables with linear probing. Nothing is deleted but the oldest table, so an id may be of a record that is gone. */
export class KeyIndex {
  /** Newest first. */
  private readonly segments = [createSegment()];
  private readonly maxSegments: number;
  /** A bank chooses its keys, but must not choose their slots. */
  private readonly factors = { low: randomInt(2 ** 32) | 1, high: randomInt(2 ** 32) | 1 };

  /** `storedBytes`: how much the store keeps of finished records. */
  constructor(storedBytes: number) {
    this.maxSegments = Math.min(MAX_SEGMENTS, 1 + Math.ceil(storedBytes / MIN_STORED_BYTES / KEYS_PER_SEGMENT));
  }

  add(key: number, id: number): void {
    if (this.segments[0]!.size === KEYS_PER_SEGMENT) {
      this.segments.unshift(createSegment());
      this.segments.splice(this.maxSegments);
    }
    const segment = this.segments[0]!;
    const { keys, ids } = segment;
    let slot = this.firstSlotOf(key);
    let oldest = slot;
    let equal = 0;
    for (; keys[slot] !== 0; slot = (slot + 1) % SLOTS) {
      if (keys[slot] !== key) continue;
      if (ids[slot] === id) return;
      if (equal++ === 0 || ids[slot]! < ids[oldest]!) oldest = slot;
    }
    // A reference that every payment has would otherwise fill the table with one long run.
    if (equal === MAX_RECORDS_PER_KEY) slot = oldest;
    else segment.size += 1;
    keys[slot] = key;
    ids[slot] = id;
  }

  /** Returns the ids of the newest records with this key, newest first. */
  find(key: number): readonly number[] {
    const found: number[] = [];
    const first = this.firstSlotOf(key);
    for (const { keys, ids } of this.segments)
      for (let slot = first; keys[slot] !== 0; slot = (slot + 1) % SLOTS)
        if (keys[slot] === key && !found.includes(ids[slot]!)) found.push(ids[slot]!);
    return found.length < 2 ? found : found.sort((a, b) => b - a).slice(0, MAX_RECORDS_PER_KEY);
  }

  private firstSlotOf(key: number): number {
    const { low, high } = this.factors;
    return (Math.imul(key, low) + Math.imul(key / 2 ** 32, high)) >>> (32 - SLOT_BITS);
  }
}
