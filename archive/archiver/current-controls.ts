/**
 * Finds the controls on whose strength records may be destroyed. Those in the archive may be hours old, and lack a hold
 * that has been placed since.
 */

import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { decodeDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import type { BlobReader } from "./blobs.ts";
import { type ArchiveHead, loadHead } from "./head.ts";
import { type Banks, findWeakened } from "./retention.ts";
import type { ArchiveSnapshot } from "./snapshot.ts";
import { type ArchiveSource, fetchNextRange, followerStateOf } from "./sources.ts";

/** Age beyond which a header may come from validators that are cut off, ms. An idle chain has a block a minute. */
const maxHeaderAgeMs = 300_000;
const patienceMs = 15_000;

export type Withheld = { readonly kind: "withheld"; readonly reason: string };

const withheld = (reason: string): Withheld => ({ kind: "withheld", reason });

/**
 * Asks every validator, because one may lag, and returns the banks under the newest header. `now` returns ms since the
 * Unix epoch: it can only keep records from being destroyed. Never rejects.
 */
export async function fetchCurrentControls(
  chain: FollowedChain,
  sources: Iterable<ArchiveSource>,
  snapshot: ArchiveSnapshot,
  now: () => number,
): Promise<{ readonly kind: "current"; readonly banks: Banks } | Withheld> {
  const state = followerStateOf(chain, snapshot.head.height, snapshot);
  const archived = { header: snapshot.newest.header, directory: snapshot.directory };
  const answers = await Promise.allSettled(
    Array.from(sources, async (source) => {
      const next = await fetchNextRange([source], state, chain.anchor, patienceMs);
      return next ? { header: next.range.proof.header, directory: next.directory } : archived;
    }),
  );
  const proven = answers.flatMap((answer) => (answer.status === "fulfilled" ? answer.value : []));
  if (proven.length === 0) return withheld("no validator confirms the banks' controls");
  const { header, directory } = proven.reduce((a, b) => (b.header.rootHeight > a.header.rootHeight ? b : a), archived);
  if (header.time < now() - maxHeaderAgeMs)
    return withheld(`the newest block that validators prove is of ${new Date(header.time).toISOString()}`);
  return { kind: "current", banks: directory.institutions };
}

/**
 * A restore undoes the holds that were placed after its checkpoint, and the restored chain shares the earlier one's
 * records. So its controls must once have been as strict as the last ones there. Returns the next `head.honoured`.
 * `stores`: where to look for earlier chains, in this order. Rejects with `ArchiveDamageError` or `StoreError`.
 */
export async function honourEarlierChains(
  stores: readonly BlobReader[],
  head: ArchiveHead,
  banks: Banks,
): Promise<{ readonly kind: "honoured"; readonly honoured: readonly string[] } | Withheld> {
  const honoured: string[] = [];
  for (const chainId of head.earlierChains) {
    const last = await findLastDirectory(stores, chainId);
    if (!last) continue;
    honoured.push(last.ref.digest);
    if (head.honoured.includes(last.ref.digest)) continue;
    const earlier = decodeDirectory(await last.blobs.bytes(last.ref));
    const weakened = earlier ? findWeakened(earlier.institutions, banks) : "the controls";
    if (weakened !== "")
      return withheld(
        `the restore has undone a change of ${weakened} on chain ${chainId}: repeat it with set-controls`,
      );
  }
  return { kind: "honoured", honoured };
}

/** The head's signer does not matter, since its key may have been lost. */
async function findLastDirectory(stores: readonly BlobReader[], chainId: string) {
  for (const blobs of stores) {
    const ref = (await loadHead(blobs.store, chainId))?.directory?.ref;
    if (ref) return { blobs, ref };
  }
  return undefined;
}
