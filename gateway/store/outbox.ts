/**
 * Outbox: keeps accepted messages without an outcome on disk, so that resubmission survives a restart. They hold
 * private payloads: only this user may read them, and each is deleted when its tracking ends.
 */
import { readdir, readFile, unlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { makeFolder } from "../../lib/fs/durable-files.ts";

/** A signed message and its private payload, as submitted. */
export interface SentMessage {
  readonly message: Uint8Array;
  readonly privatePayload: Uint8Array;
}

export interface Outbox {
  add(hash: Uint8Array, sent: SentMessage): Promise<void>;
  /** Returns undefined if the message is absent. A truncated one fails to parse later. */
  find(hash: Uint8Array): Promise<SentMessage | undefined>;
  /** Rejects if the message is not kept. */
  remove(hash: Uint8Array): Promise<void>;
  /** Returns the hashes of the messages that were not removed. */
  all(): Promise<readonly Uint8Array[]>;
}

/** Bytes before the message: its length. */
const PREFIX_BYTES = 4;

export function createOutbox(folder: string): Outbox {
  const fileOf = (hash: Uint8Array) => join(folder, Buffer.from(hash).toString("hex"));
  const created = makeFolder(folder);
  created.catch(() => {});
  return {
    async add(hash, { message, privatePayload }) {
      await created;
      const prefix = Buffer.alloc(PREFIX_BYTES);
      prefix.writeUInt32LE(message.length);
      // One write, because most messages have one payment.
      await writeFile(fileOf(hash), Buffer.concat([prefix, message, privatePayload]), { mode: 0o600 });
    },
    async find(hash) {
      const bytes = await readFile(fileOf(hash)).catch(() => undefined);
      if (bytes === undefined || bytes.length < PREFIX_BYTES) return undefined;
      const end = PREFIX_BYTES + bytes.readUInt32LE();
      return { message: bytes.subarray(PREFIX_BYTES, end), privatePayload: bytes.subarray(end) };
    },
    remove: (hash) => unlink(fileOf(hash)),
    async all() {
      await created;
      return (await readdir(folder)).map((name) => new Uint8Array(Buffer.from(name, "hex")));
    },
  };
}
