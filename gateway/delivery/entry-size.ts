/**
 * Cuts a message's payments into entries that their reader can take. Sizes are upper bounds of the bytes in JSON, the
 * longest form on any transport. They follow from what the chain has fixed, and not from the written XML, which also
 * depends on the directory and the release: all gateways must cut at the same places, at any time.
 */

import { defaultEntryBytes } from "../../protocol/bank-settings.ts";
import type { ProfileName } from "../../protocol/schemes/releases.ts";
import { isOneEach } from "../iso20022/bank-profiles.ts";
import { escapeXml } from "../iso20022/escape.ts";
import type { RecordedReferences } from "../iso20022/payment-ids.ts";
import type { PrivateFields } from "../iso20022/private-fields.ts";

/** What the gateway writes around a sender's text, in bytes. */
const OVERHEAD = {
  /** The longest cursor, the entry's other fields, its group header and a webhook's envelope. */
  entry: 10_000,
  /** With a group header, because each payment of a message may need a document of its own. */
  payment: 1_000,
  placeholders: 600,
  status: 600,
  /** Four lines of 105 characters, all escaped. */
  reason: 2_700,
};

/** Three references of 35 characters, all escaped. */
const LONGEST_REFERENCES_BYTES = 630;

/** The settings of a bank that decide where its entries end. */
export interface EntryTerms {
  readonly profile?: ProfileName | undefined;
  readonly maxEntryBytes?: number | undefined;
}

/**
 * Returns the bytes that the payments of one entry may take. It is 0, which gives each payment an entry, for a profile
 * with a header: readers of several documents under one root keep the last, without an error.
 */
export function entryRoomOf({ profile, maxEntryBytes = defaultEntryBytes }: EntryTerms = {}): number {
  return isOneEach(profile) ? 0 : maxEntryBytes - OVERHEAD.entry;
}

/** What JSON may write otherwise than as itself or after one backslash. */
const UNUSUAL = /[^ -\ud7ff\ue000-\uffff]/;

/** Returns the bytes of a text in JSON, without its quotes. Usual texts are not copied for that. */
function innerBytes(text: string): number {
  if (UNUSUAL.test(text)) return Buffer.byteLength(JSON.stringify(text)) - 2;
  let bytes = Buffer.byteLength(text);
  for (const escaped of ['"', "\\"])
    for (let at = text.indexOf(escaped); at >= 0; at = text.indexOf(escaped, at + 1)) bytes += 1;
  return bytes;
}

const jsonBytes = (text: string): number => 2 + innerBytes(text);

const escapedBytes = (...texts: readonly (string | undefined)[]): number => jsonBytes(escapeXml(texts.join("")));

/** Returns the most bytes that a payment with these fields adds to a delivery. */
export function deliveredBytes(fields: PrivateFields | undefined): number {
  if (fields === undefined) return OVERHEAD.payment + OVERHEAD.placeholders;
  const { paymentType, terms, parties, groupDetails = "" } = fields;
  const { instructionId, endToEndId, transactionId, clearingSystemReference } = fields;
  return (
    OVERHEAD.payment +
    jsonBytes(paymentType) +
    innerBytes(terms) +
    innerBytes(parties) +
    innerBytes(groupDetails) +
    escapedBytes(instructionId, endToEndId, transactionId, clearingSystemReference) +
    escapedBytes(fields.instructingAgent, fields.instructedAgent)
  );
}

/** Returns the most bytes that a payment adds to a report. Without `references`, it may have any valid ones. */
export function reportedBytes(references: RecordedReferences | undefined, mayHaveReason: boolean): number {
  const named = references
    ? escapedBytes(references.instructionId, references.endToEndId, references.transactionId)
    : LONGEST_REFERENCES_BYTES;
  return OVERHEAD.status + named + (mayHaveReason ? OVERHEAD.reason : 0);
}

/** Consecutive payments: the number of the first, and of the one after the last. */
export type Range = readonly [start: number, end: number];

/**
 * Returns the payments of each entry. One that exceeds `room` is alone, and those of size 0, which are another bank's,
 * start no entry. The first `skipped` payments are left out, which moves no cut.
 */
export function cutEntries(sizes: readonly number[], room: number, skipped = 0): readonly Range[] {
  const ranges: Range[] = [];
  let start = 0;
  let used = 0;
  function cutAt(end: number): void {
    if (end > skipped) ranges.push([Math.max(start, skipped), end]);
    start = end;
    used = 0;
  }
  sizes.forEach((size, at) => {
    if (size > 0 && used > 0 && used + size > room) cutAt(at);
    used += size;
  });
  cutAt(sizes.length);
  return ranges;
}
