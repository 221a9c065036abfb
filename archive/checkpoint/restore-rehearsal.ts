/**
 * Proves that a checkpoint can be restored by restoring it into a scratch volume with the validators' own code. A
 * validator is then started on that volume, executes the later final blocks, and must reach the root that a quorum
 * certified.
 */

import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { type Failure, failed } from "../../protocol/checkpoint/errors.ts";
import { height as toHeight } from "../../protocol/consensus/types.ts";
import { blsSigner } from "../../protocol/crypto/bls.ts";
import { memberSigners } from "../../protocol/crypto/quorum-certificate-verification.ts";
import { startDriver } from "../../validator/driver/driver.ts";
import type { Network } from "../../validator/driver/io-interfaces.ts";
import { createSystemClock } from "../../validator/driver/system-clock.ts";
import { createNodeDisk } from "../../validator/storage/file-system-disk.ts";
import { StorageFaultError } from "../../validator/storage/storage-errors.ts";
import { openStore } from "../../validator/storage/store.ts";
import type { Store } from "../../validator/storage/types.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { isBatchOf } from "./post-checkpoint-block-check.ts";
import { type OpenedManifest, readChunk, type VerifiedCheckpoint, verifyStoredCheckpoint } from "./verify.ts";
import type { Progress } from "./write.ts";

export interface Rehearsal {
  readonly kind: "rehearsed";
  /** Height that the scratch validator reached. */
  readonly replayedTo: number;
  /** The certified root at that height, hexadecimal. */
  readonly stateRoot: string;
  readonly payments: number;
}

export interface RehearseOptions {
  readonly store: ObjectStore;
  readonly opened: OpenedManifest;
  /** Folder for the scratch volume, emptied before and after. */
  readonly scratch: string;
  readonly onProgress: (progress: Progress) => void;
}

/** Rejects with `StoreError` when the destination does not answer. */
export function rehearseRestore(options: RehearseOptions): Promise<Rehearsal | Failure> {
  const { scratch } = options;
  return withScratchFolder(scratch, async () => {
    const verified = await withOpenVolume(scratch, (volume) => installCheckpoint(options, volume));
    if (verified.kind === "failed") return verified;
    options.onProgress({ step: "replaying", chunks: 0, bytes: 0 });
    return withOpenVolume(scratch, (volume) => replayTail(volume, verified));
  });
}

/** Runs the work on an empty scratch volume and removes it afterwards. Errors of the disk are part of the outcome. */
export const withScratchVolume = <T>(scratch: string, work: (volume: Store) => Promise<T>): Promise<T | Failure> =>
  withScratchFolder(scratch, () => withOpenVolume(scratch, work));

async function withScratchFolder<T>(scratch: string, work: () => Promise<T>): Promise<T | Failure> {
  await rm(scratch, { recursive: true, force: true });
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof StorageFaultError)) throw error;
    return failed("ScratchFailed", `the scratch volume: ${error.message}`);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Opens a volume like a starting validator and closes it after the work. Throws `StorageFaultError` if it cannot. */
export async function withOpenVolume<T>(directory: string, work: (volume: Store) => Promise<T>): Promise<T> {
  const options = { segmentBytes: 16 << 20, minFreeBytes: 32 << 20 };
  const opening = await openStore(createNodeDisk(directory), directory, options);
  if (opening.kind === "fault") throw new StorageFaultError(opening.fault);
  try {
    return await work(opening.store);
  } finally {
    await opening.store.close();
  }
}

/** Writes the checkpoint and the later blocks to a volume, in the form of one that a validator got from a peer. */
async function installCheckpoint(
  { store, opened, onProgress }: RehearseOptions,
  volume: Store,
): Promise<VerifiedCheckpoint | Failure> {
  onProgress({ step: "restoring", chunks: 0, bytes: 0 });
  const verified = await verifyStoredCheckpoint(store, opened, volume);
  if (verified.kind === "failed") return verified;
  const { checkpoint, handovers, tail } = verified;
  for (const { epoch, bytes } of handovers) await volume.saveHandover(epoch, bytes);
  for (const [i, block] of tail.blocks.entries()) {
    if (block.header.height > tail.to) break;
    for (const [index, chunk] of (opened.manifest.replay.blocks[i]?.batches ?? []).entries()) {
      const read = await readChunk(store, chunk);
      if (read.kind === "failed") return read;
      if (!isBatchOf(block, index, read.bytes)) return failed("Forged", "a batch above is not the one its block names");
      const digest = block.body.batches[index]!.digest;
      await volume.persist([{ kind: "batch", digest, bytes: read.bytes }]);
    }
    const { hash, header } = block;
    const final = { kind: "final", height: header.height, hash, finalization: tail.finalization } as const;
    await volume.persist([{ kind: "block", block }, final]);
  }
  await volume.saveCheckpoint(checkpoint);
  return verified;
}

async function replayTail(volume: Store, { chain, tail }: VerifiedCheckpoint): Promise<Rehearsal | Failure> {
  const signers = memberSigners(blsSigner(randomBytes(32)), ed25519Signer(randomBytes(32)));
  const certified = tail.blocks.at(-1)?.header.root;
  let fault: unknown;
  const driver = await startDriver({
    random: randomBytes,
    clock: createSystemClock(),
    network: isolatedNetwork,
    store: volume,
    chain,
    signers,
    peerName: (peerKey) => peerKey,
    addressesOf: () => [],
    observe: () => {},
    onFatal: (error) => {
      fault ??= error;
    },
    onMoved: () => {},
    onRetired: () => {},
  });
  const { executedHeight, stateRoot, settledPayments } = driver.services.status();
  await driver.stop();
  if (fault) throw fault;
  if (executedHeight !== tail.to)
    return failed("Truncated", `the blocks above execute to height ${executedHeight}, not to ${toHeight(tail.to)}`);
  if (stateRoot !== certified)
    return failed("RootMismatch", `height ${tail.to}: computed ${stateRoot}, certified ${certified}`);
  return { kind: "rehearsed", replayedTo: executedHeight, stateRoot, payments: settledPayments };
}

const noAnswer = async () =>
  ({ kind: "failed", failure: { kind: "unreachable", message: "a scratch validator" } }) as const;
/** A network without peers. */
const isolatedNetwork: Network = {
  self: "scratch",
  setPeers: () => {},
  broadcast: () => {},
  send: () => {},
  request: noAnswer,
  requestAt: noAnswer,
  onBroadcast: () => {},
  onRequest: () => {},
  onPeer: () => {},
  onRoundTrip: () => {},
  penalize: () => {},
};
