/** Secrets in the store of keys: 32 random bytes and their SHA-256. */

import { randomBytes } from "node:crypto";
import { bytesEqual, concat } from "../../protocol/codec/binary-reader-writer.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { ObjectStore } from "../checkpoint/object-store.ts";
import { ArchiveDamageError } from "./blobs.ts";

/** Creates the secret unless it exists. */
export async function createSecret(store: ObjectStore, key: string): Promise<void> {
  if (await store.get(key, 1)) return;
  const secret = randomBytes(32);
  await store.create(key, concat(secret, sha256(secret)));
}

/** Rejects with `ArchiveDamageError` or `StoreError`. */
export async function readSecret(store: ObjectStore, key: string): Promise<Uint8Array> {
  const stored = await store.get(key, 65);
  if (!stored) throw new ArchiveDamageError(key, "is missing");
  const secret = stored.subarray(0, 32);
  if (!bytesEqual(sha256(secret), stored.subarray(32))) throw new ArchiveDamageError(key, "was changed or truncated");
  return secret;
}
