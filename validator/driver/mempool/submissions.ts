/** The bounded queue of own submissions until a final block. They are idempotent by (institution, message id). */
import { createShares } from "../../../lib/async/quota.ts";
import { toHex } from "../../../protocol/codec/bytes.ts";
import { idOf } from "../../../protocol/codec/payment-message.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import type { Clock } from "../ports.ts";
import type { Submission } from "./ingress.ts";

/** A queued submission. */
export interface Pending {
  readonly submission: Submission;
  /** Monotonic time of its arrival, ms. */
  readonly since: number;
  /** Set when the submission's batch is sealed. */
  batch: Digest | undefined;
  /** Monotonic time of acceptance, ms. */
  acceptedAt: number | undefined;
  /** Called once the submission is accepted. */
  readonly waiting: (() => void)[];
}

export interface Submissions {
  /** Number of payments in the queue, in no final block yet, and of those for which room is reserved. */
  readonly payments: number;
  readonly bytes: number;
  /** Time for which the oldest submission has waited, ms; 0 if none waits. */
  readonly waitedMs: number;
  /** `id`: as returned by `idOf`. */
  find(institution: number, id: Uint8Array): Pending | undefined;
  /** Takes room for so many payments and bytes. Returns the function that frees it; undefined if there is none. */
  reserve(sender: string, payments: number, bytes: number): (() => void) | undefined;
  /** Returns undefined if the queue has no room. */
  add(submission: Submission): Pending | undefined;
  /** Answers everyone who waits for the submission, because enough members reported its batch durable. */
  accept(pending: Pending, now: number): void;
  /** Removes a submission whose block is final. */
  complete(pending: Pending): void;
  /**
   * Lets the sender pay for the part (0 to 1) of a message that was of no use, because the others charge this member:
   * the sender gets that much of its own room back only slowly. Nobody else has less.
   */
  wasted(pending: Pending, part: number): void;
  all(): Iterable<Pending>;
}

export function pendingKey(institution: number, id: Uint8Array): string {
  return `${institution} ${toHex(id)}`;
}

const keyOf = ({ message: { header }, hash }: Submission) => pendingKey(header.institution, idOf(header, hash));
const sizeOf = ({ message, private: part }: Submission) => message.bytes.length + (part?.content.length ?? 0);

/** Largest part of the queue that one sender may fill, which leaves room for the others. */
const partOfOne = 3 / 4;
/** Time in which a sender gets back as much wasted room as the queue has, ms. */
const regainedMs = 3_600_000;

export function createSubmissions(
  bounds: { readonly queuePayments: number; readonly queueBytes: number },
  clock: Pick<Clock, "now">,
  changed: (payments: number, bytes: number) => void,
): Submissions {
  const pending = new Map<string, Pending>();
  const shared = (most: number) => createShares(most, most * partOfOne);
  const payments = shared(bounds.queuePayments);
  const bytes = shared(bounds.queueBytes);
  const bytesPerMs = bounds.queueBytes / regainedMs;
  /** For each sender that wasted room, the monotonic time at which it has all of it again, ms. */
  const wholeAt = new Map<string, number>();
  const lostTime = (sender: string) => Math.max(0, (wholeAt.get(sender) ?? 0) - clock.now().monotonic);

  function take(sender: string, count: number, size: number): boolean {
    if (!payments.take(sender, count)) return false;
    const lost = Math.ceil(lostTime(sender) * bytesPerMs);
    const fits = bytes.take(sender, size + lost);
    if (fits) bytes.give(sender, lost);
    else payments.give(sender, count);
    return fits;
  }

  function give(sender: string, count: number, size: number): void {
    payments.give(sender, count);
    bytes.give(sender, size);
    changed(payments.taken, bytes.taken);
  }

  return {
    get payments() {
      return payments.taken;
    },
    get bytes() {
      return bytes.taken;
    },
    get waitedMs() {
      const [oldest] = pending.values();
      return oldest ? clock.now().monotonic - oldest.since : 0;
    },
    find: (institution, id) => pending.get(pendingKey(institution, id)),
    reserve: (sender, count, size) => (take(sender, count, size) ? () => give(sender, count, size) : undefined),
    add(submission) {
      if (!take(submission.sender, submission.message.header.count, sizeOf(submission))) return undefined;
      const entry: Pending = {
        submission,
        since: clock.now().monotonic,
        batch: undefined,
        acceptedAt: undefined,
        waiting: [],
      };
      pending.set(keyOf(submission), entry);
      changed(payments.taken, bytes.taken);
      return entry;
    },
    accept(entry, now) {
      entry.acceptedAt ??= now;
      for (const accept of entry.waiting.splice(0)) accept();
    },
    complete({ submission }) {
      const key = keyOf(submission);
      const entry = pending.get(key);
      if (!entry) return;
      pending.delete(key);
      const { sender, message } = entry.submission;
      give(sender, message.header.count, sizeOf(entry.submission));
    },
    wasted({ submission: { message, sender, key } }, part) {
      // A gateway signs sheets of several banks. They must not pay for one of them.
      if (part === 0 || sender === toHex(key)) return;
      const time = (part * message.bytes.length) / bytesPerMs;
      wholeAt.set(sender, clock.now().monotonic + lostTime(sender) + time);
    },
    all: () => pending.values(),
  };
}
