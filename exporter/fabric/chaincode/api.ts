/** What the chaincode and its clients share (docs/integration/fabric.md). */

import type { JournalEntry, JournalState } from "../../journal.ts";

/** Largest argument. With what it writes, a transaction stays below the 10 MB that orderers take by default. */
export const partBytes = 2 << 20;

/** Prefixes of error messages, which are all that Fabric's gateway passes on. */
export const errorPrefixes = { conflict: "SWARM_CONFLICT: ", refused: "SWARM_REFUSED: " };

/** The answer of `Books`. */
export interface FabricBooks extends JournalState {
  /** Journal entries, numbered from 0. */
  readonly entries: number;
  readonly bookings: number;
  readonly reversals: number;
}

export interface BlockTotals {
  readonly height: number;
  readonly bookings: number;
  /** The business date, yyyymmdd, of each currency that it has booked. */
  readonly dates: Readonly<Record<string, number>>;
  /** Each account's index and the change of its balance, minor units. */
  readonly changes: readonly (readonly [number, number])[];
}

/** The answer of `Entry`. */
export interface FabricEntry extends JournalEntry<BlockTotals> {
  readonly chainId: string;
  /** Id of the Fabric transaction that wrote the entry. */
  readonly transaction: string;
  /** The entry whose blocks this one undoes, with opposite changes. */
  readonly reverses?: number;
}
