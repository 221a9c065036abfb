/**
 * Envelope encryption: the keys on a volume are wrapped under a key that is not on it. The wrap is AES-256-KW
 * (RFC 3394), which is authenticated and needs no nonce, under a key of its own for each purpose.
 */
import { createCipheriv, createDecipheriv, createHmac, hash } from "node:crypto";

export interface WrappingKey {
  /** 16 hexadecimal digits. It is not secret. */
  readonly id: string;
  readonly secret: Uint8Array;
}

/** The first key wraps. The others only unwrap, during a rotation. */
export type WrappingKeys = readonly [WrappingKey, ...WrappingKey[]];

const algorithm = "id-aes256-wrap";
/** The initial value of RFC 3394, which unwrapping checks. */
const checkValue = Buffer.alloc(8, 0xa6);
const idBytes = 8;
/** Bytes that wrapping adds. */
export const wrappingOverhead = idBytes + checkValue.length;

/** Returns the id of the key in a key file with this text. That needs no access to a device. */
export const wrappingKeyId = (text: string): string =>
  hash("sha256", `validator-swarm/v1/wrapping-key-id\n${text.trim()}`).slice(0, 2 * idBytes);

/** Returns the key of a key file with this seed, 32 bytes. */
export const wrappingKeyOfSeed = (seed: Uint8Array): WrappingKey => ({
  id: wrappingKeyId(Buffer.from(seed).toString("hex")),
  secret: seed,
});

/** The key of 64 zeros, which protects nothing: for trials, simulations and scratch volumes. */
export const publicWrappingKeys: WrappingKeys = [wrappingKeyOfSeed(new Uint8Array(32))];

const keyFor = ({ secret }: WrappingKey, purpose: string) =>
  createHmac("sha256", secret).update(`validator-swarm/v1/wrap/${purpose}`).digest();

/** Returns the key's id, then the wrapped secret. `secret`: a multiple of 8 bytes, at least 16. */
export function wrapSecret(key: WrappingKey, purpose: string, secret: Uint8Array): Uint8Array {
  const cipher = createCipheriv(algorithm, keyFor(key, purpose), checkValue);
  return Buffer.concat([Buffer.from(key.id, "hex"), cipher.update(secret), cipher.final()]);
}

/** Returns the id of the key that wrapped it. It is not authenticated, so it serves only messages and rotations. */
export const wrappedUnder = (wrapped: Uint8Array): string => Buffer.from(wrapped.subarray(0, idBytes)).toString("hex");

/**
 * Returns undefined if none of the keys wrapped it for this purpose. Every key is tried, whatever its id: a device's
 * key gets another id when its reference is written differently.
 */
export function unwrapSecret(
  keys: readonly WrappingKey[],
  purpose: string,
  wrapped: Uint8Array,
): Uint8Array | undefined {
  // OpenSSL unwraps nothing to nothing.
  if (wrapped.length <= wrappingOverhead) return undefined;
  for (const key of keys) {
    const decipher = createDecipheriv(algorithm, keyFor(key, purpose), checkValue);
    try {
      return Uint8Array.from(Buffer.concat([decipher.update(wrapped.subarray(idBytes)), decipher.final()]));
    } catch {
      // Another key may fit.
    }
  }
  return undefined;
}
