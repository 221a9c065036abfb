/** Encodes ballots as signed, and certificates in their canonical form (docs/reference/formats.md). */
import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type {
  Ballot,
  Certificate,
  Digest,
  RegionBallot,
  RegionCertificate,
  SeatIndex,
  Statement,
  VoteKind,
  ZoneCertificate,
} from "../consensus/types.ts";
import { epoch, seatIndex, view, zeroDigest } from "../consensus/types.ts";
import {
  bytesEqual,
  concat,
  createReader,
  createWriter,
  type Reader,
  type Writer,
  writeU64,
} from "./binary-reader-writer.ts";
import { type Decoded, decoded, refused } from "./decode-result.ts";

const viewKinds: readonly VoteKind[] = ["notarize", "nullify", "finalize"];
const regionKinds: readonly RegionBallot["kind"][] = ["suspect", "sight"];
const kinds = [...viewKinds, ...regionKinds];

/** Bytes of a BLS signature. */
export const signatureLength = 96;
/** Bytes of a signature by a peer key. */
export const peerSignatureLength = 64;
/** Codes of votes signed with peer keys, as used in certificates and evidence. */
export const peerCodes = new Map<number, VoteKind>([
  [6, "notarize"],
  [7, "nullify"],
]);
/** Maximum size of a certificate's bitmap, which allows 1,024 members. */
const maxBitmapBytes = 128;

/** Returns 1 to 3 for votes of a view, 4 and 5 for votes on a region. */
export function voteKindCode(kind: VoteKind | RegionBallot["kind"]): number {
  return kinds.indexOf(kind) + 1;
}

export function voteKindOf(code: number): VoteKind | undefined {
  return viewKinds[code - 1];
}

export function regionKindOf(code: number): RegionBallot["kind"] | undefined {
  return regionKinds[code - 1 - viewKinds.length];
}

/** Returns the code that gives both a statement's kind and whether a peer key signed the vote. */
export function signedCode(kind: Statement["kind"] | RegionBallot["kind"], isByPeerKey: boolean): number {
  const byPeerKey = isByPeerKey ? peerCodes.entries().find(([, signed]) => signed === kind) : undefined;
  return byPeerKey?.[0] ?? (kind === "proposal" ? 0 : voteKindCode(kind));
}

/** Returns whether votes and statements of this kind may have a signature of this length, in some epoch. */
export function hasValidSignatureLength(
  kind: Statement["kind"] | RegionBallot["kind"],
  { length }: Uint8Array,
): boolean {
  if (length === peerSignatureLength) return kind === "proposal" || kind === "notarize" || kind === "nullify";
  return length === signatureLength && kind !== "proposal";
}

/** Returns a region's ballot in the layout of a view's: `view` is the modeSeq, and `block` the regions. */
export function toViewLayout({ epoch, modeSeq, regions }: RegionBallot): Pick<Ballot, "epoch" | "view" | "block"> {
  return { epoch, view: view(modeSeq), block: regions };
}

export function fromViewLayout({ epoch, view, block }: Pick<Ballot, "epoch" | "view" | "block">) {
  return { epoch, modeSeq: view as number, regions: block };
}

/** Returns the code of a signed statement: 0 for a proposal, else the vote's. */
export function statementCode(kind: Statement["kind"]): number {
  return kind === "proposal" ? 0 : voteKindCode(kind);
}

export function statementKindOf(code: number): Statement["kind"] | undefined {
  return code === 0 ? "proposal" : voteKindOf(code);
}

/** Returns the domain of a signature: `validator-swarm/v1/<kind>` in ASCII. */
export function domain(kind: string): Uint8Array {
  return utf8ToBytes(`validator-swarm/v1/${kind}`);
}

const domains = new Map(([...kinds, "reveal", "proposal"] as const).map((kind) => [kind, domain(kind)]));

/** Returns the 32 bytes that a member signs for a ballot. Proposals and reveals have their own kinds. */
export function signedBytes(
  kind: VoteKind | RegionBallot["kind"] | "reveal" | "proposal",
  chainId: Digest,
  ballot: Pick<Ballot, "epoch" | "view" | "block">,
): Uint8Array {
  const numbers = new Uint8Array(16);
  const fields = new DataView(numbers.buffer);
  writeU64(fields, 0, ballot.epoch);
  writeU64(fields, 8, ballot.view);
  return sha256(concat(domains.get(kind) ?? domain(kind), hexToBytes(chainId), numbers, hexToBytes(ballot.block)));
}

/** Returns the 32 bytes that a member signs for a vote of a view or on a region. */
export function ballotBytes(chainId: Digest, ballot: Ballot | RegionBallot): Uint8Array {
  return signedBytes(ballot.kind, chainId, "regions" in ballot ? toViewLayout(ballot) : ballot);
}

/** Returns the bytes that a leader signs as the reveal of its view. */
export function revealBytes(chainId: Digest, ballot: Pick<Ballot, "epoch" | "view">): Uint8Array {
  return signedBytes("reveal", chainId, { ...ballot, block: zeroDigest });
}

export function encodeCertificate(certificate: Certificate): Uint8Array {
  const out = createWriter(64 + signatureLength + 16);
  writeCertificate(out, certificate);
  return out.finish();
}

export function writeCertificate(out: Writer, certificate: Certificate | RegionCertificate): void {
  const { epoch, view, block } = "regions" in certificate ? toViewLayout(certificate) : certificate;
  out.u8(
    signedCode(certificate.kind, certificate.signature.length === certificate.signers.length * peerSignatureLength),
  );
  out.u64(epoch);
  out.u64(view);
  out.digest(block);
  const bitmap = toBitmap(certificate.signers);
  out.u16(bitmap.length);
  out.bytes(bitmap);
  out.bytes(certificate.signature);
}

export function decodeCertificate(bytes: Uint8Array): Decoded<Certificate> {
  const input = createReader(bytes);
  const certificate = readCertificate(input);
  if (!certificate || input.remaining > 0) return refused("certificate: invalid layout");
  // Encoding it again excludes other encodings, such as trailing zeros in the bitmap.
  return bytesEqual(encodeCertificate(certificate), bytes)
    ? decoded(certificate)
    : refused("certificate: non-canonical encoding", "not-canonical");
}

/** Returns whether the ballot is canonical: a nullify vote must name the zero block. */
export function isCanonicalBallot({ kind, block }: { readonly kind: string; readonly block: Digest }): boolean {
  return kind !== "nullify" || block === zeroDigest;
}

/** Reads a certificate inside another structure; undefined if the bytes are none. */
export function readCertificate(input: Reader): Certificate | undefined {
  const read = readQuorum(input);
  const kind = read && (voteKindOf(read.code) ?? peerCodes.get(read.code));
  if (!kind || !isCanonicalBallot({ kind, block: read.at.block })) return undefined;
  return { kind, ...read.at, ...read.quorum };
}

/** Like `readCertificate`, for a certificate on a region. */
export function readRegionCertificate(input: Reader): RegionCertificate | undefined {
  const read = readQuorum(input);
  const kind = read && regionKindOf(read.code);
  return kind && { kind, ...fromViewLayout(read.at), ...read.quorum };
}

/** Writes the certificate of a zone's batch; an empty bitmap if it has none. */
export function writeZoneCertificate(out: Writer, certificate: ZoneCertificate | undefined): void {
  if (!certificate) return out.u16(0);
  const bitmap = toBitmap(certificate.signers);
  out.u16(bitmap.length);
  out.bytes(bitmap);
  out.bytes(certificate.signature);
}

/** Reads what `writeZoneCertificate` wrote. It does not check that the encoding is canonical. */
export function readZoneCertificate(input: Reader): ZoneCertificate | undefined {
  const signers = fromBitmap(input.bytes(Math.min(input.u16(), maxBitmapBytes)));
  if (signers.length === 0) return undefined;
  return { signers, signature: input.bytes(signers.length * peerSignatureLength).slice() };
}

function readQuorum(input: Reader) {
  const code = input.u8();
  const at = { epoch: epoch(input.u64()), view: view(input.u64()), block: input.digest() };
  const length = input.u16();
  if (length === 0 || length > maxBitmapBytes) return undefined;
  const bitmap = input.bytes(length);
  const signers = fromBitmap(bitmap);
  const signature = input.bytes(peerCodes.has(code) ? signers.length * peerSignatureLength : signatureLength).slice();
  if (input.failed || bitmap.at(-1) === 0) return undefined;
  return { code, at, quorum: { signers, signature } };
}

function toBitmap(signers: readonly SeatIndex[]): Uint8Array {
  const bitmap = new Uint8Array(((signers.at(-1) ?? 0) >> 3) + 1);
  for (const seat of signers) bitmap[seat >> 3] = (bitmap[seat >> 3] ?? 0) | (1 << (seat & 7));
  return bitmap;
}

function fromBitmap(bitmap: Uint8Array): readonly SeatIndex[] {
  const signers: SeatIndex[] = [];
  for (let seat = 0; seat < 8 * bitmap.length; seat++)
    if ((bitmap[seat >> 3] ?? 0) & (1 << (seat & 7))) signers.push(seatIndex(seat));
  return signers;
}
