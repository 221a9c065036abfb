/**
 * Decides whether the queue has room for another message. Clients without room are told when to come again: one after
 * the other, as fast as blocks empty the queue. If all came back at once, most would be refused again, and reading
 * their messages would take the time in which payments could settle.
 */
import { creditSheet, parseMessage, recordLength } from "../../../protocol/codec/payment-message.ts";
import type { Limits } from "../limits.ts";
import type { Clock } from "../ports.ts";
import type { Overloaded, ValidatorServices } from "../services.ts";
import { senderOf } from "./ingress.ts";
import type { Submissions } from "./submissions.ts";

export interface Admission extends Pick<ValidatorServices, "shed"> {
  /**
   * Keeps room for a message while it waits to be checked, so that no more wait than the queue can take. Returns the
   * function that frees it; undefined if there is no room. `size`: bytes with the private payload.
   */
  readonly reserve: (message: Uint8Array, size: number) => (() => void) | undefined;
  /** Refuses a message of so many bytes, and gives its client a time of its own. */
  readonly refuse: (bytes: number) => Overloaded;
}

export interface AdmissionOptions {
  readonly clock: Pick<Clock, "now">;
  readonly limits: Pick<Limits, "retryAfterMs">;
  readonly submissions: Pick<Submissions, "reserve" | "payments" | "bytes" | "waitedMs">;
}

/** Latest time that a client is given, ms from now. */
const longestRetryMs = 30_000;

const nothing = () => {};

export function createAdmission({ clock, limits, submissions }: AdmissionOptions): Admission {
  /** Monotonic time for the next client without room, ms. */
  let next = 0;

  function refuse(bytes: number): Overloaded {
    const now = clock.now().monotonic;
    const at = Math.min(Math.max(next, now + limits.retryAfterMs), now + longestRetryMs);
    // The oldest message has waited about as long as the whole queue takes.
    next = at + (submissions.waitedMs * bytes) / Math.max(submissions.bytes, bytes);
    return { kind: "overloaded", retryAfterMs: Math.ceil(at - now) };
  }

  return {
    reserve(message, size) {
      const read = parseMessage(message);
      // The check says what is wrong with it.
      if (read.kind === "refused") return nothing;
      const { kind, count } = read.value.header;
      const free = submissions.reserve(senderOf(read.value), count, size);
      if (!free || kind !== creditSheet) return free;
      // A caller may name only its own institutions, but in a sheet any key: unchecked, it must not keep that key's room.
      free();
      return nothing;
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
