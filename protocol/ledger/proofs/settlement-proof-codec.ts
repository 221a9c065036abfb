/** Encodes settlement proofs (docs/reference/formats.md, Settlement proof). Each proof has exactly one valid encoding. */

import { bytesEqual, createReader, createWriter, type Reader, type Writer } from "../../codec/binary-reader-writer.ts";
import { decodeHeader, encodeHeader, headerLength } from "../../codec/block.ts";
import { decodeCertificate, encodeCertificate } from "../../codec/certificate.ts";
import { type Decoded, decoded, refused } from "../../codec/decode-result.ts";
import { type PaymentRecord, strideOf } from "../../codec/payment-message.ts";
import type { Certificate, Header } from "../../consensus/types.ts";
import { type AccountOwner, bicLength } from "../trees/account-owners.ts";
import type { HistoryPath } from "../trees/receipt-history-tree.ts";
import type { ReceiptContext } from "../trees/receipt-tree.ts";
import { componentPathLength, decodeCoverage, encodeCoverage, type ProvenCoverage } from "../trees/state-root.ts";

/** The path from a block's history leaf to a later state root, with coverage and validator set under that root. */
export interface StateProof extends ProvenCoverage {
  readonly history: HistoryPath;
  readonly historyPath: Uint8Array;
  readonly coveragePath: Uint8Array;
  /** The validator set in its canonical bytes. */
  readonly set: Uint8Array;
  readonly setPath: Uint8Array;
}

/** A validator set under the root that a header of its own epoch names, with that header's finalization. */
export interface Handover {
  readonly set: Uint8Array;
  readonly setPath: Uint8Array;
  readonly header: Header;
  readonly finalization: Certificate;
}

/** The indexes of a payment's two accounts. */
export type Parties = Pick<PaymentRecord, "debtor" | "creditor">;

/** The owners of a payment's two accounts, with their paths to a state root. */
export interface PartiesProof {
  /** Number of accounts in that state. */
  readonly accounts: number;
  readonly debtor: AccountOwner;
  readonly creditor: AccountOwner;
  /** Digest of the institutions' table, 32 bytes, which shares a component with the owners. */
  readonly institutions: Uint8Array;
  readonly path: Uint8Array;
}

/** The path from a payment to its block's history leaf. This part of a proof never changes. */
export interface ReceiptProof extends ReceiptContext {
  /** 80 bytes, or 128 for a bundle entry. */
  readonly record: Uint8Array;
  /** Position of the payment in its block, counted over the executed messages. */
  readonly position: number;
  /** Number of payments in its message. */
  readonly payments: number;
  /** Index of the message among the leaves of its block's receipts, and the number of leaves. */
  readonly message: number;
  readonly leaves: number;
  readonly recordPath: Uint8Array;
  readonly recordsRoot: Uint8Array;
  readonly messageHash: Uint8Array;
  /** The leaf of 32 codes that includes the payment's. */
  readonly codes: Uint8Array;
  readonly codesPath: Uint8Array;
  readonly receiptPath: Uint8Array;
  readonly receiptsRoot: Uint8Array;
  readonly idsDigest: Uint8Array;
}

export interface Proof extends ReceiptProof, StateProof {
  readonly parties: PartiesProof;
  /** The header that names the state root. */
  readonly header: Header;
  /** Finalizes the header's block. */
  readonly finalization: Certificate;
  /** Handovers from the trust anchor's set towards that of the header's epoch. */
  readonly handovers: readonly Handover[];
}

const magic = new TextEncoder().encode("VSP1");
const maxPath = 32;
/** Maximum handovers in a proof; an upgrade of all seats takes two or three. */
export const maxHandovers = 256;
/** Stands for the trusted epoch of a reader that wants no handovers. */
export const newestEpoch = 0xffff_ffff;
const maxProofLength = 16 << 20;
/** The rest of a proof is for its own set, and for the headers and certificates. */
const maxHandoverSetBytes = 14 << 20;

/** Returns as many of the newest handovers as fit into a proof. */
export function newestHandovers<Entry extends Pick<Handover, "set">>(path: readonly Entry[]): readonly Entry[] {
  let bytes = 0;
  const tooOld = path.findLastIndex(({ set }) => {
    bytes += set.length;
    return bytes > maxHandoverSetBytes;
  });
  return path.slice(tooOld + 1).slice(-maxHandovers);
}

export function encodeProof(proof: Proof): Uint8Array {
  const out = createWriter(4_096);
  out.bytes(magic);
  out.u16(1);
  out.u16(proof.kind);
  out.bytes(proof.record);
  out.u32(proof.institution);
  out.u16(proof.zone);
  out.u16(0);
  for (const field of ["position", "first", "payments", "receipts", "message", "leaves"] as const)
    out.u32(proof[field]);
  out.u64(proof.height);
  out.u64(proof.time);
  writePath(out, proof.recordPath);
  out.bytes(proof.recordsRoot);
  out.bytes(proof.messageHash);
  out.bytes(proof.codes);
  writePath(out, proof.codesPath);
  writePath(out, proof.receiptPath);
  out.bytes(proof.receiptsRoot);
  out.bytes(proof.idsDigest);
  writeHistory(out, proof.history);
  out.bytes(proof.historyPath);
  writeSized(out, encodeCoverage(proof));
  out.bytes(proof.coveragePath);
  writeParties(out, proof.parties);
  writeHandover(out, proof);
  out.u16(proof.handovers.length);
  for (const handover of proof.handovers) writeHandover(out, handover);
  return out.finish();
}

export function writePath(out: Writer, path: Uint8Array): void {
  out.u16(path.length / 32);
  out.bytes(path);
}

export function writeSized(out: Writer, bytes: Uint8Array): void {
  out.u32(bytes.length);
  out.bytes(bytes);
}

export function writeParties(out: Writer, { accounts, debtor, creditor, institutions, path }: PartiesProof): void {
  out.u32(accounts);
  for (const owner of [debtor, creditor]) {
    out.bytes(owner.bic);
    writePath(out, owner.path);
  }
  out.bytes(institutions);
  out.bytes(path);
}

export function readParties(input: Reader): PartiesProof {
  const readOwner = () => ({ bic: input.bytes(bicLength).slice(), path: readPath(input) });
  return {
    accounts: input.u32(),
    debtor: readOwner(),
    creditor: readOwner(),
    institutions: input.bytes(32).slice(),
    path: input.bytes(componentPathLength).slice(),
  };
}

function writeHandover(out: Writer, { set, setPath, header, finalization }: Handover): void {
  writeSized(out, set);
  out.bytes(setPath);
  out.bytes(encodeHeader(header));
  writeSized(out, encodeCertificate(finalization));
}

export function encodeHandover(handover: Handover): Uint8Array {
  const out = createWriter(2_048);
  writeHandover(out, handover);
  return out.finish();
}

/** Decodes a handover written by `encodeHandover`; undefined if the bytes are none. */
export function decodeHandover(bytes: Uint8Array): Handover | undefined {
  const input = createReader(bytes);
  const handover = readHandover(input);
  return input.failed || input.remaining > 0 ? undefined : handover;
}

/** Decodes a proof. Accepts only the exact encoding of `encodeProof`. */
export function decodeProof(bytes: Uint8Array): Decoded<Proof> {
  if (bytes.length > maxProofLength) return refused("proof: too large", "too-large");
  const input = createReader(bytes);
  if (!bytesEqual(input.bytes(4), magic) || input.u16() !== 1) return refused("proof: magic or version");
  const kind = input.u16();
  const record = input.bytes(strideOf(kind)).slice();
  const institution = input.u32();
  const zone = input.u16();
  input.zeros(2);
  const position = input.u32();
  const first = input.u32();
  const payments = input.u32();
  const receipts = input.u32();
  const message = input.u32();
  const leaves = input.u32();
  const height = input.u64();
  const time = input.u64();
  const receipt = {
    kind,
    record,
    institution,
    zone,
    position,
    first,
    payments,
    receipts,
    message,
    leaves,
    height,
    time,
    recordPath: readPath(input),
    recordsRoot: input.bytes(32).slice(),
    messageHash: input.bytes(32).slice(),
    codes: input.bytes(32).slice(),
    codesPath: readPath(input),
    receiptPath: readPath(input),
    receiptsRoot: input.bytes(32).slice(),
    idsDigest: input.bytes(32).slice(),
  };
  const history = readHistory(input);
  const historyPath = input.bytes(componentPathLength).slice();
  const coverage = decodeCoverage(input.bytes(input.u32()));
  const coveragePath = input.bytes(componentPathLength).slice();
  const parties = readParties(input);
  const own = readHandover(input);
  const count = input.u16();
  const handovers: Handover[] = [];
  for (let i = 0; i < Math.min(count, maxHandovers) && !input.failed; i++) {
    const handover = readHandover(input);
    if (!handover) return refused("proof: a handover has an invalid layout");
    handovers.push(handover);
  }
  if (input.failed || input.remaining > 0 || !coverage || !own) return refused("proof: invalid layout");
  const proof: Proof = { ...receipt, history, historyPath, ...coverage, coveragePath, parties, ...own, handovers };
  return bytesEqual(encodeProof(proof), bytes)
    ? decoded(proof)
    : refused("proof: non-canonical encoding", "not-canonical");
}

/**
 * Writes whether the era is the current one u8, number of leaves u64, siblings in the era, siblings of the era, root of
 * the others 32.
 */
export function writeHistory(out: Writer, { current, count, era, eras, other }: HistoryPath): void {
  out.u8(current ? 1 : 0);
  out.u64(count);
  writePath(out, era);
  writePath(out, eras);
  out.bytes(other);
}

export function readHistory(input: Reader): HistoryPath {
  return {
    current: input.u8() === 1,
    count: input.u64(),
    era: readPath(input),
    eras: readPath(input),
    other: input.bytes(32).slice(),
  };
}

export function readPath(input: Reader): Uint8Array {
  const length = input.u16();
  return length > maxPath ? new Uint8Array(0) : input.bytes(32 * length).slice();
}

function readHandover(input: Reader): Handover | undefined {
  const set = input.bytes(input.u32()).slice();
  const setPath = input.bytes(componentPathLength).slice();
  const header = decodeHeader(input.bytes(headerLength));
  const finalization = decodeCertificate(input.bytes(input.u32()));
  if (header.kind === "refused" || finalization.kind === "refused") return undefined;
  return { set, setPath, header: header.value, finalization: finalization.value };
}
