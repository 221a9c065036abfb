/** Decides where a chain's archive begins in a destination that does not have it yet. */

import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { encodeGenesis } from "../../protocol/ledger/state/genesis.ts";
import type { OtherDestination } from "./backfill.ts";
import { type BlobReader, createPack, isStoreFault, uniqueKey } from "./blobs.ts";
import { clipLists, clipSpans } from "./catalog.ts";
import { type ArchiveHead, archiveFolder, beginningAt, emptyHead, type Heads } from "./head.ts";

interface FirstHeadContext {
  readonly chain: FollowedChain;
  readonly config: { readonly zone: string };
  readonly heads: Heads;
  readonly blobs: BlobReader;
  readonly other?: OtherDestination | undefined;
  readonly onProblem: (message: string) => void;
}

/** Stores the genesis documents, and returns the head that names them. */
export async function firstHead(context: FirstHeadContext): Promise<ArchiveHead> {
  const { chain, heads, blobs, other, onProblem } = context;
  const continued = await continueEarlierChain(chain, heads, other, onProblem);
  const { head, documents } = continued ? { head: continued, documents: [] } : await beginEmpty(context);
  const pack = createPack(uniqueKey(`${archiveFolder(chain.chainId)}/genesis`, head.height));
  const added = [...documents, encodeGenesis(chain.genesis)].map(pack.add);
  await pack.write(blobs.store);
  return { ...head, geneses: [...head.geneses, ...added] };
}

/** Begins where the other destination does, to be filled from it. `documents`: the genesis of each earlier chain. */
async function beginEmpty({ chain, config, other }: FirstHeadContext) {
  const empty = { ...emptyHead, zone: config.zone, origin: chain.chainId };
  const emptyFrom = (from: number) => beginningAt(empty, from);
  const theirs = await findBeginning(chain, other);
  if (other && theirs && theirs !== "unknown") {
    const { from, geneses, earlierChains, origin, honoured } = theirs;
    const documents = await Promise.all(geneses.slice(0, earlierChains.length).map(other.blobs.bytes));
    return { head: { ...emptyFrom(from), earlierChains, origin, honoured }, documents };
  }
  const from = (chain.genesis.restored?.height ?? 0) + 1;
  return { head: { ...emptyFrom(from), beganAlone: from > 1 && theirs === "unknown" }, documents: [] };
}

/** Returns the head that the other destination has, or will begin with. "unknown": it cannot be read. */
export async function findBeginning(
  chain: FollowedChain,
  other: OtherDestination | undefined,
): Promise<ArchiveHead | "unknown" | undefined> {
  if (!other) return undefined;
  try {
    return (await other.heads.load(chain.chainId)) ?? (await continueEarlierChain(chain, other.heads));
  } catch (error) {
    if (isStoreFault(error)) return "unknown";
    throw error;
  }
}

/** Returns whether the other destination has, or will have, the blocks that follow this head of an earlier chain. */
async function canFill(chain: FollowedChain, other: OtherDestination | undefined, { height, catalog }: ArchiveHead) {
  const theirs = await findBeginning(chain, other);
  return catalog.length > 0 && typeof theirs === "object" && theirs.from <= height + 1;
}

/**
 * A restored chain continues the earlier chain's archive from the restored height, if that is in the same store. A
 * restore reaches the end of the further of two destinations, so the other one continues from its own end.
 */
async function continueEarlierChain(
  chain: FollowedChain,
  heads: Heads,
  other?: OtherDestination,
  onProblem?: (message: string) => void,
): Promise<ArchiveHead | undefined> {
  const { genesis } = chain;
  if (!genesis.restored) return undefined;
  const { chainId, height: restored } = genesis.restored;
  const earlier = await heads.load(chainId);
  if (!earlier) return undefined;
  const height = Math.min(earlier.height, restored);
  if (earlier.from > height || (height < restored && !(await canFill(chain, other, earlier)))) {
    onProblem?.(`the archive of chain ${chainId} lacks the restored height ${restored}, and is not continued`);
    return undefined;
  }
  const { zone, origin, from, forgottenUntil, beganAlone = false, index, expiredBefore, honoured, geneses } = earlier;
  return {
    ...emptyHead,
    zone,
    origin,
    honoured,
    from,
    forgottenUntil,
    beganAlone,
    index,
    recalls: earlier.recalls,
    expiredBefore,
    height,
    time: height < restored ? earlier.time : genesis.time,
    indexed: Math.min(earlier.indexed, height),
    lists: clipLists(earlier.lists, height),
    catalog: clipSpans(earlier.catalog, height),
    earlierChains: [...earlier.earlierChains, chainId],
    geneses,
  };
}
