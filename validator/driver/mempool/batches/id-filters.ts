/**
 * Tells which batches of a cache may have a payment's id, so that a search for an unknown one reads almost none. Batches
 * are grouped in the order in which they came. A group gets its Bloom filter from the first search that needs it, so
 * payments that nobody asks about cost nothing here.
 */
import type { Batch } from "../../../../protocol/codec/batch.ts";
import { viewOf } from "../../../../protocol/codec/binary-reader-writer.ts";
import { recordOffset, strideOf } from "../../../../protocol/codec/payment-message.ts";
import type { Digest } from "../../../../protocol/consensus/types.ts";
import type { PaymentIds } from "../../../../protocol/ledger/state/remembered-ids/payment-ids.ts";

/** A group is full with this many payments. */
const groupPayments = 256;
/** With three bits set for each of a payment's two ids, about one group in 200 is read in vain. */
const filterBytesPerPayment = 4;
const probes = [0x9e3779b1, 0x85ebca6b, 0xc2b2ae35];

interface Group {
  readonly digests: Digest[];
  payments: number;
  filter?: Uint8Array;
}

interface CachedBatches {
  readonly size: number;
  peek(digest: Digest): { readonly batch: Batch } | undefined;
  /** Oldest first. */
  rkeys(): Iterable<Digest>;
}

function fingerprintAt(view: DataView, at: number): number {
  let hash = 0;
  for (let word = 0; word < 16; word += 4) {
    hash = Math.imul(hash ^ view.getInt32(at + word), 0x27d4eb2f);
    hash ^= hash >>> 15;
  }
  return hash;
}

const bitOf = (filter: Uint8Array, fingerprint: number, probe: number) =>
  Math.floor(((Math.imul(fingerprint, probe) >>> 0) / 2 ** 32) * 8 * filter.length);

function insert(filter: Uint8Array, fingerprint: number): void {
  for (const probe of probes) {
    const bit = bitOf(filter, fingerprint, probe);
    filter[bit >>> 3]! |= 1 << (bit & 7);
  }
}

const mayHave = (filter: Uint8Array, fingerprint: number): boolean =>
  probes.every((probe) => {
    const bit = bitOf(filter, fingerprint, probe);
    return (filter[bit >>> 3]! & (1 << (bit & 7))) !== 0;
  });

function buildFilter(cache: CachedBatches, { digests, payments }: Group): Uint8Array {
  const filter = new Uint8Array(filterBytesPerPayment * payments);
  for (const digest of digests)
    for (const { header, records } of cache.peek(digest)?.batch.messages ?? []) {
      const view = viewOf(records);
      const stride = strideOf(header.kind);
      for (let i = 0; i < header.count; i++) {
        insert(filter, fingerprintAt(view, i * stride + recordOffset.uetr));
        insert(filter, fingerprintAt(view, i * stride + recordOffset.reference));
      }
    }
  return filter;
}

export function createIdFilters(cache: CachedBatches) {
  let groups: Group[] = [];
  let grouped = 0;

  function append(digest: Digest): void {
    if ((groups.at(-1)?.payments ?? groupPayments) >= groupPayments) groups.push({ digests: [], payments: 0 });
    const group = groups.at(-1)!;
    group.digests.push(digest);
    group.payments += cache.peek(digest)!.batch.payments;
    grouped += 1;
  }

  return {
    /** Notes a batch that has just entered the cache. */
    added(digest: Digest): void {
      if (grouped <= 2 * cache.size) return append(digest);
      // Most of the grouped batches have left the cache.
      groups = [];
      grouped = 0;
      for (const each of cache.rkeys()) append(each);
    },

    /** Yields for each group, newest first, its batches if they may have one of the ids, and otherwise none. */
    *candidates({ uetr, reference }: PaymentIds): Generator<readonly Digest[]> {
      const fingerprints = [uetr, reference].flatMap((id) => (id ? fingerprintAt(viewOf(id), 0) : []));
      for (const group of groups.toReversed()) {
        if (group.payments >= groupPayments) group.filter ??= buildFilter(cache, group);
        const { filter, digests } = group;
        yield !filter || fingerprints.some((each) => mayHave(filter, each)) ? digests.toReversed() : [];
      }
    },
  };
}
