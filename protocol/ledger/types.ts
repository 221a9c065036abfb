/** The driver's and services' interface to the ledger, a deterministic machine that executes final blocks in order. */
import type { Batch } from "../codec/batch.ts";
import type { Block, EpochConfig, ExecutedState } from "../consensus/types.ts";
import type { ChainReceipts } from "./trees/chain-receipts.ts";
import type { GovernanceReceipt } from "./trees/receipt-tree.ts";

/** Outcome of one payment message of a block. */
export interface MessageOutcome {
  /** 0xffffffff for a bundle, whose messageKey is its messageHash. `entries` has its payments' institutions and keys. */
  readonly institution: number;
  readonly messageKey: Uint8Array;
  readonly messageHash: Uint8Array;
  readonly payments: number;
  readonly settled: number;
  /** One byte for each payment in order: 0 settled, otherwise the reason (`receipt-codes.ts`). */
  readonly codes: Uint8Array;
  /** Institutions that were credited or got a notice, ascending. */
  readonly creditors: readonly number[];
  /** Institutions that have a held payment to decide, ascending; absent if none has. */
  readonly asked?: readonly number[] | undefined;
  /** 72 bytes for each payment of a bundle (`bundle-execution.ts`); absent for other messages. */
  readonly entries?: Uint8Array | undefined;
}

export interface ExecutedBlock extends ExecutedState, ChainReceipts {
  readonly receiptsRoot: Uint8Array;
  readonly messages: readonly MessageOutcome[];
  /** Receipts of the block's governance transactions, in order. */
  readonly governance: readonly GovernanceReceipt[];
}

/** Place of an executed payment, from which its proof is built and its status found by UETR. */
export interface KeyLocation {
  readonly height: number;
  /** Position of the payment in its block, counted over all batches. */
  readonly position: number;
  /**
   * What queries need once the block is gone, below 2^22: for a payment's keys the credited account, for a message's id
   * the number of its records that moved no money, for a pending id the result, otherwise 0.
   */
  readonly detail: number;
}

/**
 * Keys of executed payments inside the duplicate window. The ledger decides, this store only remembers.
 * `storage/executed-keys/` keeps it on disk with bounded memory, tests use `in-memory.ts`. It is synchronous,
 * because execution does not yield between two payments.
 */
export interface ExecutedKeys {
  /** Adds (kind, institution, the 16 bytes of `source` at `offset`) unless present. Returns false if it was. */
  add(
    kind: number,
    institution: number,
    source: Uint8Array,
    offset: number,
    height: number,
    position: number,
    detail?: number,
  ): boolean;
  find(kind: number, institution: number, source: Uint8Array, offset: number): KeyLocation | undefined;
  /** Adds and finds the keys of many payments, in less time. Absent if the store is as fast without. */
  column?(column: KeyColumn): ColumnKeys;
  /**
   * Forgets the keys of blocks up to this height, which the window has left. They count as absent from now on, whatever
   * the store still has of them: otherwise members would execute a message of that time, or one with its id,
   * differently. Called before each block, mostly with the same height as before.
   */
  forget(upToHeight: number): void;
}

/** Keys of one kind, one for each payment of a message. The first begins at `offset`, each other `stride` bytes later. */
export interface KeyColumn {
  readonly kind: number;
  readonly institutions: Uint32Array;
  readonly source: Uint8Array;
  readonly offset: number;
  readonly stride: number;
}

/** Executed keys by a payment's number in its message. */
export interface ColumnKeys {
  /** Adds a key that `find` has not found, without searching again. */
  insert(index: number, height: number, position: number, detail: number): void;
  find(index: number): KeyLocation | undefined;
}

export interface Ledger {
  /** The newest executed height with its root. */
  readonly executed: ExecutedState;
  /** Starts the next block; its height is `executed.height + 1`. */
  begin(block: Block): void;
  /**
   * Executes one batch of the block, already checked against its digest, one message with each step. The driver may
   * spread the steps out. `authentic(i)` returns whether the signature of message i was valid when the batch was stored.
   */
  apply(batch: Pick<Batch, "messages" | "hashes">, authentic: (message: number) => boolean): Generator<void>;
  /** Executes governance and coverage changes of the block, checks the invariants, and computes the root. */
  end(): ExecutedBlock;
  /** Returns the epoch that starts after an executed closing block. */
  nextEpoch(closing: Block): EpochConfig;
  /** Returns the whole state as canonical parts, for a checkpoint. `restoreLedger` is the inverse. */
  snapshot(): readonly Uint8Array[];
}
