/**
 * Encrypts private payloads under one key for each owner: a UTC day and a sending bank, written `YYYY-MM-DD/BIC`.
 * Deleting that key erases the data, although its ciphertext may be locked.
 */

import { randomBytes } from "node:crypto";
import { createVault, type Vault } from "../../lib/keys/vault.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { createReader, createWriter } from "../../protocol/codec/binary-reader-writer.ts";
import type { PrivateItem } from "../../protocol/codec/private-payload.ts";
import type { ProvenDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import { writeSized } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { mapConcurrently, type ObjectStore } from "../checkpoint/object-store.ts";
import { ArchiveDamageError, type BlobReader, compressBlob, createPack, expandBlob } from "./blobs.ts";
import type { PrivateChunk } from "./catalog.ts";
import { createSecret, readSecret } from "./stored-secrets.ts";

export const dataOwner = (time: number, sender: number, { institutions }: ProvenDirectory): string =>
  `${utcDayOf(time)}/${institutions[sender]?.bic}`;

export type DataKeys = ReturnType<typeof openDataKeys>;

export function openDataKeys(store: ObjectStore) {
  const keyOf = (owner: string) => `data-keys/${owner}`;
  /** A tombstone distinguishes an erased key from a lost one, and outlasts the erasure's entry in the spec. */
  const markerOf = (owner: string) => `erased/${owner}`;

  /** Returns undefined if the owner's data is erased. Rejects with `ArchiveDamageError` if the key is lost. */
  async function open(owner: string): Promise<Vault | undefined> {
    // The marker is read last, so that a key which is erased meanwhile does not count as lost.
    const secret = await readSecret(store, keyOf(owner)).catch((error: Error) => error);
    if (await store.get(markerOf(owner), 1)) return undefined;
    if (secret instanceof Error) throw secret;
    return createVault(secret, randomBytes);
  }

  async function destroy(key: string): Promise<void> {
    if ((await store.remove(key)).kind === "held")
      throw new StoreError(`${store.name} does not delete ${key}: the store for keys must have no lock`);
  }

  const destroyed = new Set<string>();
  return {
    open,
    async openOrCreate(owner: string): Promise<Vault | undefined> {
      if (!(await store.get(markerOf(owner), 1))) await createSecret(store, keyOf(owner));
      return open(owner);
    },
    /** Destroys the keys of these owners and of days before `expiredBefore`. Returns all erased owners since that day. */
    async erase(owners: readonly string[], expiredBefore: string): Promise<string[]> {
      const marked = new Set(
        await Array.fromAsync(store.list(markerOf("")), ({ key }) => key.slice(markerOf("").length)),
      );
      const erased = [...marked.union(new Set(owners))].filter((owner) => owner >= expiredBefore).sort();
      for (const owner of erased) {
        if (!marked.has(owner)) await store.put(markerOf(owner), Buffer.from(new Date().toISOString()));
        if (!destroyed.has(owner)) await destroy(keyOf(owner));
        destroyed.add(owner);
      }
      for await (const { key } of store.list(keyOf(""))) {
        if (key >= keyOf(expiredBefore)) break;
        await destroy(key);
      }
      return erased;
    },
  };
}

/** Plaintext bytes of a chunk, which is read for one payment, and of an object. */
const chunkBytes = 256 << 10;
const objectBytes = 16 << 20;
const contextOf = (owner: string) => Buffer.from(owner).toString("hex");

interface OpenChunk {
  readonly items: Uint8Array[];
  first: number;
  last: number;
  bytes: number;
}

/** Collects the payloads of one segment. An item is: height u64, position u32, salt 16, length u32, content. */
export function createPrivateWriter(store: ObjectStore, keys: DataKeys, newKey: () => string) {
  const written: PrivateChunk[] = [];
  const waiting = new Map<string, OpenChunk[]>();
  let waitingBytes = 0;

  /** Stores what waits, and returns all chunks. */
  async function flush(): Promise<readonly PrivateChunk[]> {
    const pack = createPack(newKey());
    const before = written.length;
    await mapConcurrently([...waiting], async ([owner, chunks]) => {
      const vault = await keys.openOrCreate(owner);
      if (!vault) return;
      for (const { first, last, items } of chunks)
        written.push({
          owner,
          first,
          last,
          ref: pack.addRaw(vault.seal(contextOf(owner), compressBlob(Buffer.concat(items)))),
        });
    });
    waiting.clear();
    waitingBytes = 0;
    if (written.length > before) await pack.write(store);
    return written;
  }

  async function add(owner: string, height: number, position: number, { salt, content }: PrivateItem): Promise<void> {
    const bytes = 32 + content.length;
    const out = createWriter(bytes);
    out.u64(height);
    out.u32(position);
    out.bytes(salt);
    writeSized(out, content);
    const chunks = waiting.get(owner) ?? [];
    waiting.set(owner, chunks);
    if ((chunks.at(-1)?.bytes ?? chunkBytes) >= chunkBytes)
      chunks.push({ items: [], first: height, last: height, bytes: 0 });
    const chunk = chunks.at(-1)!;
    chunk.items.push(out.finish());
    chunk.first = Math.min(chunk.first, height);
    chunk.last = Math.max(chunk.last, height);
    chunk.bytes += bytes;
    waitingBytes += bytes;
    if (waitingBytes >= objectBytes) await flush();
  }
  return { add, flush };
}
export type PrivateWriter = Pick<ReturnType<typeof createPrivateWriter>, "add">;

/** Decrypts a chunk. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function readPrivateChunk(blobs: BlobReader, vault: Vault, { owner, ref }: PrivateChunk) {
  const plain = vault.open(contextOf(owner), await blobs.raw(ref));
  if (!plain) throw new ArchiveDamageError(ref.key, `cannot be decrypted with data-keys/${owner}`);
  const input = createReader(expandBlob(plain));
  const items: (PrivateItem & { readonly height: number; readonly position: number })[] = [];
  while (input.remaining > 0 && !input.failed)
    items.push({
      height: input.u64(),
      position: input.u32(),
      salt: input.bytes(16),
      content: input.bytes(input.u32()),
    });
  return items;
}
