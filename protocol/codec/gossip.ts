/** Encodes and decodes gossip (`protocol/proto/validator/v1/peer.proto`), and checks every embedded layout. */

import { create, fromBinary, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { hexToBytes } from "@noble/hashes/utils.js";
import type {
  Attestation,
  Block,
  Broadcast,
  Certificate,
  Digest,
  Epoch,
  Proposal,
  SeatIndex,
  Statement,
  Vote,
  ZoneCertificate,
} from "../consensus/types.ts";
import { digest, epoch, seatIndex, view } from "../consensus/types.ts";
import {
  BroadcastSchema,
  type BatchAnnouncement as WireAnnouncement,
  type Attestations as WireAttestations,
  type Block as WireBlock,
  type Broadcast as WireBroadcast,
  type CertifiedBatch as WireCertifiedBatch,
  type Proposal as WireProposal,
  type Vote as WireVote,
} from "../proto/validator/v1/peer_pb.js";
import { maxBatchBytes, maxBatchPayments } from "./batch.ts";
import { asUint8Array, createReader, createWriter, toHex } from "./binary-reader-writer.ts";
import { decodeBlock, encodeBlock, maxGovernanceBytes, maxNameBytes } from "./block.ts";
import {
  decodeCertificate,
  encodeCertificate,
  fromViewLayout,
  hasValidSignatureLength,
  isCanonicalBallot,
  peerSignatureLength,
  readZoneCertificate,
  regionKindOf,
  statementCode,
  statementKindOf,
  toViewLayout,
  voteKindCode,
  voteKindOf,
  writeZoneCertificate,
} from "./certificate.ts";
import { type Decoded, decoded, refused } from "./decode-result.ts";

/** The batch's creator announces that these members hold it durably. */
interface BatchAnnouncement {
  readonly digest: Digest;
  readonly payments: number;
  readonly bytes: number;
  readonly zone: string;
  readonly holders: readonly SeatIndex[];
}

/** The sender's attestations. `overdue`: members of the batches' zones are asked to fetch and attest them too. */
export interface Attestations {
  readonly kind: "attestations";
  readonly attestations: readonly Attestation[];
  readonly overdue: boolean;
}

/** A zone's certificate for a batch that still waits for a block, unverified. */
export interface CertifiedBatch {
  readonly kind: "certified";
  readonly epoch: Epoch;
  readonly digest: Digest;
  readonly certificate: ZoneCertificate;
}

/** Every message that members gossip. */
export type Gossip =
  | Broadcast
  | Attestations
  | CertifiedBatch
  | { readonly kind: "batch"; readonly batch: BatchAnnouncement }
  | { readonly kind: "governance"; readonly transaction: Uint8Array }
  /** The sender asks that the chain does not rest for a while. */
  | { readonly kind: "wake" }
  /** The sender holds these overdue batches, which may have reached no leader. */
  | { readonly kind: "offer"; readonly digests: readonly Digest[] }
  /** A message signed by another member, as the sender received it. */
  | { readonly kind: "relayed"; readonly statement: Statement };

/** Maximum size of one gossip message before sealing, in bytes. */
export const maxGossipLength = 352 * 1024;
/** Maximum number of attestations in one message. */
export const maxAttestations = 32;
/** Maximum number of batches in one offer. */
export const maxOffered = 256;
const maxHolders = 1_024;

export function encodeGossip(message: Gossip): Uint8Array {
  return toBinary(BroadcastSchema, toWireGossip(message));
}

export function toWireGossip(message: Gossip): WireBroadcast {
  return create(BroadcastSchema, { content: toWireContent(message) });
}

function toWireContent(message: Gossip): NonNullable<MessageInitShape<typeof BroadcastSchema>["content"]> {
  switch (message.kind) {
    case "proposal": {
      const { block, signature, finalization } = message.proposal;
      const value = {
        block: encodeBlock(block),
        signature,
        finalization: finalization ? encodeCertificate(finalization) : new Uint8Array(0),
      };
      return { case: "proposal", value };
    }
    case "vote":
      return { case: "vote", value: { ...toWireVote(message.vote), kind: voteKindCode(message.vote.kind) } };
    case "region-vote": {
      const { kind, signer, signature } = message.vote;
      return {
        case: "vote",
        value: { ...toWireVote({ ...toViewLayout(message.vote), signer, signature }), kind: voteKindCode(kind) },
      };
    }
    case "certificate":
      return { case: "certificate", value: encodeCertificate(message.certificate) };
    case "batch": {
      const { batch } = message;
      return { case: "batch", value: { ...batch, digest: hexToBytes(batch.digest), holders: [...batch.holders] } };
    }
    case "certified": {
      const out = createWriter(256);
      writeZoneCertificate(out, message.certificate);
      const value = { epoch: BigInt(message.epoch), digest: hexToBytes(message.digest), certificate: out.finish() };
      return { case: "certified", value };
    }
    case "attestations": {
      const attestations = message.attestations.map((each) => ({ ...each, digest: hexToBytes(each.digest) }));
      return { case: "attestations", value: { attestations, overdue: message.overdue } };
    }
    case "governance":
      return { case: "governance", value: { transaction: message.transaction } };
    case "wake":
      return { case: "wake", value: {} };
    case "offer":
      return { case: "offer", value: { digests: message.digests.map(hexToBytes) } };
    case "relayed":
      return {
        case: "relayed",
        value: { ...toWireVote(message.statement), kind: statementCode(message.statement.kind) },
      };
  }
}

function toWireVote({ epoch: at, view: viewNumber, block, signer, signature }: Omit<Vote, "kind">) {
  return { epoch: BigInt(at), view: BigInt(viewNumber), block: hexToBytes(block), signer, signature };
}

export function decodeGossip(bytes: Uint8Array): Decoded<Gossip> {
  if (bytes.length > maxGossipLength) return refused("gossip: too large", "too-large");
  if (bytes.length === 0) return refused("gossip: empty");
  const wire = parse(bytes);
  return wire ? fromWireGossip(wire) : refused("gossip: not protobuf");
}

export function fromWireGossip(wire: WireBroadcast): Decoded<Gossip> {
  switch (wire.content.case) {
    case "proposal":
      return map(decodeProposal(wire.content.value), (proposal) => ({ kind: "proposal", proposal }));
    case "vote":
      return decodeVote(wire.content.value);
    case "certificate":
      return map(decodeCertificate(wire.content.value), (certificate) => ({ kind: "certificate", certificate }));
    case "batch":
      return map(decodeAnnouncement(wire.content.value), (batch) => ({ kind: "batch", batch }));
    case "certified":
      return decodeCertifiedBatch(wire.content.value);
    case "attestations":
      return decodeAttestations(wire.content.value);
    case "governance": {
      const { transaction } = wire.content.value;
      // A larger transaction would not fit in a block.
      return transaction.length > maxGovernanceBytes
        ? refused("governance: too large", "too-large")
        : decoded({ kind: "governance", transaction });
    }
    case "relayed":
      return map(decodeStatement(wire.content.value), (statement) => ({ kind: "relayed", statement }));
    case "wake":
      return decoded({ kind: "wake" });
    case "offer":
      return decodeOffer(wire.content.value.digests);
    case undefined:
      return refused("gossip: a kind not known here", "unknown");
  }
}

function parse(bytes: Uint8Array): WireBroadcast | undefined {
  try {
    return fromBinary(BroadcastSchema, bytes, { readUnknownFields: false });
  } catch {
    // The library throws on malformed input. The kind of error does not matter here.
    return undefined;
  }
}

function map<A, B>(result: Decoded<A>, make: (value: A) => B): Decoded<B> {
  return result.kind === "ok" ? decoded(make(result.value)) : result;
}

function decodeProposal(wire: WireProposal): Decoded<Proposal> {
  if (!wire.block || wire.signature.length !== 64) return refused("proposal: block or signature missing");
  const block = decodeWireBlock(wire.block);
  if (block.kind === "refused") return block;
  const finalization = decodeOptionalCertificate(wire.finalization);
  if (finalization.kind === "refused") return finalization;
  return decoded({
    block: block.value,
    signature: asUint8Array(wire.signature).slice(),
    finalization: finalization.value,
  });
}

function decodeAnnouncement(wire: WireAnnouncement): Decoded<BatchAnnouncement> {
  const { digest: name, holders, payments, bytes, zone } = wire;
  if (name.length !== 32 || holders.length > maxHolders || zone.length > maxNameBytes)
    return refused("batch announcement: invalid layout");
  if (payments > maxBatchPayments || bytes > maxBatchBytes)
    return refused("batch announcement: too large", "too-large");
  return decoded({ digest: digest(toHex(name)), payments, bytes, zone, holders: holders.map(seatIndex) });
}

function decodeOffer(names: readonly Uint8Array[]): Decoded<Gossip> {
  if (names.length > maxOffered) return refused("offer: too many batches", "too-large");
  if (names.some(({ length }) => length !== 32)) return refused("offer: invalid layout");
  return decoded({ kind: "offer", digests: names.map((name) => digest(toHex(name))) });
}

function decodeAttestations({ attestations: wire, overdue }: WireAttestations): Decoded<Gossip> {
  if (wire.length > maxAttestations) return refused("attestations: too many", "too-large");
  const attestations: Attestation[] = [];
  for (const { digest: name, zone, signature } of wire) {
    if (name.length !== 32 || signature.length !== peerSignatureLength || zone === "" || zone.length > maxNameBytes)
      return refused("attestation: invalid layout");
    attestations.push({ digest: digest(toHex(name)), zone, signature: asUint8Array(signature).slice() });
  }
  return decoded({ kind: "attestations", attestations, overdue });
}

function decodeCertifiedBatch(wire: WireCertifiedBatch): Decoded<Gossip> {
  const input = createReader(asUint8Array(wire.certificate));
  const certificate = readZoneCertificate(input);
  if (!certificate || input.failed || input.remaining > 0 || wire.digest.length !== 32 || wire.epoch > maxNumber)
    return refused("certified batch: invalid layout");
  return decoded({
    kind: "certified",
    epoch: epoch(Number(wire.epoch)),
    digest: digest(toHex(wire.digest)),
    certificate,
  });
}

function decodeVote(wire: WireVote): Decoded<Gossip> {
  const kind = voteKindOf(wire.kind);
  if (!hasValidSignatureLength(kind ?? "suspect", wire.signature)) return refused("vote: invalid layout");
  if (kind) return map(decodeSignedBallot(wire, kind), (vote) => ({ kind: "vote", vote }));
  const onRegion = regionKindOf(wire.kind);
  if (!onRegion) return refused("vote: invalid layout");
  return map(decodeSignedBallot(wire, onRegion), ({ signer, signature, ...ballot }) => ({
    kind: "region-vote",
    vote: { kind: onRegion, ...fromViewLayout(ballot), signer, signature },
  }));
}

function decodeStatement(wire: WireVote): Decoded<Statement> {
  const kind = statementKindOf(wire.kind);
  if (!kind || !hasValidSignatureLength(kind, wire.signature)) return refused("relayed statement: invalid layout");
  return decodeSignedBallot(wire, kind);
}

function decodeSignedBallot<Kind extends string>(
  wire: WireVote,
  kind: Kind,
): Decoded<Omit<Vote, "kind"> & { kind: Kind }> {
  if (wire.block.length !== 32) return refused("vote: invalid layout");
  if (wire.epoch > maxNumber || wire.view > maxNumber) return refused("vote: number out of bounds");
  const block = digest(toHex(wire.block));
  if (!isCanonicalBallot({ kind, block })) return refused("vote: a nullify names no block", "not-canonical");
  return decoded({
    kind,
    epoch: epoch(Number(wire.epoch)),
    view: view(Number(wire.view)),
    block,
    signer: seatIndex(wire.signer),
    // A view would keep the whole message in memory, which may be padded.
    signature: asUint8Array(wire.signature).slice(),
  });
}

const maxNumber = BigInt(Number.MAX_SAFE_INTEGER);

/** Decodes a block as peers send it. */
export function decodeWireBlock(wire: WireBlock): Decoded<Block> {
  return decodeBlock({ header: wire.header, body: wire.body });
}

/** Returns undefined for empty bytes. */
export function decodeOptionalCertificate(bytes: Uint8Array): Decoded<Certificate | undefined> {
  return bytes.length === 0 ? decoded(undefined) : decodeCertificate(bytes);
}
