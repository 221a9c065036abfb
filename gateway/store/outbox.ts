/**
 * Keeps accepted messages until they have an outcome, so that resubmission survives a restart. They are the only names
 * and accounts on the volume, and are encrypted (AES-256-GCM) under keys that are not on it.
 */
import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";
import type { Store } from "./idempotency-store.ts";

/** A signed message and its private payload, as submitted. */
export interface SentMessage {
  readonly message: Uint8Array;
  readonly privatePayload: Uint8Array;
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

const NONCE_BYTES = 12;
const LENGTH_BYTES = 4;
const TAG_BYTES = 16;

export function createOutbox(store: Pick<Store, "tables">, keysOf: KeysOf): Outbox {
  return {
    async add(hash, owner, { message, privatePayload }) {
      const nonce = randomBytes(NONCE_BYTES);
      const length = Buffer.alloc(LENGTH_BYTES);
      length.writeUInt32LE(message.length);
      const cipher = createCipheriv("aes-256-gcm", keysOf(owner, hash)![0]!, nonce);
      const pieces = [length, message, privatePayload].map((piece) => cipher.update(piece));
      const sealed = Buffer.concat([nonce, ...pieces, cipher.final(), cipher.getAuthTag()]);
      // More than new files may take, so that those which were admitted find room.
      return store.tables.insert(0.85, ["INSERT OR IGNORE INTO outbox VALUES (?, ?, ?)", hash, owner, sealed]);
    },
    async find(hash) {
      const sql = "SELECT owner, sealed FROM outbox WHERE hash = ?";
      const [row] = await store.tables.run<{ owner: string; sealed: Uint8Array }>([sql, hash]);
      const keys = row && keysOf(row.owner, hash);
      return keys?.length === 0 ? "locked" : row && keys?.map((key) => decrypt(row.sealed, key)).find(Boolean);
    },
    remove: (hash) => store.tables.run(["DELETE FROM outbox WHERE hash = ?", hash]),
    all: () => store.tables.run(["SELECT hash FROM outbox"]),
  };
}

function decrypt(sealed: Uint8Array, key: Uint8Array): SentMessage | undefined {
  try {
    const cipher = createDecipheriv("aes-256-gcm", key, sealed.subarray(0, NONCE_BYTES));
    const bytes = cipher.setAuthTag(sealed.subarray(-TAG_BYTES)).update(sealed.subarray(NONCE_BYTES, -TAG_BYTES));
    cipher.final();
    const end = LENGTH_BYTES + bytes.readUInt32LE();
    return { message: bytes.subarray(LENGTH_BYTES, end), privatePayload: bytes.subarray(end) };
  } catch {
    return undefined;
  }
}
