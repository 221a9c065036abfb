/**
 * Hybrid public-key encryption (RFC 9180, base mode): MLKEM768-X25519, HKDF-SHA256, AES-256-GCM. A private key is a
 * 32-byte seed. The sender is not authenticated.
 */
export const hpkePublicKeyLength = 1_216;
const encapsulationLength = 1_120;

/** Node 24 prints seven warnings about Web Crypto's new algorithms, which would interrupt JSON logs. */
function muteWebCryptoWarnings(): void {
  const { emitWarning } = process;
  process.emitWarning = (...args: unknown[]) => {
    if (args[1] !== "ExperimentalWarning" || !String(args[0]).includes("Web Crypto API"))
      Reflect.apply(emitWarning, process, args);
  };
}

let loading: ReturnType<typeof createSuite> | undefined;
const loadSuite = () => (loading ??= createSuite());

async function createSuite() {
  muteWebCryptoWarnings();
  const hpke = await import("hpke");
  return new hpke.CipherSuite(hpke.KEM_MLKEM768_X25519, hpke.KDF_HKDF_SHA256, hpke.AEAD_AES_256_GCM);
}

export async function hpkePublicKey(seed: Uint8Array): Promise<Uint8Array> {
  const suite = await loadSuite();
  return suite.SerializePublicKey((await suite.DeriveKeyPair(seed)).publicKey);
}

/** Returns the encapsulated key and the ciphertext, 1,136 bytes more than the text. Rejects for an invalid key. */
export async function hpkeSeal(publicKey: Uint8Array, info: string, plaintext: Uint8Array): Promise<Uint8Array> {
  const suite = await loadSuite();
  const sealed = await suite.Seal(await suite.DeserializePublicKey(publicKey), plaintext, { info: Buffer.from(info) });
  return Buffer.concat([sealed.encapsulatedSecret, sealed.ciphertext]);
}

/** Returns undefined if the bytes were changed, or sealed for another key or `info`. */
export async function hpkeOpen(seed: Uint8Array, info: string, sealed: Uint8Array): Promise<Uint8Array | undefined> {
  const suite = await loadSuite();
  const keys = await suite.DeriveKeyPair(seed);
  const encapsulation = sealed.subarray(0, encapsulationLength);
  const ciphertext = sealed.subarray(encapsulationLength);
  return suite.Open(keys, encapsulation, ciphertext, { info: Buffer.from(info) }).catch(() => undefined);
}
