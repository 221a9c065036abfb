/**
 * Verifies votes and certificates. Whatever outsiders may get to see has BLS signatures: finalize votes and votes on
 * regions, added up to one signature. The peer keys may sign the other votes (`EpochConfig.peerVotes`), which cost a
 * small set less; a certificate then has each member's signature.
 */

import { type Ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import type { MlDsaSigner } from "../../lib/keys/ml-dsa.ts";
import { bytesEqual } from "../codec/binary-reader-writer.ts";
import { ballotBytes, peerSignatureLength } from "../codec/certificate.ts";
import type {
  Ballot,
  Block,
  Certificate,
  EpochConfig,
  RegionBallot,
  SeatIndex,
  Verified,
  Vote,
} from "../consensus/types.ts";
import { computeThresholds, powerOf } from "../consensus/voting-power.ts";
import {
  type Aggregate,
  addAggregates,
  aggregate,
  type BlsSigner,
  type MemberKeys,
  verifyAggregate,
  verifyAggregates,
} from "./bls.ts";

type AnyBallot = Ballot | RegionBallot;
type Quorum = Pick<Certificate, "signers" | "signature">;
type Signed = Pick<Vote, "signer" | "signature">;

/** A member's keys. */
export interface Signers {
  readonly bls: BlsSigner;
  readonly peer: Ed25519Signer;
  /** Absent: the member takes no part in seals. */
  readonly seal?: MlDsaSigner | undefined;
  /** Signs with the key whose signature the epoch's members expect. */
  signBallot(config: EpochConfig, ballot: AnyBallot): Uint8Array;
}

export function memberSigners(bls: BlsSigner, peer: Ed25519Signer, seal?: MlDsaSigner): Signers {
  return {
    seal,
    bls,
    peer,
    signBallot(config, ballot) {
      if (!isPeerSigned(config, ballot.kind)) return bls.signBallot(config, ballot);
      const message = ballotBytes(config.chainId, ballot);
      const signature = peer.sign(message);
      ownSignatures.set(signature, { key: peer.publicKey, message });
      return signature;
    },
  };
}

/** What a peer key signed here, by signature: a member need not check its own vote in each certificate. */
const ownSignatures = new WeakMap<Uint8Array, { readonly key: Uint8Array; readonly message: Uint8Array }>();

function isOwnSignature({ peerKeys }: MemberKeys, message: Uint8Array, { signer, signature }: Signed): boolean {
  const signed = ownSignatures.get(signature);
  const key = peerKeys[signer];
  if (signed === undefined || key === undefined) return false;
  return bytesEqual(signed.key, key) && bytesEqual(signed.message, message);
}

/** Returns whether the peer keys sign votes of this kind in the epoch. */
function isPeerSigned({ peerVotes }: EpochConfig, kind: AnyBallot["kind"]): boolean {
  return peerVotes === true && (kind === "notarize" || kind === "nullify");
}

export type Assembly<B extends AnyBallot> =
  | { readonly kind: "assembled"; readonly certificate: Verified<B & Quorum> }
  /** The signatures of these members are bad. */
  | { readonly kind: "bad"; readonly bad: readonly SeatIndex[] };

/**
 * Builds a certificate from a quorum's votes on one ballot. Throws if the votes are not of distinct members with a
 * quorum's power, which the core checks before it asks.
 */
export function assembleCertificate<B extends AnyBallot>(
  members: MemberKeys,
  ballot: B,
  votes: readonly Signed[],
): Assembly<B> {
  const { config } = members;
  const sorted = votes.toSorted((a, b) => a.signer - b.signer);
  const signers = sorted.map((vote) => vote.signer);
  if (!isAscending(signers)) throw new Error("a certificate is assembled from one vote a member");
  if (powerOf(config, signers) < computeThresholds(config.members, config.faultModel).quorum)
    throw new Error("a certificate is assembled from a quorum");
  const message = ballotBytes(config.chainId, ballot);
  const joined = (isPeerSigned(config, ballot.kind) ? concatPeerSignatures : aggregate)(members, message, sorted);
  if (joined.kind === "bad") return joined;
  return { kind: "assembled", certificate: verified({ ...ballot, signers, signature: joined.signature }) };
}

/** Joins signatures by the peer keys, in the order of the votes. */
function concatPeerSignatures(members: MemberKeys, message: Uint8Array, votes: readonly Signed[]): Aggregate {
  const isGood = (vote: Signed) =>
    isOwnSignature(members, message, vote) || verifyPeerSignature(members, message, vote);
  const bad = votes.filter((vote) => !isGood(vote)).map((vote) => vote.signer);
  return bad.length > 0
    ? { kind: "bad", bad }
    : { kind: "good", signature: Buffer.concat(votes.map((vote) => vote.signature)) };
}

function verifyPeerSignature({ peerKeys }: MemberKeys, message: Uint8Array, { signer, signature }: Signed): boolean {
  const key = peerKeys[signer];
  return key !== undefined && verifyEd25519(key, message, signature);
}

/** Adds late votes of members that have not signed yet to a verified finalization, and verifies these votes. */
export function extendCertificate(
  members: MemberKeys,
  finalization: Verified<Certificate>,
  votes: readonly Signed[],
): Assembly<Ballot> {
  const fresh = votes.filter((vote) => !finalization.signers.includes(vote.signer));
  if (fresh.length === 0) return { kind: "assembled", certificate: finalization };
  const signers = [...finalization.signers, ...fresh.map((vote) => vote.signer)].sort((a, b) => a - b);
  if (!isAscending(signers)) throw new Error("a certificate is extended by one vote a member");
  const added = aggregate(members, ballotBytes(members.config.chainId, finalization), fresh);
  if (added.kind === "bad") return added;
  const signature = addAggregates(finalization.signature, added.signature);
  return { kind: "assembled", certificate: verified({ ...finalization, signers, signature }) };
}

/** Returns whether the seats are strictly ascending, so that none occurs twice. */
function isAscending(signers: readonly SeatIndex[]): boolean {
  return signers.every((seat, i) => i === 0 || (signers[i - 1] ?? 0) < seat);
}

/** Verifies a certificate from a peer or the disk; undefined unless a quorum of its epoch's set signed it. */
export function verifyCertificate<C extends AnyBallot & Quorum>(
  members: MemberKeys,
  certificate: C,
): Verified<C> | undefined {
  if (!isQuorum(members, certificate)) return undefined;
  const { signers, signature } = certificate;
  const message = ballotBytes(members.config.chainId, certificate);
  const isGood = isPeerSigned(members.config, certificate.kind)
    ? verifyPeerSignatures(members, message, certificate)
    : verifyAggregate(members, { message, signers, signature });
  return isGood ? verified(certificate) : undefined;
}

function verifyPeerSignatures(members: MemberKeys, message: Uint8Array, { signers, signature }: Quorum): boolean {
  const signatureOf = (i: number) => signature.subarray(i * peerSignatureLength, (i + 1) * peerSignatureLength);
  return (
    signature.length === signers.length * peerSignatureLength &&
    signers.every((signer, i) => verifyPeerSignature(members, message, { signer, signature: signatureOf(i) }))
  );
}

/** Verifies that the certificate finalizes this very block. A notarization does not, nor another's finalization. */
export function verifyFinalization(
  members: MemberKeys,
  block: Pick<Block, "hash"> | undefined,
  certificate: Certificate | undefined,
): Verified<Certificate> | undefined {
  if (certificate?.kind !== "finalize" || certificate.block !== block?.hash) return undefined;
  return verifyCertificate(members, certificate);
}

/** Verifies many certificates together; undefined if any is bad. */
export function verifyCertificates(
  members: MemberKeys,
  certificates: readonly Certificate[],
): readonly Verified<Certificate>[] | undefined {
  const { config } = members;
  const { listed = [], summed = [] } = Object.groupBy(certificates, ({ kind }) =>
    isPeerSigned(config, kind) ? "listed" : "summed",
  );
  const sums = summed.map((certificate) => ({ ...certificate, message: ballotBytes(config.chainId, certificate) }));
  const areGood =
    summed.every((certificate) => isQuorum(members, certificate)) &&
    listed.every((certificate) => verifyCertificate(members, certificate)) &&
    verifyAggregates(members, sums);
  return areGood ? certificates.map(verified) : undefined;
}

/** Returns whether the signers are distinct members of the epoch's set with a quorum's power. */
function isQuorum({ config, keys }: MemberKeys, { signers, epoch }: Pick<Certificate, "signers" | "epoch">): boolean {
  if (epoch !== config.epoch || !isAscending(signers) || signers.some((seat) => seat >= keys.length)) return false;
  return powerOf(config, signers) >= computeThresholds(config.members, config.faultModel).quorum;
}

export function verifyVote(members: MemberKeys, vote: Vote): Verified<Vote> | undefined {
  const { config, keys } = members;
  if (!keys[vote.signer] || vote.epoch !== config.epoch) return undefined;
  const message = ballotBytes(config.chainId, vote);
  const isGood = isPeerSigned(config, vote.kind)
    ? verifyPeerSignature(members, message, vote)
    : verifyAggregate(members, { message, signers: [vote.signer], signature: vote.signature });
  return isGood ? verified(vote) : undefined;
}

function verified<T>(value: T): Verified<T> {
  return value as Verified<T>;
}
