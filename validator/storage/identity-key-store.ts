/**
 * Manages the seat's secret keys. They are created at first boot on the volume that holds their votes, and never leave
 * it.
 */
import { randomBytes } from "node:crypto";
import { publicWrappingKeys, type WrappingKeys } from "../../lib/keys/wrapping.ts";
import type { Disk } from "./disk-interface.ts";
import { readFile, replaceFile } from "./file-helpers.ts";
import { keyFiles, loadSecret } from "./key-files.ts";
import { asStorageFault, type StorageFault } from "./storage-errors.ts";

/** The secrets may be handed only to `crypto/`. */
export interface Identity {
  /** 32 random bytes from which the BLS signing key is derived. */
  readonly blsSecret: Uint8Array;
  /** 32 random bytes: the ed25519 seed of the libp2p identity. */
  readonly peerSecret: Uint8Array;
  /** 32 random bytes: the ML-DSA-65 seed for seals. It must not follow from the other two. */
  readonly sealSecret: Uint8Array;
  /** True if this call created the keys, so that nothing was ever signed with them. */
  readonly made: boolean;
}

export type IdentityOpening =
  | { readonly kind: "ok"; readonly identity: Identity }
  /**
   * The keys exist but the log of their votes does not. They must never vote again, and only identify the validator.
   */
  | { readonly kind: "retired"; readonly fault: StorageFault; readonly identity: Identity }
  /** Includes the case of a log without its keys. */
  | { readonly kind: "fault"; readonly fault: StorageFault };

/**
 * Loads the keys, or creates them on a fresh volume (files 0600, wrapped, durable). Call it before
 * `openStore`, which leaves a mark beside the keys: with the mark and without the log the keys are retired.
 */
export async function openIdentity(
  disk: Disk,
  directory: string,
  random: (bytes: number) => Uint8Array = randomBytes,
  wrapping: WrappingKeys = publicWrappingKeys,
): Promise<IdentityOpening> {
  const folder = `${directory}/identity`;
  const voted = `${folder}/voted`;
  try {
    await disk.makeDirectory(folder);
    await disk.syncDirectory(directory);
    const log = (await disk.list(`${directory}/log`)).length > 0;
    const orphaned = (await disk.exists(voted)) && !log;
    const mayMake = !log && !orphaned;
    const load = (name: string) => loadSecret(disk, `${directory}/${name}`, wrapping, mayMake ? random : undefined);
    const bls = await load(keyFiles.bls);
    if (bls.kind === "fault") return bls;
    const peer = await load(keyFiles.peer);
    if (peer.kind === "fault") return peer;
    const seal = await load(keyFiles.seal);
    if (seal.kind === "fault") return seal;
    const identity = { blsSecret: bls.secret, peerSecret: peer.secret, sealSecret: seal.secret, made: bls.made };
    if (orphaned) return retired(`${directory}/log`, "the keys have voted and their log is gone", identity);
    return { kind: "ok", identity };
  } catch (error) {
    return { kind: "fault", fault: asStorageFault(error, folder).fault };
  }
}

/** Marks that a log exists for these keys. From now on they are retired if it is missing. `openStore` calls it. */
export async function markVoting(disk: Disk, directory: string): Promise<void> {
  const path = `${directory}/identity/voted`;
  if (await disk.exists(path)) return;
  const file = await disk.open(path, { create: true, mode: 0o600 });
  await file.append([new Uint8Array([1])]);
  await file.sync();
  await file.close();
  await disk.syncDirectory(`${directory}/identity`);
}

const outdatedPath = (directory: string) => `${directory}/identity/outdated`;

/** Marks the keys permanently, because they signed something that the log does not have. `reason`: a sentence. */
export async function markOutdated(disk: Disk, directory: string, reason: string): Promise<StorageFault> {
  await replaceFile(disk, outdatedPath(directory), [new TextEncoder().encode(reason)]);
  return outdated(directory, reason);
}

/** Returns the fault of keys marked as outdated; undefined if they are not. `openStore` checks it. */
export async function findOutdated(disk: Disk, directory: string): Promise<StorageFault | undefined> {
  const reason = await readFile(disk, outdatedPath(directory));
  return reason && outdated(directory, new TextDecoder().decode(reason));
}

function outdated(directory: string, message: string): StorageFault {
  return { kind: "outdated", path: outdatedPath(directory), offset: undefined, message };
}

function retired(path: string, message: string, identity: Identity): IdentityOpening {
  return { kind: "retired", fault: { kind: "missing", path, offset: undefined, message }, identity };
}
