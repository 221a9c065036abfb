/**
 * The SHA-256 tree over a cycle's shares (docs/internals/netting.md, The share tree). Co-signers cannot read
 * each other's journal leaves, so only a path in this tree shows that debtor and creditor both counted a payment.
 */
import { hash } from "node:crypto";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { buildMerkleTree, merklePath, merkleRoot, verifyMerklePath } from "../codec/merkle.ts";
import type { Segment, Share } from "../proto/netting/v1/agent_pb.js";
import type { JournalEntry } from "./journal.ts";

/** What a member keeps of a cycle to prove its payments. Plain JSON; hashes are hexadecimal. */
export interface ShareTree {
  /** The leaf of each segment. */
  readonly segments: string[];
  /** The segments in which the member pays or is paid, with the leaves of those shares by creditor. */
  readonly own: { at: number; debtor: number; digests: string[]; shares: Record<number, string[]> }[];
}

interface Path {
  readonly index: number;
  readonly count: number;
  readonly path: string;
}

export interface ShareProof {
  /** From the payment to its creditor's digest. */
  readonly credit: Path;
  /** The segment's salted share digests, by creditor. */
  readonly digests: readonly string[];
  /** From the segment to the cycle's `sharesRoot`. */
  readonly segment: Path;
}

const leafOf = (kind: string, ...fields: readonly unknown[]) =>
  hash("sha256", JSON.stringify([`validator-swarm/v1/netting-${kind}`, ...fields]));
const creditLeaf = (amount: number | bigint, commitment: string) => leafOf("credit", `${amount}`, commitment);
const entryLeaf = ({ amount, commitment }: JournalEntry) =>
  creditLeaf(amount, commitment.toString(16).padStart(48, "0"));
const digestsLeaf = (debtor: number, digests: readonly string[]) => leafOf("shares", debtor, digests);
const digestsOf = ({ shareDigests }: Segment) => shareDigests.map((digest) => bytesToHex(digest));
const joined = (leaves: readonly string[]) => hexToBytes(leaves.join(""));

function shareLeaves({ creditor, salt, credits, payload }: Share): string[] {
  const indexes = credits.map(({ index }) => index);
  return [
    leafOf("share", creditor, bytesToHex(salt), indexes, hash("sha256", payload)),
    ...credits.map(({ amount, commitment }) => creditLeaf(amount, bytesToHex(commitment))),
  ];
}

export const shareDigest = (share: Share): Buffer => Buffer.from(merkleRoot(joined(shareLeaves(share))));
export const segmentLeaf = (segment: Segment): string => digestsLeaf(segment.debtor, digestsOf(segment));
/** Returns a cycle's `sharesRoot` from the leaves of its segments. */
export const sharesRootOf = (leaves: readonly string[]): string => bytesToHex(merkleRoot(joined(leaves)));

/** Appends a cycle's next segment. Returns false if a share that the member pays or receives is missing or wrong. */
export function addSegment(tree: ShareTree, segment: Segment, member: number): boolean {
  const { debtor } = segment;
  const digests = digestsOf(segment);
  const shares: Record<number, string[]> = {};
  for (const creditor of debtor === member ? digests.keys() : [member]) {
    const share = segment.shares.find((each) => each.creditor === creditor);
    const leaves = share && shareLeaves(share);
    if (!leaves || bytesToHex(merkleRoot(joined(leaves))) !== digests[creditor]) return false;
    if (leaves.length > 1) shares[creditor] = leaves;
  }
  if (Object.keys(shares).length > 0) tree.own.push({ at: tree.segments.length, debtor, digests, shares });
  tree.segments.push(digestsLeaf(debtor, digests));
  return true;
}

const pathIn = (leaves: readonly string[], index: number): Path => ({
  index,
  count: leaves.length,
  path: bytesToHex(merklePath(buildMerkleTree(joined(leaves)), index)),
});

/** Returns undefined if none of the member's shares has the entry. */
export function proveShare({ segments, own }: ShareTree, entry: JournalEntry): ShareProof | undefined {
  const leaf = entryLeaf(entry);
  const found = own.find(({ debtor, shares }) => debtor === entry.debtor && shares[entry.creditor]?.includes(leaf));
  if (!found) return undefined;
  const leaves = found.shares[entry.creditor]!;
  return { credit: pathIn(leaves, leaves.indexOf(leaf)), digests: found.digests, segment: pathIn(segments, found.at) };
}

const leadsTo = (root: string | undefined, leaf: string, { index, count, path }: Path) =>
  root !== undefined && verifyMerklePath(hexToBytes(root), count, hexToBytes(leaf), index, hexToBytes(path));

/** Returns whether the entry is in its creditor's share of a segment of its debtor. */
export const verifyShareProof = ({ credit, digests, segment }: ShareProof, entry: JournalEntry, sharesRoot?: string) =>
  leadsTo(digests[entry.creditor], entryLeaf(entry), credit) &&
  leadsTo(sharesRoot, digestsLeaf(entry.debtor, digests), segment);
