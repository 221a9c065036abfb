/**
 * Seals batches adaptively, without a timer. A batch is sealed at once if none of its lane is in flight, otherwise when
 * it is full or when one completes. So batches fill up under load, and a single payment never waits. Each zone has one
 * lane for payments and one for files. Institutions get equal shares of each batch, and lanes are served round robin:
 * no sender waits for another's backlog, and no payment waits for a file in flight.
 */
import { FairQueue } from "../../../../lib/async/fair-queue.ts";
import { type Batch, batchHeaderLength, batchNonceLength, buildBatch } from "../../../../protocol/codec/batch.ts";
import { creditBundle } from "../../../../protocol/codec/payment-message.ts";
import type { Clock } from "../../io-interfaces.ts";
import type { PendingSubmission } from "./queue.ts";

export interface SealedBatch {
  readonly batch: Batch;
  readonly zone: string;
  readonly entries: readonly PendingSubmission[];
}

export interface Sealer {
  add(entry: PendingSubmission): void;
  /** Frees the in-flight slot of a batch that was accepted or given up. */
  releaseSlot(sealed: SealedBatch): void;
  /** Seals the batches that are due. Called when capacity may be available again. */
  sealDue(): void;
}

export interface SealerOptions {
  readonly clock: Clock;
  /** Returns this many bytes that no other member can predict. */
  readonly random: (bytes: number) => Uint8Array;
  /** Maximum number of each lane's batches in flight. Lanes share none: a zone that cannot sign would take them all. */
  readonly inFlight: number;
  readonly batchBytes: number;
  readonly batchPayments: number;
  /** Returns whether another batch may be made. While it may not, messages gather in fewer, fuller batches. */
  readonly hasCapacity: () => boolean;
  readonly sealed: (sealed: SealedBatch) => void;
}

/** Size of messages and of their private payloads. */
interface Size {
  readonly bytes: number;
  readonly payments: number;
  readonly privateBytes: number;
}

/** The waiting messages of one zone, either payments or files. */
interface Lane {
  readonly zone: string;
  readonly bySender: FairQueue<string, PendingSubmission>;
  size: Size;
  /** Number of batches in flight. */
  outstanding: number;
}

/**
 * Maximum private bytes in a batch of several messages. Private payloads are pushed with their batch, so a message with
 * more gets a batch of its own, and payments do not wait for other senders' files.
 */
const sharedPrivateBytes = 1024 * 1024;

/** Largest message that counts as a payment and not as a file, in bytes, its private payload included. */
export const maxPaymentBytes = 16 * 1024;

const empty: Size = { bytes: 0, payments: 0, privateBytes: 0 };

const sizeOf = ({ submission: { message, private: part } }: PendingSubmission): Size => ({
  bytes: message.bytes.length,
  payments: message.header.count,
  privateBytes: part?.content.length ?? 0,
});

/** A bundle consists of single payments, so it is not a file however many entries it has. */
const isFile = (entry: PendingSubmission): boolean => {
  const { bytes, privateBytes } = sizeOf(entry);
  return entry.submission.message.header.kind !== creditBundle && bytes + privateBytes > maxPaymentBytes;
};

const laneNameOf = (entry: PendingSubmission) => `${isFile(entry) ? "files" : "payments"} ${entry.submission.zone}`;

const plus = (one: Size, other: Size, times = 1): Size => ({
  bytes: one.bytes + times * other.bytes,
  payments: one.payments + times * other.payments,
  privateBytes: one.privateBytes + times * other.privateBytes,
});

/**
 * The nonce keeps this member from making a batch that an old block has, for example of a link's packet that comes
 * again. Members that remember the block would refuse the batch, and this one would wait for it for ever.
 */
function batchOf(entries: readonly PendingSubmission[], nonce: Uint8Array): Batch {
  const messages = entries.map(({ submission }) => submission.message);
  const hashes = entries.map(({ submission }) => submission.hash);
  const stated = entries.reduce((sum, entry) => sum + sizeOf(entry).privateBytes, 0);
  return buildBatch(messages[0]?.header.zone ?? 0, messages, hashes, stated, nonce);
}

export function createSealer(options: SealerOptions): Sealer {
  const { clock, random, inFlight, batchBytes, batchPayments, hasCapacity, sealed } = options;
  /** Lanes by zone and kind, because a batch has one zone. The one whose last batch is the oldest comes first. */
  const lanes = new Map<string, Lane>();
  let scheduled = false;

  const fits = ({ bytes, payments, privateBytes }: Size) =>
    batchHeaderLength + bytes <= batchBytes && payments <= batchPayments && privateBytes <= sharedPrivateBytes;

  /** Takes as many messages as fit in one batch. */
  function dequeueBatch(lane: Lane): readonly PendingSubmission[] {
    const { bySender } = lane;
    const entries: PendingSubmission[] = [];
    let size = empty;
    for (let entry = bySender.first(); entry !== undefined; entry = bySender.first()) {
      const own = sizeOf(entry);
      if (entries.length > 0 && !fits(plus(size, own))) break;
      bySender.next();
      bySender.charge(entry.submission.sender, own.bytes + own.privateBytes);
      entries.push(entry);
      size = plus(size, own);
    }
    lane.size = plus(lane.size, size, -1);
    return entries;
  }

  /** Returns whether the lane's next batch is due: a full one if a slot is free, others if none is in flight. */
  function isDue({ size, outstanding }: Lane): boolean {
    if (outstanding >= inFlight) return false;
    return !fits(size) || (outstanding === 0 && size.payments > 0);
  }

  function seal(): void {
    while (hasCapacity()) {
      const found = lanes.entries().find(([, lane]) => isDue(lane));
      if (!found) return;
      const [name, lane] = found;
      lanes.delete(name);
      lanes.set(name, lane);
      lane.outstanding += 1;
      const entries = dequeueBatch(lane);
      const batch = batchOf(entries, random(batchNonceLength));
      for (const entry of entries) entry.batch = batch.digest;
      sealed({ batch, zone: lane.zone, entries });
    }
  }

  return {
    add(entry) {
      const { zone, sender } = entry.submission;
      const name = laneNameOf(entry);
      const lane = lanes.get(name) ?? { zone, bySender: new FairQueue(), size: empty, outstanding: 0 };
      lanes.set(name, lane);
      lane.bySender.add(sender, entry);
      lane.size = plus(lane.size, sizeOf(entry));
      if (scheduled) return;
      // Messages that arrive in the same turn of the event loop go into the same batch.
      scheduled = true;
      void clock.yield().then(() => {
        scheduled = false;
        seal();
      });
    },
    releaseSlot({ entries }) {
      const lane = entries[0] && lanes.get(laneNameOf(entries[0]));
      if (lane) lane.outstanding -= 1;
      seal();
    },
    sealDue: seal,
  };
}
