/** Expected failures of all work with checkpoints. */

/** Reasons to refuse a checkpoint. Each has a test. */
export type RejectionReason =
  /** A chunk or the manifest does not match its digest. */
  | "Corrupted"
  /** A chunk is missing or too short. */
  | "Truncated"
  /** A certificate, a handover, the state or the remembered ids are not what a quorum signed. */
  | "Forged"
  /** The checkpoint is older than a known one. */
  | "Stale"
  | "AnotherChain"
  /** The manifest is from a later release. */
  | "UnknownVersion"
  /** After the restore, executing the later blocks gave another root than the certified one. */
  | "RootMismatch";

/** Operational failures, none of which is a fault of a checkpoint. */
export type OperationalReason =
  /** There is no such manifest at the destination. */
  | "NotFound"
  /** No validator has a suitable checkpoint. */
  | "NoSource"
  /** The destination does not answer, or refuses. */
  | "StoreUnavailable"
  /** The destination stored an object, but does not lock it as configured. */
  | "NotLocked"
  /** The local clock and the destination's are minutes apart, or the destination does not report its time. */
  | "ClockWrong"
  /** A validator sent an audit trail file that differs from the archived one, which was not overwritten. */
  | "TrailRefused"
  /** The checkpoint's state refuses a restore's genesis, or one of its corrections. */
  | "GenesisRefused"
  /** The scratch volume failed. */
  | "ScratchFailed";

export interface Failure {
  readonly kind: "failed";
  readonly reason: RejectionReason | OperationalReason;
  /** An actionable error message. */
  readonly message: string;
}

export const failed = (reason: Failure["reason"], message: string): Failure => ({ kind: "failed", reason, message });

/** Thrown by a store that is unreachable or fails a request. Anything else it throws is a bug. */
export class StoreError extends Error {
  readonly reason: OperationalReason;
  constructor(
    message: string,
    { reason = "StoreUnavailable", ...options }: ErrorOptions & { reason?: OperationalReason } = {},
  ) {
    super(message, options);
    this.name = "StoreError";
    this.reason = reason;
  }
}
