/** Reads a validator's audit trail. */

import type { AdminClient } from "../../client/connect.ts";

/** A file of a validator's audit trail, as `ReadTrail` sends it. */
export interface SourceFile {
  readonly trail: string;
  readonly path: string;
  readonly content: Uint8Array;
  /** Set with the last file: the first bundle that was not full yet. */
  readonly next: number;
}

/** Content of the store: full bundles of that trail below `from`, and signed days up to a time in ms; 0: none. */
export interface ArchivePosition {
  readonly trail: string;
  readonly from: number;
  readonly signedUntil: number;
}

/** A validator that may have an audit trail. */
export interface TrailSource {
  /** The validator's identity. */
  readonly name: string;
  /** Rejects with `ConnectError`. */
  readTrail(known: ArchivePosition, signal: AbortSignal): AsyncIterable<SourceFile>;
}

export function trailReaderOf(client: AdminClient): TrailSource["readTrail"] {
  return async function* ({ trail, from, signedUntil }, signal) {
    const known = { trail, from: BigInt(from), signedUntil: BigInt(signedUntil) };
    for await (const { next, ...file } of client.readTrail(known, { signal })) yield { ...file, next: Number(next) };
  };
}
