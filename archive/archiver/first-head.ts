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
  const { chain, heads, blobs, onProblem } = context;
  const continued = await continueEarlierChain(chain, heads, onProblem);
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

/** A restored chain continues the earlier chain's archive from the restored height, if that is in the same store. */
async function continueEarlierChain(
  { genesis }: FollowedChain,
  heads: Heads,
  onProblem?: (message: string) => void,
): Promise<ArchiveHead | undefined> {
  if (!genesis.restored) return undefined;
  const { chainId, height } = genesis.restored;
  const earlier = await heads.load(chainId);
  if (!earlier) return undefined;
  if (earlier.height < height || earlier.from > height) {
    onProblem?.(`the archive of chain ${chainId} lacks the restored height ${height}, and is not continued`);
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
    time: genesis.time,
    indexed: Math.min(earlier.indexed, height),
    lists: clipLists(earlier.lists, height),
    catalog: clipSpans(earlier.catalog, height),
    earlierChains: [...earlier.earlierChains, chainId],
    geneses,
  };
}
