/** What the ledger asks of the store that remembers executed payments, so that it can recognise a duplicate. */

/** Place of an executed payment, from which its proof is built and its status found by UETR. */
export interface IdLocation {
  readonly height: number;
  /** Position of the payment in its block, counted over all batches. */
  readonly position: number;
  /**
   * What queries need once the block is gone, below 2^22: for a payment's ids the credited account, for a message's id
   * the number of its records that moved no money, for a pending id the result, otherwise 0.
   */
  readonly detail: number;
}

/**
 * Ids of executed payments inside the duplicate window. The ledger decides, this store only remembers.
 * `storage/remembered-ids/` keeps it on disk with bounded memory, tests use `in-memory.ts`. It is synchronous,
 * because execution does not yield between two payments.
 */
export interface RememberedIds {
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
  find(kind: number, institution: number, source: Uint8Array, offset: number): IdLocation | undefined;
  /** Adds and finds the ids of many payments, in less time. Absent if the store is as fast without. */
  column?(column: IdColumn): ColumnIds;
  /**
   * Forgets the ids of blocks up to this height, which the window has left. They count as absent from now on, whatever
   * the store still has of them: otherwise members would execute a message of that time, or one with its id,
   * differently. Called before each block, mostly with the same height as before.
   */
  forget(upToHeight: number): void;
}

/** Ids of one kind, one for each payment of a message. The first begins at `offset`, each other `stride` bytes later. */
export interface IdColumn {
  readonly kind: number;
  readonly institutions: Uint32Array;
  readonly source: Uint8Array;
  readonly offset: number;
  readonly stride: number;
}

/** Remembered ids by a payment's number in its message. */
export interface ColumnIds {
  /** Adds an id that `find` has not found, without searching again. */
  insert(index: number, height: number, position: number, detail: number): void;
  find(index: number): IdLocation | undefined;
}
