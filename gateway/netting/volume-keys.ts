/**
 * The keys of the customer data on a writer's volume. Each key of the bank yields a seed. Earlier seeds must outlast a
 * rotation, so they are on the volume, wrapped under the present one.
 */
import { createHmac, randomBytes } from "node:crypto";
import { createVault, openWithAny, type Vault } from "../../lib/keys/vault.ts";
import { unwrapSecret, wrappingKeyOfSeed, wrapSecret } from "../../lib/keys/wrapping.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";

/** A list of seeds, wrapped under one of them. */
export interface WrappedSeeds {
  /** Base64. */
  readonly sealed: string;
  /** When a writer first lacked its key, ms since the Unix epoch. */
  readonly lockedAt?: number;
}

export interface HeldSeeds {
  /** Of the key that the chain names, then of the one in the key file. They differ during a rotation. */
  readonly present: readonly Uint8Array[];
  /** Of the other keys that the gateway has. These may be stolen, so nothing new is encrypted under them. */
  readonly earlier: readonly Uint8Array[];
}

export interface VolumeKeys {
  /** Newest first, and a vault for each. */
  readonly seeds: readonly Uint8Array[];
  readonly vaults: readonly Vault[];
  /** What the volume keeps. */
  readonly wrapped: readonly WrappedSeeds[];
  /** The latest time at which a key was found to be missing, ms since the Unix epoch; 0 if none is. */
  readonly lockedAt: number;
}

export const MISSING_KEY =
  "the details of earlier netted payments need the bank's previous key: put it beside the key file, with the suffix .previous";

const PURPOSE = "netting-seeds";
const SEED_BYTES = 32;

const vaultOf = (seed: Uint8Array) =>
  createVault(createHmac("sha256", seed).update("validator-swarm/v1/netting-volume").digest(), randomBytes);
const distinct = (seeds: readonly Uint8Array[]) => [...new Map(seeds.map((seed) => [toHex(seed), seed])).values()];

/** Recovers the stored seeds, and wraps all under the present keys. What no key opens is kept, in case one returns. */
export function unwrapSeeds(stored: readonly WrappedSeeds[], { present, earlier }: HeldSeeds, now: number): VolumeKeys {
  const known = [...present, ...earlier];
  const locked = new Set(stored);
  // The loop also visits the seeds that it adds.
  for (const seed of known)
    for (const each of locked) {
      const list = unwrapSecret([wrappingKeyOfSeed(seed)], PURPOSE, Buffer.from(each.sealed, "base64"));
      if (!list) continue;
      locked.delete(each);
      for (let at = 0; at < list.length; at += SEED_BYTES) known.push(list.subarray(at, at + SEED_BYTES));
    }
  const seeds = distinct(known);
  const wrap = (seed: Uint8Array) =>
    Buffer.from(wrapSecret(wrappingKeyOfSeed(seed), PURPOSE, Buffer.concat(seeds))).toString("base64");
  const kept = Array.from(locked, (each) => ({ lockedAt: now, ...each }));
  return {
    seeds,
    vaults: seeds.map(vaultOf),
    wrapped: [...distinct(present).map((seed) => ({ sealed: wrap(seed) })), ...kept],
    lockedAt: Math.max(0, ...kept.map(({ lockedAt }) => lockedAt)),
  };
}

/** A payment's customer data, and the salt of its commitment. Both are empty if the debtor sent none that is valid. */
export interface PaymentDetails {
  readonly salt: string;
  readonly content: string;
}

const SALT_DIGITS = 32;

export const sealDetails = ({ vaults }: VolumeKeys, commitment: string, { salt, content }: PaymentDetails) =>
  vaults[0]!.seal(commitment, Buffer.from(salt + content));

/** Returns undefined if their key is missing. */
export function openDetails(
  { vaults }: VolumeKeys,
  commitment: string,
  sealed: Uint8Array,
): PaymentDetails | undefined {
  const bytes = openWithAny(vaults, commitment, sealed);
  if (!bytes) return undefined;
  const text = Buffer.from(bytes).toString();
  return { salt: text.slice(0, SALT_DIGITS), content: text.slice(SALT_DIGITS) };
}
