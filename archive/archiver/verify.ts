/** Reads a whole archive, and names every object that is changed, missing or truncated, and every list that is wrong. */

import { setTimeout as delay } from "node:timers/promises";
import type { RangeBlock } from "../../protocol/ledger/proofs/block-range-codec.ts";
import type { TrustAnchor } from "../../protocol/ledger/proofs/settlement-proof.ts";
import type { VerifierClock } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { countUnsettled } from "../../protocol/ledger/trees/receipt-tree.ts";
import { mapConcurrently, type ObjectStore, storeConcurrency } from "../stores/object-store.ts";
import { ArchiveDamageError, type BlobReader, createBlobReader } from "./blobs.ts";
import { type Place, readMissing, readPrivates, walkCatalog } from "./catalog.ts";
import { loadHead, requireSigner } from "./head.ts";
import { checkIndex } from "./id-index.ts";
import { createListCheck } from "./lists/check.ts";
import { checkSealObjects } from "./seals.ts";
import { checkTrust, openSnapshot } from "./snapshot.ts";

export interface ArchiveVerdict {
  /** Heights that the archive covers. */
  readonly from: number;
  readonly height: number;
  /** Settled payments in the blocks that verified. */
  readonly payments: number;
  /** The key that signed the newest head, hexadecimal; "" if that cannot be read. */
  readonly signer: string;
  /** Number of payments whose private payload no validator has supplied, and the first `maxFaults` of them. */
  readonly missingPayloads: number;
  readonly missing: readonly { readonly height: number; readonly position: number }[];
  /** One sentence for each fault, at most `maxFaults`. */
  readonly faults: readonly string[];
}

export interface ArchiveVerification {
  readonly store: ObjectStore;
  readonly anchor: TrustAnchor;
  readonly clock: VerifierClock;
  /** The archiver's public keys, hexadecimal. Without them, the store's writer could have replaced the index. */
  readonly signers?: readonly string[] | undefined;
  /** Height that validators were told is archived. Without it, the newest heads could be lost. */
  readonly reportedHeight?: number | undefined;
  /** Time for reaching that height, because one of two destinations follows the other, ms. Default: none. */
  readonly graceMs?: number;
  readonly onProgress?: (height: number, last: number) => void;
}

const countSettled = ({ messages, resolutions }: RangeBlock): number =>
  messages.reduce((sum, { codes }) => sum + codes.length - countUnsettled(codes), 0) +
  resolutions.filter(({ code }) => code === 0).length;

const maxFaults = 1_000;
/** Attempts to read the index while a running archiver replaces parts of it. */
const maxIndexScans = 8;

async function loadNewestHead({ store, anchor, signers, reportedHeight = 0, graceMs = 0 }: ArchiveVerification) {
  const { chainId } = anchor.config;
  for (const end = performance.now() + graceMs; ; await delay(1_000)) {
    const head = await loadHead(store, chainId);
    if (head && signers) requireSigner(chainId, head, signers);
    if (!head || head.height >= reportedHeight || performance.now() >= end) return head;
  }
}

/** Needs no data key. Returns undefined if the chain has no archive. Rejects with `StoreError`. */
export async function verifyArchive(options: ArchiveVerification): Promise<ArchiveVerdict | undefined> {
  const { store, anchor, clock, reportedHeight = 0, onProgress } = options;
  const faults = new Set<string>();
  const note = (error: unknown): undefined => {
    if (!(error instanceof ArchiveDamageError)) throw error;
    if (faults.size < maxFaults) faults.add(error.message);
  };
  const { chainId } = anchor.config;
  const blobs = createBlobReader(store);
  const head = await loadNewestHead(options).catch(note);
  if (head && head.height < reportedHeight)
    faults.add(
      `the archive ends at block ${head.height}, but validators were told of block ${reportedHeight}: its newest heads are lost, or it is behind the other destination`,
    );
  const snapshot = head && (await openSnapshot(blobs, head).catch(note));
  const nothing = { from: 0, height: 0, payments: 0, signer: "", missingPayloads: 0, missing: [] };
  if (!snapshot) return faults.size > 0 ? { ...nothing, faults: [...faults] } : undefined;
  const untrusted = checkTrust(snapshot, anchor, clock);
  if (untrusted !== undefined) faults.add(`the newest header is not trusted: ${untrusted}`);
  for (const ref of head.geneses) await blobs.raw(ref).catch(note);
  await checkSealObjects(snapshot).catch(note);
  let payments = 0;
  let missingPayloads = 0;
  const listed: Place[] = [];
  let next = head.from;
  const checkLists = createListCheck(snapshot, chainId);
  for await (const segment of walkCatalog(blobs, head.catalog, ({ last }) => last >= head.from, note)) {
    for (const range of segment.ranges) {
      if (range.first !== next && faults.size === 0)
        faults.add(`blocks ${next} to ${range.first - 1} are in no object`);
      next = range.last + 1;
      for (const block of (await snapshot.blocksOf(range).catch(note)) ?? []) payments += countSettled(block);
    }
    const places = (await readMissing(blobs, segment).catch(note)) ?? [];
    missingPayloads += places.length;
    listed.push(...places.slice(0, maxFaults - listed.length));
    await checkLists(segment).catch(note);
    const privates = (await readPrivates(blobs, segment).catch(note)) ?? [];
    const others = [segment.leaves, segment.proof, segment.counters, ...privates.map(({ ref }) => ref)];
    others.push(...segment.ranges.map(({ finalBlocks }) => finalBlocks));
    while (others.length > 0)
      await mapConcurrently(others.splice(0, storeConcurrency), (ref) => blobs.raw(ref).catch(note));
    onProgress?.(segment.last, head.height);
  }
  for (const error of await findIndexDamage(blobs, chainId)) note(error);
  const missing = listed.map(([height, position]) => ({ height, position }));
  return {
    from: head.from,
    height: head.height,
    payments,
    signer: head.signer,
    missingPayloads,
    missing,
    faults: [...faults],
  };
}

/** An object that a merge deleted during the scan is no damage: only what a later head still names is. */
async function findIndexDamage(blobs: BlobReader, chainId: string): Promise<readonly unknown[]> {
  const intact = new Set<string>();
  let errors: unknown[] = [];
  for (let scans = 0, sequence = -1; scans < maxIndexScans; scans++) {
    const head = await loadHead(blobs.store, chainId);
    if (!head || head.sequence === sequence) break;
    ({ sequence } = head);
    errors = [];
    if (await checkIndex(blobs, head.index, intact, (error) => void errors.push(error))) break;
  }
  return errors;
}
