/** Encrypts an audit trail's first key for its auditor, or wraps it if there is none. */
import { hpkeOpen, hpkePublicKey, hpkeSeal } from "./hpke.ts";
import { unwrapSecret, type WrappingKey, wrapSecret } from "./wrapping.ts";

const info = "validator-swarm/v1/trail-first-key";

/** Returns the content of `trail.pub` for a 32-byte seed. */
export const trailPublicKey = async (seed: Uint8Array): Promise<string> =>
  `${Buffer.from(await hpkePublicKey(seed)).toString("base64")}\n`;

/** Returns the seed in the content of `trail.key`; undefined if it is not 64 hex digits. */
export const parseTrailSeed = (text: string): Uint8Array | undefined =>
  /^[0-9a-f]{64}$/i.test(text.trim()) ? Buffer.from(text.trim(), "hex") : undefined;

/** Rejects if `publicKey` is invalid. */
export const sealFirstKey = (publicKey: string, firstKey: Uint8Array): Promise<Uint8Array> =>
  hpkeSeal(Buffer.from(publicKey, "base64"), info, firstKey);

/** Returns undefined if the key was sealed for another auditor. */
export const openFirstKey = (seed: Uint8Array, sealed: Uint8Array): Promise<Uint8Array | undefined> =>
  hpkeOpen(seed, info, sealed);

/** Returns the content of `first.key`. */
export const wrapFirstKey = (key: WrappingKey, firstKey: Uint8Array): Uint8Array =>
  wrapSecret(key, "first.key", firstKey);

/** Returns undefined if none of the keys wrapped it, or if it is damaged. */
export const unwrapFirstKey = (keys: readonly WrappingKey[], wrapped: Uint8Array): Uint8Array | undefined =>
  unwrapSecret(keys, "first.key", wrapped);
