/** Blocks: the fixed header that is hashed and signed, and the body it commits to (docs/reference/formats.md). */
import { sha256 } from "@noble/hashes/sha2.js";
import { utf8ToBytes } from "@noble/hashes/utils.js";
import type {
  BatchReference,
  Block,
  Body,
  CoverageChange,
  Digest,
  GovernanceTransaction,
  Header,
  SeatIndex,
} from "../consensus/types.ts";
import { digest, epoch, height, seatIndex, view, zeroDigest } from "../consensus/types.ts";
import {
  bytesEqual,
  createReader,
  createWriter,
  isZero,
  type Reader,
  toHex,
  type Writer,
} from "./binary-reader-writer.ts";
import { readRegionCertificate, readZoneCertificate, writeCertificate, writeZoneCertificate } from "./certificate.ts";
import { type Decoded, decoded, refused } from "./decode-result.ts";

export const headerLength = 392;
const revealLength = 96;
const seatBitmapLength = 32;
/** Maximum body size in bytes, which keeps a block far below the gossip message limit. */
export const maxBodyLength = 288 * 1024;
const version = 1;
const headerMagic = utf8ToBytes("VSH1");
const bodyMagic = utf8ToBytes("VSD1");
const utf8 = new TextDecoder();
const maxBatches = 1_024;
const maxGovernance = 64;
/** Maximum size of one governance transaction: the largest action with hybrid signatures of all governance keys. */
export const maxGovernanceBytes = 224 * 1024;
const maxCoverage = 16;
const maxRegions = 256;
/** Maximum length of a zone or region name. */
export const maxNameBytes = 64;

export function encodeHeader(header: Header): Uint8Array {
  const out = createWriter(headerLength);
  out.bytes(headerMagic);
  out.u16(version);
  out.u16((header.closing ? 1 : 0) | (header.reveal ? 2 : 0) | (header.trail ? 4 : 0));
  out.digest(header.chainId);
  out.u64(header.epoch);
  out.u64(header.view);
  out.u64(header.height);
  out.u64(header.parentView);
  out.digest(header.parent);
  out.u64(header.time);
  out.u64(header.proposer);
  out.u64(header.rootHeight);
  out.digest(header.root);
  out.digest(header.bodyHash);
  out.bytes(header.reveal ?? new Uint8Array(revealLength));
  out.u64(header.trail?.trail ?? 0);
  out.u64(header.trail?.size ?? 0);
  out.digest(header.trail?.root ?? zeroDigest);
  out.u32(header.protocol ?? 0);
  out.u32(header.turnDelay ?? 0);
  out.bytes(encodeSeats(header.silent));
  out.zeros(headerLength - 376);
  return out.finish();
}

export function decodeHeader(bytes: Uint8Array): Decoded<Header> {
  const input = createReader(bytes);
  if (!readMagic(input, headerMagic)) return refused("header: magic or version");
  const flags = input.u16();
  const fields = {
    chainId: input.digest(),
    epoch: epoch(input.u64()),
    view: view(input.u64()),
    height: height(input.u64()),
    parentView: view(input.u64()),
    parent: input.digest(),
    time: input.u64(),
    proposer: seatIndex(input.u64()),
    closing: (flags & 1) !== 0,
    rootHeight: height(input.u64()),
    root: input.digest(),
    bodyHash: input.digest(),
  };
  const reveal = input.bytes(revealLength);
  const trail = { trail: input.u64(), size: input.u64(), root: input.digest() };
  const protocol = input.u32();
  const turnDelay = input.u32();
  const silent = input.bytes(seatBitmapLength);
  input.zeros(headerLength - 376);
  if (input.failed || input.remaining > 0) return refused("header: invalid layout");
  const hasReveal = (flags & 2) !== 0;
  const hasTrail = (flags & 4) !== 0;
  const isTrailZero = trail.trail === 0 && trail.size === 0 && trail.root === zeroDigest;
  // Every other field has only one encoding.
  if (flags > 7 || (!hasReveal && !isZero(reveal)) || (!hasTrail && !isTrailZero))
    return refused("header: non-canonical encoding", "not-canonical");
  return decoded({
    ...fields,
    reveal: hasReveal ? reveal.slice() : undefined,
    ...(hasTrail ? { trail } : {}),
    ...(protocol > 0 && { protocol }),
    ...(turnDelay > 0 && { turnDelay }),
    ...(!isZero(silent) && { silent: decodeSeats(silent) }),
  });
}

function encodeSeats(seats: readonly SeatIndex[] = []): Uint8Array {
  const bitmap = new Uint8Array(seatBitmapLength);
  for (const seat of seats) bitmap[seat >> 3]! |= 1 << (seat & 7);
  return bitmap;
}

function decodeSeats(bitmap: Uint8Array): readonly SeatIndex[] {
  const all = Array.from({ length: 8 * bitmap.length }, (_, seat) => seatIndex(seat));
  return all.filter((seat) => bitmap[seat >> 3]! & (1 << (seat & 7)));
}

export function encodeBody(body: Body): Uint8Array {
  const out = createWriter(32 + 64 * body.batches.length);
  out.bytes(bodyMagic);
  out.u16(version);
  out.u16(0);
  out.u32(body.batches.length);
  out.u32(body.governance.length);
  out.u32(body.coverage.length);
  for (const batch of body.batches) {
    out.digest(batch.digest);
    out.u32(batch.payments);
    out.u32(batch.bytes);
    writeName(out, batch.zone);
    if (batch.zone !== "") writeZoneCertificate(out, batch.certificate);
  }
  for (const { bytes, closesEpoch } of body.governance) {
    out.u8(closesEpoch ? 1 : 0);
    out.u32(bytes.length);
    out.bytes(bytes);
  }
  for (const change of body.coverage) {
    out.u8(change.kind === "degrade-region" ? 1 : 2);
    out.u16(change.regions.length);
    for (const region of change.regions) writeName(out, region);
    writeCertificate(out, change.certificate);
  }
  return out.finish();
}

export function decodeBody(bytes: Uint8Array): Decoded<Body> {
  if (bytes.length > maxBodyLength) return refused("body: too large", "too-large");
  const input = createReader(bytes);
  if (!readMagic(input, bodyMagic)) return refused("body: magic or version");
  input.zeros(2);
  const batches = input.u32();
  const governance = input.u32();
  const coverage = input.u32();
  if (batches > maxBatches || governance > maxGovernance || coverage > maxCoverage)
    return refused("body: too many entries", "too-large");
  const body: Body = {
    batches: readList(batches, () => readBatch(input)),
    governance: readList(governance, () => readGovernance(input)),
    coverage: readList(coverage, () => readCoverage(input)),
  };
  if (input.failed || input.remaining > 0 || body.coverage.length !== coverage) return refused("body: invalid layout");
  return bytesEqual(encodeBody(body), bytes) ? decoded(body) : refused("body: non-canonical encoding", "not-canonical");
}

/** Reads up to `count` entries, and stops at the first undefined one. */
function readList<T>(count: number, read: () => T | undefined): readonly T[] {
  const values: T[] = [];
  for (let i = 0; i < count; i++) {
    const value = read();
    if (value === undefined) break;
    values.push(value);
  }
  return values;
}

function readBatch(input: Reader): BatchReference | undefined {
  const batch = { digest: input.digest(), payments: input.u32(), bytes: input.u32(), zone: readName(input) };
  const certificate = batch.zone === "" ? undefined : readZoneCertificate(input);
  if (input.failed) return undefined;
  return certificate ? { ...batch, certificate } : batch;
}

function readGovernance(input: Reader): GovernanceTransaction | undefined {
  const closesEpoch = input.u8() === 1;
  const length = input.u32();
  if (length > maxGovernanceBytes) return undefined;
  const bytes = input.bytes(length).slice();
  return input.failed ? undefined : { closesEpoch, bytes };
}

function readCoverage(input: Reader): CoverageChange | undefined {
  const kind = input.u8() === 1 ? "degrade-region" : "restore-region";
  const regions = readList(Math.min(input.u16(), maxRegions), () => readName(input));
  const certificate = readRegionCertificate(input);
  return certificate && { kind, regions, certificate };
}

function writeName(out: Writer, name: string): void {
  const bytes = utf8ToBytes(name);
  out.u16(bytes.length);
  out.bytes(bytes);
}

function readName(input: Reader): string {
  const length = input.u16();
  return length > maxNameBytes ? "" : utf8.decode(input.bytes(length));
}

function readMagic(input: Reader, magic: Uint8Array): boolean {
  return bytesEqual(input.bytes(4), magic) && input.u16() === version;
}

export function blockHash(header: Header): Digest {
  return digest(toHex(sha256(encodeHeader(header))));
}

function bodyHash(body: Body): Digest {
  return digest(toHex(sha256(encodeBody(body))));
}

/** Adds the body's hash and the reveal to a header, and computes the block's hash. */
export function sealBlock(
  header: Omit<Header, "bodyHash" | "reveal">,
  body: Body,
  reveal: Uint8Array | undefined,
): Block {
  const whole: Header = { ...header, bodyHash: bodyHash(body), reveal };
  return { hash: blockHash(whole), header: whole, body };
}

export interface BlockBytes {
  readonly header: Uint8Array;
  readonly body: Uint8Array;
}

export function encodeBlock(block: Block): BlockBytes {
  return { header: encodeHeader(block.header), body: encodeBody(block.body) };
}

/** Decodes both parts. Refused if the header does not commit to the body. */
export function decodeBlock({ header, body }: BlockBytes): Decoded<Block> {
  const head = decodeHeader(header);
  if (head.kind === "refused") return head;
  const content = decodeBody(body);
  if (content.kind === "refused") return content;
  if (digest(toHex(sha256(body))) !== head.value.bodyHash) return refused("block: the header commits to another body");
  return decoded({ hash: digest(toHex(sha256(header))), header: head.value, body: content.value });
}
