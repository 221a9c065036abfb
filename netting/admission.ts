/** Decides whether the agent accepts a segment. What it accepts can settle without any other member's payments. */

import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { verifySignature } from "../lib/keys/hybrid.ts";
import { headDigest } from "../protocol/netting/digests.ts";
import { fieldToHex, isActive, paymentLimitOf, totalAfter } from "../protocol/netting/group.ts";
import { maxCycleEntries } from "../protocol/netting/journal.ts";
import { headOf, maxSegmentBytes, maxSegmentEntries, segmentDigest, verifyShare } from "../protocol/netting/segment.ts";
import { segmentLeaf } from "../protocol/netting/share-tree.ts";
import type { Segment } from "../protocol/proto/netting/v1/agent_pb.js";
import type { GroupView } from "./chain.ts";

export const refusals = [
  "malformed",
  "too-large",
  "bad-signature",
  "expired",
  "other-generation",
  "out-of-order",
  "inactive-member",
  "above-limit",
  "not-covered",
  "backlog-full",
  "over-quota",
] as const;
export type Refusal = (typeof refusals)[number];

/** What the agent keeps in memory of a verified segment. Heads in hexadecimal, amounts in minor units. */
export interface Summary {
  readonly debtor: number;
  readonly generation: number;
  readonly from: string;
  readonly head: string;
  /** Its leaf in the share tree. */
  readonly sharesLeaf: string;
  readonly entries: number;
  readonly bytes: number;
  readonly total: number;
  /** By creditor. */
  readonly totals: readonly number[];
  /** As signed with the head; undefined without a day limit. */
  readonly paidTotal: number | undefined;
  /** The key that signed, and the signature's expiry, ms. */
  readonly key: string;
  readonly expiresAt: number;
}

/** A signature must outlast proving and submission, or one member could void every proof, ms. */
export const expiryMarginMs = 300_000;
/** Of one member's unsettled segments. */
export const maxBacklog = { segments: 16_384, entries: maxCycleEntries, bytes: 1 << 30 };

export const sumOf = (segments: readonly Summary[], field: "entries" | "bytes" | "total"): number =>
  segments.reduce((sum, segment) => sum + segment[field], 0);

function isSigned({ chainId, group, banks }: GroupView, segment: Segment, paidTotal: number | undefined): boolean {
  const { debtor: member, generation } = segment;
  const key = hexToBytes(banks[member]!.key);
  const head = { member, generation, head: headOf(segment), paidTotal, expiresAt: Number(segment.expiresAt) };
  return (
    verifySignature(key, segmentDigest(chainId, group, segment), segment.signature) &&
    verifySignature(key, headDigest(chainId, group, head), segment.headSignature)
  );
}

/** Checks a member's segment against the terms of its generation. Yields after each entry. */
export function* verifySegment(
  view: GroupView,
  debtor: number,
  segment: Segment,
  bytes: number,
): Generator<void, Summary | Refusal> {
  const { members } = view.group;
  const member = members[debtor]!;
  const { generation, cycleLimit } = member;
  const entries = segment.leaves.length / 32;
  const expiresAt = Number(segment.expiresAt);
  if (segment.generation !== generation) return "other-generation";
  if (entries > maxSegmentEntries || bytes > maxSegmentBytes) return "too-large";
  if (segment.debtor !== debtor || entries === 0 || !Number.isSafeInteger(expiresAt)) return "malformed";
  if (segment.shares.length !== members.length || segment.shareDigests.length !== members.length) return "malformed";
  // A leaf binds its creditor, so with this count every entry is in exactly one share.
  if (segment.shares.reduce((count, { credits }) => count + credits.length, 0) !== entries) return "malformed";
  const paidTotal = member.paidTotal === undefined ? undefined : Number(segment.paidTotal);
  if (!isSigned(view, segment, paidTotal)) return "bad-signature";
  const totals: number[] = [];
  for (const [index, creditor] of members.entries()) {
    const share = yield* verifyShare(segment, index);
    if (!share) return "malformed";
    if (share.credits.length > 0 && !(isActive(member) && isActive(creditor))) return "inactive-member";
    if (share.credits.some(({ amount }) => amount > paymentLimitOf(member))) return "above-limit";
    totals.push(share.credits.reduce((sum, { amount }) => sum + Number(amount), 0));
  }
  const total = totals.reduce((sum, each) => sum + each);
  if (total > cycleLimit) return "above-limit";
  const heads = { from: bytesToHex(segment.from), head: fieldToHex(headOf(segment)), sharesLeaf: segmentLeaf(segment) };
  const { key } = view.banks[debtor]!;
  return { debtor, generation, ...heads, entries, bytes, total, totals, paidTotal, key, expiresAt };
}

/**
 * Returns the segment's position in its debtor's unsettled journal, or why it has none. A held segment may get new
 * signatures but no other entries or shares, because a submitted cycle may contain it.
 */
export function placeSegment(
  view: GroupView,
  journal: readonly Summary[],
  segment: Summary,
  now: number,
): number | Refusal {
  const member = view.group.members[segment.debtor];
  if (segment.generation !== member?.generation) return "other-generation";
  if (segment.expiresAt < now + expiryMarginMs) return "expired";
  const held = journal.findIndex(({ from, head }) => from === segment.from && head === segment.head);
  if (sumOf(journal, "bytes") - (journal[held]?.bytes ?? 0) + segment.bytes > maxBacklog.bytes) return "backlog-full";
  // The ledger would refuse this head, and with it the other members' payments in a proven cycle.
  const earlier = held < 0 ? journal : journal.slice(0, held);
  if (segment.paidTotal !== totalAfter(member, sumOf(earlier, "total") + segment.total)) return "out-of-order";
  if (held >= 0) return journal[held]!.sharesLeaf === segment.sharesLeaf ? held : "out-of-order";
  if (segment.from !== (journal.at(-1)?.head ?? member.head)) return "out-of-order";
  if (sumOf(journal, "total") + segment.total > member.balance) return "not-covered";
  const isFull =
    journal.length >= maxBacklog.segments || sumOf(journal, "entries") + segment.entries > maxBacklog.entries;
  return isFull ? "backlog-full" : journal.length;
}

/** Returns the start of a journal whose signatures other members and the ledger still accept. */
export function signedPrefix<Held extends Summary>(
  { banks }: GroupView,
  journal: readonly Held[],
  now: number,
): readonly Held[] {
  const end = journal.findIndex(
    ({ debtor, key, expiresAt }) => key !== banks[debtor]?.key || expiresAt < now + expiryMarginMs,
  );
  return end < 0 ? journal : journal.slice(0, end);
}
