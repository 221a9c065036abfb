/** What the exporter asks of a destination. */

import type { Booking } from "../protocol/ledger/bookings.ts";
import type { ExportedChain } from "./chain.ts";
import type { Cursor, RangeResponse, Restore } from "./cursor.ts";

/** One verified range. `bookings` is empty if only the cursor moves. */
export interface Commit {
  /** Undefined for an empty sink. */
  readonly before: Cursor | undefined;
  readonly after: Cursor;
  readonly bookings: readonly Booking[];
  /** The arguments from which `advance` computed the above, for a sink that verifies for itself. */
  readonly response: RangeResponse;
  readonly chain: ExportedChain;
}

/**
 * Calls do not overlap, and each has a deadline. After any rejection the outcome is unknown, so the exporter calls
 * `close` and then `open`. Errors' messages are logged and shown in the status, and must hold no credentials.
 */
export interface Sink {
  /** True if a commit without bookings takes no space, so that the cursor may follow an idle chain closely. */
  readonly overwritesCursor?: boolean;
  /** Connects with the present credentials. Returns the stored cursor; undefined if the sink is empty. */
  open(): Promise<Cursor | undefined>;
  /** Stores bookings and cursor atomically. Rejects with `CursorMovedError` or `FencedError` if another writer won. */
  commit(commit: Commit): Promise<void>;
  /**
   * Appends a reversal for each booking above `restore.to.height` that has none, atomically or resumably. Stores and
   * returns the result of `rewind`. Rejects as `commit` does.
   */
  reverse(restore: Restore, chain: ExportedChain): Promise<Cursor>;
  /** Also called if `open` failed. */
  close(): Promise<void>;
}

/** The stored cursor is not `before`. */
export class CursorMovedError extends Error {}

/** Another exporter has opened the sink since. */
export class FencedError extends Error {}

/** The sink answers, but an administrator has to act: for example, its schema is of a later release. */
export class SinkRefusedError extends Error {}
