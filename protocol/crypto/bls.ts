/**
 * BLS12-381 signatures: keys in G1, signatures in G2, one aggregate over one message. Every key of a set has a proof of
 * possession, which excludes rogue keys.
 */
import blst from "@chainsafe/blst";
import { hexToBytes } from "@noble/hashes/utils.js";
import { concat } from "../codec/binary-reader-writer.ts";
import { ballotBytes, domain, revealBytes, signatureLength } from "../codec/certificate.ts";
import type { Ballot, Epoch, EpochConfig, RegionBallot, SeatIndex, View, Vote } from "../consensus/types.ts";
import { sha256 } from "./hash.ts";

const publicKeyLength = 48;

/** Signs with a member's BLS key. */
export interface BlsSigner {
  /** Compressed, 48 bytes. */
  readonly publicKey: Uint8Array;
  /** Returns a signature of 96 bytes over a ballot of the chain. */
  signBallot(config: Pick<EpochConfig, "chainId">, ballot: Ballot | RegionBallot): Uint8Array;
  signReveal(config: Pick<EpochConfig, "chainId">, turn: { readonly epoch: Epoch; readonly view: View }): Uint8Array;
  /** Proves that the signer holds the key, and binds it to the peer key and the seal key, which follows the signature. */
  provePossession(peerKey: Uint8Array, sealKey?: Uint8Array): Uint8Array;
}

/** Creates a signer from 32 bytes of entropy. */
export function blsSigner(entropy: Uint8Array): BlsSigner {
  const key = blst.SecretKey.fromKeygen(entropy);
  const publicKey = key.toPublicKey().toBytes();
  return {
    publicKey,
    signBallot({ chainId }, ballot) {
      const point = key.sign(ballotBytes(chainId, ballot));
      const signature = point.toBytes();
      ownSignaturePoints.set(signature, point);
      return signature;
    },
    signReveal: ({ chainId }, turn) => key.sign(revealBytes(chainId, turn)).toBytes(),
    provePossession: (peerKey, sealKey = new Uint8Array(0)) =>
      concat(key.sign(possessionBytes(publicKey, peerKey, sealKey)).toBytes(), sealKey),
  };
}

/** Points of the ballots' signatures made here: a member adds its own to each finalization, and need not parse it. */
const ownSignaturePoints = new WeakMap<Uint8Array, blst.Signature>();

function possessionBytes(blsKey: Uint8Array, peerKey: Uint8Array, sealKey: Uint8Array): Uint8Array {
  return sha256(domain("possession"), blsKey, peerKey, sealKey);
}

/** Returns whether the proof shows possession of the key, together with this peer key. */
export function verifyPossession(blsKey: Uint8Array, peerKey: Uint8Array, proof: Uint8Array): boolean {
  const signed = possessionBytes(blsKey, peerKey, proof.subarray(signatureLength));
  return verifyBls(blsKey, signed, proof.subarray(0, signatureLength));
}

/** Verifies one signature over 32 bytes. Returns false for malformed keys and signatures too. */
export function verifyBls(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  const key = parsePublicKey(publicKey);
  const point = parseSignature(signature);
  return key !== undefined && point !== undefined && blst.verify(message, key, point);
}

/** The public keys of a validator set, parsed and validated once for each epoch. */
export interface MemberKeys {
  readonly config: EpochConfig;
  readonly keys: readonly blst.PublicKey[];
  /** ed25519, 32 bytes each. */
  readonly peerKeys: readonly Uint8Array[];
}

/** Like `memberKeys`, but returns undefined if a key is invalid. For sets that are not verified yet. */
export function parseMemberKeys(config: EpochConfig): MemberKeys | undefined {
  const keys = config.members.flatMap((member) => parsePublicKey(hexToBytes(member.blsKey)) ?? []);
  const peerKeys = config.members.map((member) => hexToBytes(member.peerKey));
  return keys.length === config.members.length ? { config, keys, peerKeys } : undefined;
}

/** Throws if a key is invalid: a set comes from chain state, which admits only keys with a proof of possession. */
export function memberKeys(config: EpochConfig): MemberKeys {
  const parsed = parseMemberKeys(config);
  if (!parsed) throw new Error(`a BLS key of epoch ${config.epoch} is not a point of the group`);
  return parsed;
}

type Signed = Pick<Vote, "signer" | "signature">;

export type Aggregate =
  | { readonly kind: "good"; readonly signature: Uint8Array }
  /** The signatures of these members are bad. The others' were not aggregated. */
  | { readonly kind: "bad"; readonly bad: readonly SeatIndex[] };

/**
 * Adds up the members' signatures over one message. The sum is verified once; if that fails, bisection finds the bad
 * ones.
 */
export function aggregate(members: MemberKeys, message: Uint8Array, votes: readonly Signed[]): Aggregate {
  const parsed = votes.map((vote) => ({ signer: vote.signer, signature: parseUnchecked(vote.signature) }));
  const usable = parsed.filter((vote): vote is Parsed => vote.signature !== undefined);
  if (usable.length < votes.length) {
    const unparsable = parsed.filter((vote) => vote.signature === undefined).map((vote) => vote.signer);
    return { kind: "bad", bad: [...unparsable, ...bisect(members, message, usable)] };
  }
  const signature = aggregateVerified(members, message, usable);
  return signature
    ? { kind: "good", signature: signature.toBytes() }
    : { kind: "bad", bad: bisect(members, message, usable) };
}

/** Returns the sum of two verified aggregates over the same message. */
export function addAggregates(one: Uint8Array, other: Uint8Array): Uint8Array {
  return blst.aggregateSignatures([one, other].map((bytes) => blst.Signature.fromBytes(bytes))).toBytes();
}

/** An aggregate signature with its signers and message. */
export interface SignedAggregate {
  readonly message: Uint8Array;
  readonly signers: readonly SeatIndex[];
  readonly signature: Uint8Array;
}

export function verifyAggregate(members: MemberKeys, { message, signers, signature }: SignedAggregate): boolean {
  const point = parseSignature(signature);
  const keys = signers.map((seat) => keyOf(members, seat));
  return point !== undefined && blst.fastAggregateVerify(message, keys, point);
}

/** Verifies many aggregates together, at half the cost of one by one. */
export function verifyAggregates(members: MemberKeys, sums: readonly SignedAggregate[]): boolean {
  const sets = sums.flatMap(({ message, signers, signature }) => {
    const sig = parseSignature(signature);
    return sig
      ? [{ msg: message, pk: blst.aggregatePublicKeys(signers.map((seat) => keyOf(members, seat))), sig }]
      : [];
  });
  return sets.length === sums.length && (sets.length === 0 || blst.verifyMultipleAggregateSignatures(sets));
}

export function verifyReveal(
  members: MemberKeys,
  turn: { readonly epoch: Epoch; readonly view: View; readonly proposer: SeatIndex },
  reveal: Uint8Array,
): boolean {
  const key = members.keys[turn.proposer];
  const signature = parseSignature(reveal);
  return (
    key !== undefined &&
    signature !== undefined &&
    blst.verify(revealBytes(members.config.chainId, turn), key, signature)
  );
}

interface Parsed {
  readonly signer: SeatIndex;
  readonly signature: blst.Signature;
}

/** Returns the aggregate of these signatures if it verifies with the signers' keys. */
function aggregateVerified(
  members: MemberKeys,
  message: Uint8Array,
  votes: readonly Parsed[],
): blst.Signature | undefined {
  if (votes.length === 0 || votes.some((vote) => members.keys[vote.signer] === undefined)) return undefined;
  const signature = blst.aggregateSignatures(votes.map((vote) => vote.signature));
  return blst.fastAggregateVerify(
    message,
    votes.map((vote) => keyOf(members, vote.signer)),
    signature,
    // The subgroup check runs once, on the sum. If the sum verifies it is valid, whatever its parts were.
    true,
  )
    ? signature
    : undefined;
}

/** Returns the signers of bad signatures, found by halving groups that do not verify. */
function bisect(members: MemberKeys, message: Uint8Array, votes: readonly Parsed[]): readonly SeatIndex[] {
  if (votes.length === 0 || aggregateVerified(members, message, votes)) return [];
  if (votes.length === 1) return votes.map((vote) => vote.signer);
  const middle = votes.length >> 1;
  return [...bisect(members, message, votes.slice(0, middle)), ...bisect(members, message, votes.slice(middle))];
}

function keyOf(members: MemberKeys, seat: SeatIndex): blst.PublicKey {
  const key = members.keys[seat];
  if (!key) throw new Error(`seat ${seat} is not in the set`);
  return key;
}

function parsePublicKey(bytes: Uint8Array): blst.PublicKey | undefined {
  // Only compressed keys are valid, but the library also reads uncompressed ones.
  if (bytes.length !== publicKeyLength) return undefined;
  try {
    return blst.PublicKey.fromBytes(bytes, true);
  } catch {
    // The library throws if the bytes are no point of the group.
    return undefined;
  }
}

function parseSignature(bytes: Uint8Array): blst.Signature | undefined {
  if (bytes.length !== signatureLength) return undefined;
  try {
    return blst.Signature.fromBytes(bytes, true);
  } catch {
    return undefined;
  }
}

/** Parses a point of the curve without checking the subgroup, for sums that are checked as a whole. */
function parseUnchecked(bytes: Uint8Array): blst.Signature | undefined {
  const known = ownSignaturePoints.get(bytes);
  if (known) return known;
  if (bytes.length !== signatureLength) return undefined;
  try {
    return blst.Signature.fromBytes(bytes, false);
  } catch {
    return undefined;
  }
}
