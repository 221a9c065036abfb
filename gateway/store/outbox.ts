/**
 * Keeps accepted messages until they have an outcome, so that resubmission survives a restart. They hold names and
 * accounts, so they are encrypted under keys that are not on the volume.
 */
import { randomBytes } from "node:crypto";
import { createVault, openWithAny } from "../../lib/keys/vault.ts";
import type { PrivateItem } from "../../protocol/codec/private-payload.ts";
import type { Store } from "./idempotency-store.ts";

/** A signed message and its private payload, as submitted. */
export interface SentMessage {
  readonly message: Uint8Array;
  readonly privatePayload: Uint8Array;
}

/** One payment of a bundle, as views of its bytes. */
export interface SentEntry {
  /** The entry's hash, hexadecimal. */
  readonly name: string;
  readonly entry: Uint8Array;
  readonly item: PrivateItem;
  /** Index of the bundle's zone, as in messages. */
  readonly zone: number;
}

/** Methods reject with `StorageError`. */
export interface Outbox {
  /** `owner`: BIC of the institution whose key protects the message. */
  add(hash: Uint8Array, owner: string, sent: SentMessage): Promise<unknown>;
  /** Returns "locked" while the owner's key device is unreachable; undefined if the message or its key is gone. */
  find(hash: Uint8Array): Promise<SentMessage | "locked" | undefined>;
  remove(hash: Uint8Array): Promise<unknown>;
  all(): Promise<readonly { readonly hash: Uint8Array }[]>;
}

/** Returns the 32-byte keys that a message may be encrypted under, newest first; undefined for an unknown owner. */
type KeysOf = (owner: string, hash: Uint8Array) => readonly Uint8Array[] | undefined;

const LENGTH_BYTES = 4;
/** Each message has its own key, which already binds it. */
const NO_CONTEXT = "";

export function createOutbox(store: Pick<Store, "tables">, keysOf: KeysOf): Outbox {
  return {
    async add(hash, owner, { message, privatePayload }) {
      const length = Buffer.alloc(LENGTH_BYTES);
      length.writeUInt32LE(message.length);
      const vault = createVault(keysOf(owner, hash)![0]!, randomBytes);
      const sealed = vault.seal(NO_CONTEXT, Buffer.concat([length, message, privatePayload]));
      // More than new files may take, so that those which were admitted find room.
      return store.tables.insert(0.85, ["INSERT OR IGNORE INTO outbox VALUES (?, ?, ?)", hash, owner, sealed]);
    },
    async find(hash) {
      const sql = "SELECT owner, sealed FROM outbox WHERE hash = ?";
      const [row] = await store.tables.run<{ owner: string; sealed: Uint8Array }>([sql, hash]);
      const keys = row && keysOf(row.owner, hash);
      return keys?.length === 0 ? "locked" : row && keys && decrypt(row.sealed, keys);
    },
    remove: (hash) => store.tables.run(["DELETE FROM outbox WHERE hash = ?", hash]),
    all: () => store.tables.run(["SELECT hash FROM outbox"]),
  };
}

function decrypt(sealed: Uint8Array, keys: readonly Uint8Array[]): SentMessage | undefined {
  const vaults = keys.map((key) => createVault(key, randomBytes));
  const bytes = openWithAny(vaults, NO_CONTEXT, sealed);
  if (!bytes) return undefined;
  const end = LENGTH_BYTES + Buffer.from(bytes.subarray(0, LENGTH_BYTES)).readUInt32LE();
  return { message: bytes.subarray(LENGTH_BYTES, end), privatePayload: bytes.subarray(end) };
}
