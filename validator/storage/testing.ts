/** Well-formed blocks, certificates and batches for the tests of storage. Signatures are not checked here. */
import { createHash } from "node:crypto";
import { blockWith } from "../../protocol/codec/testing/builders.ts";
import type { Block, Certificate, Digest, VoteKind } from "../../protocol/consensus/types.ts";
import { digest, epoch, height, seatIndex, view, zeroDigest } from "../../protocol/consensus/types.ts";
import { encodeOutcome } from "../../protocol/ledger/block-outcome.ts";
import type { StoreOpening } from "./store.ts";
import type { Entry, Store } from "./types.ts";

export function bytesFrom(random: () => number): (length: number) => Uint8Array {
  return (length) => Uint8Array.from({ length }, () => Math.floor(random() * 256));
}

export function digestOf(bytes: Uint8Array | string): Digest {
  return digest(createHash("sha256").update(bytes).digest("hex"));
}

export function testBlock(at: number, batches: readonly Digest[] = [], salt = 0): Block {
  return blockWith(
    { view: view(at), height: height(at), parentView: view(at - 1), time: 1_000 + at + salt },
    { batches: batches.map((d) => ({ digest: d, payments: 1, bytes: 10, zone: "" })) },
  );
}

export function testCertificate(kind: VoteKind, at: number, block: Digest): Certificate {
  return {
    kind,
    epoch: epoch(0),
    view: view(at),
    block,
    signers: [seatIndex(0), seatIndex(2)],
    signature: new Uint8Array(96).fill(7),
  };
}

/** Returns the outcome of a block that settled these messages, with one payment each. */
export function testOutcome(at: number, messages: readonly Digest[]): Uint8Array {
  return encodeOutcome({
    height: height(at),
    root: zeroDigest,
    receiptsRoot: new Uint8Array(32),
    granted: [],
    resolutions: [],
    closings: [],
    sweeps: [],
    notifications: [],
    messages: messages.map((hash) => ({
      institution: 0,
      messageIdHash: new Uint8Array(32),
      messageHash: Buffer.from(hash, "hex"),
      payments: 1,
      settled: 1,
      codes: new Uint8Array(1),
      creditors: [],
    })),
  });
}

export function unwrapStore(opening: StoreOpening): Store {
  if (opening.kind === "ok") return opening.store;
  throw new Error(`the store did not open: ${JSON.stringify(opening.fault)}`);
}

/** Returns the entry that makes the block final, by its own finalization or by that of a later block. */
export function finalEntry(block: Block, by = block): Entry {
  const finalization = testCertificate("finalize", by.header.view, by.hash);
  return { kind: "final", height: block.header.height, hash: block.hash, finalization };
}

/** Persists a final block of these batches, whose outcome settles the `decided` messages. */
export async function finalize(store: Store, at: number, batches: readonly Digest[], decided: readonly Digest[] = []) {
  const block = testBlock(at, batches);
  await store.persist([
    { kind: "block", block },
    finalEntry(block),
    { kind: "outcome", height: height(at), bytes: testOutcome(at, decided) },
  ]);
}

/** Saves a checkpoint and prunes, as a validator does. */
export async function prune(store: Store, at: number): Promise<void> {
  await store.saveCheckpoint({ height: height(at), root: zeroDigest, proof: undefined, parts: [] });
  await store.prune(height(at - 5));
}
