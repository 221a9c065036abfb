/**
 * Seals of full bundles: the last entry is an HMAC over the leaf hashes of the others. The key is replaced after each
 * bundle by a one-way function, beginning with a first key that an auditor keeps. An attacker who takes over the
 * machine therefore cannot forge seals of earlier bundles.
 */
import { createHmac, createSecretKey, hash } from "node:crypto";
import { entryKind } from "./record.ts";

export const keyLength = 32;
const step = "next segment";

function hmac(key: Uint8Array, data: string | Uint8Array): Uint8Array {
  // A key object, because Node takes five times as long with a key given as bytes.
  return createHmac("sha256", createSecretKey(key)).update(data).digest();
}

/** Returns the name under which a trail's first record and its head commit to a key: SHA-256, hexadecimal. */
export const keyFingerprint = (key: Uint8Array): string => hash("sha256", key);

/** Returns the key of the next bundle. */
export const nextKey = (key: Uint8Array): Uint8Array => hmac(key, step);

/** Returns the last entry of a bundle. `hashes` are the leaf hashes of the entries before it. */
export function computeSeal(key: Uint8Array, hashes: Uint8Array): Uint8Array {
  return Buffer.concat([Buffer.of(entryKind.seal), hmac(key, hashes)]);
}
