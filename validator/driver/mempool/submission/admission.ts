/**
 * Admission control for the submission queue. Refused clients get staggered retry times, at the rate at which blocks
 * drain the queue. If all retried at once, most would be refused again, and reading their messages would take time from
 * settlement.
 */
import { creditBundle, parseMessage, recordLength } from "../../../../protocol/codec/payment-message.ts";
import type { Clock } from "../../io-interfaces.ts";
import type { Limits } from "../../limits.ts";
import type { Overloaded, ValidatorServices } from "../../service-interfaces.ts";
import type { SubmissionQueue } from "./queue.ts";
import { senderOf } from "./validation.ts";

export interface Admission extends Pick<ValidatorServices, "shed"> {
  /**
   * Reserves capacity for a message while it awaits validation, so that no more wait than the queue can take. Returns
   * the function that releases it; undefined if the queue is full. `size`: bytes with the private payload.
   */
  readonly reserve: (message: Uint8Array, size: number) => (() => void) | undefined;
  /** Refuses a message of this size, and assigns its client a retry time. */
  readonly refuse: (bytes: number) => Overloaded;
}

export interface AdmissionOptions {
  readonly clock: Pick<Clock, "now">;
  readonly limits: Pick<Limits, "retryAfterMs">;
  readonly submissions: Pick<SubmissionQueue, "reserve" | "payments" | "bytes" | "waitedMs">;
}

/** Maximum retry delay that a client is given. */
const maxRetryAfterMs = 30_000;

const noop = () => {};

export function createAdmission({ clock, limits, submissions }: AdmissionOptions): Admission {
  /** Monotonic retry time for the next refused client, ms. */
  let next = 0;

  function refuse(bytes: number): Overloaded {
    const now = clock.now().monotonic;
    const at = Math.min(Math.max(next, now + limits.retryAfterMs), now + maxRetryAfterMs);
    // The oldest message has waited about as long as the whole queue takes.
    next = at + (submissions.waitedMs * bytes) / Math.max(submissions.bytes, bytes);
    return { kind: "overloaded", retryAfterMs: Math.ceil(at - now) };
  }

  return {
    reserve(message, size) {
      const read = parseMessage(message);
      // The check says what is wrong with it.
      if (read.kind === "refused") return noop;
      const { kind, count } = read.value.header;
      const free = submissions.reserve(senderOf(read.value), count, size);
      if (!free || kind !== creditBundle) return free;
      // A caller may name only its own institutions, but in a bundle any key: unverified, it must not hold that key's
      // quota.
      free();
      return noop;
    },
    refuse,
    shed({ institution, count }) {
      const size = count * recordLength;
      const free = submissions.reserve(String(institution), count, size);
      if (free) return void free();
      // The private payload has not arrived. It counts as large as those of the queued payments.
      return refuse(Math.max(size, (count * submissions.bytes) / Math.max(submissions.payments, 1)));
    },
  };
}
