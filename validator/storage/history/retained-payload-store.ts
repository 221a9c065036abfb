/** Keeps the signed message and private payload of payments that outlast their block, sealed, one file for each message. */

import type { Vault } from "../../../lib/keys/vault.ts";
import { createReader, createWriter } from "../../../protocol/codec/binary-reader-writer.ts";
import { type Disk, DiskError } from "../disk-interface.ts";
import { readAt, replaceFile } from "../file-helpers.ts";
import { rethrowAsFault } from "../storage-errors.ts";

export interface SignedPayload {
  /** A message or a bundle entry. */
  readonly signed: Uint8Array;
  readonly content: Uint8Array;
}

export interface PayloadOrigin {
  /** Hash of the message or entry, hexadecimal. */
  readonly name: string;
  /** Its block, and the time of that in ms since the Unix epoch. */
  readonly height: number;
  readonly time: number;
  readonly sender: number;
  readonly zone: number;
}

export interface RetainedFile extends PayloadOrigin {
  readonly bytes: number;
}

export function encodeSignedPayload({ signed, content }: SignedPayload): Uint8Array {
  const out = createWriter(4 + signed.length + content.length);
  out.u32(signed.length);
  out.bytes(signed);
  out.bytes(content);
  return out.finish();
}

export function decodeSignedPayload(bytes: Uint8Array): SignedPayload | undefined {
  const input = createReader(bytes);
  const payload = { signed: input.bytes(input.u32()), content: input.bytes(input.remaining) };
  return input.failed ? undefined : payload;
}

/** Returns the space that a payload's file takes, in whole pages. */
export const retainedBytes = ({ signed, content }: SignedPayload): number =>
  4_096 * Math.ceil((32 + signed.length + content.length) / 4_096);

export type RetainedPayloads = Awaited<ReturnType<typeof openRetainedPayloads>>;

/** A file's name has all of `RetainedFile`, so opening reads no file. Writes reject with `StorageFaultError`. */
export async function openRetainedPayloads(disk: Disk, directory: string, vault: Vault) {
  const pathOf = ({ name, height, time, sender, zone, bytes }: RetainedFile) =>
    `${directory}/${[name, height, time, sender, zone, bytes].join(".")}`;
  const files = new Map<string, RetainedFile>();
  for (const entry of await disk.list(directory)) {
    const [name = "", ...numbers] = entry.split(".");
    const [height = 0, time = 0, sender = 0, zone = 0, bytes = 0] = numbers.map(Number);
    if (entry.endsWith(".tmp")) await disk.remove(`${directory}/${entry}`);
    else if (numbers.length === 5) files.set(name, { name, height, time, sender, zone, bytes });
  }

  async function remove(file: RetainedFile): Promise<void> {
    if (files.delete(file.name)) await disk.remove(pathOf(file)).catch(ignoreMissing).catch(rethrowAsFault(directory));
  }

  return {
    files: files as ReadonlyMap<string, RetainedFile>,
    remove,
    async save({ name, height, time, sender, zone }: PayloadOrigin, payload: SignedPayload): Promise<void> {
      const file = { name, height, time, sender, zone, bytes: retainedBytes(payload) };
      const sealed = vault.seal(name, encodeSignedPayload(payload));
      await replaceFile(disk, pathOf(file), [sealed]).catch(rethrowAsFault(directory));
      files.set(name, file);
    },
    /** Removes a damaged file, so that it is fetched again. */
    async read(name: string): Promise<(RetainedFile & SignedPayload) | undefined> {
      const file = files.get(name);
      if (!file) return undefined;
      const sealed = await readAt(disk, pathOf(file), 0).catch(ignoreMissing).catch(rethrowAsFault(directory));
      const plain = sealed && vault.open(name, sealed);
      const payload = plain && decodeSignedPayload(plain);
      if (!payload) await remove(file);
      return payload && { ...file, ...payload };
    },
  };
}

function ignoreMissing(error: unknown): undefined {
  if (!(error instanceof DiskError && error.kind === "not-found")) throw error;
}
