/**
 * Searches files for a text, in the clear and under the keys that are on disk. Every offset is tried as the start of
 * an AES-256-GCM ciphertext, so records that were deleted but not overwritten are found too.
 */
import { createCipheriv, createDecipheriv, hash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { setImmediate } from "node:timers/promises";
import { zstdDecompressSync } from "node:zlib";
import { keyRingName } from "../../archive/archiver/key-ring.ts";
import { unwrapSecret, type WrappingKey, wrappingKeyOfSeed, wrappingOverhead } from "../../lib/keys/wrapping.ts";

interface Cipher {
  readonly key: Uint8Array;
  /** Part of the paths of the files that this key may protect. */
  readonly scope: string;
  /** Bytes from the start of the nonce to the ciphertext. */
  readonly gap: number;
  /** A u32 that every plaintext has within its first block. */
  readonly known: { readonly at: number; readonly word: number };
}

const onePayment = { at: 0, word: 1 };
const zstdMagic = Buffer.from("28b52ffd", "hex");
/** An archive's chunk begins with a header of seven bytes, and then a compressed run or a height below 2^32. */
const chunkStarts = [
  { at: 7, word: zstdMagic.readUInt32LE() },
  { at: 11, word: 0 },
];
const messageMagic = { at: 4, word: Buffer.from("VSM1").readUInt32LE() };
const offsetsAtOnce = 1 << 14;

/** Yields the plaintexts, each with arbitrary bytes after its end. GCM is CTR mode that counts from 2. */
function* decryptEverywhere(bytes: Buffer, { key, gap, known }: Cipher): Generator<Buffer> {
  const input = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const ecb = createCipheriv("aes-256-ecb", key, null);
  const end = bytes.length - gap - 16;
  for (let from = 0; from < end; from += offsetsAtOnce) {
    const count = Math.min(offsetsAtOnce, end - from);
    const counters = counterBlocks(input, from, count);
    const { buffer, byteOffset } = ecb.update(counters);
    const stream = new DataView(buffer, byteOffset);
    for (let i = 0; i < count; i++) {
      const start = from + i + gap;
      if ((stream.getInt32(16 * i + known.at, true) ^ input.getInt32(start + known.at, true) ^ known.word) !== 0)
        continue;
      const ctr = createDecipheriv("aes-256-ctr", key, counters.subarray(4 * i, 4 * i + 4));
      if (chunkStarts.includes(known)) yield* withRunsExpanded(ctr.update(bytes.subarray(start)));
      else yield ctr.update(bytes.subarray(start, start + 4_096));
    }
  }
}

function counterBlocks(input: DataView, from: number, count: number): Int32Array {
  const blocks = new Int32Array(4 * count).fill(2 << 24);
  for (let i = 0; i < count; i++)
    for (let word = 0; word < 3; word++) blocks[4 * i + word] = input.getInt32(from + i + 4 * word, true);
  return blocks;
}

/** A run that is not compressed has lost its markup, but has its texts as they are. */
function* withRunsExpanded(chunk: Buffer): Generator<Buffer> {
  yield chunk;
  for (let at = chunk.indexOf(zstdMagic); at >= 0; at = chunk.indexOf(zstdMagic, at + 1))
    yield expand(chunk.subarray(at));
}

function expand(frame: Buffer): Buffer {
  try {
    return zstdDecompressSync(frame);
  } catch {
    // One offset in 2^32 matches by chance.
    return frame;
  }
}

/** Yields the path and content of every file below a directory. */
export function* readFiles(directory: string): Generator<readonly [string, Buffer]> {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    try {
      if (entry.isDirectory()) yield* readFiles(path);
      else if (entry.isFile()) yield [path, readFileSync(path)];
    } catch (error) {
      // Running processes delete files.
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
  }
}

/** Returns the signing key and the data keys of an archive's volume; none unless one of these keys opens its ring. */
export function openArchiveKeys(volume: string, wrapping: readonly WrappingKey[]): Uint8Array[] {
  const seeds =
    unwrapSecret(wrapping, keyRingName, readFileSync(join(volume, keyRingName)).subarray(32)) ?? new Uint8Array(0);
  const ring = Array.from({ length: seeds.length / 32 }, (_, i) =>
    wrappingKeyOfSeed(seeds.subarray(32 * i, 32 * i + 32)),
  );
  // Guessed keys might also wrap a secret directly.
  const keys = [...ring, ...wrapping];
  return [...readFiles(volume)].flatMap(([path, bytes]) =>
    bytes.length === 32 + wrappingOverhead ? (unwrapSecret(keys, relative(volume, path), bytes) ?? []) : [],
  );
}

/** Keys that are not on the disks. */
interface HeldKeys {
  /** Those that gateways derive for the messages. */
  readonly gateway: readonly Uint8Array[];
  readonly wrapping: readonly WrappingKey[];
}

/**
 * Returns for each text the paths, relative to `root`, of the files that reveal it. Validators' and archivers' keys are
 * found, in old versions of objects too.
 */
export async function searchDisks(root: string, texts: readonly string[], held: HeldKeys) {
  const ciphers = held.gateway.map((key): Cipher => ({ key, scope: "-gateway-", gap: 12, known: messageMagic }));
  const files: (readonly [string, Buffer])[] = [];
  for (const [path, bytes] of readFiles(root)) {
    // This process also runs the cluster.
    if (files.push([path, bytes]) % 256 === 0) await setImmediate();
    const vaultKey = path.endsWith("/vault.key") && unwrapSecret(held.wrapping, "vault.key", bytes.subarray(4));
    if (vaultKey) ciphers.push({ key: vaultKey, scope: `${dirname(path)}/`, gap: 28, known: onePayment });
    const archiveKeys = path.endsWith(`/${keyRingName}`) ? openArchiveKeys(dirname(path), held.wrapping) : [];
    const first = bytes.subarray(0, 32);
    if (bytes.length === 64 && hash("sha256", first, "buffer").equals(bytes.subarray(32))) archiveKeys.push(first);
    for (const key of archiveKeys)
      for (const known of chunkStarts) ciphers.push({ key, scope: "/private/", gap: 28, known });
  }
  const found = texts.map((): string[] => []);
  for (const [path, bytes] of files) {
    const plain = [bytes];
    for (const cipher of ciphers) if (path.includes(cipher.scope)) plain.push(...decryptEverywhere(bytes, cipher));
    for (const [i, text] of texts.entries())
      if (plain.some((each) => each.includes(text))) found[i]!.push(relative(root, path));
    if (bytes.length > offsetsAtOnce) await setImmediate();
  }
  return found;
}
