/** The bounded queue of own submissions until a final block. They are idempotent by (institution, message id). */
import { createGroupedQuota } from "../../../../lib/async/quota.ts";
import { toHex } from "../../../../protocol/codec/binary-reader-writer.ts";
import { messageIdOf } from "../../../../protocol/codec/payment-message.ts";
import type { Digest } from "../../../../protocol/consensus/types.ts";
import type { Clock } from "../../io-interfaces.ts";
import type { Limits } from "../../limits.ts";
import { createPacer } from "./pacing.ts";
import type { Submission } from "./validation.ts";

/** A queued submission. */
export interface PendingSubmission {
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

export interface SubmissionQueue {
  /** Number of queued payments that are in no final block yet, including reservations. */
  readonly payments: number;
  readonly bytes: number;
  /** Time for which the oldest submission has waited, ms, in the zone where it is shortest; 0 if none waits. */
  readonly waitedMs: number;
  /** `id`: as returned by `messageIdOf`. */
  find(institution: number, id: Uint8Array): PendingSubmission | undefined;
  /** Reserves capacity. Returns the function that releases it; undefined if the queue is full. */
  reserve(sender: string, payments: number, bytes: number): (() => void) | undefined;
  /** Returns undefined if the queue is full, or the sender is held back. */
  add(submission: Submission): PendingSubmission | undefined;
  /** Responds to all callers that wait for the submission, because enough members reported its batch durable. */
  accept(pending: PendingSubmission, now: number): void;
  /** Removes a submission whose block is final. */
  complete(pending: PendingSubmission): void;
  /**
   * Charges the sender for the wasted part (0 to 1) of a message, because the other members charge this one: that much
   * of the sender's quota is released only slowly. Other senders are unaffected.
   */
  chargeWaste(pending: PendingSubmission, part: number): void;
  all(): Iterable<PendingSubmission>;
}

export function submissionName(institution: number, id: Uint8Array): string {
  return `${institution} ${toHex(id)}`;
}

const nameOf = ({ message: { header }, hash }: Submission) =>
  submissionName(header.institution, messageIdOf(header, hash));
const sizeOf = ({ message, private: part }: Submission) => message.bytes.length + (part?.content.length ?? 0);

/** Maximum fraction of the queue that one sender may fill. */
const maxSenderFraction = 3 / 4;
/** Time in which a sender regains a full queue's worth of wasted quota. */
const refillMs = 3_600_000;

type Bounds = Pick<Limits, "queuePayments" | "queueBytes">;

/** Divides the queue among senders, and among residency zones: one that cannot sign must leave room for the others. */
function createCapacity(bounds: Bounds, clock: Pick<Clock, "now">, changed: (payments: number, bytes: number) => void) {
  const shared = (capacity: number) => createGroupedQuota(capacity, capacity * maxSenderFraction);
  const payments = shared(bounds.queuePayments);
  const bytes = shared(bounds.queueBytes);
  const bytesPerMs = bounds.queueBytes / refillMs;
  /** For each sender that wasted quota, the monotonic time at which it is fully refilled, ms. */
  const refilledAt = new Map<string, number>();
  const lostTime = (sender: string) => Math.max(0, (refilledAt.get(sender) ?? 0) - clock.now().monotonic);
  return {
    payments,
    bytes,
    acquire(sender: string, count: number, size: number, zone = ""): boolean {
      if (!payments.tryAcquire(sender, count, zone)) return false;
      const lost = Math.ceil(lostTime(sender) * bytesPerMs);
      const fits = bytes.tryAcquire(sender, size + lost, zone);
      if (fits) bytes.release(sender, lost, zone);
      else payments.release(sender, count, zone);
      return fits;
    },
    release(sender: string, count: number, size: number, zone = ""): void {
      payments.release(sender, count, zone);
      bytes.release(sender, size, zone);
      changed(payments.used, bytes.used);
    },
    /** Takes bytes from the sender's quota, which it regains slowly. */
    withhold(sender: string, size: number): void {
      refilledAt.set(sender, clock.now().monotonic + lostTime(sender) + size / bytesPerMs);
    },
  };
}

export function createSubmissionQueue(
  bounds: Bounds,
  clock: Pick<Clock, "now">,
  changed: (payments: number, bytes: number) => void,
  members: () => number,
): SubmissionQueue {
  const pacer = createPacer(members);
  const pending = new Map<string, PendingSubmission & { readonly leave: (waitedMs: number) => void }>();
  const byZone = new Map<string, Set<PendingSubmission>>();
  const { payments, bytes, acquire, release, withhold } = createCapacity(bounds, clock, changed);

  return {
    get payments() {
      return payments.used;
    },
    get bytes() {
      return bytes.used;
    },
    get waitedMs() {
      const oldest = [...byZone.values()].flatMap(([first]) => first?.since ?? []);
      return oldest.length > 0 ? clock.now().monotonic - Math.max(...oldest) : 0;
    },
    find: (institution, id) => pending.get(submissionName(institution, id)),
    reserve: (sender, count, size) =>
      !pacer.isHeldBack(sender) && acquire(sender, count, size) ? () => release(sender, count, size) : undefined,
    add(submission) {
      const { sender, message, zone } = submission;
      if (pacer.isHeldBack(sender) || !acquire(sender, message.header.count, sizeOf(submission), zone))
        return undefined;
      const since = clock.now().monotonic;
      const leave = pacer.enter(sender, message.header.count);
      const entry = { submission, since, batch: undefined, acceptedAt: undefined, waiting: [], leave };
      pending.set(nameOf(submission), entry);
      byZone.set(zone, (byZone.get(zone) ?? new Set<PendingSubmission>()).add(entry));
      changed(payments.used, bytes.used);
      return entry;
    },
    accept(entry, now) {
      entry.acceptedAt ??= now;
      for (const accept of entry.waiting.splice(0)) accept();
    },
    complete({ submission }) {
      const name = nameOf(submission);
      const entry = pending.get(name);
      if (!entry) return;
      pending.delete(name);
      entry.leave(clock.now().monotonic - entry.since);
      const { sender, message, zone } = entry.submission;
      byZone.get(zone)?.delete(entry);
      release(sender, message.header.count, sizeOf(entry.submission), zone);
    },
    chargeWaste({ submission: { message, sender, key } }, part) {
      // A gateway signs bundles of several banks, which must not pay for one of them. So a delegate pays only for what
      // it wastes beyond what it decides: the other members allow this one no more than that.
      const charged = sender.startsWith(toHex(key)) ? part - (1 - part) : part;
      if (charged > 0) withhold(sender, charged * message.bytes.length);
    },
    all: () => pending.values(),
  };
}
