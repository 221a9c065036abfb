/** Decides where a chain's archive begins in a destination that does not have it yet. */

import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { encodeGenesis } from "../../protocol/ledger/state/genesis.ts";
import type { OtherDestination } from "./backfill.ts";
import { type BlobReader, createPack, isStoreFault, uniqueKey } from "./blobs.ts";
import { clipLists, clipSpans } from "./catalog.ts";
import { type ArchiveHead, archiveFolder, beginningAt, emptyHead, type Heads } from "./head.ts";
import { type ArchiveSource, fetchNextRange, followerStateOf, NoSourceError } from "./sources.ts";

/** A chain, and the archives that may have blocks which a destination lacks. */
interface Fillers {
  readonly chain: FollowedChain;
  readonly other?: OtherDestination | undefined;
  readonly mainArchivers: readonly ArchiveSource[];
}

interface FirstHeadContext extends Fillers {
  readonly config: { readonly zone: string };
  readonly heads: Heads;
  readonly blobs: BlobReader;
  readonly onProblem: (message: string) => void;
}

/** Stores the genesis documents, and returns the head that names them. */
export async function firstHead(context: FirstHeadContext): Promise<ArchiveHead> {
  const { chain, heads, blobs } = context;
  const earlier = await loadEarlier(chain, heads);
  const continued = earlier && (await continueEarlierChain(context, earlier));
  if (earlier && !continued)
    context.onProblem(
      `the archive of chain ${earlier.earlierChains.at(-1)} does not lead to the restored height, and no other has the blocks between: its records still expire and are erased, but are not served`,
    );
  const { head, documents } = continued ? { head: continued, documents: [] } : await beginEmpty(context, earlier);
  const pack = createPack(uniqueKey(`${archiveFolder(chain.chainId)}/genesis`, head.height));
  const added = [...documents, encodeGenesis(chain.genesis)].map(pack.add);
  await pack.write(blobs.store);
  return { ...head, geneses: [...head.geneses, ...added] };
}

/** Returns the last head of the chain that this one was restored from, with that chain among `earlierChains`. */
async function loadEarlier({ genesis: { restored } }: FollowedChain, heads: Heads): Promise<ArchiveHead | undefined> {
  if (!restored) return undefined;
  const head = await heads.load(restored.chainId);
  return head && { ...head, earlierChains: [...head.earlierChains, restored.chainId] };
}

/**
 * Begins where the other destination does, to be filled from it. `documents`: the genesis of each earlier chain that the
 * head does not name yet. It takes over the data keys of `earlier`, so that those are still destroyed when they are due.
 */
async function beginEmpty(context: FirstHeadContext, earlier: ArchiveHead | undefined) {
  const { chain, config, other } = context;
  const found = await findBeginning(context);
  const theirs = found === "unknown" ? undefined : found;
  const from = theirs?.from ?? (chain.genesis.restored?.height ?? 0) + 1;
  const empty = {
    ...beginningAt(emptyHead, from),
    zone: config.zone,
    origin: (earlier ?? theirs)?.origin ?? chain.chainId,
    expiredBefore: earlier?.expiredBefore ?? {},
    beganAlone: from > 1 && found === "unknown",
  };
  if (other && theirs && theirs.earlierChains.length >= (earlier?.earlierChains.length ?? 0)) {
    const { geneses, earlierChains, honoured } = theirs;
    const documents = await Promise.all(geneses.slice(0, earlierChains.length).map(other.blobs.bytes));
    return { head: { ...empty, earlierChains, honoured }, documents };
  }
  const { earlierChains, honoured, geneses } = earlier ?? emptyHead;
  return { head: { ...empty, earlierChains, honoured, geneses }, documents: [] };
}

/**
 * Returns the head that the other destination has, or will begin with. "unknown": it cannot be read. Rejects with
 * `NoSourceError` while that depends on main archivers that do not answer.
 */
export async function findBeginning({
  chain,
  other,
  mainArchivers,
}: Fillers): Promise<ArchiveHead | "unknown" | undefined> {
  if (!other) return undefined;
  try {
    const begun = await other.heads.load(chain.chainId);
    if (begun) return begun;
    const earlier = await loadEarlier(chain, other.heads);
    return earlier && (await continueEarlierChain({ chain, mainArchivers }, earlier));
  } catch (error) {
    if (isStoreFault(error)) return "unknown";
    throw error;
  }
}

/**
 * Returns whether the other destination or the main archive has, or will have, the blocks that follow this head of an
 * earlier chain. The answer is final, so it rejects with `NoSourceError` until one of them has the next block, or all
 * are known to lack it.
 */
async function canFill(fillers: Fillers, { height, catalog }: ArchiveHead): Promise<boolean> {
  if (catalog.length === 0) return false;
  const theirs = await findBeginning(fillers);
  if (typeof theirs === "object" && theirs.from <= height + 1) return true;
  if (await isNextInMainArchive(fillers, height)) return true;
  if (theirs !== "unknown") return false;
  // A new prefix for this destination would also end the wait, but nothing would then erase its earlier records.
  throw new NoSourceError(
    `waits for block ${height + 1} from the other destination: if that is gone for good, give it a new bucket or prefix`,
  );
}

/** Rejects with `NoSourceError` until a main archiver proves the block after this height, or all say that they lack it. */
async function isNextInMainArchive({ chain, mainArchivers }: Fillers, height: number): Promise<boolean> {
  if (mainArchivers.length === 0) return false;
  try {
    if (await fetchNextRange(mainArchivers, followerStateOf(chain, height, undefined), chain.anchor)) return true;
  } catch (error) {
    if (error instanceof NoSourceError && error.keptFrom !== undefined) return false;
    throw error;
  }
  throw new NoSourceError(`the main archive does not have block ${height + 1} yet`);
}

/**
 * A restored chain continues the earlier chain's archive from the restored height. A restore reaches the end of the
 * furthest main archive, so any other continues from its own end. Returns undefined if it would have a gap.
 */
async function continueEarlierChain(fillers: Fillers, earlier: ArchiveHead): Promise<ArchiveHead | undefined> {
  const { genesis } = fillers.chain;
  const restored = genesis.restored!.height;
  const height = Math.min(earlier.height, restored);
  if (earlier.from > height || (height < restored && !(await canFill(fillers, earlier)))) return undefined;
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
    earlierChains: earlier.earlierChains,
    geneses,
  };
}
