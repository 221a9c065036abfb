/**
 * An auditor's signature of a document. The document is the only entry of a log (RFC 6962), whose checkpoint has
 * cosignatures with Ed25519 and ML-DSA-44 (C2SP tlog-cosignature). Breaking one of the two algorithms is not enough for
 * a forgery.
 */
import { hash } from "node:crypto";
import { leafHash } from "./trail/tiled-merkle-tree.ts";

/** Key types in signed notes. */
const algorithms = { ed25519: 0x04, "ml-dsa-44": 0x06 } as const;
export type Algorithm = keyof typeof algorithms;
const names = Object.keys(algorithms) as readonly Algorithm[];

export interface AuditorKey {
  readonly algorithm: Algorithm;
  /** 32 bytes; 1,312 for ML-DSA-44. */
  readonly publicKey: Uint8Array;
}
export interface AuditorSigner extends AuditorKey {
  readonly sign: (message: Uint8Array) => Promise<Uint8Array>;
}
export type VerifyCosignature = (key: AuditorKey, message: Uint8Array, signature: Uint8Array) => boolean;

const keyName = "auditor";
const withKeyType = ({ algorithm, publicKey }: AuditorKey) =>
  Buffer.concat([Buffer.of(algorithms[algorithm]), publicKey]);
const keyId = (key: AuditorKey) =>
  hash("sha256", Buffer.concat([Buffer.from(`${keyName}\n`), withKeyType(key)]), "buffer").subarray(0, 4);

/** Returns the auditor's public keys as text, one per line. */
export const formatAuditorKeys = (keys: readonly AuditorKey[]): string =>
  keys.map((key) => `${keyName}+${keyId(key).toString("hex")}+${withKeyType(key).toString("base64")}\n`).join("");

/** Returns undefined unless there is exactly one key of each type. */
export function parseAuditorKeys(text: string): readonly AuditorKey[] | undefined {
  const keys = text.split("\n").flatMap((line) => {
    const bytes = Buffer.from(line.split("+").slice(2).join("+"), "base64");
    const algorithm = names.find((name) => algorithms[name] === bytes[0]);
    return algorithm ? [{ algorithm, publicKey: bytes.subarray(1) }] : [];
  });
  const isWhole = names.every((name, i) => keys[i]?.algorithm === name) && text === formatAuditorKeys(keys);
  return isWhole ? keys : undefined;
}

const checkpointOf = (origin: string, document: Uint8Array) =>
  `${origin}\n1\n${Buffer.from(leafHash(document)).toString("base64")}\n`;

/** Returns the bytes that the key signs. `time` is in seconds since the Unix epoch. */
function signedBytes({ algorithm }: AuditorKey, origin: string, document: Uint8Array, time: bigint): Uint8Array {
  if (algorithm === "ed25519") return Buffer.from(`cosignature/v1\ntime ${time}\n${checkpointOf(origin, document)}`);
  const text = (value: string) => Buffer.concat([Buffer.of(Buffer.byteLength(value)), Buffer.from(value)]);
  const root = leafHash(document);
  return Buffer.concat([Buffer.from("subtree/v1\n\0"), text(keyName), u64(time), text(origin), u64(0n), u64(1n), root]);
}

function u64(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(value);
  return bytes;
}

const signatureLine = (signed: Buffer) => `\u2014 ${keyName} ${signed.toString("base64")}\n`;

/** Returns the signed note. `origin` may have 255 bytes. Rejects when a signer does. */
export async function cosign(
  origin: string,
  document: Uint8Array,
  signers: readonly AuditorSigner[],
  seconds: number,
): Promise<string> {
  const time = BigInt(seconds);
  const lines: string[] = [];
  for (const signer of signers) {
    const signature = await signer.sign(signedBytes(signer, origin, document, time));
    lines.push(signatureLine(Buffer.concat([keyId(signer), u64(time), signature])));
  }
  return `${checkpointOf(origin, document)}\n${lines.join("")}`;
}

/** Returns when all keys of the auditor signed the document, seconds since the Unix epoch; undefined if not all did. */
export function openCosigned(
  note: string,
  origin: string,
  document: Uint8Array,
  keys: readonly AuditorKey[],
  verify: VerifyCosignature,
): number | undefined {
  const text = `${checkpointOf(origin, document)}\n`;
  const lines = note.startsWith(text) ? note.slice(text.length).split(/(?<=\n)/) : [];
  const times = keys.map((key, i) => {
    const signed = Buffer.from(lines[i]?.split(" ")[2] ?? "", "base64");
    // Nothing unsigned may be added to a line, such as another signer's name.
    if (lines[i] !== signatureLine(signed)) return undefined;
    if (signed.length < 12 || !signed.subarray(0, 4).equals(keyId(key))) return undefined;
    const time = signed.readBigUInt64BE(4);
    return verify(key, signedBytes(key, origin, document, time), signed.subarray(12)) ? Number(time) : undefined;
  });
  return lines.length === keys.length && times.every((time) => time === times[0]) ? times[0] : undefined;
}
