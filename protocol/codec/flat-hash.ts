import { hash } from "node:crypto";

/** Returns the SHA-256 of bytes that need no Merkle tree. It is native: the portable one is ten times slower. */
export const flatHash = (bytes: Uint8Array): Uint8Array => new Uint8Array(hash("sha256", bytes, "buffer"));
