/** Archives the newest seal and the links that lead to it, and seals proofs of archived payments. */
import { ConnectError } from "@connectrpc/connect";
import { hexToBytes } from "@noble/hashes/utils.js";
import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { decodeDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import type { Proof } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import {
  genesisAnchor,
  type TrustedSet,
  trustedSetAfter,
  trustedSetOf,
} from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { sealKeysOf } from "../../protocol/ledger/state/chain-state.ts";
import { provesComponent } from "../../protocol/ledger/trees/state-root.ts";
import { rewindHistory } from "../../protocol/seals/rewind-history.ts";
import { decodeSeals, encodeSeals, type Seal, sealersOf, verifySeals } from "../../protocol/seals/seal.ts";
import { sealPath } from "../../protocol/seals/seal-chain.ts";
import { decodeSealedRoot, encodeSealedRoot, isUnderSeal } from "../../protocol/seals/sealed-proof.ts";
import { type BlobRef, createPack, uniqueKey } from "./blobs.ts";
import { type ArchiveHead, archiveFolder } from "./head.ts";
import type { ArchiveSnapshot } from "./snapshot.ts";
import type { ArchiveSource } from "./sources.ts";

const timeoutMs = 10_000;
/** Number of validators asked in one commit. */
const maxSources = 4;
/** Block time after which a gap in the links counts as permanent, ms. */
const maxGapMs = 86_400_000;
/** More links than this do not fit a proof. */
const maxLinkBytes = 16 << 20;

interface LinkNode {
  readonly seals: BlobRef;
  readonly before?: BlobRef;
}

const firstSetOf = ({ genesis, chainId, anchor }: FollowedChain) => genesisAnchor(genesis, chainId, anchor);

/** Returns the stored links from the one in force at epoch `from` on. Each object names the one before it. */
async function readLinks({ head, blobs }: ArchiveSnapshot, from: number): Promise<Seal[]> {
  const links: Seal[] = [];
  let bytes = 0;
  for (let ref = head.seal?.links; ref && bytes < maxLinkBytes && !(links[0] && links[0].header.epoch <= from);) {
    const node: LinkNode = await blobs.json(ref);
    links.unshift(...(decodeSeals(await blobs.bytes(node.seals)) ?? []));
    bytes += node.seals.length;
    ref = node.before;
  }
  return links;
}

/** Returns a validator's newest seal, if it is new and its root is over archived blocks. Its signatures are unchecked. */
async function fetchSeal({ settlement }: ArchiveSource, snapshot: ArchiveSnapshot, from: number) {
  const { head } = snapshot;
  const request = { fromEpoch: BigInt(from), knownDirectory: snapshot.directory.leaf };
  const response = await settlement.getSeal(request, { timeoutMs }).catch(ConnectError.from);
  if (response instanceof ConnectError) return undefined;
  const root = decodeSealedRoot(response.sealedRoot);
  const directory = response.directory.length > 0 ? decodeDirectory(response.directory) : snapshot.directory;
  if (!root || !directory) return undefined;
  const seal = root.seals.at(-1)!;
  const height = root.history.count;
  const isUsable =
    height > Math.max(head.from - 1, head.seal?.height ?? 0) &&
    height <= head.height &&
    isUnderSeal(await snapshot.leafAt(height), height, root, seal) &&
    provesComponent(hexToBytes(seal.header.root), "institutions", directory.leaf, root.directoryPath);
  return isUsable ? { root, seal, directory: response.directory } : undefined;
}

/** Returns the head's next `seal`, which is the same if no validator has a newer one. */
export async function archiveSeal(
  chain: FollowedChain,
  sources: Iterable<ArchiveSource>,
  snapshot: ArchiveSnapshot,
): Promise<ArchiveHead["seal"]> {
  const { head, newest } = snapshot;
  const current = trustedSetAfter(newest);
  if (sealKeysOf(current.set).every((key) => key === "")) return head.seal;
  const tip = (await readLinks(snapshot, Number.POSITIVE_INFINITY)).at(-1);
  const start = tip ? trustedSetOf(tip.validators, tip.header) : firstSetOf(chain);
  let afterGap: Awaited<ReturnType<typeof fetchSeal>>;
  for (const source of [...sources].slice(0, maxSources)) {
    const fetched = await fetchSeal(source, snapshot, start.set.epoch);
    if (!fetched) continue;
    const links: Seal[] = [];
    let trusted = start;
    const follows = fetched.root.seals.every((seal) => {
      const next = verifySeals(trusted, [seal]);
      if (next.kind === "refused" || next.set.epoch < trusted.set.epoch) return false;
      if (sealersOf(next.set) !== sealersOf(trusted.set)) links.push(seal);
      trusted = next;
      return true;
    });
    if (follows) return storeSeal(chain, snapshot, fetched, links);
    if (verifySeals(current, [fetched.seal]).kind === "trusted") afterGap = fetched;
  }
  if (!afterGap) return head.seal;
  // It serves readers with a recent anchor. Until it becomes a link, the missing ones are asked for again.
  const gapSince = head.seal?.gapSince ?? head.time;
  if (head.time >= gapSince + maxGapMs) return storeSeal(chain, snapshot, afterGap, [afterGap.seal]);
  return { ...(await storeSeal(chain, snapshot, afterGap, [])), gapSince };
}

/** A minute's seal expires with its blocks. Links never expire. */
async function storeSeal(
  { chainId }: FollowedChain,
  { head, blobs, directoryRef }: ArchiveSnapshot,
  { root, seal, directory }: NonNullable<Awaited<ReturnType<typeof fetchSeal>>>,
  links: readonly Seal[],
) {
  const pack = createPack(uniqueKey(`${archiveFolder(chainId)}/${links.length > 0 ? "chain" : "seals"}`, head.height));
  const before = head.seal?.links;
  const stored = {
    height: root.history.count,
    root: pack.add(encodeSealedRoot({ ...root, seals: [seal] })),
    directory: directory.length > 0 ? pack.add(directory) : directoryRef,
    links: links.length > 0 ? pack.addJson({ seals: pack.add(encodeSeals(links)), before }) : before,
  };
  await pack.write(blobs.store);
  return stored;
}

/** Links an archived block to the newest seal. Returns undefined if no archived seal covers it yet. */
export async function sealArchivedBlock(
  snapshot: ArchiveSnapshot,
  chain: FollowedChain,
  proof: Pick<Proof, "height">,
  from: number,
) {
  const { blobs, head } = snapshot;
  if (!head.seal || head.seal.height < proof.height) return undefined;
  const root = decodeSealedRoot(await blobs.bytes(head.seal.root));
  const directory = decodeDirectory(await blobs.bytes(head.seal.directory));
  if (!root || !directory) return undefined;
  const history = await rewindHistory(proof.height, root.history, async (height) => ({
    leaf: await snapshot.leafAt(height),
    path: (await snapshot.proofAt(height)).history,
  }));
  const seals = sealPath(firstSetOf(chain).set, await readLinks(snapshot, from), from, root.seals[0]!);
  return { ...root, history, seals, directory };
}

/** Returns the newest archived seal, encoded; undefined unless it follows from the anchor. */
export async function readTrustedSeal(snapshot: ArchiveSnapshot, anchor: TrustedSet): Promise<Uint8Array | undefined> {
  const { blobs, head } = snapshot;
  const root = head.seal && decodeSealedRoot(await blobs.bytes(head.seal.root));
  if (!root) return undefined;
  const links = await readLinks(snapshot, anchor.set.epoch);
  return verifySeals(anchor, [...links, ...root.seals]).kind === "trusted" ? encodeSeals(root.seals) : undefined;
}

/** Reads the newest seal and all links. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function checkSealObjects({ blobs, head: { seal } }: ArchiveSnapshot): Promise<void> {
  if (!seal) return;
  await Promise.all([seal.root, seal.directory].map(blobs.raw));
  for (let ref = seal.links; ref;) {
    const node: LinkNode = await blobs.json(ref);
    await blobs.raw(node.seals);
    ref = node.before;
  }
}

/** Returns the head's next `seal`: the other destination's, with the links that validators may no longer have. */
export async function copySeal(
  chain: FollowedChain,
  other: ArchiveSnapshot,
  snapshot: ArchiveSnapshot,
): Promise<ArchiveHead["seal"]> {
  const { head } = snapshot;
  const theirs = other.head.seal;
  if (!theirs || theirs.height <= (head.seal?.height ?? 0) || theirs.height > head.height) return head.seal;
  const root = decodeSealedRoot(await other.blobs.bytes(theirs.root))!;
  const isCurrent = theirs.directory.digest === snapshot.directoryRef.digest;
  const directory = isCurrent ? new Uint8Array(0) : await other.blobs.bytes(theirs.directory);
  const known = (await readLinks(snapshot, Number.POSITIVE_INFINITY)).at(-1)?.header.epoch ?? -1;
  const links = (await readLinks(other, known)).filter(({ header }) => header.epoch > known);
  return { ...theirs, ...(await storeSeal(chain, snapshot, { root, seal: root.seals.at(-1)!, directory }, links)) };
}
