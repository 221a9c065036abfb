/** Native hashing and randomness, for everything outside the pure cores. */
import { hash, randomBytes as nodeRandomBytes } from "node:crypto";

/** Memory in which short parts are joined. No other code runs between filling and hashing it. */
const scratch = new Uint8Array(16 * 1024);

function join(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) {
    if (length + part.length > scratch.length) return Buffer.concat(parts);
    scratch.set(part, length);
    length += part.length;
  }
  return scratch.subarray(0, length);
}

/** Returns the hash of the concatenated parts, as a view of memory that Node shares among small buffers. */
export const sha256 = (...parts: readonly Uint8Array[]): Uint8Array =>
  digestOf(parts.length === 1 ? parts[0]! : join(parts));

/** The same for one part, which may be text: it is hashed as UTF-8. */
export const digestOf = (data: Uint8Array | string): Uint8Array => digestBytes(hash("sha256", data, "binary"));

/** Converts a digest in the encoding `binary`. That is faster than having the library create a Buffer. */
export function digestBytes(text: string): Uint8Array {
  const digest = Buffer.allocUnsafe(text.length);
  for (let at = 0; at < text.length; at++) digest[at] = text.charCodeAt(at);
  return digest;
}

export function randomBytes(count: number): Uint8Array {
  return nodeRandomBytes(count);
}
