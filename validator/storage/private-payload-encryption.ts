/** The key that seals private payloads at rest. It is created on the volume. */

import { createVault, type Vault } from "../../lib/keys/vault.ts";
import { publicWrappingKeys, type WrappingKeys } from "../../lib/keys/wrapping.ts";
import type { Disk } from "./disk-interface.ts";
import { keyFiles, loadSecret } from "./key-files.ts";
import { StorageFaultError } from "./storage-errors.ts";

interface VaultOptions {
  /** Whether the volume has no log yet. Beside one a missing key is a fault, because all that it sealed is lost. */
  readonly fresh: boolean;
  readonly random: (bytes: number) => Uint8Array;
  readonly wrapping: WrappingKeys | undefined;
}

/** Loads the key file, or creates it on a fresh volume. Throws `StorageFaultError` if it cannot. */
export async function openVault(disk: Disk, directory: string, options: VaultOptions): Promise<Vault> {
  const { fresh, random, wrapping = publicWrappingKeys } = options;
  const key = await loadSecret(disk, `${directory}/${keyFiles.vault}`, wrapping, fresh ? random : undefined);
  if (key.kind === "fault") throw new StorageFaultError(key.fault);
  return createVault(key.secret, random);
}
