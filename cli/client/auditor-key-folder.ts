/** An auditor's key folder. Swarms get only the public keys. */
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
  verify,
} from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createFile } from "../../lib/fs/durable-files.ts";
import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { createKeyring, type Keyring } from "../../lib/keys/keyring.ts";
import { parseTrailSeed, trailPublicKey } from "../../lib/keys/trail-key.ts";
import {
  type AuditorSigner,
  formatAuditorKeys,
  type VerifyCosignature,
} from "../../protocol/audit/auditor-cosignature.ts";

/**
 * Creates the missing private keys and rewrites all public keys: `ed25519.key` may name a key in a device instead.
 * Rejects with the reason if a key cannot be opened.
 */
export async function makeAuditorKeys(folder: string): Promise<void> {
  const at = (name: string) => join(folder, name);
  const make = async (name: string, content: () => string | Buffer) => {
    // A file truncated by a full disk must never pass for a key, and a key must be durable before it is published.
    if (!existsSync(at(name))) await createFile(at(name), content());
  };
  const pem = ({ privateKey }: { readonly privateKey: KeyObject }) =>
    privateKey.export({ type: "pkcs8", format: "pem" });
  for (const name of ["ed25519.key", "trail.key"]) await make(name, () => `${randomBytes(32).toString("hex")}\n`);
  await make("ml-dsa-44.pem", () => pem(generateKeyPairSync("ml-dsa-44")));
  const seed = parseTrailSeed(readFileSync(at("trail.key"), "utf8"));
  if (!seed) throw new Error(`${at("trail.key")} must contain 64 hex digits`);
  writeFileSync(at("trail.pub"), await trailPublicKey(seed));
  await withAuditorKeys(folder, async (signers) => writeFileSync(at("auditor.pub"), formatAuditorKeys(signers)));
}

/** Opens both signing keys, and afterwards ends the processes that were started for them. */
export async function withAuditorKeys<T>(
  folder: string,
  use: (signers: readonly AuditorSigner[]) => Promise<T>,
): Promise<T> {
  const keyring = createKeyring();
  try {
    return await use([
      await openEd25519(keyring, join(folder, "ed25519.key")),
      openMlDsa(join(folder, "ml-dsa-44.pem")),
    ]);
  } finally {
    keyring.close();
  }
}

async function openEd25519(keyring: Keyring, file: string): Promise<AuditorSigner> {
  const opened = await keyring.openArgument(file);
  if (opened.kind === "failed") throw new Error(opened.reason);
  const { signer } = opened;
  return {
    algorithm: "ed25519",
    publicKey: signer.publicKey,
    async sign(message) {
      const signed = await signer.sign(message);
      if (signed.kind === "failed") throw new Error(signed.reason);
      return signed.signature;
    },
  };
}

/** The bytes before the 1,312 bytes of an ML-DSA-44 key in a SubjectPublicKeyInfo (RFC 9881). */
const mlDsaPrefix = Buffer.from("30820532300b060960864801650304031103820521" + "00", "hex");

function openMlDsa(file: string): AuditorSigner {
  const key = createPrivateKey(readFileSync(file));
  const publicKey = createPublicKey(key).export({ format: "der", type: "spki" }).subarray(mlDsaPrefix.length);
  return { algorithm: "ml-dsa-44", publicKey, sign: async (message) => sign(null, message, key) };
}

export const verifyAuditorSignature: VerifyCosignature = ({ algorithm, publicKey }, message, signature) => {
  if (algorithm === "ed25519") return verifyEd25519(publicKey, message, signature);
  const key = Buffer.concat([mlDsaPrefix, publicKey]);
  return verify(null, message, createPublicKey({ key, format: "der", type: "spki" }), signature);
};
