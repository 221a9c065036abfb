/** The answers that a submitted message can get. */
import type { Height } from "../../../../protocol/consensus/types.ts";

/** The queue is full and nothing was kept. Try again after the given time. */
export interface Overloaded {
  readonly kind: "overloaded";
  readonly retryAfterMs: number;
}

/** Result of a submission. All four are ordinary answers; a rejected promise is a bug. */
export type SubmitResult =
  /** Members with `F + 1` power have each said that they hold the batch durably, or a final block has it. */
  | {
      readonly kind: "accepted";
      readonly messageHash: Uint8Array;
      /** Height of the block that has already executed it; absent if none has. */
      readonly height?: Height;
    }
  /** The message can never be accepted as it is. Carries an ISO external status reason code and a sentence. */
  | { readonly kind: "refused"; readonly code: string; readonly reason: string }
  | Overloaded
  /** This validator cannot accept now (learner, quarantined, disk, too few members reached, the zone cannot sign). */
  | { readonly kind: "not-ready"; readonly reason: string };
