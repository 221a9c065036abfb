/**
 * Bundles: one entry for each single-payment message, all under one signature (docs/reference/formats.md, Bundle). The
 * signer is the delegate of the entries' institutions. An entry's hash depends only on its bytes, not on its bundle.
 */
import type { Digest } from "../consensus/types.ts";
import { readU64, viewOf, writeU64 } from "./binary-reader-writer.ts";
import { hashEntries, merkleRoot } from "./merkle.ts";
import {
  buildMessage,
  buildUnsigned,
  creditBundle,
  creditTransfer,
  entryLength,
  type MessageFields,
  multipleInstitutions,
  type PaymentMessage,
  type PaymentRecord,
  readRecord,
  recordLeaves,
  recordLength,
  writeRecord,
} from "./payment-message.ts";

/** One payment with the other fields of its message. */
export interface BundleEntry {
  readonly record: PaymentRecord;
  /** 32 bytes, as in the header of a message. */
  readonly messageIdHash: Uint8Array;
  readonly institution: number;
  readonly fencingToken?: number | undefined;
  /** Milliseconds since the Unix epoch. */
  readonly expiry: number;
}

/** Offsets in an entry of the fields after the record. */
export const entryOffset = { messageIdHash: 80, institution: 112, fencingToken: 116, expiry: 120 } as const;

export function writeEntry({ record, ...fields }: BundleEntry): Uint8Array {
  const bytes = new Uint8Array(recordLength);
  writeRecord(bytes, 0, record);
  return recordToEntry(fields, bytes);
}

/** Builds the entry of an encoded record, in `bytes` if given: 128 of any value. */
export function recordToEntry(
  { messageIdHash, institution, fencingToken = 0, expiry }: Omit<BundleEntry, "record">,
  record: Uint8Array,
  bytes: Uint8Array = new Uint8Array(entryLength),
): Uint8Array {
  bytes.set(record);
  bytes.set(messageIdHash, entryOffset.messageIdHash);
  const view = viewOf(bytes);
  view.setUint32(entryOffset.institution, institution, true);
  view.setUint32(entryOffset.fencingToken, fencingToken, true);
  writeU64(view, entryOffset.expiry, expiry);
  return bytes;
}

export function readEntry(entries: Uint8Array, index: number): BundleEntry {
  const bytes = entries.subarray(index * entryLength, (index + 1) * entryLength);
  return { record: readRecord(bytes, 0), ...readEntryFields(bytes) };
}

/** Reads the fields of one entry that follow its record. */
export function readEntryFields(entry: Uint8Array): Omit<BundleEntry, "record"> {
  const view = viewOf(entry);
  return {
    messageIdHash: entry.slice(entryOffset.messageIdHash, entryOffset.institution),
    institution: view.getUint32(entryOffset.institution, true),
    fencingToken: view.getUint32(entryOffset.fencingToken, true) || undefined,
    expiry: readU64(view, entryOffset.expiry) ?? Number.POSITIVE_INFINITY,
  };
}

/** Returns the institutions to which the entries belong. */
export function institutionsOf(entries: Uint8Array): ReadonlySet<number> {
  const view = viewOf(entries);
  const institutions = new Set<number>();
  for (let at = entryOffset.institution; at < entries.length; at += entryLength)
    institutions.add(view.getUint32(at, true));
  return institutions;
}

/** Returns an entry's hash: the hash of its halves' hashes, which is its leaf under the bundle's recordsRoot. */
export function hashEntry(entry: Uint8Array): Uint8Array {
  return hashEntries(entry);
}

/** Converts a single-payment message to a bundle entry. */
export function messageToEntry({ header, records }: Pick<PaymentMessage, "header" | "records">): Uint8Array {
  return recordToEntry(header, records.subarray(0, recordLength));
}

/** Converts an entry to its message, without the bundle's fields: zone, signature and private root. */
export function entryToMessage(entry: Uint8Array): PaymentMessage {
  const { messageIdHash, institution, fencingToken, expiry } = readEntry(entry, 0);
  const none = new Uint8Array(32);
  const common = {
    kind: creditTransfer,
    zone: 0,
    atomic: false,
    chainId: none,
    privateRoot: none,
    signature: new Uint8Array(64),
  };
  const records = entry.subarray(0, recordLength);
  const header = {
    ...common,
    institution,
    fencingToken,
    messageIdHash,
    expiry,
    count: 1,
    recordsRoot: merkleRoot(recordLeaves(creditTransfer, records)),
  };
  return { bytes: entry, header, records };
}

export interface BundleFields {
  readonly chainId: Digest;
  readonly zone: number;
  /** The delegate's ed25519 key, 32 bytes. */
  readonly delegate: Uint8Array;
  /** Milliseconds since the Unix epoch. Institutions that named their delegate later pay nothing in the bundle. */
  readonly signedAt: number;
  /** Mixed Merkle root over the private payload's leaves, one for each entry; zeros if there is none. */
  readonly privateRoot: Uint8Array;
}

const headerOf = ({ delegate, signedAt, ...fields }: BundleFields): MessageFields => {
  const header = {
    kind: creditBundle,
    institution: multipleInstitutions,
    atomic: false,
    expiry: signedAt,
    // A bundle has no id, so this field holds the key that signs it.
    messageIdHash: delegate,
  };
  return { ...fields, ...header };
};

/** Builds a bundle of these entries, 128 bytes each. `sign` gets the 32 bytes to sign. */
export function buildBundle(
  fields: BundleFields,
  entries: Uint8Array,
  sign: (bytes: Uint8Array) => Uint8Array,
): Uint8Array {
  return buildMessage(headerOf(fields), entries, sign);
}

/** Builds the bundle with zeros in place of its signature. */
export function buildUnsignedBundle(fields: BundleFields, entries: Uint8Array): Uint8Array {
  return buildUnsigned(headerOf(fields), entries);
}
