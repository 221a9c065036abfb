/** Secrets of 32 random bytes in the store of keys. A volume has them wrapped, a bucket with their SHA-256. */

import { randomBytes } from "node:crypto";
import { unwrapSecret, wrapSecret } from "../../lib/keys/wrapping.ts";
import { bytesEqual, concat } from "../../protocol/codec/binary-reader-writer.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { ArchiveDamageError } from "./blobs.ts";
import type { KeyRing } from "./key-ring.ts";

export interface KeyStore extends ObjectStore {
  /** Absent for a bucket, whose credentials keep the keys apart from the data. */
  readonly ring?: KeyRing;
}

/** Creates the secret unless it exists. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function createSecret(store: KeyStore, key: string): Promise<void> {
  if (await store.get(key, 1)) return;
  const secret = randomBytes(32);
  const ringKeys = await store.ring?.keys();
  await store.create(key, ringKeys ? wrapSecret(ringKeys[0], key, secret) : concat(secret, sha256(secret)));
}

/** Rejects with `ArchiveDamageError` or `StoreError`. */
export async function readSecret(store: KeyStore, key: string): Promise<Uint8Array> {
  const stored = await store.get(key, 65);
  if (!stored) throw new ArchiveDamageError(key, "is missing");
  const secret = store.ring ? await unwrapStored(store.ring, key, stored) : checkDigest(stored);
  if (!secret) throw new ArchiveDamageError(key, "was changed or truncated");
  return secret;
}

function checkDigest(stored: Uint8Array): Uint8Array | undefined {
  const secret = stored.subarray(0, 32);
  return bytesEqual(sha256(secret), stored.subarray(32)) ? secret : undefined;
}

async function unwrapStored(ring: KeyRing, key: string, stored: Uint8Array): Promise<Uint8Array | undefined> {
  const secret = unwrapSecret(await ring.keys(), key, stored);
  if (secret) return secret;
  // Another process may have rotated the ring.
  await ring.refresh();
  return unwrapSecret(await ring.keys(), key, stored);
}
