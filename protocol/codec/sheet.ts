/**
 * Sheets: one row for each message with a single payment, all under one signature (docs/reference/formats.md, Sheet). The signer
 * is the delegate of the institutions in its rows. A row is named by its bytes alone, whatever sheet contains it.
 */
import type { Digest } from "../consensus/types.ts";
import { readU64, viewOf, writeU64 } from "./bytes.ts";
import { hashChunks, hashRows, merkleRoot } from "./merkle.ts";
import {
  buildMessage,
  buildUnsigned,
  creditSheet,
  creditTransfer,
  type MessageFields,
  ofMany,
  type PaymentMessage,
  type PaymentRecord,
  readRecord,
  recordLength,
  rowLength,
  writeRecord,
} from "./payment-message.ts";

/** One payment with the other fields of its message. */
export interface Row {
  readonly record: PaymentRecord;
  /** 32 bytes, as in the header of a message. */
  readonly messageKey: Uint8Array;
  readonly institution: number;
  /** Milliseconds since the Unix epoch. */
  readonly expiry: number;
}

/** Offsets in a row of the fields after the record. */
export const rowOffset = { messageKey: 64, institution: 96, expiry: 104 } as const;

export function writeRow(row: Row): Uint8Array {
  const bytes = new Uint8Array(rowLength);
  writeRecord(bytes, 0, row.record);
  bytes.set(row.messageKey, rowOffset.messageKey);
  const view = viewOf(bytes);
  view.setUint32(rowOffset.institution, row.institution, true);
  writeU64(view, rowOffset.expiry, row.expiry);
  return bytes;
}

export function readRow(rows: Uint8Array, index: number): Row {
  const bytes = rows.subarray(index * rowLength, (index + 1) * rowLength);
  const view = viewOf(bytes);
  return {
    record: readRecord(bytes.subarray(0, recordLength), 0),
    messageKey: bytes.slice(rowOffset.messageKey, rowOffset.messageKey + 32),
    institution: view.getUint32(rowOffset.institution, true),
    expiry: readU64(view, rowOffset.expiry) ?? Number.POSITIVE_INFINITY,
  };
}

/** Returns the institutions to whose messages the rows belong. */
export function institutionsOf(rows: Uint8Array): ReadonlySet<number> {
  const view = viewOf(rows);
  const institutions = new Set<number>();
  for (let at = rowOffset.institution; at < rows.length; at += rowLength) institutions.add(view.getUint32(at, true));
  return institutions;
}

/** Returns a row's name: the hash of its halves' hashes, which is its leaf under the sheet's recordsRoot. */
export function rowName(row: Uint8Array): Uint8Array {
  return hashRows(row);
}

/** Returns the row that stands for a message with one payment. */
export function rowOf({ header, records }: Pick<PaymentMessage, "header" | "records">): Uint8Array {
  const { messageKey, institution, expiry } = header;
  return writeRow({ record: readRecord(records, 0), messageKey, institution, expiry });
}

/** Returns the message that a row stands for, without what its sheet gives: zone, signature and private root. */
export function messageOf(row: Uint8Array): PaymentMessage {
  const { messageKey, institution, expiry } = readRow(row, 0);
  const none = new Uint8Array(32);
  const common = {
    kind: creditTransfer,
    zone: 0,
    atomic: false,
    chainId: none,
    privateRoot: none,
    signature: new Uint8Array(64),
  };
  const records = row.subarray(0, recordLength);
  const header = { ...common, institution, messageKey, expiry, count: 1, recordsRoot: merkleRoot(hashChunks(records)) };
  return { bytes: row, header, records };
}

export interface SheetFields {
  readonly chainId: Digest;
  readonly zone: number;
  /** The delegate's ed25519 key, 32 bytes. */
  readonly delegate: Uint8Array;
  /** Milliseconds since the Unix epoch. Institutions that named their delegate later pay nothing in the sheet. */
  readonly signedAt: number;
  /** Mixed Merkle root over the private payload's leaves, one for each row; zeros if there is none. */
  readonly privateRoot: Uint8Array;
}

const headerOf = ({ delegate, signedAt, ...fields }: SheetFields): MessageFields => {
  const header = { kind: creditSheet, institution: ofMany, atomic: false, expiry: signedAt, messageKey: delegate };
  return { ...fields, ...header };
};

/** Builds a sheet of these rows, 128 bytes each. `sign` gets the 32 bytes to sign. */
export function buildSheet(fields: SheetFields, rows: Uint8Array, sign: (bytes: Uint8Array) => Uint8Array): Uint8Array {
  return buildMessage(headerOf(fields), rows, sign);
}

/** Builds the sheet with zeros in place of its signature. */
export function buildUnsignedSheet(fields: SheetFields, rows: Uint8Array): Uint8Array {
  return buildUnsigned(headerOf(fields), rows);
}
