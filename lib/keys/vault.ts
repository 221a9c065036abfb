/** Encrypts customer data at rest with AES-256-GCM, for validators, gateways and the archive. */

import { createCipheriv, createDecipheriv, createSecretKey } from "node:crypto";

export interface Vault {
  /** Returns nonce (12 bytes), tag (16) and ciphertext, bound to a hexadecimal context such as a message's hash. */
  seal(context: string, content: Uint8Array): Uint8Array;
  /** Returns the same in two pieces, nonce with tag and ciphertext, which saves a copy of a large content. */
  sealInPieces(context: string, content: Uint8Array): readonly [head: Uint8Array, body: Uint8Array];
  /** Returns undefined if it was not sealed with this key and context. */
  open(context: string, sealed: Uint8Array): Uint8Array | undefined;
  /**
   * Decrypts the part of a sealed content that begins at byte `start` of the sealed form. Nothing authenticates the
   * result, so the caller must check it against a hash that it trusts.
   */
  openPart(nonce: Uint8Array, start: number, part: Uint8Array): Uint8Array;
}

export const nonceBytes = 12;
const tagBytes = 16;
/** Where the ciphertext begins in what `seal` returns. */
export const sealedHeadBytes = nonceBytes + tagBytes;
const blockBytes = 16;

/** `secret`: 32 bytes. `random` makes the nonces. */
export function createVault(secret: Uint8Array, random: (bytes: number) => Uint8Array): Vault {
  // Passed as bytes, the key would be imported for each payload, which costs more than sealing.
  const key = createSecretKey(secret);
  const sealInPieces: Vault["sealInPieces"] = (context, content) => {
    const nonce = random(nonceBytes);
    const cipher = createCipheriv("aes-256-gcm", key, nonce);
    cipher.setAAD(Buffer.from(context, "hex"));
    const body = cipher.update(content);
    cipher.final();
    return [Buffer.concat([nonce, cipher.getAuthTag()]), body];
  };
  return {
    sealInPieces,
    seal: (context, content) => Buffer.concat(sealInPieces(context, content)),
    openPart(nonce, start, part) {
      // GCM encrypts in counter mode, and its content begins with the counter 2 (NIST SP 800-38D, section 7.1).
      const offset = start - sealedHeadBytes;
      const counter = Buffer.concat([nonce], blockBytes);
      counter.writeUInt32BE(2 + Math.floor(offset / blockBytes), nonceBytes);
      const skipped = offset % blockBytes;
      const aligned = Buffer.concat([new Uint8Array(skipped), part]);
      return createDecipheriv("aes-256-ctr", key, counter).update(aligned).subarray(skipped);
    },
    open: (context, sealed) => {
      if (sealed.length < nonceBytes + tagBytes) return undefined;
      const decipher = createDecipheriv("aes-256-gcm", key, sealed.subarray(0, nonceBytes));
      decipher.setAAD(Buffer.from(context, "hex"));
      decipher.setAuthTag(sealed.subarray(nonceBytes, nonceBytes + tagBytes));
      const content = decipher.update(sealed.subarray(nonceBytes + tagBytes));
      try {
        decipher.final();
        return content;
      } catch {
        return undefined;
      }
    },
  };
}

/** Returns the content from the first vault that opens it; undefined if none does. */
export const openWithAny = (vaults: readonly Vault[], context: string, sealed: Uint8Array): Uint8Array | undefined =>
  vaults
    .values()
    .map((vault) => vault.open(context, sealed))
    .find(Boolean);
