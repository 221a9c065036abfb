/**
 * Reads an archive's blocks for a replay. Nothing here is trusted, not even a head's signature, whose key is in a
 * store that a restore has no credentials for: the replay believes only state roots that a quorum has signed.
 */

import { StoreError } from "../../protocol/checkpoint/errors.ts";
import type { PaymentMessage } from "../../protocol/codec/payment-message.ts";
import { decodeRange } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { decodeFinalBlocks, type FinalBlock } from "../../protocol/ledger/proofs/final-blocks.ts";
import type { Handover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { ArchiveDamageError, createBlobReader, isStoreFault } from "../archiver/blobs.ts";
import { walkCatalog } from "../archiver/catalog.ts";
import { listHeadKeys, readHead, type SignedHead } from "../archiver/head.ts";
import { readHandovers } from "../archiver/snapshot.ts";
import type { ObjectStore } from "../stores/object-store.ts";

/** An archive as one head describes it. */
export interface ArchiveView {
  readonly store: ObjectStore;
  readonly head: SignedHead;
}

/** How many of the newest heads are read: an hour's, at the default interval. */
const searchedHeads = 64;
/** How many objects may be passed over that have a head's name, but are none. */
const maxDamagedHeads = 4_096;
/** Failed requests for heads after which a store is taken to be away. Each may have waited for a timeout. */
const maxFailedReads = 8;

/**
 * Returns the newest intact head of each signer in each store, those that reach furthest first, and a sentence for each
 * store or head that cannot be read. A head that a thief has added therefore does not hide the archiver's.
 * `unavailable`: the stores that have failed a request, and so may have more than was found.
 */
export async function findArchiveViews(stores: readonly ObjectStore[], chainId: string) {
  const views: ArchiveView[] = [];
  const problems: string[] = [];
  const unavailable = new Set<ObjectStore>();
  function note(store: ObjectStore, error: unknown): undefined {
    if (!isStoreFault(error)) throw error;
    if (error instanceof StoreError) unavailable.add(store);
    problems.push(error.message);
  }
  async function search(store: ObjectStore): Promise<void> {
    const bySigner = new Map<string, ArchiveView>();
    let [intact, damaged, failed] = [0, 0, 0];
    function passOver(error: unknown): undefined {
      const count = error instanceof ArchiveDamageError ? ++damaged : ++failed;
      if (count === 1 || !isStoreFault(error)) note(store, error);
    }
    for await (const key of listHeadKeys(store, chainId)) {
      const head = await readHead(store, chainId, key).catch(passOver);
      if (head && Number.isSafeInteger(head.height)) bySigner.getOrInsert(head.signer, { store, head });
      if (head) intact += 1;
      if (intact === searchedHeads || damaged === maxDamagedHeads || failed === maxFailedReads) break;
    }
    if (damaged > 1) problems.push(`${damaged} heads in ${store.name} are damaged`);
    if (intact + damaged + failed === 0) problems.push(`${store.name} has no archive of this chain`);
    if (bySigner.size > 1) problems.push(`the heads in ${store.name} are signed by ${bySigner.size} different keys`);
    views.push(...bySigner.values());
  }
  for (const store of stores) await search(store).catch((error) => note(store, error));
  return { views: views.sort((a, b) => b.head.height - a.head.height), problems, unavailable };
}

/** Returns none if they are damaged, because the blocks' own certificates mostly suffice. Rejects with `StoreError`. */
export function readArchivedHandovers({ store, head }: ArchiveView): Promise<readonly Handover[]> {
  return readHandovers({ blobs: createBlobReader(store), head }).catch((error: unknown) => {
    if (error instanceof StoreError) throw error;
    return [];
  });
}

export interface ArchivedRange {
  readonly last: number;
  /** From the range's first height on. A few above `last` follow, whose headers certify the roots up to it. */
  readonly blocks: readonly FinalBlock[];
  /** By height, the messages that had an effect, in their order. */
  readonly messages: ReadonlyMap<number, readonly PaymentMessage[]>;
}

/** Yields the ranges with the blocks above a height. Throws `ArchiveDamageError` or `StoreError` at the first bad one. */
export async function* readRangesAbove({ store, head }: ArchiveView, height: number): AsyncGenerator<ArchivedRange> {
  const blobs = createBlobReader(store);
  let next = height + 1;
  const lacksNext = () => new ArchiveDamageError(`head ${head.sequence}`, `lacks block ${next}`);
  for await (const segment of walkCatalog(blobs, head.catalog, ({ last }) => last > height))
    for (const { first, last, ref, finalBlocks } of segment.ranges) {
      if (last < next) continue;
      if (first > next) throw lacksNext();
      const range = decodeRange(await blobs.bytes(ref));
      const blocks = decodeFinalBlocks(await blobs.bytes(finalBlocks));
      if (range.kind === "refused" || blocks?.[0]?.block.header.height !== first || blocks.length <= last - first)
        throw new ArchiveDamageError(ref.key, `does not have the blocks ${first} to ${last}`);
      const messages = range.value.blocks.map((each) => [each.height, each.messages.map((m) => m.signed)] as const);
      yield { last, blocks, messages: new Map(messages) };
      next = last + 1;
    }
  if (next <= head.height) throw lacksNext();
}
