/** Segments: the signed pieces in which a journal travels from its debtor through the agent to the creditors. */

import { hash } from "node:crypto";
import { create } from "@bufbuild/protobuf";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { type Segment, SegmentSchema, type Share, ShareSchema } from "../proto/netting/v1/agent_pb.js";
import { fieldToHex, type NettingGroup } from "./group.ts";
import { appendEntry, isValidEntry, type JournalEntry } from "./journal.ts";
import { fieldFromBytes } from "./poseidon2.ts";
import { shareDigest } from "./share-tree.ts";

/** An agent with a prover takes no more than its circuit has slots. */
export const maxSegmentEntries = 1_024;
export const maxSegmentBytes = 8 << 20;
const commitmentLength = 24;
const saltLength = 16;

export const fieldToBytes = (value: bigint): Uint8Array => hexToBytes(fieldToHex(value));

export const leavesOf = ({ leaves }: Pick<Segment, "leaves">): bigint[] =>
  Array.from({ length: leaves.length >> 5 }, (_, at) => fieldFromBytes(leaves.subarray(32 * at, 32 * at + 32)));
export const headOf = ({ leaves }: Pick<Segment, "leaves">): bigint => fieldFromBytes(leaves.subarray(-32));

/** Returns the 32 bytes by which the debtor states what the segment pays to each member. */
export function segmentDigest(chainId: string, group: Pick<NettingGroup, "name" | "openedAt">, segment: Segment) {
  const { debtor, generation, from, leaves, shareDigests } = segment;
  const content = [bytesToHex(from), hash("sha256", leaves), shareDigests.map((digest) => bytesToHex(digest))];
  const fields = [chainId, group.name, group.openedAt, debtor, generation, content];
  return hash("sha256", JSON.stringify(["validator-swarm/v1/netting-segment", ...fields]), "buffer");
}

export interface SegmentContent {
  readonly debtor: number;
  readonly generation: number;
  readonly from: bigint;
  readonly entries: readonly JournalEntry[];
  /** The head after each entry. */
  readonly leaves: readonly bigint[];
  /** One for each member of the group; it may be empty. */
  readonly payloads: readonly Uint8Array[];
}

/** Returns the segment without `signature`, `headSignature`, `paidTotal` and `expiresAt`. */
export function buildSegment(content: SegmentContent, randomBytes: (length: number) => Uint8Array): Segment {
  const { debtor, generation, from, entries, leaves, payloads } = content;
  const creditsOf = (member: number) =>
    entries.flatMap(({ creditor, amount, commitment }, index) =>
      creditor === member
        ? { index, amount: BigInt(amount), commitment: fieldToBytes(commitment).subarray(-commitmentLength) }
        : [],
    );
  const shares = payloads.map((payload, creditor) =>
    create(ShareSchema, { creditor, payload, salt: randomBytes(saltLength), credits: creditsOf(creditor) }),
  );
  const heads = { from: fieldToBytes(from), leaves: Buffer.concat(leaves.map(fieldToBytes)) };
  return create(SegmentSchema, { debtor, generation, ...heads, shares, shareDigests: shares.map(shareDigest) });
}

/** Returns a share's entries, unverified, each with its position in the segment. */
export const entriesOfShare = (debtor: number, { creditor, credits }: Share) =>
  credits.map(({ index, amount, commitment }) => ({
    index,
    entry: { debtor, creditor, amount: Number(amount), commitment: fieldFromBytes(commitment) } satisfies JournalEntry,
  }));

/** Returns the entries of a verified segment with all its shares, in journal order. */
export const entriesOf = ({ debtor, shares }: Segment): JournalEntry[] =>
  shares
    .flatMap((share) => entriesOfShare(debtor, share))
    .sort((a, b) => a.index - b.index)
    .map(({ entry }) => entry);

/**
 * Returns the member's share if it has the digest that the segment lists, and each credit gives its leaf; otherwise
 * undefined. Checks no signature. Takes 0.2 ms a credit, and yields after each.
 */
export function* verifyShare(segment: Segment, member: number): Generator<void, Share | undefined> {
  const share = segment.shares.find(({ creditor }) => creditor === member);
  const digest = segment.shareDigests[member];
  if (segment.from.length !== 32 || segment.leaves.length % 32 !== 0) return undefined;
  if (!share || !digest || share.credits.length > segment.leaves.length / 32) return undefined;
  if (share.credits.some(({ commitment }) => commitment.length !== commitmentLength)) return undefined;
  if (!shareDigest(share).equals(digest)) return undefined;
  const heads = [fieldFromBytes(segment.from), ...leavesOf(segment)];
  let last = -1;
  for (const { index, entry } of entriesOfShare(segment.debtor, share)) {
    if (index <= last || index + 1 >= heads.length || !isValidEntry(entry)) return undefined;
    if (appendEntry(heads[index]!, entry) !== heads[index + 1]) return undefined;
    last = index;
    yield;
  }
  return share;
}

/** Returns what a member may see of a segment. */
export function segmentFor(segment: Segment, member: number): Segment {
  if (segment.debtor === member) return segment;
  const shares = segment.shares.filter(({ creditor }) => creditor === member);
  return { ...segment, shares, headSignature: new Uint8Array(0), paidTotal: 0n };
}
