/** Native hashing and randomness, for everything outside the pure cores. */
import { hash, randomBytes as nodeRandomBytes } from "node:crypto";

/** Returns the hash of the concatenated parts. */
export function sha256(...parts: readonly Uint8Array[]): Uint8Array {
  const bytes = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  // Going through a string is faster: creating a Buffer in the library costs more than hashing a short text.
  return Buffer.from(hash("sha256", bytes, "binary"), "binary");
}

export function randomBytes(count: number): Uint8Array {
  return nodeRandomBytes(count);
}
