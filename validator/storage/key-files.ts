/** The files with a volume's secret keys. Each has a CRC-32, then 32 bytes wrapped for the file's name. */
import {
  unwrapSecret,
  type WrappingKeys,
  wrappedUnder,
  wrappingOverhead,
  wrapSecret,
} from "../../lib/keys/wrapping.ts";
import { unwrapFirstKey, wrapFirstKey } from "../../protocol/audit/trail/wrapped-first-key.ts";
import { listTrails, secretFileMode } from "./audit-trail/files.ts";
import type { Disk } from "./disk-interface.ts";
import { readChecksummed, readFile, replaceFile, writeChecksummed } from "./file-helpers.ts";
import { asStorageFault, type StorageFault } from "./storage-errors.ts";

/** Paths in the data directory. */
export const keyFiles = {
  bls: "identity/bls.key",
  peer: "identity/peer.key",
  seal: "identity/seal.key",
  vault: "vault.key",
} as const;

const secretBytes = 32;

type Faulty = { readonly kind: "fault"; readonly fault: StorageFault };
/** `keyId`: of the key that wraps it. */
type Found = { readonly kind: "ok"; readonly secret: Uint8Array; readonly keyId: string };
export type SecretRead = (Found & { readonly made: boolean }) | Faulty;

const faultOf = (path: string, kind: StorageFault["kind"], message: string): Faulty => ({
  kind: "fault",
  fault: { kind, path, offset: undefined, message },
});

const purposeOf = (path: string) => path.slice(path.lastIndexOf("/") + 1);

/** The checksum tells damage, which is final, from a wrong wrapping key, which is not. */
async function readSecret(disk: Disk, path: string, keys: WrappingKeys): Promise<Found | Faulty> {
  const wrapped = await readChecksummed(disk, path);
  if (wrapped?.length !== secretBytes + wrappingOverhead)
    return faultOf(path, "corrupt", "the key file does not match its checksum");
  const keyId = wrappedUnder(wrapped);
  const secret = unwrapSecret(keys, purposeOf(path), wrapped);
  if (secret) return { kind: "ok", secret, keyId };
  const held = keys.map(({ id }) => id).join(" and ");
  return faultOf(path, "locked", `${purposeOf(path)} needs the wrapping key ${keyId}, but this process has ${held}`);
}

const writeSecret = (disk: Disk, path: string, [key]: WrappingKeys, secret: Uint8Array) =>
  writeChecksummed(disk, path, wrapSecret(key, purposeOf(path), secret), 0o600);

/** Reads a key file. If there is none, creates it durably (0600) with bytes of `random`; without that it is a fault. */
export async function loadSecret(
  disk: Disk,
  path: string,
  keys: WrappingKeys,
  random?: (bytes: number) => Uint8Array,
): Promise<SecretRead> {
  if (await disk.exists(path)) {
    const read = await readSecret(disk, path, keys);
    return read.kind === "fault" ? read : { ...read, made: false };
  }
  if (!random) return faultOf(path, "missing", "the key file is gone");
  const secret = random(secretBytes);
  await writeSecret(disk, path, keys, secret);
  return { kind: "ok", secret, keyId: keys[0].id, made: true };
}

/**
 * Wraps every key file under the first key. Nothing is changed if one is `locked`. Each file is replaced atomically, so
 * after a crash or a fault of the disk the same keys open all. Missing and damaged files are left to `loadSecret`.
 */
export async function rewrapKeyFiles(
  disk: Disk,
  directory: string,
  keys: WrappingKeys,
): Promise<{ readonly kind: "ok" } | Faulty> {
  try {
    const outdated = new Map<string, Uint8Array>();
    for (const path of Object.values(keyFiles).map((name) => `${directory}/${name}`)) {
      if (!(await disk.exists(path))) continue;
      const read = await readSecret(disk, path, keys);
      if (read.kind === "fault" && read.fault.kind === "locked") return read;
      if (read.kind === "ok" && read.keyId !== keys[0].id) outdated.set(path, read.secret);
    }
    for (const [path, secret] of outdated) await writeSecret(disk, path, keys, secret);
    await rewrapFirstKeys(disk, `${directory}/audit`, keys);
    return { kind: "ok" };
  } catch (error) {
    return { kind: "fault", fault: asStorageFault(error, directory).fault };
  }
}

/**
 * Wraps the first keys of audit trails without an auditor under the current wrapping key. One that does not open is left
 * as it is, because the validator does not need it. Rejects with the disk's error.
 */
async function rewrapFirstKeys(disk: Disk, directory: string, keys: WrappingKeys): Promise<void> {
  for (const trail of await listTrails(disk, directory)) {
    const path = `${directory}/${trail}/first.key`;
    const wrapped = await readFile(disk, path);
    if (!wrapped || wrappedUnder(wrapped) === keys[0].id) continue;
    const firstKey = unwrapFirstKey(keys, wrapped);
    if (firstKey) await replaceFile(disk, path, [wrapFirstKey(keys[0], firstKey)], secretFileMode);
  }
}
