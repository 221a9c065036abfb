/** The key that seals private payloads at rest. It is created on the volume. */

import { createHmac } from "node:crypto";
import { createVault, type Vault } from "../../lib/keys/vault.ts";
import { type WrappingKey, type WrappingKeys, wrappingKeyOfSeed } from "../../lib/keys/wrapping.ts";
import type { Disk } from "./disk-interface.ts";
import { keyFiles, loadSecret } from "./key-files.ts";
import { StorageFaultError } from "./storage-errors.ts";

interface VaultOptions {
  /** Whether the volume has no log yet. Beside one a missing key is a fault, because all that it sealed is lost. */
  readonly fresh: boolean;
  readonly random: (bytes: number) => Uint8Array;
  readonly wrapping: WrappingKeys;
}

interface VolumeVault {
  readonly vault: Vault;
  /** For the heads of audit trails. It is derived from the vault's key, so a rotation need not rewrite them. */
  readonly headKey: WrappingKey;
}

/** Loads the key file, or creates it on a fresh volume. Throws `StorageFaultError` if it cannot. */
export async function openVault(disk: Disk, directory: string, options: VaultOptions): Promise<VolumeVault> {
  const { fresh, random, wrapping } = options;
  const key = await loadSecret(disk, `${directory}/${keyFiles.vault}`, wrapping, fresh ? random : undefined);
  if (key.kind === "fault") throw new StorageFaultError(key.fault);
  const headSeed = createHmac("sha256", key.secret).update("validator-swarm/v1/trail-head-key").digest();
  return { vault: createVault(key.secret, random), headKey: wrappingKeyOfSeed(headSeed) };
}
