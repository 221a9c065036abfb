/**
 * Message ids that outlive the other ids of their block. A copy of a message is valid until its last date closes,
 * so the id of one that was executed before that date opened is kept here until then (docs/reference/duplicates.md).
 */
import { assert } from "../../../../lib/assert.ts";
import { concat, readU64, viewOf, writeU64 } from "../../../codec/binary-reader-writer.ts";
import { flatHash } from "../../../codec/flat-hash.ts";
import { isRemembered } from "./duplicate-window.ts";
import { createMemoryIds } from "./in-memory.ts";
import type { IdLocation } from "./store.ts";

/** Bytes of an entry: the id's first 16, institution u16, records that moved no money u16, date u32, height u64. */
export const keptIdLength = 32;
const offset = { institution: 16, unsettled: 18, date: 20, height: 24 } as const;

/** The ids that are kept for one date, in the order of execution. */
interface Day {
  bytes: Uint8Array;
  length: number;
  /** A hash chain over the entries, which only ever leave together. */
  digest: Uint8Array;
}

export class KeptIds {
  private readonly days = new Map<number, Day>();
  private index = createMemoryIds(16);
  private counts = new Map<number, number>();
  private committedCounts = new Map<number, number>();
  private cachedRoot: Uint8Array | undefined;

  /** `entries`: as `encode` returns them. */
  constructor(entries: Uint8Array = new Uint8Array(0)) {
    for (let at = 0; at < entries.length; at += keptIdLength) this.append(entries.subarray(at, at + keptIdLength));
  }

  countOf(institution: number): number {
    return this.counts.get(institution) ?? 0;
  }

  /** Like `countOf`, as of the newest root. */
  committedCountOf(institution: number): number {
    return this.committedCounts.get(institution) ?? 0;
  }

  /** Finds the id that begins at byte `at` of `source`. The detail is the one with which its block remembered it. */
  find(institution: number, source: Uint8Array, at = 0): Omit<IdLocation, "position"> | undefined {
    return this.counts.has(institution) ? this.index.find(0, institution, source, at) : undefined;
  }

  /** Keeps an id for as long as the ledger may accept this date, yyyymmdd. */
  keep(institution: number, id: Uint8Array, date: number, height: number, unsettled: number): void {
    assert(this.find(institution, id) === undefined, "a kept id executes once");
    const entry = new Uint8Array(keptIdLength);
    const view = viewOf(entry);
    entry.set(id.subarray(0, offset.institution));
    view.setUint16(offset.institution, institution, true);
    view.setUint16(offset.unsettled, unsettled, true);
    view.setUint32(offset.date, date, true);
    writeU64(view, offset.height, height);
    this.append(entry);
  }

  /** Drops the dates that have closed for good. `forgottenUntil`: time of the newest forgotten block, ms. */
  prune(forgottenUntil: number): void {
    const closed = [...this.days.keys()].filter((date) => !isRemembered(date, forgottenUntil));
    if (closed.length === 0) return;
    for (const date of closed) this.days.delete(date);
    this.cachedRoot = undefined;
    this.index = createMemoryIds(16);
    this.counts = new Map();
    for (const { bytes, length } of this.days.values()) this.addToIndex(bytes.subarray(0, length));
  }

  /** Returns the sha256 of the dates' digests, ascending by date. */
  root(): Uint8Array {
    if (!this.cachedRoot) this.committedCounts = new Map(this.counts);
    this.cachedRoot ??= flatHash(concat(...this.sortedDays().map(({ digest }) => digest)));
    return this.cachedRoot;
  }

  /** Returns all entries, by date and then in the order of execution. */
  encode(): Uint8Array {
    return concat(...this.sortedDays().map(({ bytes, length }) => bytes.subarray(0, length)));
  }

  private sortedDays(): readonly Day[] {
    return [...this.days].sort(([one], [other]) => one - other).map(([, day]) => day);
  }

  private append(entry: Uint8Array): void {
    const date = viewOf(entry).getUint32(offset.date, true);
    const day = this.days.get(date) ?? { bytes: new Uint8Array(keptIdLength), length: 0, digest: new Uint8Array(32) };
    this.days.set(date, day);
    if (day.length === day.bytes.length) day.bytes = concat(day.bytes, new Uint8Array(day.length));
    day.bytes.set(entry, day.length);
    day.length += keptIdLength;
    day.digest = flatHash(concat(day.digest, entry));
    this.cachedRoot = undefined;
    this.addToIndex(entry);
  }

  private addToIndex(entries: Uint8Array): void {
    const view = viewOf(entries);
    for (let at = 0; at < entries.length; at += keptIdLength) {
      const institution = view.getUint16(at + offset.institution, true);
      const height = readU64(view, at + offset.height) ?? 0;
      const date = view.getUint32(at + offset.date, true);
      this.index.add(0, institution, entries, at, height, date, view.getUint16(at + offset.unsettled, true));
      this.counts.set(institution, this.countOf(institution) + 1);
    }
  }
}

/** Far more than the longest window and the horizon have, also on a chain that ends few eras. */
const maxDates = 4_096;

/** Returns whether a snapshot's entries are in the order that `KeptIds.encode` gives them. */
export function areKeptIdsCanonical(entries: Uint8Array): boolean {
  const view = viewOf(entries);
  let last = 0;
  let dates = 0;
  for (let at = 0; at < entries.length; at += keptIdLength) {
    const date = view.getUint32(at + offset.date, true);
    if (date < last) return false;
    if (date > last) dates += 1;
    last = date;
  }
  return dates <= maxDates;
}
