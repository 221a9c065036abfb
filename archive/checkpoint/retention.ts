/** Lists the checkpoints at a destination and removes old ones. */
import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import { type Failure, failed } from "../../protocol/checkpoint/errors.ts";
import {
  type Chunk,
  chainManifestPrefix,
  chunkKey,
  chunkPrefix,
  chunksOf,
  type Manifest,
  manifestPrefix,
  verificationKey,
} from "../../protocol/checkpoint/manifest.ts";
import { type ObjectStore, pruneGraceMs } from "../stores/object-store.ts";
import type { Rehearsal } from "./restore-rehearsal.ts";
import { openManifest } from "./verify.ts";

const verificationSchema = z.object({
  /** ms since the Unix epoch. */
  verifiedAt: z.int().min(0),
  replayedTo: z.int().min(1),
  stateRoot: z.string().regex(/^[0-9a-f]{64}$/),
});
export type Verification = z.infer<typeof verificationSchema>;

/** Records beside the checkpoint that it was restored. Written once: a later verification changes nothing. */
export async function recordVerification(
  store: ObjectStore,
  { chainId }: Pick<Manifest, "chainId">,
  digest: string,
  { replayedTo, stateRoot }: Rehearsal,
  now: number,
): Promise<Verification> {
  const key = verificationKey(chainId, digest);
  const known = await readVerification(store, chainId, digest);
  if (known) return known;
  const verification = { verifiedAt: now, replayedTo, stateRoot };
  await store.put(key, new TextEncoder().encode(JSON.stringify(verification)));
  return verification;
}

async function readVerification(
  store: ObjectStore,
  chainId: string,
  digest: string,
): Promise<Verification | undefined> {
  const bytes = await store.get(verificationKey(chainId, digest), 4_096);
  if (!bytes) return undefined;
  // A damaged record counts as none.
  return verificationSchema.safeParse(tryParseJson(new TextDecoder().decode(bytes))).data;
}

export type ListedCheckpoint =
  | {
      readonly kind: "checkpoint";
      readonly key: string;
      readonly digest: string;
      readonly manifest: Manifest;
      readonly verification: Verification | undefined;
    }
  | { readonly kind: "unreadable"; readonly key: string; readonly failure: Failure };

/** Lists every checkpoint of the chain, ascending by height. */
export async function* listCheckpoints(store: ObjectStore, chainId: string): AsyncGenerator<ListedCheckpoint> {
  for await (const { key } of store.list(chainManifestPrefix(chainId))) {
    const opened = await openManifest(store, key, { chainId });
    if (opened.kind === "failed") yield { kind: "unreadable", key, failure: opened };
    else {
      const { manifest, digest } = opened;
      const verification = await readVerification(store, chainId, digest);
      yield { kind: "checkpoint", key, digest, manifest, verification };
    }
  }
}

export interface PruneOptions {
  readonly chainId: string;
  /** Number of newest checkpoints to keep. */
  readonly keep: number;
  /** Manifest keys of on-demand checkpoints: kept, and not counted towards `keep`. */
  readonly onDemand?: readonly string[];
  /** Keys of manifests to remove, whatever their age: their objects were deleted. */
  readonly drop: readonly string[];
  /** ms since the Unix epoch. */
  readonly now: number;
}

export interface PruneResult {
  readonly kind: "pruned";
  readonly manifests: number;
  readonly chunks: number;
  /** Objects that the store's locks still hold. */
  readonly held: number;
  /** Number of remaining checkpoints. */
  readonly kept: number;
}

/**
 * Removes checkpoints except the newest `keep`, the last verified one and on-demand ones, then unreferenced chunks.
 * Removes nothing if a manifest is unreadable, since it may reference any chunk.
 */
export async function pruneCheckpoints(store: ObjectStore, options: PruneOptions): Promise<PruneResult | Failure> {
  const { chainId, onDemand = [] } = options;
  const references = await readReferences(store);
  if (references.kind === "failed") return references;
  const own = references.manifests.filter(({ key }) => key.startsWith(chainManifestPrefix(chainId)));
  const lastVerified = await findLastVerified(store, chainId, own);
  const counted = own.filter(({ key }) => !onDemand.includes(key));
  const old = counted.slice(0, Math.max(0, counted.length - options.keep)).map(({ key }) => key);
  const toRemove = new Set([...old, ...options.drop]);
  const retained = new Set(references.manifests);
  const pruned = { manifests: 0, chunks: 0, held: 0 };
  for (const manifest of own) {
    const { key, digest } = manifest;
    if (!toRemove.has(key) || key === lastVerified) continue;
    if ((await store.remove(key)).kind === "held") {
      pruned.held += 1;
      continue;
    }
    pruned.manifests += 1;
    retained.delete(manifest);
    await store.remove(verificationKey(chainId, digest));
  }
  const needed = new Set<number>();
  for (const { chunks } of retained) for (const each of chunks) needed.add(each);
  // A new chunk without a manifest may belong to a checkpoint that is being written.
  const before = options.now - pruneGraceMs;
  for await (const { key, modified } of store.list(chunkPrefix)) {
    if (!isChunkKey(key) || needed.has(references.numbers.get(key) ?? -1) || modified > before) continue;
    if ((await store.remove(key, before)).kind === "held") pruned.held += 1;
    else pruned.chunks += 1;
  }
  return { kind: "pruned", ...pruned, kept: own.length - pruned.manifests };
}

/** Another store may have been given a prefix inside this one. */
const isChunkKey = (key: string) => key === chunkKey(key.slice(-64));

interface ManifestReferences {
  readonly key: string;
  readonly digest: string;
  /** Numbers of its chunks. Locks may hold thousands of manifests, whose contents would take all memory. */
  readonly chunks: Uint32Array;
}

interface ReferenceIndex {
  readonly kind: "names";
  /** Ascending by key. */
  readonly manifests: readonly ManifestReferences[];
  /** A number for each chunk that a manifest names, by key. */
  readonly numbers: ReadonlyMap<string, number>;
}

/** Reads the chunk references of every chain's manifests, because chains share chunks. */
async function readReferences(store: ObjectStore): Promise<ReferenceIndex | Failure> {
  const manifests: ManifestReferences[] = [];
  const numbers = new Map<string, number>();
  const numberOf = ({ digest }: Chunk): number => {
    const key = chunkKey(digest);
    const number = numbers.get(key) ?? numbers.size;
    numbers.set(key, number);
    return number;
  };
  for await (const { key } of store.list(manifestPrefix)) {
    const opened = await openManifest(store, key, {});
    if (opened.kind === "opened") {
      const { digest, manifest } = opened;
      manifests.push({ key, digest, chunks: Uint32Array.from(chunksOf(manifest).map(numberOf)) });
    } else if (opened.reason !== "NotFound") return failed(opened.reason, `${key}: ${opened.message}`);
  }
  return { kind: "names", manifests, numbers };
}

async function findLastVerified(store: ObjectStore, chainId: string, manifests: readonly ManifestReferences[]) {
  for (const { key, digest } of manifests.toReversed()) if (await readVerification(store, chainId, digest)) return key;
  return undefined;
}
