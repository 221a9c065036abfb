/**
 * Seals batches adaptively, without a timer. A batch is sealed at once if none of its lane is on its way, otherwise
 * when it is full or when one arrives. So batches fill up under load, and a single payment never waits. Each zone has
 * one lane for payments and one for files. Institutions get equal shares of each batch, and lanes take turns: no sender
 * waits for another's backlog, and no payment waits for a file on its way.
 */
import { FairQueue } from "../../../lib/async/fair-queue.ts";
import { type Batch, batchHeaderLength, buildBatch } from "../../../protocol/codec/batch.ts";
import { creditSheet } from "../../../protocol/codec/payment-message.ts";
import type { ChainView } from "../chain-view.ts";
import type { Clock } from "../ports.ts";
import type { Pending } from "./submissions.ts";

export interface Sealed {
  readonly batch: Batch;
  readonly zone: string;
  readonly entries: readonly Pending[];
}

export interface Sealer {
  add(entry: Pending): void;
  /** Frees the place of a batch that was accepted or given up. */
  arrived(sealed: Sealed): void;
  /** Seals what is due. Called when there may be room again. */
  look(): void;
}

export interface SealerOptions {
  readonly clock: Clock;
  /** Most batches of payments on their way at once, and the same number of batches of files. */
  readonly inFlight: number;
  readonly batchBytes: number;
  readonly batchPayments: number;
  readonly chain: () => Pick<ChainView, "rules">;
  /** Returns whether another batch may be made. While it may not, messages gather in fewer, fuller batches. */
  readonly room: () => boolean;
  readonly sealed: (sealed: Sealed) => void;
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
  readonly files: boolean;
  readonly bySender: FairQueue<string, Pending>;
  size: Size;
  /** Number of batches on their way. */
  travelling: number;
}

/**
 * Most private bytes in a batch of several messages. Private payloads travel with their batch in one push, so a message
 * with more gets a batch of its own, and payments do not wait for other senders' files.
 */
const sharedPrivateBytes = 1024 * 1024;

/** Largest message that counts as a payment and not as a file, in bytes, its private payload included. */
export const largestPayment = 16 * 1024;

const empty: Size = { bytes: 0, payments: 0, privateBytes: 0 };

const sizeOf = ({ submission: { message, private: part } }: Pending): Size => ({
  bytes: message.bytes.length,
  payments: message.header.count,
  privateBytes: part?.content.length ?? 0,
});

/** A sheet consists of single payments, so it is no file however many rows it has. */
const isFile = (entry: Pending): boolean => {
  const { bytes, privateBytes } = sizeOf(entry);
  return entry.submission.message.header.kind !== creditSheet && bytes + privateBytes > largestPayment;
};

const nameOf = (entry: Pending) => `${isFile(entry) ? "files" : "payments"} ${entry.submission.zone}`;

const plus = (one: Size, other: Size, times = 1): Size => ({
  bytes: one.bytes + times * other.bytes,
  payments: one.payments + times * other.payments,
  privateBytes: one.privateBytes + times * other.privateBytes,
});

function batchOf(entries: readonly Pending[], { rules }: Pick<ChainView, "rules">): Batch {
  const messages = entries.map(({ submission }) => submission.message);
  const hashes = entries.map(({ submission }) => submission.hash);
  const stated = rules?.statesPrivate ? entries.reduce((sum, entry) => sum + sizeOf(entry).privateBytes, 0) : undefined;
  return buildBatch(messages[0]?.header.zone ?? 0, messages, hashes, stated);
}

export function createSealer(options: SealerOptions): Sealer {
  const { clock, inFlight, batchBytes, batchPayments, chain, room, sealed } = options;
  /** Lanes by zone and kind, because a batch has one zone. The one whose last batch is the oldest comes first. */
  const lanes = new Map<string, Lane>();
  let scheduled = false;

  const fits = ({ bytes, payments, privateBytes }: Size) =>
    batchHeaderLength + bytes <= batchBytes && payments <= batchPayments && privateBytes <= sharedPrivateBytes;

  /** Takes as many messages as fit in one batch. */
  function take(lane: Lane): readonly Pending[] {
    const { bySender } = lane;
    const entries: Pending[] = [];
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

  /** Returns whether the lane's next batch is due: a full one if there is a place, others if none is on its way. */
  function isDue({ files, size, travelling }: Lane): boolean {
    const alike = lanes.values().filter((lane) => lane.files === files);
    if (alike.reduce((sum, lane) => sum + lane.travelling, 0) >= inFlight) return false;
    return !fits(size) || (travelling === 0 && size.payments > 0);
  }

  function seal(): void {
    while (room()) {
      const found = lanes.entries().find(([, lane]) => isDue(lane));
      if (!found) return;
      const [name, lane] = found;
      lanes.delete(name);
      lanes.set(name, lane);
      lane.travelling += 1;
      const entries = take(lane);
      const batch = batchOf(entries, chain());
      for (const entry of entries) entry.batch = batch.digest;
      sealed({ batch, zone: lane.zone, entries });
    }
  }

  return {
    add(entry) {
      const { zone, sender } = entry.submission;
      const name = nameOf(entry);
      const lane = lanes.get(name) ?? {
        zone,
        files: isFile(entry),
        bySender: new FairQueue(),
        size: empty,
        travelling: 0,
      };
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
    arrived({ entries }) {
      const lane = entries[0] && lanes.get(nameOf(entries[0]));
      if (lane) lane.travelling -= 1;
      seal();
    },
    look: seal,
  };
}
