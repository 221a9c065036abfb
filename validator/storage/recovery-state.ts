/**
 * Keeps the entries that a restart needs whole: the newest final block, the blocks above it, what this member signed,
 * and certificates. Takes entries in the order of the log, and drops those that a newer final block makes useless.
 */
import type { Ballot, Block, Certificate, Digest, Height } from "../../protocol/consensus/types.ts";
import { mustRetain } from "../signing/signing-record.ts";
import type { Entry, Recovered } from "./types.ts";

/** An own ballot, own proposal, certificate or settled height that recovery may need. */
export interface RetainedEntry {
  readonly entry: Extract<Entry, { kind: "ballot" | "proposal" | "certificate" | "settled" }>;
  segment: number;
}

export function createRecoveryState() {
  /** The newest final block and those above it. */
  const blocks = new Map<Digest, Block>();
  let kept: RetainedEntry[] = [];
  let newest: Recovered["finalized"];
  let final: { readonly height: number; readonly hash: Digest; readonly finalization: Certificate } | undefined;

  const finalHeight = () => final?.height ?? 0;
  const unfinished = () => [...blocks.values()].filter(({ header }) => header.height > finalHeight());

  function finish(block: Block, finalization: Certificate): void {
    newest = { block, finalization };
    for (const [hash, { header }] of blocks) if (header.height <= block.header.height) blocks.delete(hash);
    kept = kept.filter(({ entry }) => isNeeded(entry));
  }

  /** Returns whether the signing guard needs the entry after a restart, or it is a certificate from those views. */
  function isNeeded(entry: RetainedEntry["entry"]): boolean {
    if (entry.kind === "settled" || newest === undefined) return true;
    const floor = newest.block.header;
    if (entry.kind === "proposal") return mustRetain(floor, entry.proposal.block.header);
    return mustRetain(floor, entry.kind === "ballot" ? entry.ballot : entry.certificate);
  }

  return {
    /** Height of the newest final block; 0 if there is none. */
    get finalHeight() {
      return finalHeight();
    },
    /** Blocks above the newest final one. */
    get unfinished() {
      return unfinished();
    },
    keep(entry: RetainedEntry["entry"], segment: number) {
      if (!isNeeded(entry)) return;
      if (entry.kind === "settled") {
        if (kept.some(({ entry: old }) => old.kind === "settled" && old.height > entry.height)) return;
        kept = kept.filter(({ entry: old }) => old.kind !== "settled");
      }
      // The same certificate may arrive again with more signers.
      const same = kept.findIndex(({ entry: old }) => isSameCertificate(old, entry));
      if (same >= 0) kept.splice(same, 1);
      kept.push({ entry, segment });
    },
    addBlock(block: Block) {
      if (block.header.height > finalHeight()) blocks.set(block.hash, block);
      // Pruning rewrites entries behind newer ones, so the scan may meet a block after its final entry.
      else if (final?.hash === block.hash && newest?.block.hash !== block.hash) finish(block, final.finalization);
    },
    /** Records the newest final height. It may be the same as before. */
    addFinal(height: number, hash: Digest, finalization: Certificate) {
      final = { height, hash, finalization };
      const block = newest?.block.hash === hash ? newest.block : blocks.get(hash);
      if (block) finish(block, finalization);
    },
    recovered: () => ({ ...collectLatestEpoch(kept, newest), blocks: unfinished(), finalized: newest }),
    lateFinal: (height: Height) => (height > finalHeight() ? finalAt(height, blocks, kept) : undefined),
    keptIn: (segment: number) => kept.filter((row) => row.segment === segment && isNeeded(row.entry)),
    forget(segment: number) {
      kept = kept.filter((row) => row.segment !== segment);
    },
  };
}

/** Returns the entry that makes the block at this height final, by a certificate of it or of a later one. */
function finalAt(
  height: Height,
  blocks: ReadonlyMap<Digest, Block>,
  kept: readonly RetainedEntry[],
): Extract<Entry, { kind: "final" }> | undefined {
  for (const { entry } of kept) {
    if (entry.kind !== "certificate" || entry.certificate.kind !== "finalize") continue;
    let block = blocks.get(entry.certificate.block);
    // Carriers have the height of the closing block before them.
    for (let at = block; at && at.header.height >= height; at = blocks.get(at.header.parent)) block = at;
    if (block?.header.height === height)
      return { kind: "final", height, hash: block.hash, finalization: entry.certificate };
  }
  return undefined;
}

function isSameCertificate(one: RetainedEntry["entry"], other: RetainedEntry["entry"]): boolean {
  if (one.kind !== "certificate" || other.kind !== "certificate") return false;
  const { kind, epoch, view, block } = one.certificate;
  const same = other.certificate;
  return same.kind === kind && same.epoch === epoch && same.view === view && same.block === block;
}

/** Returns the entries of the latest epoch in which this member signed, and the settled height. */
function collectLatestEpoch(kept: readonly RetainedEntry[], newest: Recovered["finalized"]) {
  // Only its own signatures show that this member was in a later epoch than the newest final block.
  let epoch = newest?.block.header.epoch ?? 0;
  for (const { entry } of kept) {
    if (entry.kind === "ballot") epoch = Math.max(epoch, entry.ballot.epoch);
    if (entry.kind === "proposal") epoch = Math.max(epoch, entry.proposal.block.header.epoch);
  }
  let settled: Recovered["settled"];
  const ballots: Ballot[] = [];
  const proposals: Recovered["proposals"][number][] = [];
  const certificates: Certificate[] = [];
  for (const { entry } of kept) {
    if (entry.kind === "settled") settled = { height: entry.height, finalization: entry.finalization };
    if (entry.kind === "ballot" && entry.ballot.epoch === epoch) ballots.push(entry.ballot);
    if (entry.kind === "proposal" && entry.proposal.block.header.epoch === epoch) proposals.push(entry.proposal);
    if (entry.kind === "certificate" && entry.certificate.epoch === epoch) certificates.push(entry.certificate);
  }
  return { ballots, proposals, certificates, settled };
}
