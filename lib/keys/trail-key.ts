/** Encrypts an audit trail's first key for its auditor. */
import { hpkeOpen, hpkePublicKey, hpkeSeal } from "./hpke.ts";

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
