/**
 * Reads from the other destination what this one lacks, and validators may have pruned. The two share no object and no
 * key, so either can be written alone, and nothing has to be merged afterwards.
 */

import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { signatureChecks } from "../../protocol/crypto/set-signature-checks.ts";
import { rangeLeaves } from "../../protocol/ledger/proofs/block-range.ts";
import { decodeRange } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { decodeFinalBlocks, encodeFinalBlocks } from "../../protocol/ledger/proofs/final-blocks.ts";
import type { Handover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { genesisAnchor, passTrust, trustedSetAfter } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { ArchiveDamageError, type BlobReader } from "./blobs.ts";
import { type HeightSpan, type Place, readMissing, readPrivates, walkCatalog } from "./catalog.ts";
import type { ArchiveHead, Heads } from "./head.ts";
import { type DataKeys, type PrivateWriter, readPrivateChunk } from "./personal-data.ts";
import { readArchivedRange } from "./queries.ts";
import { hasExpired } from "./retention.ts";
import { type ArchiveSnapshot, segmentAt } from "./snapshot.ts";
import type { FetchedRange, FollowerState } from "./sources.ts";

export interface OtherDestination {
  readonly heads: Heads;
  readonly blobs: BlobReader;
  readonly keys: (head: ArchiveHead) => DataKeys;
  /** Its newest trusted snapshot; undefined while it has none. */
  readonly snapshot: ArchiveSnapshot | undefined;
}

type Heights = Pick<HeightSpan, "first" | "last">;

/**
 * Returns this archive's handovers, which are verified, with the genuine ones of the other archive. A faulty archiver
 * can leave old ones out or plant false ones, because readers with a recent anchor pass over them. `epoch`: that of the
 * copied header, which no handover may pass.
 */
export function adoptHandovers(
  own: readonly Handover[],
  theirs: readonly Handover[],
  epoch: number,
  { genesis, chainId, anchor }: FollowedChain,
): readonly Handover[] {
  const differing = own.findIndex(({ header }, at) => header.epoch !== theirs[at]?.header.epoch);
  const shared = differing < 0 ? own : own.slice(0, differing);
  // The two lists are mostly the same, and only what follows their common beginning has to be verified.
  const last = shared.at(-1);
  const from = last ? trustedSetAfter(last) : genesisAnchor(genesis, chainId, signatureChecks);
  const { trusted, followed } = passTrust(signatureChecks, from, theirs);
  // An archiver that has missed a change of keys has gone on from its anchor.
  const afterGap = anchor.config.epoch > trusted.config.epoch ? passTrust(anchor, anchor, theirs).followed : [];
  const byEpoch = new Map([...followed, ...afterGap, ...own].map((each) => [each.header.epoch, each]));
  const due = [...byEpoch.values()].filter(({ header }) => header.epoch <= epoch);
  return due.sort((a, b) => a.header.epoch - b.header.epoch);
}

/** Returns the next range, which the snapshot has verified; undefined at its end. */
export async function copyNextRange(
  other: ArchiveSnapshot,
  chain: FollowedChain,
  state: FollowerState,
): Promise<FetchedRange | undefined> {
  const { newest, directory } = other;
  const response = await readArchivedRange(other, chain, {
    first: state.height + 1,
    fromEpoch: newest.header.epoch,
    knownDirectory: state.directory?.leaf ?? new Uint8Array(0),
    withEarlierGeneses: true,
  });
  if (!response) return undefined;
  const decoded = decodeRange(response.range);
  if (decoded.kind === "refused") throw new ArchiveDamageError(`with block ${state.height + 1}`, "cannot be copied");
  const range = decoded.value;
  const trusted = trustedSetAfter(newest);
  const handovers = adoptHandovers(state.handovers, other.handovers, newest.header.epoch, chain);
  // The other's range may begin earlier.
  const stored = decodeFinalBlocks(await other.blobs.bytes((await segmentAt(other, range.first)).range.finalBlocks));
  const finalBlocks = encodeFinalBlocks((stored ?? []).filter(({ block }) => block.header.height >= range.first));
  const proven = { range, height: range.last, leaves: rangeLeaves(range) };
  return { ...proven, trusted, handovers, directory, response: { ...response, finalBlocks } };
}

/** Copies the private payloads of these heights, unless erased or expired. Returns those that the other lacks too. */
export async function copyPrivatePayloads(
  { blobs, head }: ArchiveSnapshot,
  keys: OtherDestination["keys"],
  { first, last }: Heights,
  writer: PrivateWriter,
): Promise<Place[]> {
  const overlaps = (span: Heights) => span.last >= Math.max(first, head.from) && span.first <= last;
  const missing: Place[][] = [];
  for await (const segment of walkCatalog(blobs, head.catalog, overlaps)) {
    // After a restore, chunks may hold heights that their segment has lost.
    const isWanted = (height: number) => height >= first && height <= Math.min(last, segment.last);
    missing.push((await readMissing(blobs, segment)).filter(([height]) => isWanted(height)));
    const privates = (await readPrivates(blobs, segment)).filter(overlaps);
    for (const [owner, chunks] of Map.groupBy(privates, (chunk) => chunk.owner)) {
      const vault = !hasExpired(head.expiredBefore, owner) && (await keys(head).open(owner));
      if (!vault) continue;
      for (const chunk of chunks)
        await writer.add((await readPrivateChunk(blobs, vault, chunk)).filter(({ height }) => isWanted(height)));
    }
  }
  return missing.flat();
}
