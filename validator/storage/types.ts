/** The driver's interface to its volume: append-only logs with checksums, read again at the next start. */

import type { MayRead } from "../../lib/async/read-ahead.ts";
import type { Ballot, Block, Certificate, Digest, Height, Proposal } from "../../protocol/consensus/types.ts";
import type { AuditTrail } from "./audit-trail/store.ts";
import type { PartReader } from "./disk-interface.ts";
import type { ArchiveProgress, ArchiveReport } from "./history/archive-progress.ts";
import type { History } from "./history/block-store.ts";
import type { RetainedPayloads } from "./history/retained-payload-store.ts";
import type { SealFiles } from "./history/seal-files.ts";
import type { IdExport } from "./remembered-ids/export.ts";
import type { DurableRememberedIds } from "./remembered-ids/remembered-ids.ts";
import type { StagedIds } from "./remembered-ids/staging.ts";
import type { Scrubber } from "./scrubber.ts";
import type { StorageFault } from "./storage-errors.ts";

/** One durable record. Own ballots are stored unsigned, because BLS and ed25519 signatures are deterministic. */
export type Entry =
  | { readonly kind: "ballot"; readonly ballot: Ballot }
  | { readonly kind: "proposal"; readonly proposal: Omit<Proposal, "signature"> }
  | { readonly kind: "block"; readonly block: Block }
  | { readonly kind: "batch"; readonly digest: Digest; readonly bytes: Uint8Array }
  /** A private payload by its messageHash (hexadecimal), sealed at rest with a key created on the volume. */
  | { readonly kind: "private"; readonly message: string; readonly content: Uint8Array }
  | { readonly kind: "certificate"; readonly certificate: Certificate }
  /** Marks a block as final. Entries come in height order. */
  | { readonly kind: "final"; readonly height: Height; readonly hash: Digest; readonly finalization: Certificate }
  /**
   * The outcome of executing the final block at this height: canonical bytes of `ledger/block-outcome.ts`, opaque here. A
   * later entry for a height replaces an earlier one.
   */
  | { readonly kind: "outcome"; readonly height: Height; readonly bytes: Uint8Array }
  /** Marks every block up to this height as settled by this finalization. */
  | { readonly kind: "settled"; readonly height: Height; readonly finalization: Certificate };

/** The log's content at start, for `recover` and the driver. Torn ends are cut; other damage is a `StorageFault`. */
export interface Recovered {
  readonly ballots: readonly Ballot[];
  readonly proposals: readonly Omit<Proposal, "signature">[];
  readonly certificates: readonly Certificate[];
  /** Blocks above the newest final height. */
  readonly blocks: readonly Block[];
  readonly finalized: { readonly block: Block; readonly finalization: Certificate } | undefined;
  /** Digests of the batches in the log, oldest first. Those in no final block are still to be ordered. */
  readonly batches: readonly Digest[];
  /** The newest `settled` entry. */
  readonly settled: { readonly height: Height; readonly finalization: Certificate } | undefined;
  /** The newest checkpoint with all its parts. */
  readonly checkpoint: Checkpoint | undefined;
}

export interface Checkpoint {
  readonly height: Height;
  readonly root: Digest;
  /** The block whose header names (height, root), and its finalization; absent until known. */
  readonly proof: { readonly block: Block; readonly finalization: Certificate } | undefined;
  /** Result of `Ledger.snapshot()`. */
  readonly parts: readonly Uint8Array[];
}

/** A checkpoint that stays on the volume until `release`, with its remembered ids and the blocks above it. */
export interface HeldCheckpoint {
  readonly checkpoint: Omit<Checkpoint, "parts" | "proof"> & { readonly proof: NonNullable<Checkpoint["proof"]> };
  readonly state: PartReader;
  readonly ids: IdExport;
  release(): void;
}

/** An old state from which payments can be executed again (`replay-start-store.ts`). */
export interface ReplayStart {
  readonly height: Height;
  /** Payments settled since genesis up to that height. */
  readonly payments: number;
}

export interface ReplayStarts {
  /** Ascending. */
  readonly kept: readonly ReplayStart[];
  /** Keeps a certified state if it is of use. Rejects if it cannot be written; the older states then remain. */
  offer(checkpoint: Checkpoint, payments: number): Promise<void>;
  /** Returns a part of the state at this height, with the number of its parts; undefined if it is not kept. */
  read(height: Height, part: number): Promise<{ readonly parts: number; readonly content: Uint8Array } | undefined>;
  /** Resolves when nothing is being written. */
  idle(): Promise<void>;
}

export interface BackfilledBlock {
  readonly block: Block;
  /** Finalization of this block or of a later one. */
  readonly finalization: Certificate;
  readonly outcome: Uint8Array;
  readonly batches: readonly { readonly digest: Digest; readonly bytes: Uint8Array }[];
  /** Content by messageHash (hexadecimal). */
  readonly privates: readonly { readonly message: string; readonly content: Uint8Array }[];
}

export interface Store {
  /** Absent if no trail is kept. Records become durable with the next `persist`. */
  readonly trail: Pick<AuditTrail, "logRecord" | "publish" | "read" | "readers" | "status" | "head"> | undefined;
  readonly recovered: Recovered;
  /** After opening: the ids as of `recovered.checkpoint`, or none. Blocks above it are still to be executed. */
  readonly ids: DurableRememberedIds;
  /** Returns the place for a peer's remembered ids until they are verified. */
  stageIds(): StagedIds;
  /**
   * Commits the entries as one group. Resolves when they and everything kept before are durable; rejects with
   * `StorageFaultError` when the disk fails. Concurrent calls share a sync.
   */
  persist(entries: readonly Entry[]): Promise<void>;
  /**
   * Tries the disk with a small durable write, after `persist` was rejected. Returns true if it works, so that
   * `persist` may be called again. No kept entry was lost.
   */
  probe(): Promise<boolean>;
  /**
   * Returns a fault if the volume's folder or open log was removed or replaced. Every commit checks this too. Cheap
   * enough to call each second.
   */
  checkVolume(): StorageFault | undefined;
  /** Verifies the next part of the log, the checkpoints and the remembered ids. Damage goes to `onCorrupt`. */
  readonly scrub: Scrubber["round"];
  /** Appends without waiting. Durable with the next `persist`. */
  keep(entry: Entry): void;
  hasBatch(digest: Digest): boolean;
  /** `message`: messageHash in hexadecimal. */
  hasPrivate(message: string): boolean;
  /**
   * Reads a batch. `of`: height of a final block with it, for batches that the log has dropped. Here and below, a
   * record that `mayRead` refuses is not read, and the result is undefined.
   */
  batch(digest: Digest, of?: Height, mayRead?: MayRead): Promise<Uint8Array | undefined>;
  privatePayload(message: string, of?: Height, mayRead?: MayRead): Promise<Uint8Array | undefined>;
  block(hash: Digest): Promise<Block | undefined>;
  finalBlock(
    height: Height,
    mayRead?: MayRead,
  ): Promise<{ readonly block: Block; readonly finalization: Certificate } | undefined>;
  /** Returns the newest outcome stored for this height. */
  outcome(height: Height, mayRead?: MayRead): Promise<Uint8Array | undefined>;
  /** Lowest final height whose block and batches are in the log. A peer that is further behind needs a checkpoint. */
  readonly lowestHeight: Height;
  /**
   * Adds a settled block from before this validator's checkpoint to the history; these come from newest to oldest.
   * Durable with `history.flush(-1)`.
   */
  backfill(past: BackfilledBlock): Promise<void>;
  /**
   * Size of the log, and the space that it could still use as of the last `history.reclaimSpace`: free space plus the
   * archived history's. With less than `reserve` left, the validator takes no payments. All in bytes.
   */
  readonly space: { readonly log: number; readonly left: number; readonly reserve: number };
  /** Older settled blocks. `finalBlock` and `outcome` also search here. */
  readonly history: History;
  readonly retained: RetainedPayloads;
  readonly replayStarts: ReplayStarts;
  readonly archive: Omit<ArchiveProgress, "record">;
  /** Records an archiver's report, and deletes the history that it releases. Rejects with the disk's error. */
  reportArchive(report: ArchiveReport): Promise<void>;
  /**
   * Saves the state with the remembered ids as of its height. Call it while the ledger is at that height or slightly
   * above, and again with the proof once it is known.
   */
  saveCheckpoint(checkpoint: Checkpoint): Promise<void>;
  /** Returns the newest proven checkpoint, or the one of this height if proven. It stays until it is released. */
  holdCheckpoint(height?: Height): Promise<HeldCheckpoint | undefined>;
  readonly seals: SealFiles;
  /** Handovers of trust to later validator sets, by epoch, ascending: bytes of `proofs/settlement-proof-codec.ts`, opaque here. */
  readonly handovers: ReadonlyMap<number, Uint8Array>;
  /** Saves an epoch's handover, durably when it resolves. Later ones for the same epoch are ignored. */
  saveHandover(epoch: number, bytes: Uint8Array): Promise<void>;
  /**
   * Retires the keys permanently, because they signed something that this log does not have. From now on no opening
   * succeeds. Returns the fault that openings report. Rejects with `StorageFaultError` when the disk fails.
   */
  retire(reason: string): Promise<StorageFault>;
  /**
   * Drops log segments that nothing at or above this height needs. Settled blocks are first copied to the history.
   * `waiting`: batches that a block may still order, however long ago they came.
   */
  prune(belowHeight: Height, waiting?: Iterable<Digest>): Promise<void>;
  close(): Promise<void>;
}
