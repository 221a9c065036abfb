/**
 * Decides whether the queue has room for another message. Clients without room are told when to come again: one after
 * the other, as fast as blocks empty the queue. If all came back at once, most would be refused again, and reading
 * their messages would take the time in which payments could settle.
 */
import { parseMessage } from "../../codec/payment-message.ts";
import type { Limits } from "../limits.ts";
import type { Clock } from "../ports.ts";
import type { SubmitResult } from "../services.ts";
import { senderOf } from "./ingress.ts";
import type { Submissions } from "./submissions.ts";

export interface Admission {
  /**
   * Returns true if a message would find no room, so that it need not be checked. Hardly any queue is full to the last
   * payment: what counts is the message's size and its sender's share. `size`: bytes with the private payload.
   */
  readonly isFullFor: (message: Uint8Array, size: number) => boolean;
  /** Refuses a message of so many bytes, and gives its client a time of its own. */
  readonly refuse: (bytes: number) => SubmitResult;
}

export interface AdmissionOptions {
  readonly clock: Pick<Clock, "now">;
  readonly limits: Pick<Limits, "retryAfterMs">;
  readonly submissions: Pick<Submissions, "fits" | "bytes" | "waitedMs">;
}

/** Latest time that a client is given, ms from now. */
const longestRetryMs = 30_000;

export function createAdmission({ clock, limits, submissions }: AdmissionOptions): Admission {
  /** Monotonic time for the next client without room, ms. */
  let next = 0;
  return {
    isFullFor(message, size) {
      if (submissions.bytes === 0) return false;
      const read = parseMessage(message);
      return read.kind !== "refused" && !submissions.fits(senderOf(read.value), read.value.header.count, size);
    },
    refuse(bytes) {
      const now = clock.now().monotonic;
      const at = Math.min(Math.max(next, now + limits.retryAfterMs), now + longestRetryMs);
      // The oldest message has waited about as long as the whole queue takes.
      next = at + (submissions.waitedMs * bytes) / Math.max(submissions.bytes, bytes);
      return { kind: "overloaded", retryAfterMs: Math.ceil(at - now) };
    },
  };
}
