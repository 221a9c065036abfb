/**
 * Verifies a trail from its files alone, and finds the first record that was changed. The tiles of hashes identify the
 * exact record, the seals prove it to anyone with the first key, and the signed checkpoint fixes size and root.
 */

import { decodeHead, type StoredHead } from "./builder.ts";
import { computeSeal, keyFingerprint, nextKey } from "./bundle-hmac-seal.ts";
import { decodeEntryBundle, leafHashes } from "./entry-bundle.ts";
import { type AuditRecord, timeOf } from "./record.ts";
import { createReader, type Gap, readAll, type TrailRecord, type TrailViolation } from "./record-reader.ts";
import { openCheckpoint, parseVerifier, type TrailCheckpoint, type Verify } from "./signed-checkpoint.ts";
import { bundlePath, hashLength, rootOf, rootOfTiles, tilePath, tileWidth } from "./tiled-merkle-tree.ts";
import { isFirstKeyIntact } from "./wrapped-first-key.ts";

export interface TrailFiles {
  /** Reads a file; undefined when there is none. */
  read(path: string): Uint8Array | undefined;
}

export interface TrailVerdict {
  readonly origin: string;
  /** Number of entries so far, with those that are missing. */
  readonly size: number;
  /** First entry that is kept. */
  readonly from: number;
  /** Ascending. */
  readonly gaps: readonly Gap[];
  /** Entries below this are covered by the signed checkpoint. */
  readonly signed: number;
  /** Entries below this have verified seals; undefined without the first key. */
  readonly sealed: number | undefined;
  /** Entry that commits to the first key: anchoring this entry also anchors the key. Undefined if there is none. */
  readonly keyNamed: number | undefined;
  readonly damage: TrailViolation | undefined;
}

export interface VerifyOptions {
  readonly files: TrailFiles;
  /** The first key, 32 bytes, which the auditor keeps. */
  readonly firstKey: Uint8Array | undefined;
  readonly verifySignature: Verify;
  /** Times of the wanted records, ms since the Unix epoch. Most bundles without one are not read. */
  readonly since?: number;
  readonly until?: number;
}

type RecordVisitor = (record: AuditRecord, entry: number) => void;

const equal = (a: Uint8Array | undefined, b: Uint8Array): boolean => a !== undefined && Buffer.compare(a, b) === 0;

/** The trail's metadata, read before any record. */
interface TrailMetadata {
  readonly origin: string;
  readonly verifier: string;
  readonly checkpoint: TrailCheckpoint | undefined;
  readonly head: StoredHead | undefined;
  /** Roots of the full tiles of level 1 that the checkpoint covers. */
  readonly roots: Uint8Array;
  /** The open tile of that level. */
  readonly tile: Uint8Array;
}

/** Calls `visit` with every record whose bundle is not damaged. */
export function verifyTrail({ visit, ...options }: VerifyOptions & { readonly visit?: RecordVisitor }): TrailVerdict {
  return readAll(verifyRecords(options), ({ record, entry }) => visit?.(record, entry));
}

/** Like `verifyTrail`, but lazy, for reading several trails at once. */
export function* verifyRecords(options: VerifyOptions): Generator<TrailRecord, TrailVerdict> {
  const metadata = readTrailMetadata(options);
  const none = { size: 0, from: 0, gaps: [], signed: 0, sealed: undefined, keyNamed: undefined };
  if ("damage" in metadata) return { ...none, ...metadata };
  const reading = yield* readBundles(options, metadata);
  const damage = reading.damage ?? checkRoot(metadata, reading, options.files);
  const { size, gaps, sealed, keyNamed } = reading;
  const [first] = gaps;
  const from = first?.entry === 0 ? first.last + 1 : 0;
  const signed = metadata.checkpoint?.size ?? 0;
  return { origin: metadata.origin, size, from, gaps, signed, sealed: options.firstKey && sealed, keyNamed, damage };
}

export function readTrailMetadata({
  files,
  firstKey,
  verifySignature,
}: VerifyOptions): TrailMetadata | { origin: string; damage: TrailViolation } {
  const text = (path: string) => Buffer.from(files.read(path) ?? []).toString();
  const verifier = parseVerifier(text("verifier"));
  const origin = verifier?.origin ?? "";
  const damaged = (file: string, message: string) => {
    const damage: TrailViolation = { kind: "changed", entry: 0, last: 0, file, message };
    return { origin, damage };
  };
  if (!verifier) return damaged("verifier", "the file that names the trail's key is not what was written");
  const headFile = files.read("head");
  const head = headFile && decodeHead(headFile);
  if (headFile && !head) return damaged("head", "the file that the trail goes on from is not what was written");
  // A volume has the head and one of the two keys. An archive has no head, and the encrypted key at most.
  const wrapped = files.read("first.key");
  if (head ? !wrapped && !files.read("first-key.sealed") : wrapped)
    return damaged(head ? "first.key" : "head", "the file is gone");
  if (wrapped && !isFirstKeyIntact(wrapped)) return damaged("first.key", "the file is not what was written");
  if (head && firstKey && head.keyFingerprint !== keyFingerprint(deriveBundleKey(firstKey, head.trail.bundles)))
    return damaged("head", "the first key does not lead to the key in it: one of the two is not this trail's");
  const note = text("checkpoint");
  const checkpoint = openCheckpoint(note, verifier.publicKey, verifySignature);
  if (!checkpoint && (note !== "" || !head || head.given > 0))
    return damaged("checkpoint", note === "" ? "the signed checkpoint is gone" : "its signature is not genuine");
  const full = Math.floor((checkpoint?.size ?? 0) / tileWidth);
  const roots: Uint8Array[] = [];
  let last: Uint8Array = new Uint8Array(0);
  for (let first = 0; first < full; first += tileWidth) {
    const width = Math.min(tileWidth, full - first);
    const path = tilePath(1, first / tileWidth, width);
    const tile = files.read(path);
    if (!tile) return damaged(path, "this tile of hashes is gone, without which no record can be checked");
    if (tile.length !== width * hashLength) return damaged(path, "this tile of hashes is not what was written");
    if (width === tileWidth) roots.push(rootOf(tile));
    else last = tile;
  }
  return { origin, verifier: text("verifier").trim(), checkpoint, head, roots: Buffer.concat(roots), tile: last };
}

function deriveBundleKey(firstKey: Uint8Array, bundle: number): Uint8Array {
  let key = firstKey;
  for (let i = 0; i < bundle; i++) key = nextKey(key);
  return key;
}

interface ScanResult {
  readonly size: number;
  readonly gaps: readonly Gap[];
  /** Entries below this have verified seals; 0 without the first key. */
  readonly sealed: number;
  readonly keyNamed: number | undefined;
  /** Hashes of the open bundle, as far as the checkpoint covers it. */
  readonly open: Uint8Array;
  readonly damage: TrailViolation | undefined;
}

/** Maximum backward step of a validator's clock. */
const maxClockRewindMs = 600_000;

/** Reads bundle after bundle, and steps over damaged and missing ones: each can be checked without the others. */
function* readBundles(
  { files, firstKey, since = 0, until = Number.POSITIVE_INFINITY }: VerifyOptions,
  { checkpoint, verifier }: TrailMetadata,
): Generator<TrailRecord, ScanResult> {
  const published = checkpoint?.size ?? 0;
  const full = Math.floor(published / tileWidth);
  const width = published % tileWidth;
  const reader = createReader(verifier);
  let key = firstKey;
  let open: Uint8Array = new Uint8Array(0);
  /** The first damage, and the first entry of its bundle. */
  let damaged: { readonly first: number; readonly damage: TrailViolation } | undefined;
  /** Roots of 256 bundles. */
  let roots: Uint8Array | undefined;
  // The one before the first is checked too, since the search relied on its times.
  const wanted = since > 0 ? findBundleSince(files, full, since - maxClockRewindMs) - 1 : 0;
  let isPast = false;
  let index = 0;
  // Bundles that became full after the last checkpoint are read too.
  for (; ; index++, key &&= nextKey(key)) {
    if (index < full && (index < wanted || isPast)) continue;
    const first = index * tileWidth;
    const place = index % tileWidth;
    const bytes = files.read(bundlePath(index));
    if (index >= full && !isWritten(bytes, files.read(tilePath(0, index)))) break;
    if (index < full && (place === 0 || !roots))
      roots = files.read(tilePath(1, (index - place) / tileWidth, Math.min(tileWidth, full - index + place)));
    if (bytes) {
      const root = index < full ? roots?.subarray(place * hashLength, (place + 1) * hashLength) : undefined;
      const read = checkBundle({ files, index, bytes, width: tileWidth, key, root });
      if (read.damage) damaged ??= { first, damage: read.damage };
      if (index === full) open = read.hashes.subarray(0, width * hashLength);
      yield* reader.read(read.entries, first);
      // The last entry is the seal.
      const last = read.entries.at(-2);
      // A later record may say why files are missing.
      isPast = last !== undefined && timeOf(last) > until + maxClockRewindMs && !findUnrecordedGap(reader.gaps());
    } else reader.skip(first);
  }
  const sealed = index * tileWidth;
  if (index === full && width > 0) {
    const bytes = files.read(bundlePath(index, width));
    const read = checkBundle({ files, index, bytes, width, key: undefined, root: undefined });
    if (read.damage) damaged ??= { first: sealed, damage: read.damage };
    open = read.hashes;
    yield* reader.read(read.entries, sealed);
  }
  const gaps = reader.gaps();
  return {
    size: damaged?.damage.entry ?? Math.max(sealed, published),
    gaps,
    sealed: firstKey ? (damaged?.first ?? sealed) : 0,
    keyNamed: firstKey && reader.firstKeys().get(keyFingerprint(firstKey)),
    open,
    damage: reader.contradiction() ?? damaged?.damage ?? findUnrecordedGap(gaps),
  };
}

/**
 * True when bundle and tile are complete. Beyond the checkpoint they may not be, during a write or after a crash; the
 * next start completes them.
 */
const isWritten = (bundle: Uint8Array | undefined, tile: Uint8Array | undefined): boolean =>
  bundle !== undefined &&
  tile?.length === tileWidth * hashLength &&
  decodeEntryBundle(bundle).entries.length === tileWidth;

/** Reports missing entries that the trail does not record as dropped. */
function findUnrecordedGap(gaps: readonly Gap[]): TrailViolation | undefined {
  const gap = gaps.find(({ recorded }) => !recorded);
  if (!gap) return undefined;
  const { entry, last } = gap;
  const message = `the files with records ${entry} to ${last} are gone, and the trail has no record of dropping them`;
  return { kind: "cut", entry, last, file: bundlePath(entry / tileWidth), message };
}

interface CheckedBundle {
  readonly entries: readonly Uint8Array[];
  readonly hashes: Uint8Array;
  readonly damage?: TrailViolation;
}

interface Bundle {
  readonly files: TrailFiles;
  readonly index: number;
  readonly bytes: Uint8Array | undefined;
  readonly width: number;
  /** Key of the bundle's seal; undefined when it has no seal, or the first key is not known. */
  readonly key: Uint8Array | undefined;
  /** The bundle's root in the tile above; undefined while there is none. */
  readonly root: Uint8Array | undefined;
}

function checkBundle({ files, index, bytes, width, key, root }: Bundle): CheckedBundle {
  const file = bundlePath(index, width);
  const tile = tilePath(0, index, width);
  const first = index * tileWidth;
  const last = first + width - 1;
  const damage = (kind: TrailViolation["kind"], message: string, entry = first, until = last, where = file) => ({
    entries: [],
    hashes: new Uint8Array(0),
    damage: { kind, entry, last: until, file: where, message },
  });
  if (!bytes) return damage("cut", `the file with records ${first} to ${last} is gone`);
  const { entries, rest } = decodeEntryBundle(bytes);
  const hashes = leafHashes(bytes);
  const expected = files.read(tile);
  const whole = entries.length === width && rest.length === 0;
  const sealed = whole && key && equal(entries.at(-1), computeSeal(key, hashes.subarray(0, (width - 1) * hashLength)));
  const rooted = whole && root && equal(root, rootOf(hashes));
  if (whole && equal(expected, hashes)) {
    if (key && !sealed)
      return damage("changed", "their seal is another: the records and their hashes were written anew");
    if (root && !rooted && !key) return damage("changed", "they, or the hashes above them, were written anew");
    if (root && !rooted) {
      const above = tilePath(1, Math.floor(index / tileWidth));
      return damage("changed", "they are as they were sealed; the hashes above them are not", first, last, above);
    }
    return { entries, hashes };
  }
  if (sealed || rooted) return damage("changed", "they are as they were; their hashes are not", first, last, tile);
  if (expected?.length !== width * hashLength) return damage("changed", "their hashes are gone", first, last, tile);
  const [kind, at] = diffHashes(hashes, expected);
  return damage(kind, violationMessages[kind], first + at, first + at);
}

const violationMessages: Readonly<Record<TrailViolation["kind"], string>> = {
  changed: "it is not what was written",
  "left-out": "it was taken out; what follows has moved up",
  reordered: "another record stands in its place, which belongs elsewhere",
  added: "it was put in; what follows has moved down",
  cut: "the file ends before it",
};

/** Returns how a list of hashes was changed, and the first position. */
function diffHashes(found: Uint8Array, expected: Uint8Array): readonly [TrailViolation["kind"], number] {
  const list = (hashes: Uint8Array) =>
    Array.from({ length: hashes.length / hashLength }, (_, i) =>
      Buffer.from(hashes.subarray(i * hashLength, (i + 1) * hashLength)).toString("latin1"),
    );
  const are = list(found);
  const were = list(expected);
  const at = were.findIndex((hash, i) => are[i] !== hash);
  if (at < 0) return ["added", were.length];
  const here = are[at];
  if (here === undefined) return ["cut", at];
  if (here === were[at + 1] && !are.includes(were[at]!)) return ["left-out", at];
  if (were.includes(here)) return ["reordered", at];
  return are[at + 1] === were[at] ? ["added", at] : ["changed", at];
}

/** Checks the higher tiles, the signed root, and the head from which the trail continues. */
function checkRoot(
  { checkpoint, head, roots, tile }: TrailMetadata,
  { size, sealed, open }: ScanResult,
  files: TrailFiles,
): TrailViolation | undefined {
  const damage = (kind: TrailViolation["kind"], file: string, message: string): TrailViolation => {
    const last = Math.max(0, size - 1);
    return { kind, entry: kind === "cut" ? size : Math.min(sealed, last), last, file, message };
  };
  const full = tileWidth * hashLength;
  let hashes = roots;
  for (let level = 2; hashes.length > 0; level++) {
    const above: Uint8Array[] = [];
    for (let at = 0; at < hashes.length; at += full) {
      const own = hashes.subarray(at, at + full);
      const path = tilePath(level, at / full, own.length / hashLength);
      if (!equal(files.read(path), own))
        return damage("changed", path, "the records are whole; these hashes above them are not what was written");
      if (own.length === full) above.push(rootOf(own));
    }
    hashes = Buffer.concat(above);
  }
  if (checkpoint && !equal(checkpoint.root, rootOfTiles([open, tile, roots])))
    return damage("changed", "checkpoint", "what was signed is another trail: records and hashes were written anew");
  if (!head) return undefined;
  // The open bundle is written first, then the head, then the checkpoint: after a crash the head may be ahead of the
  // checkpoint, but never behind.
  const { bundles, width } = head.trail;
  const known = bundles * tileWidth + width;
  if (known < (checkpoint?.size ?? 0))
    return damage("changed", "head", `it was rolled back: it goes on from record ${known}, and more was signed`);
  const isThere = known <= size || (bundles * tileWidth <= size && files.read(bundlePath(bundles, width)));
  return isThere ? undefined : damage("cut", "head", `the trail went on to record ${known - 1}`);
}

/**
 * Returns the first of `full` bundles with a record of this time or later, in ms since the Unix epoch, or a missing one
 * before it.
 */
function findBundleSince(files: TrailFiles, full: number, time: number): number {
  let low = 0;
  let high = full;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    // A missing bundle is as early as the next one that is there.
    let next = middle;
    let bytes = files.read(bundlePath(next));
    while (!bytes && next + 1 < high) bytes = files.read(bundlePath(++next));
    const isEarlier = bytes && decodeEntryBundle(bytes).entries.every((entry) => timeOf(entry) < time);
    if (isEarlier) low = next + 1;
    else high = middle;
  }
  return low;
}

/** Reads records again, up to the end that `verifyTrail` found, without checking them twice. */
export function* iterateRecords(
  files: TrailFiles,
  { from, size }: Pick<TrailVerdict, "from" | "size">,
): Generator<TrailRecord, void> {
  const reader = createReader("");
  for (let first = from; first < size; first += tileWidth) {
    const index = first / tileWidth;
    const bytes = files.read(bundlePath(index)) ?? files.read(bundlePath(index, size - first));
    const { entries } = decodeEntryBundle(bytes ?? new Uint8Array(0));
    yield* reader.read(entries.slice(0, size - first), first);
  }
}

/**
 * Reads the records between two times, ms since the Unix epoch, of a trail with `size` entries. Up to a bundle of
 * earlier ones come first. Checks nothing.
 */
export function* iterateRecordsBetween(
  files: TrailFiles,
  size: number,
  since: number,
  until: number,
): Generator<TrailRecord, void> {
  const from = tileWidth * findBundleSince(files, Math.floor(size / tileWidth), since);
  for (const read of iterateRecords(files, { from, size })) {
    if (read.record.time > until) return;
    yield read;
  }
}

export function readRecords(files: TrailFiles, range: Pick<TrailVerdict, "from" | "size">, visit: RecordVisitor): void {
  for (const { record, entry } of iterateRecords(files, range)) visit(record, entry);
}
