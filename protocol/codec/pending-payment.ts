/** Pending payments and their resolutions, in state and receipts (docs/reference/formats.md, Pending payment). */
import { readU64, viewOf, writeU64 } from "./binary-reader-writer.ts";
import { readReasonCode } from "./decision-record.ts";
import { entryOffset } from "./payment-bundle.ts";
import { type PaymentRecord, readRecord, resolutionLength, writeRecord } from "./payment-message.ts";
import { type Priority, priorities } from "./record-types.ts";

/** Where a payment entered the chain. Its private payload is found there. */
export interface Origin {
  readonly height: number;
  /** Hash of its message or bundle entry, 32 bytes. */
  readonly message: Uint8Array;
  /** Its number in the message; 0 for a bundle entry. */
  readonly index: number;
}

/** Returns the 16 bytes that name one attempt of a payment. `message` and `index`: as in `Origin`. */
export function pendingId(message: Uint8Array, index: number): Uint8Array {
  const id = new Uint8Array(16);
  for (let i = 0; i < 16; i++) id[i] = message[i] as number;
  id[0] = (id[0] as number) ^ index;
  id[1] = (id[1] as number) ^ (index >>> 8);
  return id;
}

/** Longest life of a hold, ms. */
export const maxHoldMs = 60_000;

/** Returns the deadline of a hold, from its message's expiry and its block's time. All in ms since the Unix epoch. */
export const holdDeadline = (expiry: number, time: number, record?: Pick<PaymentRecord, "rejectAt">): number =>
  Math.min(expiry, time + maxHoldMs, record?.rejectAt ? 1_000 * record.rejectAt : expiry);

export interface PendingPayment {
  readonly record: PaymentRecord;
  /** Institutions of the debited and the credited account. A funding is sent by the bank, and received by its funder. */
  readonly sender: number;
  readonly receiver: number;
  readonly messageIdHash: Uint8Array;
  readonly origin: Origin;
  /** Time of the origin's block, ms, the payment's position in it, and the zone of its message. */
  readonly time: number;
  readonly position: number;
  readonly zone: number;
  /** Receipt code: `held`, `queued`, `scheduled`, `under-review` or `awaits-funder`. */
  readonly reason: number;
  /** Block time at which it is rejected or, if it is scheduled, judged; ms since the Unix epoch. */
  readonly deadline: number;
  /** Business day whose limit it counts against, days since the Unix epoch; 0 while it is scheduled or under review. */
  readonly day: number;
  /** True if the sender's delegate signed it. */
  readonly delegated: boolean;
  /** That of its record, until its sender changes it. */
  readonly priority: Priority;
  /** Orders the queued payments of one priority, lowest first; a signed 32-bit number. It is 0 in any other payment. */
  readonly place: number;
}

/** The end of a pending payment. */
export interface Resolution {
  readonly payment: PendingPayment;
  /** Receipt code: 0, or a rejection. */
  readonly code: number;
  /** The ISO 20022 reason of the bank that rejected or cancelled it, or `acceptedWithoutPosting`; otherwise "". */
  readonly reasonCode: string;
}

export const idOf = ({ origin }: Pick<PendingPayment, "origin">): Uint8Array => pendingId(origin.message, origin.index);

/** Offsets of the fields that a bundle entry lacks. The deadline takes the place of its expiry. */
export const pendingOffset = {
  day: 116,
  priority: 118,
  message: 128,
  height: 160,
  time: 168,
  position: 176,
  index: 180,
  zone: 182,
  receiver: 184,
  reason: 186,
  delegated: 187,
  /** A payment has a place only while it waits, and a reason code only once it has ended. */
  place: 188,
  reasonCode: 188,
} as const;

/** Writes the payment into `bytes`: 192 zeros. */
export function encodePending(
  payment: PendingPayment,
  reasonCode = "",
  bytes: Uint8Array = new Uint8Array(resolutionLength),
): Uint8Array {
  const view = viewOf(bytes);
  writeRecord(bytes, 0, payment.record);
  bytes.set(payment.messageIdHash, entryOffset.messageIdHash);
  view.setUint32(entryOffset.institution, payment.sender, true);
  view.setUint16(pendingOffset.day, payment.day, true);
  bytes[pendingOffset.priority] = priorities.indexOf(payment.priority);
  writeU64(view, entryOffset.expiry, payment.deadline);
  bytes.set(payment.origin.message, pendingOffset.message);
  writeU64(view, pendingOffset.height, payment.origin.height);
  writeU64(view, pendingOffset.time, payment.time);
  view.setUint32(pendingOffset.position, payment.position, true);
  view.setUint16(pendingOffset.index, payment.origin.index, true);
  view.setUint16(pendingOffset.zone, payment.zone, true);
  view.setUint16(pendingOffset.receiver, payment.receiver, true);
  bytes[pendingOffset.reason] = payment.reason;
  bytes[pendingOffset.delegated] = payment.delegated ? 1 : 0;
  view.setInt32(pendingOffset.place, payment.place, true);
  for (let i = 0; i < reasonCode.length; i++) bytes[pendingOffset.reasonCode + i] = reasonCode.charCodeAt(i);
  return bytes;
}

/** Reads 192 bytes. Other encodings of the same value pass, so a reader of foreign bytes encodes it again and compares. */
export function readPending(bytes: Uint8Array): PendingPayment {
  const view = viewOf(bytes);
  return {
    record: readRecord(bytes, 0),
    sender: view.getUint32(entryOffset.institution, true),
    receiver: view.getUint16(pendingOffset.receiver, true),
    messageIdHash: bytes.slice(entryOffset.messageIdHash, entryOffset.institution),
    origin: {
      height: readU64(view, pendingOffset.height) ?? 0,
      message: bytes.slice(pendingOffset.message, pendingOffset.height),
      index: view.getUint16(pendingOffset.index, true),
    },
    time: readU64(view, pendingOffset.time) ?? 0,
    position: view.getUint32(pendingOffset.position, true),
    zone: view.getUint16(pendingOffset.zone, true),
    reason: bytes[pendingOffset.reason] as number,
    deadline: readU64(view, entryOffset.expiry) ?? 0,
    day: view.getUint16(pendingOffset.day, true),
    delegated: bytes[pendingOffset.delegated] === 1,
    priority: priorities[bytes[pendingOffset.priority]!] ?? "NORM",
    place: view.getInt32(pendingOffset.place, true),
  };
}

/** Returns whether the institution sends or receives the encoded payment that begins at this byte. */
export const isPartyTo = (institution: number, view: DataView, at: number): boolean =>
  view.getUint32(at + entryOffset.institution, true) === institution ||
  view.getUint16(at + pendingOffset.receiver, true) === institution;

export const readResolution = (bytes: Uint8Array, code: number): Resolution => ({
  payment: { ...readPending(bytes), place: 0 },
  code,
  reasonCode: readReasonCode(bytes.subarray(pendingOffset.reasonCode)),
});
