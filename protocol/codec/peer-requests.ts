/**
 * Encodes and decodes messages of streams between members (`protocol/proto/validator/v1/peer.proto`), with all embedded layouts.
 */

import { create, type DescField, type DescMessage, fromBinary, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { hexToBytes } from "@noble/hashes/utils.js";
import type { Block, Certificate, Digest, Height, View } from "../consensus/types.ts";
import { digest, height as toHeight, view } from "../consensus/types.ts";
import {
  BatchPushSchema,
  FetchBatchesReplySchema,
  FetchBatchesRequestSchema,
  FetchBlocksReplySchema,
  FetchBlocksRequestSchema,
  FetchCheckpointReplySchema,
  FetchCheckpointRequestSchema,
  FetchSignedReplySchema,
  PrivatePayloadSchema,
  type BatchPush as WireBatchPush,
} from "../proto/validator/v1/peer_pb.js";
import { asUint8Array, toHex } from "./binary-reader-writer.ts";
import { type BlockBytes, encodeBlock } from "./block.ts";
import { decodeCertificate, encodeCertificate } from "./certificate.ts";
import { type Decoded, decoded, refused } from "./decode-result.ts";
import { decodeOptionalCertificate, decodeWireBlock, fromWireGossip, type Gossip, toWireGossip } from "./gossip.ts";

/** A batch's canonical bytes (unchecked), with its private payloads for members of the zone. */
export interface BatchPush {
  readonly batch: Uint8Array;
  readonly privates: readonly { readonly message: Uint8Array; readonly content: Uint8Array }[];
}

export interface FetchBatchesRequest {
  readonly digests: readonly Digest[];
  /** True to get the private payloads too. */
  readonly private: boolean;
  /** For each digest, the height of a settled block with the batch, however old. Empty for recent batches. */
  readonly heights: readonly Height[];
}

export interface FetchBlocksRequest {
  /** The last block wanted; undefined for all up to the newest final one. */
  readonly tip: Digest | undefined;
  /** Exclusive. */
  readonly above: Height;
  readonly limit: number;
  /** True for settled blocks of the heights (above, above + limit] with their outcomes, whatever their age. */
  readonly settled: boolean;
  /** Asks for certificates of the views in this range instead of blocks. */
  readonly views?: ViewRange | undefined;
}

/** A range of views. Both ends are exclusive. */
export interface ViewRange {
  readonly above: View;
  readonly below: View;
}

export interface FetchBlocksReply {
  /** Ascending. */
  readonly blocks: readonly Block[];
  /** Finalization of the last block, if the peer has it. */
  readonly finalization: Certificate | undefined;
  readonly finalizedHeight: Height;
  readonly lowestHeight: Height;
  /** Outcomes, one for each block, if settled blocks were asked for and the peer supports them. */
  readonly outcomes: readonly Uint8Array[];
  /** Certificates of the requested views, ascending; absent if there are none. */
  readonly certificates?: readonly Certificate[];
}

export interface FetchCheckpointRequest {
  /** 0 for the newest checkpoint. */
  readonly height: Height;
  readonly part: number;
  /** Asks instead for remembered ids of blocks up to `height`: after those up to `above`, and `skip` more. */
  readonly ids?: { readonly above: number; readonly skip: number };
  /** Asks instead for an old state to replay payments from. For part 0, `height` is the lowest that is of use. */
  readonly forReplay?: boolean;
}

export interface FetchCheckpointReply {
  /** 0 if the peer has no checkpoint. */
  readonly height: Height;
  readonly parts: number;
  readonly content: Uint8Array;
  /** The block whose header names the root, with its finalization. */
  readonly proof: { readonly block: Block; readonly finalization: Certificate } | undefined;
}

const maxDigests = 64;
const maxPrivates = 8_000;
const maxBlocks = 1_024;
/** Parts of a checkpoint's state, 1 MiB each: more than a validator has memory for. */
const maxParts = 1 << 20;
/** A vote and a certificate, with room for additions of later releases. */
const maxSigned = 8;

/** Encodes like the library, which would copy the batch and each payload several times. They may have megabytes. */
export function encodeBatchPush({ batch, privates }: BatchPush): Uint8Array {
  const parts = bytesField(BatchPushSchema.field.batch, batch);
  for (const { message, content } of privates) {
    const { field } = PrivatePayloadSchema;
    const payload = [...bytesField(field.message, message), ...bytesField(field.content, content)];
    parts.push(...bytesField(BatchPushSchema.field.private, ...payload));
  }
  return asUint8Array(Buffer.concat(parts));
}

/** Returns the pieces of a field whose value is these parts. */
function bytesField({ number }: DescField, ...parts: readonly Uint8Array[]): Uint8Array[] {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return [new BinaryWriter().tag(number, WireType.LengthDelimited).uint32(length).finish(), ...parts];
}

export function decodeBatchPush(bytes: Uint8Array): Decoded<BatchPush> {
  const wire = parse(BatchPushSchema, bytes);
  return wire ? readPush(wire) : refused("batch push: not protobuf");
}

function toWirePush({ batch, privates }: BatchPush): WireBatchPush {
  return create(BatchPushSchema, { batch, private: privates.map(({ message, content }) => ({ message, content })) });
}

function readPush({ batch, private: privates }: WireBatchPush): Decoded<BatchPush> {
  if (privates.length > maxPrivates || privates.some(({ message }) => message.length !== 32))
    return refused("batch push: private payloads out of bounds");
  return decoded({ batch, privates });
}

export function encodeFetchBatches(request: FetchBatchesRequest): Uint8Array {
  const digests = request.digests.map((name) => hexToBytes(name));
  const fields = { digests, private: request.private, heights: request.heights.map(BigInt) };
  return toBinary(FetchBatchesRequestSchema, create(FetchBatchesRequestSchema, fields));
}

export function decodeFetchBatches(bytes: Uint8Array): Decoded<FetchBatchesRequest> {
  const wire = parse(FetchBatchesRequestSchema, bytes);
  if (!wire || wire.digests.length > maxDigests || wire.digests.some((name) => name.length !== 32))
    return refused("fetch-batches: out of bounds");
  if (![0, wire.digests.length].includes(wire.heights.length) || wire.heights.some((height) => height > maxNumber))
    return refused("fetch-batches: out of bounds");
  const heights = wire.heights.map((height) => toHeight(Number(height)));
  return decoded({ digests: wire.digests.map(toDigest), private: wire.private, heights });
}

export function encodeBatches(pushes: readonly BatchPush[]): Uint8Array {
  return toBinary(FetchBatchesReplySchema, create(FetchBatchesReplySchema, { batches: pushes.map(toWirePush) }));
}

export function decodeBatches(bytes: Uint8Array): Decoded<readonly BatchPush[]> {
  const wire = parse(FetchBatchesReplySchema, bytes);
  if (!wire || wire.batches.length > maxDigests) return refused("batches: out of bounds");
  return collectDecoded(wire.batches.map(readPush));
}

export function encodeFetchBlocks({ tip, above, limit, settled, views }: FetchBlocksRequest): Uint8Array {
  const hash = tip === undefined ? new Uint8Array(0) : hexToBytes(tip);
  const range = { viewsAbove: BigInt(views?.above ?? 0), viewsBelow: BigInt(views?.below ?? 0) };
  const fields = { tip: hash, above: BigInt(above), limit, settled, ...range };
  return toBinary(FetchBlocksRequestSchema, create(FetchBlocksRequestSchema, fields));
}

export function decodeFetchBlocks(bytes: Uint8Array): Decoded<FetchBlocksRequest> {
  const wire = parse(FetchBlocksRequestSchema, bytes);
  if (!wire || (wire.tip.length !== 0 && wire.tip.length !== 32) || wire.above > maxNumber)
    return refused("fetch-blocks: out of bounds");
  if (wire.viewsAbove > maxNumber || wire.viewsBelow > maxNumber) return refused("fetch-blocks: out of bounds");
  const tip = wire.tip.length === 0 ? undefined : toDigest(wire.tip);
  const range = { above: view(Number(wire.viewsAbove)), below: view(Number(wire.viewsBelow)) };
  const views = range.below === 0 ? undefined : range;
  return decoded({ tip, above: toHeight(Number(wire.above)), limit: wire.limit, settled: wire.settled, views });
}

/** Takes encoded blocks, because the caller has encoded them to bound the reply. */
export function encodeBlocks(
  reply: Omit<FetchBlocksReply, "blocks"> & { readonly blocks: readonly BlockBytes[] },
): Uint8Array {
  const fields = {
    blocks: [...reply.blocks],
    finalization: reply.finalization ? encodeCertificate(reply.finalization) : new Uint8Array(0),
    finalizedHeight: BigInt(reply.finalizedHeight),
    lowestHeight: BigInt(reply.lowestHeight),
    outcomes: [...reply.outcomes],
    certificates: (reply.certificates ?? []).map(encodeCertificate),
  };
  return toBinary(FetchBlocksReplySchema, create(FetchBlocksReplySchema, fields));
}

export function decodeBlocks(bytes: Uint8Array): Decoded<FetchBlocksReply> {
  const wire = parse(FetchBlocksReplySchema, bytes);
  if (!wire || wire.blocks.length > maxBlocks || wire.finalizedHeight > maxNumber || wire.lowestHeight > maxNumber)
    return refused("blocks: out of bounds");
  if (wire.outcomes.length !== 0 && wire.outcomes.length !== wire.blocks.length)
    return refused("blocks: outcomes that are not theirs");
  const blocks = collectDecoded(wire.blocks.map(decodeWireBlock));
  if (blocks.kind === "refused") return blocks;
  const finalization = decodeOptionalCertificate(wire.finalization);
  if (finalization.kind === "refused") return finalization;
  const certificates = collectDecoded(wire.certificates.map(decodeCertificate));
  if (certificates.kind === "refused") return certificates;
  return decoded({
    blocks: blocks.value,
    finalization: finalization.value,
    finalizedHeight: toHeight(Number(wire.finalizedHeight)),
    lowestHeight: toHeight(Number(wire.lowestHeight)),
    outcomes: wire.outcomes,
    certificates: certificates.value,
  });
}

export function encodeFetchCheckpoint({ height, part, ids, forReplay = false }: FetchCheckpointRequest): Uint8Array {
  const fields = { height: BigInt(height), part, forReplay, ...(ids && { ids: { ...ids, above: BigInt(ids.above) } }) };
  return toBinary(FetchCheckpointRequestSchema, create(FetchCheckpointRequestSchema, fields));
}

export function decodeFetchCheckpoint(bytes: Uint8Array): Decoded<FetchCheckpointRequest> {
  const wire = parse(FetchCheckpointRequestSchema, bytes);
  if (!wire || wire.height > maxNumber || (wire.ids?.above ?? 0n) > maxNumber)
    return refused("fetch-checkpoint: out of bounds");
  const ids = wire.ids && { above: Number(wire.ids.above), skip: wire.ids.skip };
  const { part, forReplay } = wire;
  return decoded({ height: toHeight(Number(wire.height)), part, ...(ids && { ids }), ...(forReplay && { forReplay }) });
}

export function encodeCheckpointPart(reply: FetchCheckpointReply): Uint8Array {
  const { height, parts, content, proof } = reply;
  const common = { height: BigInt(height), parts, content };
  const fields = proof
    ? { ...common, block: encodeBlock(proof.block), finalization: encodeCertificate(proof.finalization) }
    : common;
  return toBinary(FetchCheckpointReplySchema, create(FetchCheckpointReplySchema, fields));
}

export function decodeCheckpointPart(bytes: Uint8Array): Decoded<FetchCheckpointReply> {
  const wire = parse(FetchCheckpointReplySchema, bytes);
  if (!wire || wire.height > maxNumber || wire.parts > maxParts) return refused("checkpoint: out of bounds");
  const { parts, content } = wire;
  const common = { height: toHeight(Number(wire.height)), parts, content };
  if (!wire.block) return decoded({ ...common, proof: undefined });
  const block = decodeWireBlock(wire.block);
  if (block.kind === "refused") return block;
  const finalization = decodeOptionalCertificate(wire.finalization);
  if (finalization.kind === "refused") return finalization;
  const proof = finalization.value && { block: block.value, finalization: finalization.value };
  return decoded({ ...common, proof });
}

/** Encodes the votes and certificates held here that the requester signed. */
export function encodeSigned(signed: readonly Gossip[]): Uint8Array {
  return toBinary(FetchSignedReplySchema, create(FetchSignedReplySchema, { signed: signed.map(toWireGossip) }));
}

export function decodeSigned(bytes: Uint8Array): Decoded<readonly Gossip[]> {
  const wire = parse(FetchSignedReplySchema, bytes);
  return wire && wire.signed.length <= maxSigned
    ? collectDecoded(wire.signed.map(fromWireGossip))
    : refused("signed: out of bounds");
}

const maxNumber = BigInt(Number.MAX_SAFE_INTEGER);
const toDigest = (bytes: Uint8Array) => digest(toHex(bytes));

/** Returns all values, or the first refusal. */
function collectDecoded<T>(results: readonly Decoded<T>[]): Decoded<readonly T[]> {
  const values: T[] = [];
  for (const result of results) {
    if (result.kind === "refused") return result;
    values.push(result.value);
  }
  return decoded(values);
}

function parse<Schema extends DescMessage>(schema: Schema, bytes: Uint8Array): MessageShape<Schema> | undefined {
  try {
    return fromBinary(schema, bytes, { readUnknownFields: false });
  } catch {
    // The library throws on malformed input. The kind of error does not matter here.
    return undefined;
  }
}
