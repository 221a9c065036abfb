/** The answer of an exporter's `/status`. */

export type StopReason =
  /** No source answers. */
  | "SourcesUnavailable"
  /** The sources that answer no longer keep the next block. */
  | "RangeMissing"
  /** The only ranges on offer do not verify, or this release cannot read them. */
  | "RangeRefused"
  /** The sink holds an unrelated chain, one that was restored later, or opening balances that a restore undid. */
  | "OtherChain"
  /** The chain was restored, and the configuration does not name it. */
  | "RestoreNotAccepted"
  | "SinkUnavailable"
  | "SinkRefused";

export interface ExportStatus {
  readonly phase: "Starting" | "Exporting" | "Stopped";
  /** "" unless stopped. */
  readonly reason: StopReason | "";
  readonly message: string;
  /** The sink has all bookings up to this height; 0 until it has been read. */
  readonly height: number;
  /** Both are absent while unknown. */
  readonly lagBlocks?: number;
  readonly lagSeconds?: number;
}

/** The export cannot go on for now. */
export class ExportStoppedError extends Error {
  readonly reason: StopReason;
  constructor(reason: StopReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** A connection that failed on several addresses has no message of its own. */
export function messageOf(error: unknown): string {
  if (error instanceof AggregateError && error.message === "") return error.errors.map(messageOf).join("; ");
  return error instanceof Error ? error.message : String(error);
}
