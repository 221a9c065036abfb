/** `first.key` of a trail without an auditor: the wrapped key, then its SHA-256, with which anyone can find damage. */
import { hash } from "node:crypto";
import { unwrapSecret, type WrappingKey, wrapSecret } from "../../../lib/keys/wrapping.ts";
import { hashLength } from "./tiled-merkle-tree.ts";

const purpose = "first.key";
const wrappedPart = (file: Uint8Array) => file.subarray(0, -hashLength);

export function wrapFirstKey(key: WrappingKey, firstKey: Uint8Array): Uint8Array {
  const wrapped = wrapSecret(key, purpose, firstKey);
  return Buffer.concat([wrapped, hash("sha256", wrapped, "buffer")]);
}

export const isFirstKeyIntact = (file: Uint8Array): boolean =>
  hash("sha256", wrappedPart(file), "buffer").equals(file.subarray(-hashLength));

/** Returns undefined if there is no file, or if none of the keys opens it. */
export const unwrapFirstKey = (keys: readonly WrappingKey[], file: Uint8Array | undefined): Uint8Array | undefined =>
  file && unwrapSecret(keys, purpose, wrappedPart(file));
