/**
 * Indexes the log in memory: the locations of blocks, batches, private payloads and final heights, and the small
 * entries that recovery needs. The scan at start and every commit add records in the same order, with the same result.
 * The size is bounded by what the log retains.
 */
import { type Block, type Digest, type Height, height, zeroDigest } from "../../../protocol/consensus/types.ts";
import { createRecoveryState, type RetainedEntry } from "../recovery-state.ts";
import type { Recovered } from "../types.ts";
import type { DecodedRecord } from "./record-codec.ts";
import type { Location } from "./writer.ts";

interface BlockRow {
  location: Location;
  readonly height: number;
  /** True for an epoch's closing block and for carriers after it, one of which may make the closing block final. */
  readonly closing: boolean;
  readonly batches: readonly Digest[];
}

interface BatchRow {
  location: Location;
  /** Newest final height when the batch arrived, or when it last waited for its first block. */
  after: number;
  /** The same for the last time that it arrived again: a later block may repeat it. */
  again?: number;
  /** Height of the highest final block with the batch; 0 if none has it. */
  final: number;
}

interface PrivateRow {
  location: Location;
  readonly after: number;
  /** The last batch with the message. */
  batch: Digest;
}

interface FinalRow {
  location: Location;
  readonly hash: Digest;
}

export interface LogIndex {
  /** Adds a record that is durable at this place. */
  add(decoded: DecodedRecord, location: Location): void;
  /** Called after the scan. Completes entries that the scan met too late, because pruning had rewritten them. */
  finishScan(): void;
  readonly finalHeight: Height;
  /** Lowest final height from which every block is held; 0 if none is final. */
  readonly lowestHeight: Height;
  blockAt(hash: Digest): Location | undefined;
  batchAt(digest: Digest): Location | undefined;
  /**
   * Restarts the grace period of a batch that arrived again, or that still waits for its first block (`after`). Returns
   * false if it is not held.
   */
  touchBatch(digest: Digest, since?: "again" | "after"): boolean;
  privateAt(message: string): Location | undefined;
  /**
   * Notes that another batch has the message. Returns false if its payload is not held, or came before height `since`,
   * so that it has to be written again.
   */
  touchPrivate(message: string, batch: Digest, since: number): boolean;
  outcomeAt(height: Height): Location | undefined;
  /** Returns the final blocks below the height whose outcome and batches are all held, ascending. */
  settledBelow(height: number, isWanted: (height: number) => boolean): readonly SettledRow[];
  finalAt(height: Height): { readonly hash: Digest; readonly location: Location } | undefined;
  recovered(): Omit<Recovered, "checkpoint">;
  /**
   * Returns the missing final entry of a block above the newest final one; undefined if nothing here makes it final.
   */
  lateFinal(height: Height): Extract<DecodedRecord, { kind: "final" }> | undefined;
  /**
   * Returns the records of a segment that are still needed when heights below are dropped. `grace`: number of blocks
   * for which a batch in no final block is kept.
   */
  liveRecords(segment: number, belowHeight: number, grace: number): LiveRecords;
  /** Forgets all entries in this segment, and final entries below the height. */
  dropSegment(segment: number, belowHeight: number): void;
}

/** Locations of everything that belongs to a final block. */
export interface SettledRow {
  readonly height: number;
  readonly final: Location;
  readonly block: Location;
  readonly outcome: Location;
  readonly batches: readonly BatchLocation[];
}

export interface BatchLocation {
  readonly digest: Digest;
  readonly location: Location;
}

export interface LiveRecords {
  /** Records to be rewritten unchanged. */
  readonly records: readonly LiveRecord[];
  readonly kept: readonly RetainedEntry[];
}

export interface LiveRecord {
  readonly kind: "block" | "batch" | "private" | "final" | "outcome";
  readonly location: Location;
  /** Records the new place. */
  readonly move: (to: Location) => void;
}

/** Locations of the log's entries of one kind, by key and by segment. */
class LocationIndex<Key, Row extends { location: Location }> extends Map<Key, Row> {
  readonly #segments = new Map<number, Key[]>();

  put(key: Key, row: Row, location: Location): void {
    this.set(key, row);
    this.move(key, row, location);
  }

  /** Records the entry's new place. */
  move(key: Key, row: Row, location: Location): void {
    row.location = location;
    const others = this.#segments.get(location.segment);
    if (others) others.push(key);
    else this.#segments.set(location.segment, [key]);
  }

  entriesInSegment(segment: number): readonly (readonly [Key, Row])[] {
    // A key is listed twice if its entry was written twice in this segment. If the entry was rewritten elsewhere, its
    // row names the other segment.
    const keys = new Set(this.#segments.get(segment));
    return [...keys].flatMap((key) => {
      const row = this.get(key);
      return row?.location.segment === segment ? [[key, row] as const] : [];
    });
  }

  dropSegment(segment: number): void {
    for (const [key] of this.entriesInSegment(segment)) this.delete(key);
    this.#segments.delete(segment);
  }
}

export function createLogIndex(): LogIndex {
  const blocks = new LocationIndex<Digest, BlockRow>();
  const batches = new LocationIndex<Digest, BatchRow>();
  const privates = new LocationIndex<string, PrivateRow>();
  const finals = new LocationIndex<number, FinalRow>();
  const outcomes = new LocationIndex<number, { location: Location }>();
  const recoverable = createRecoveryState();
  let lowestHeight = 0;

  /** Records which final block has the batches. */
  function markBatchesFinal(at: number, hash: Digest): void {
    for (const carried of blocks.get(hash)?.batches ?? []) {
      const row = batches.get(carried);
      if (row) row.final = Math.max(row.final, at);
    }
  }

  function addFinal(
    { height: at, hash, finalization }: Extract<DecodedRecord, { kind: "final" }>,
    location: Location,
  ): void {
    finals.put(at, { location, hash }, location);
    markBatchesFinal(at, hash);
    const { finalHeight } = recoverable;
    if (at < finalHeight) return;
    // A jump past unknown heights, after a checkpoint was fetched: the held range starts anew there.
    if (lowestHeight === 0 || at > finalHeight + 1) lowestHeight = at;
    recoverable.addFinal(at, hash, finalization);
  }

  function addBlock(block: Block, location: Location): void {
    const { hash, header, body } = block;
    const { height, closing } = header;
    const row = blocks.get(hash) ?? { location, height, closing, batches: body.batches.map((b) => b.digest) };
    blocks.put(hash, row, location);
    recoverable.addBlock(block);
  }

  return {
    add(decoded, location) {
      switch (decoded.kind) {
        case "ballot":
        case "certificate":
        case "settled":
        case "proposal":
          return recoverable.keep(decoded, location.segment);
        case "block":
          return addBlock(decoded.block, location);
        case "final":
          return addFinal(decoded, location);
        case "outcome":
          return outcomes.put(decoded.height, { location }, location);
        case "batch": {
          const { digest, after } = decoded;
          return batches.put(digest, batches.get(digest) ?? { location, after, final: 0 }, location);
        }
        case "private": {
          const { message, after, batch } = decoded;
          return privates.put(message, { location, after, batch }, location);
        }
      }
    },
    finishScan() {
      for (const [at, { hash }] of finals) markBatchesFinal(at, hash);
      const held = (at: number) => blocks.has(finals.get(at)?.hash ?? zeroDigest);
      while (lowestHeight > 1 && held(lowestHeight - 1)) lowestHeight--;
    },
    get finalHeight() {
      return height(recoverable.finalHeight);
    },
    get lowestHeight() {
      return height(lowestHeight);
    },
    blockAt: (hash) => blocks.get(hash)?.location,
    batchAt: (at) => batches.get(at)?.location,
    touchBatch(at, since = "again") {
      const row = batches.get(at);
      if (row) row[since] = recoverable.finalHeight;
      return row !== undefined;
    },
    privateAt: (message) => privates.get(message)?.location,
    touchPrivate(message, batch, since) {
      const row = privates.get(message);
      if (!row || row.after < since) return false;
      row.batch = batch;
      return true;
    },
    outcomeAt: (at) => outcomes.get(at)?.location,
    settledBelow: (below, isWanted) => settledRows({ blocks, batches, finals, outcomes }, below, isWanted),
    finalAt: (at) => (at < lowestHeight ? undefined : finals.get(at)),
    recovered() {
      const waiting = [...batches].filter(([, row]) => row.final === 0).map(([at]) => at);
      return { ...recoverable.recovered(), batches: waiting };
    },
    lateFinal: recoverable.lateFinal,
    liveRecords(segment, below, grace) {
      const { finalHeight, unfinished } = recoverable;
      // A later proposal may repeat a final block's batch, and this member's vote for it relies on the batch.
      const voted = new Set(unfinished.flatMap(({ body }) => body.batches.map(({ digest }) => digest)));
      const needsBatch = (digest: Digest, row: BatchRow) => voted.has(digest) || neededUpTo(row, grace) >= below;
      const records = [
        ...collectLiveRecords("final", finals, segment, (at) => at >= below || at === finalHeight),
        ...collectLiveRecords("outcome", outcomes, segment, (at) => at >= below),
        ...collectLiveRecords("block", blocks, segment, (hash, { height: at, closing }) => {
          return (
            at > finalHeight || ((closing || finals.get(at)?.hash === hash) && (at === finalHeight || at >= below))
          );
        }),
        ...collectLiveRecords("batch", batches, segment, needsBatch),
        ...collectLiveRecords("private", privates, segment, (_, { batch, after }) => {
          const row = batches.get(batch);
          return row ? needsBatch(batch, row) : after + grace >= below;
        }),
      ];
      return { records, kept: recoverable.keptIn(segment) };
    },
    dropSegment(segment, below) {
      for (const index of [finals, outcomes, blocks, batches, privates]) index.dropSegment(segment);
      recoverable.forget(segment);
      lowestHeight = Math.min(recoverable.finalHeight, Math.max(lowestHeight, below));
    },
  };
}

/** Returns the height up to which a batch is needed, for the blocks that order it or may do so yet. */
function neededUpTo({ final, after, again = -Infinity }: BatchRow, grace: number): number {
  return Math.max(final > 0 ? final : after + grace, again + grace);
}

function collectLiveRecords<Key, Row extends { location: Location }>(
  kind: LiveRecord["kind"],
  index: LocationIndex<Key, Row>,
  segment: number,
  isNeeded: (key: Key, row: Row) => boolean,
): readonly LiveRecord[] {
  const rows = index.entriesInSegment(segment).filter(([key, row]) => isNeeded(key, row));
  return rows.map(([key, row]) => ({ kind, location: row.location, move: (to) => index.move(key, row, to) }));
}

interface SettledTables {
  readonly blocks: ReadonlyMap<Digest, BlockRow>;
  readonly batches: ReadonlyMap<Digest, BatchRow>;
  readonly finals: ReadonlyMap<number, FinalRow>;
  readonly outcomes: ReadonlyMap<number, { location: Location }>;
}

function settledRows(
  { blocks, batches, finals, outcomes }: SettledTables,
  below: number,
  isWanted: (height: number) => boolean,
): readonly SettledRow[] {
  const rows: SettledRow[] = [];
  for (const [at, final] of finals) {
    const block = blocks.get(final.hash);
    const outcome = outcomes.get(at)?.location;
    if (at >= below || !block || !outcome || !isWanted(at)) continue;
    const held = block.batches.flatMap((digest) => {
      const location = batches.get(digest)?.location;
      return location ? [{ digest, location }] : [];
    });
    if (held.length === block.batches.length)
      rows.push({ height: at, final: final.location, block: block.location, outcome, batches: held });
  }
  return rows.sort((a, b) => a.height - b.height);
}
