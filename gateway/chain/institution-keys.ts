/** The institutions' keys, and the salts of private payloads, which must be reproducible. */
import { createHmac, hash } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { sha256 } from "@noble/hashes/sha2.js";
import type { Logger } from "pino";
import { deriveSecret } from "../../lib/keys/derived-secret.ts";
import { type KeyReference, parseReference } from "../../lib/keys/key-reference-parser.ts";
import type { Keyring } from "../../lib/keys/keyring.ts";
import type { Signer } from "../../lib/keys/signer.ts";
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { domain } from "../../protocol/codec/certificate.ts";
import { digestBytes } from "../../protocol/crypto/hash.ts";

/** An institution's signing key, with the salts that are derived from it. */
export interface InstitutionKey {
  readonly signer: Signer;
  readonly salts: Salts;
}

/** Makes the salts of a message's private payload: secret, and always the same for the same message. */
export interface Salts {
  /** Returns 16 bytes for each payment, one after the other. */
  for(institution: number, messageIdHash: Uint8Array, count: number): Uint8Array;
}

/** Derives salts deterministically from a secret. */
export function deriveSalts(secret: Uint8Array): Salts {
  // A sponge with a secret prefix of fixed length is a pseudorandom function, as in FIPS 203, section 4.1.
  const prefix = createHmac("sha256", secret).update("salts of private payloads").digest("hex");
  return {
    for(institution, messageIdHash, count) {
      const options = { outputLength: 16 * count, outputEncoding: "binary" } as const;
      return digestBytes(hash("shake256", `${prefix}${institution}:${toHex(messageIdHash)}`, options));
    },
  };
}

/** A device signs these bytes to derive the salt secret. They are not a payment, and the signature is never sent. */
const saltsBytes = sha256(domain("salts"));

/** Keys retained per key file: a retry needs the key that signed the first attempt. */
const KEPT_KEYS = 4;
/** Intervals between checks of a key, and of one that cannot be used. */
const KEY_CHECK_INTERVALS = { checkMs: 60_000, retryMs: 5_000 };

export interface Keys {
  /** Returns the last keys that the file named, newest first; none until a device has shown its key. */
  readonly all: () => readonly InstitutionKey[];
  /** False while the newest key's device is unreachable or refuses its use; the log says why. */
  readonly usable: () => boolean;
  /** Says why the file has never given a key, without a secret; undefined once it has, and while there is no file. */
  readonly whyNone: () => string | undefined;
  readonly close: () => void;
}

type InvalidFile = { readonly kind: "invalid"; readonly message: string };
export type KeysResult = { readonly kind: "ok"; readonly keys: Keys } | InvalidFile;
type FileRead = { readonly kind: "ok"; readonly reference: KeyReference } | InvalidFile;

async function readKeyFile(file: string): Promise<FileRead> {
  const text = await readFile(file, "utf8").catch(() => undefined);
  if (text === undefined) return { kind: "invalid", message: `${file}: cannot be read` };
  const read = parseReference(text);
  return read.kind === "ok" ? read : { kind: "invalid", message: `${file}: ${read.reason}` };
}

/**
 * Watches a key file, so that replacing it rotates the institution's key. An invalid file is logged and leaves the old
 * key in use. An unreachable device is retried in the background. `FILE.previous` may hold the key before a rotation,
 * which a restart would otherwise forget, together with what it encrypts on the volume.
 */
export async function watchKeyFile(
  file: string,
  keyring: Keyring,
  log: Logger,
  intervals = KEY_CHECK_INTERVALS,
): Promise<KeysResult> {
  const first = await readKeyFile(file);
  if (first.kind === "invalid") return first;
  const current = await watchOptionalKeyFile(file, keyring, log, intervals);
  const previous = await watchOptionalKeyFile(`${file}.previous`, keyring, log, intervals);
  const keys: Keys = {
    // The previous key never stands in for one whose device is unreachable.
    all: () =>
      current.all().length === 0 || previous.all().length === 0 ? current.all() : [...current.all(), ...previous.all()],
    usable: current.usable,
    whyNone: current.whyNone,
    close() {
      current.close();
      previous.close();
    },
  };
  return { kind: "ok", keys };
}

/** Watches one key file, and has no key until that exists and is valid. */
export async function watchOptionalKeyFile(
  file: string,
  keyring: Keyring,
  log: Logger,
  intervals = KEY_CHECK_INTERVALS,
): Promise<Keys> {
  const first = await readKeyFile(file);
  let keys: readonly InstitutionKey[] = [];
  let usable = false;
  let lastReason = "";
  let timer: NodeJS.Timeout | undefined;
  let closed = false;

  const logTransition = (reason: string) => {
    if (reason !== lastReason && reason !== "") log.warn({ file, reason }, "an institution's key cannot be used");
    if (reason === "" && lastReason !== "") log.info({ file }, "an institution's key can be used again");
    lastReason = reason;
  };
  /** Updates `usable` when the newest key signs or fails to, without waiting for the next check. */
  const withHealthTracking = (signer: Signer): Signer => ({
    ...signer,
    async sign(bytes) {
      const signed = await signer.sign(bytes);
      const works = signed.kind === "signed";
      if (keys[0]?.signer.publicKey === signer.publicKey && usable !== works) {
        usable = works;
        logTransition(works ? "" : signed.reason);
      }
      return signed;
    },
  });
  const loadKey = async (reference: KeyReference): Promise<string> => {
    const opened = await keyring.open(reference);
    if (opened.kind === "failed") return opened.reason;
    const same = ({ signer }: InstitutionKey) => bytesEqual(signer.publicKey, opened.signer.publicKey);
    if (keys[0] && same(keys[0])) return "";
    // Salts follow from the institution's key, so that all its gateways build the same messages for a file.
    const derived = await deriveSecret(reference, opened.signer, saltsBytes);
    if (derived.kind === "failed") return derived.reason;
    if (keys.length > 0) log.info({ file }, "an institution signs with another key");
    const newest = { signer: withHealthTracking(opened.signer), salts: deriveSalts(derived.secret) };
    keys = [newest, ...keys.filter((key) => !same(key))].slice(0, KEPT_KEYS);
    return "";
  };
  const checkKey = async (read: FileRead) => {
    if (closed) return;
    const reason = read.kind === "invalid" ? read.message : await loadKey(read.reference);
    if (closed) return;
    // After an invalid file the previous key continues to sign.
    if (read.kind === "ok") usable = reason === "";
    if (keys.length > 0 || existsSync(file)) logTransition(reason);
    const delayMs = reason === "" ? intervals.checkMs : intervals.retryMs;
    timer = setTimeout(async () => checkKey(await readKeyFile(file)), delayMs);
  };
  const firstCheck = checkKey(first);
  if (first.kind === "ok" && first.reference.kind === "seed") await firstCheck;
  return {
    all: () => keys,
    usable: () => usable,
    whyNone: () => (keys.length > 0 || !existsSync(file) ? undefined : lastReason || "its device has not answered yet"),
    close() {
      closed = true;
      clearTimeout(timer);
    },
  };
}
