/** Parses raw public keys once, because parsing is a tenth or more of a verification. */
import { createPublicKey, type KeyObject } from "node:crypto";
import { createCache } from "../cache.ts";

/** `prefix`: the algorithm's SubjectPublicKeyInfo up to the key, DER. `capacity`: number of keys kept. */
export function createPublicKeyCache(prefix: Uint8Array, capacity: number): (key: Uint8Array) => KeyObject {
  const parsedKeys = createCache<string, KeyObject>(capacity);
  return (key) => {
    const name = Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString("latin1");
    const known = parsedKeys.get(name);
    if (known) return known;
    const parsed = createPublicKey({ key: Buffer.concat([prefix, key]), format: "der", type: "spki" });
    parsedKeys.set(name, parsed);
    return parsed;
  };
}
