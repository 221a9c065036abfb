/** Signed checkpoints of trails (C2SP tlog-checkpoint, signed-note): origin, size and root, signed with Ed25519. */
import { hash } from "node:crypto";

export interface TrailCheckpoint {
  /** Name of the log and of its key. */
  readonly origin: string;
  /** Number of entries. */
  readonly size: number;
  readonly root: Uint8Array;
}

const ed25519Type = 1;
const idLength = 4;

/** Returns the verifier key of signed notes: name, id and public key. */
export const verifierKey = (origin: string, publicKey: Uint8Array): string =>
  `${origin}+${keyId(origin, publicKey).toString("hex")}+${withKeyType(publicKey).toString("base64")}`;

/** Returns undefined when the text is no verifier key for Ed25519. */
export function parseVerifier(text: string): { readonly origin: string; readonly publicKey: Uint8Array } | undefined {
  const [, origin = "", key = ""] = /^([^+\s]+)\+[0-9a-f]{8}\+(\S+)\n$/.exec(text) ?? [];
  const publicKey = Buffer.from(key, "base64").subarray(1);
  return text === `${verifierKey(origin, publicKey)}\n` ? { origin, publicKey } : undefined;
}

const withKeyType = (publicKey: Uint8Array) => Buffer.concat([Buffer.of(ed25519Type), publicKey]);
const keyId = (origin: string, publicKey: Uint8Array): Buffer =>
  hash("sha256", Buffer.concat([Buffer.from(`${origin}\n`), withKeyType(publicKey)]), "buffer").subarray(0, idLength);

const textOf = ({ origin, size, root }: TrailCheckpoint) =>
  `${origin}\n${size}\n${Buffer.from(root).toString("base64")}\n`;

export type Verify = (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;

export interface NoteSigner {
  /** 32 bytes. */
  readonly publicKey: Uint8Array;
  sign(message: Uint8Array): Uint8Array;
}

export function signCheckpoint(checkpoint: TrailCheckpoint, { publicKey, sign }: NoteSigner): string {
  const text = textOf(checkpoint);
  const signature = Buffer.concat([keyId(checkpoint.origin, publicKey), sign(Buffer.from(text))]);
  return `${text}\n\u2014 ${checkpoint.origin} ${signature.toString("base64")}\n`;
}

/** Returns the number of entries that a checkpoint names, without checking who signed it; NaN if it is none. */
export const parseCheckpointSize = (checkpoint: Uint8Array): number =>
  Number(Buffer.from(checkpoint).toString("latin1").split("\n")[1]);

/** Returns undefined when the note is no checkpoint, or not signed with this key. */
export function openCheckpoint(note: string, publicKey: Uint8Array, verify: Verify): TrailCheckpoint | undefined {
  const [, origin = "", size = "", root = "", name, signature = ""] =
    /^(.+)\n(\d{1,15})\n([A-Za-z0-9+/=]{44})\n\n\u2014 (\S+) ([A-Za-z0-9+/=]+)\n$/.exec(note) ?? [];
  if (name === undefined || name !== origin) return undefined;
  const checkpoint = { origin, size: Number(size), root: Buffer.from(root, "base64") };
  const signed = Buffer.from(signature, "base64");
  const known = signed.subarray(0, idLength).equals(keyId(origin, publicKey));
  const text = textOf(checkpoint);
  // Only the canonical text is accepted, because Base64 decoding ignores some changed bits.
  const isCanonical = note === `${text}\n\u2014 ${origin} ${signed.toString("base64")}\n`;
  return known && isCanonical && verify(publicKey, Buffer.from(text), signed.subarray(idLength))
    ? checkpoint
    : undefined;
}
