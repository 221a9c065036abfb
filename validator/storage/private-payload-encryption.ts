/** The key that seals private payloads at rest. It is created on the volume and read only here. */

import { crc32 } from "node:zlib";
import { createVault, type Vault } from "../../lib/keys/vault.ts";
import type { Disk } from "./disk-interface.ts";
import { readAt } from "./file-helpers.ts";
import type { StorageFault } from "./storage-errors.ts";

const keyBytes = 32;

export type VaultOpening =
  | { readonly kind: "ok"; readonly vault: Vault }
  | { readonly kind: "fault"; readonly fault: StorageFault };

/**
 * Loads the key file, or creates it (0600) if `fresh`. Beside an existing log a missing key is a fault, because
 * everything sealed with it is lost.
 */
export async function openVault(
  disk: Disk,
  path: string,
  fresh: boolean,
  random: (bytes: number) => Uint8Array,
): Promise<VaultOpening> {
  const key = await loadSecret(disk, path, fresh, () => random(keyBytes));
  return key.kind === "fault" ? key : { kind: "ok", vault: createVault(key.secret, random) };
}

export type SecretRead =
  | { readonly kind: "ok"; readonly secret: Uint8Array; readonly made: boolean }
  | { readonly kind: "fault"; readonly fault: StorageFault };

/** Reads 32 secret bytes and their checksum from a file. Creates the file durably (0600) if that is allowed. */
export async function loadSecret(
  disk: Disk,
  path: string,
  mayMake: boolean,
  make: () => Uint8Array,
): Promise<SecretRead> {
  const fault = (kind: StorageFault["kind"], message: string): SecretRead => ({
    kind: "fault",
    fault: { kind, path, offset: undefined, message },
  });
  const temporary = `${path}.tmp`;
  if (await disk.exists(path)) {
    const bytes = Buffer.from(await readAt(disk, path, 0, keyBytes + 5));
    if (bytes.length !== keyBytes + 4 || crc32(bytes.subarray(0, keyBytes)) !== bytes.readUInt32LE(keyBytes)) {
      return fault("corrupt", "the key file does not match its checksum");
    }
    return { kind: "ok", secret: Uint8Array.from(bytes.subarray(0, keyBytes)), made: false };
  }
  if (!mayMake) return fault("missing", "the key file is gone");
  const secret = make();
  const sum = Buffer.alloc(4);
  sum.writeUInt32LE(crc32(secret));
  // An earlier start was interrupted. Its key was never used.
  if (await disk.exists(temporary)) await disk.remove(temporary);
  const file = await disk.open(temporary, { create: true, exclusive: true, mode: 0o600 });
  try {
    await file.append([secret, sum]);
    await file.sync();
  } finally {
    await file.close();
  }
  await disk.rename(temporary, path);
  await disk.syncDirectory(path.slice(0, path.lastIndexOf("/")));
  return { kind: "ok", secret, made: true };
}
