/** Verifies the agent's account of a cycle, from one member's view. */

import { hash } from "node:crypto";
import { toBinary } from "@bufbuild/protobuf";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { type Cycle, fieldToHex } from "../../protocol/netting/group.ts";
import { buildCycleTree, maxCycleEntries } from "../../protocol/netting/journal.ts";
import { headOf, leavesOf, verifyShare } from "../../protocol/netting/segment.ts";
import { addSegment, type ShareTree, sharesRootOf } from "../../protocol/netting/share-tree.ts";
import { type Segment, SegmentSchema } from "../../protocol/proto/netting/v1/agent_pb.js";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";

export interface CheckedCycle {
  readonly root: string;
  readonly leaves: Buffer;
  readonly sharesRoot: string | undefined;
  /** Empty for a proven cycle. */
  readonly shares: ShareTree;
  /** By position, for the segments that credit the member. A cycle may be too large to keep them in memory. */
  readonly fingerprints: ReadonlyMap<number, string>;
}

export const fingerprintOf = (segment: Segment): string => hash("sha256", toBinary(SegmentSchema, segment));

interface MemberView {
  readonly member: number;
  /** What the member's own journal pays in the cycle, minor units. */
  readonly paid: number;
  /**
   * For a cycle that has not settled: the settled heads, and whether a segment's debtor has signed it. Only those
   * signatures show that no credit was left out.
   */
  readonly proposal?: { readonly heads: readonly string[]; readonly isSigned: (segment: Segment) => boolean };
}

/** Returns the cycle's content, or why it is refused. */
export async function checkCycle(
  { root, sharesRoot, positions, proven }: Cycle & { readonly proven?: boolean },
  segments: AsyncIterable<Segment> | Iterable<Segment>,
  { member, paid, proposal }: MemberView,
): Promise<CheckedCycle | string> {
  if (proposal && (positions[member]!.paid ?? paid) !== paid) return "it misstates what the bank pays";
  const heads = [...(proposal?.heads ?? [])];
  const pieces: Buffer[] = [];
  const leaves: bigint[] = [];
  const fingerprints = new Map<number, string>();
  const shares: ShareTree = { segments: [], own: [] };
  let net = -BigInt(paid);
  for await (const segment of segments) {
    const { debtor, generation, from } = segment;
    const count = segment.leaves.length / 32;
    if (!positions[debtor] || !Number.isInteger(count) || count === 0 || leaves.length + count > maxCycleEntries)
      return "a segment is malformed";
    if (segment.shareDigests.length > positions.length || segment.shareDigests.some(({ length }) => length !== 32))
      return "a segment is malformed";
    if (proposal && (generation !== positions[debtor].generation || !proposal.isSigned(segment)))
      return "a segment lacks its debtor's signature";
    if (proposal && toHex(from) !== heads[debtor]) return "a journal has a gap";
    heads[debtor] = fieldToHex(headOf(segment));
    const share = await runCooperatively(verifyShare(segment, member));
    if (!share || !(proven || addSegment(shares, segment, member)))
      return "the credits differ from those that their debtor stated";
    for (const { amount } of share.credits) net += amount;
    if (share.credits.length > 0) fingerprints.set(pieces.length, fingerprintOf(segment));
    pieces.push(Buffer.from(segment.leaves));
    for (const leaf of leavesOf(segment)) leaves.push(leaf);
  }
  if (proposal && positions.some(({ head }, at) => head !== heads[at])) return "a journal does not reach its head";
  if (net !== BigInt(positions[member]!.net)) return "the net differs from the payments";
  if (fieldToHex((await runCooperatively(buildCycleTree(leaves))).root) !== root)
    return "the root differs from the payments";
  if (!proven && sharesRootOf(shares.segments) !== sharesRoot)
    return "the root of the shares differs from the segments";
  return { root, sharesRoot, shares, leaves: Buffer.concat(pieces), fingerprints };
}
