/** Reads records from a trail's entries, and tracks the trail's own metadata records. */
import { type AuditRecord, decodeRecord, entryKind, parseAction } from "./record.ts";
import { tileWidth } from "./tiled-merkle-tree.ts";

/** The first difference from what was written. */
export interface TrailViolation {
  readonly kind: "changed" | "left-out" | "reordered" | "added" | "cut";
  /** Number of the entry; seals and parts of long records count too. */
  readonly entry: number;
  /** Last entry of the changed range, if the exact entry can no longer be identified. */
  readonly last: number;
  readonly file: string;
  /** A sentence. */
  readonly message: string;
}

/** Entries whose files are missing. */
export interface Gap {
  readonly entry: number;
  readonly last: number;
  /** Times of the records before and after them, ms since the Unix epoch; 0 if there is none. */
  readonly since: number;
  readonly until: number;
  /** Whether the trail records that its validator deleted them for space. */
  readonly recorded: boolean;
}

/** A complete record. */
export interface TrailRecord {
  readonly record: AuditRecord;
  /** Number of its first entry. */
  readonly entry: number;
  /** True if the files before it are missing. */
  readonly isAfterGap: boolean;
}

/** A record with the origin of its trail. */
export interface RecordWithOrigin extends TrailRecord {
  readonly origin: string;
}

/** Calls `visit` with each value. Returns how the reading ended. */
export function readAll<Value, End>(reading: Iterator<Value, End>, visit: (value: Value) => void): End {
  for (;;) {
    const next = reading.next();
    if (next.done) return next.value;
    visit(next.value);
  }
}

/**
 * Yields the records of several trails in time order, so that a caller comparing them needs to keep only recent ones.
 * Returns how the trails ended.
 */
export function* mergeTrails<End>(
  trails: readonly { readonly origin: string; readonly records: Iterator<TrailRecord, End> }[],
): Generator<RecordWithOrigin, readonly End[]> {
  const next = trails.map(({ records }) => records.next());
  for (;;) {
    let first = -1;
    let time = Number.POSITIVE_INFINITY;
    for (const [i, each] of next.entries()) {
      if (each.done || each.value.record.time >= time) continue;
      first = i;
      time = each.value.record.time;
    }
    const read = next[first];
    const trail = trails[first];
    if (!read || read.done || !trail) return next.flatMap((each) => (each.done ? [each.value] : []));
    yield { origin: trail.origin, ...read.value };
    next[first] = trail.records.next();
  }
}

interface Reader {
  /** Reads entries, of which `first` is the number of the first. */
  read(entries: readonly Uint8Array[], first: number): Generator<TrailRecord, void>;
  /** Steps over a missing bundle. */
  skip(first: number): void;
  /** Returns what was stepped over, and whether the trail records so far that it was dropped. */
  gaps(): readonly Gap[];
  /** Returns the damage if a record names another key than the trail's files. */
  contradiction(): TrailViolation | undefined;
  /** Returns the entries that name a trail's first key, by its name. The log may repeat one of an earlier trail. */
  firstKeys(): ReadonlyMap<string, number>;
}

/** Reassembles long records. One that began or ends in missing entries is skipped. */
export function createReader(verifier: string): Reader {
  let parts: Uint8Array[] = [];
  let start = 0;
  let next = 0;
  let isAfterGap = false;
  let time = 0;
  let dropped = 0;
  const gaps: Omit<Gap, "recorded">[] = [];
  let contradiction: TrailViolation | undefined;
  const firstKeys = new Map<string, number>();

  function trackMetadata(record: AuditRecord): void {
    ({ time } = record);
    const gap = gaps.at(-1);
    if (gap?.until === 0) gaps.splice(-1, 1, { ...gap, until: time });
    const act = record.kind === "action" && record.party === "" ? parseAction(record) : undefined;
    if (act?.act === "trail-dropped") dropped = Math.max(dropped, tileWidth * Number(act["below"]));
    if (act?.["firstKey"] !== undefined) firstKeys.set(String(act["firstKey"]), start);
    if (act?.["verifier"] === undefined || act["verifier"] === verifier) return;
    const message = "the trail began with another key: the file was replaced";
    contradiction ??= { kind: "changed", entry: start, last: start, file: "verifier", message };
  }

  function add(entry: Uint8Array, index: number): AuditRecord | undefined {
    const kind = entry[0];
    if (kind === entryKind.seal) return undefined;
    if (kind === entryKind.whole || kind === entryKind.first) {
      parts = [entry];
      start = index;
    } else if (parts.length > 0) parts.push(entry);
    if ((kind !== entryKind.whole && kind !== entryKind.last) || parts.length === 0) return undefined;
    const record = decodeRecord(parts);
    parts = [];
    return record;
  }

  return {
    *read(entries, first) {
      if (first !== next) {
        parts = [];
        isAfterGap = true;
      }
      next = first + entries.length;
      for (const [i, entry] of entries.entries()) {
        const record = add(entry, first + i);
        if (!record) continue;
        const read = { record, entry: start, isAfterGap };
        isAfterGap = false;
        trackMetadata(record);
        yield read;
      }
    },
    skip(first) {
      const gap = gaps.at(-1);
      const last = first + tileWidth - 1;
      if (gap?.last === first - 1) gaps.splice(-1, 1, { ...gap, last });
      else gaps.push({ entry: first, last, since: time, until: 0 });
    },
    gaps: () => gaps.map((gap) => ({ ...gap, recorded: gap.last < dropped })),
    contradiction: () => contradiction,
    firstKeys: () => firstKeys,
  };
}
