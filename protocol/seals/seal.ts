/**
 * A seal: a quorum's ML-DSA-65 signatures of a settled header (docs/reference/formats.md, Seal). Nothing here relies on
 * BLS or Ed25519.
 */
import { hexToBytes } from "@noble/hashes/utils.js";
import { mlDsaPublicKeyLength, mlDsaSignatureLength, verifyMlDsa } from "../../lib/keys/ml-dsa.ts";
import { concat, createReader, createWriter, toHex } from "../codec/binary-reader-writer.ts";
import { blockHash, decodeHeader, encodeHeader, headerLength } from "../codec/block.ts";
import { domain } from "../codec/certificate.ts";
import type { Header } from "../consensus/types.ts";
import { computeThresholds } from "../consensus/voting-power.ts";
import { sha256 } from "../crypto/hash.ts";
import type { Signers } from "../crypto/quorum-certificate-verification.ts";
import { type Handover, writeSized } from "../ledger/proofs/settlement-proof-codec.ts";
import {
  provenSet,
  type Refused,
  refuse,
  type TrustedSet,
  trustedSetOf,
  trustThreshold,
} from "../ledger/proofs/validator-set-handover.ts";
import { sealKeysOf, type ValidatorSet } from "../ledger/state/chain-state.ts";
import { maxMembers } from "../ledger/state/membership/seat-limits.ts";
import { componentPathLength } from "../ledger/trees/state-root.ts";

export interface Seal extends Omit<Handover, "finalization"> {
  /** `set`, parsed. It is under the header's root. */
  readonly validators: ValidatorSet;
  /** Each signer's public key followed by its signature, by the hexadecimal `sealKeyOf` the public key. */
  readonly shares: ReadonlyMap<string, Uint8Array>;
}

const mlDsa65 = 1;
const shareLength = mlDsaPublicKeyLength + mlDsaSignatureLength;

/** Returns the 33 bytes by which the state names a seal key: the algorithm, and the public key's SHA-256. */
const sealKeyOf = (publicKey: Uint8Array): Uint8Array => concat(Uint8Array.of(mlDsa65), sha256(publicKey));

/** Returns the proof of possession by which a member registers all its keys. */
export const possessionOf = ({ bls, peer, seal }: Pick<Signers, "bls" | "peer" | "seal">): Uint8Array =>
  bls.provePossession(peer.publicKey, seal && sealKeyOf(seal.publicKey));

export const signerOfShare = (share: Uint8Array): string => toHex(sealKeyOf(share.subarray(0, mlDsaPublicKeyLength)));

/** Returns the 32 bytes that members sign. */
export function sealDigest(header: Header): Uint8Array {
  const turn = createWriter(16);
  turn.u64(header.epoch);
  turn.u64(header.view);
  return sha256(domain("seal"), hexToBytes(header.chainId), turn.finish(), hexToBytes(blockHash(header)));
}

export const verifyShare = (header: Header, share: Uint8Array): boolean =>
  verifyMlDsa(share.subarray(0, mlDsaPublicKeyLength), sealDigest(header), share.subarray(mlDsaPublicKeyLength));

/** Counted over the set's seats, so a key that takes many seats of an invented set gains nothing in a trusted one. */
const signedPower = (set: ValidatorSet, { shares }: Seal): number =>
  sealKeysOf(set).reduce((sum, key, seat) => sum + (shares.has(key) ? set.members[seat]!.power : 0), 0);

export const hasQuorum = (set: ValidatorSet, seal: Seal): boolean =>
  signedPower(set, seal) >= computeThresholds(set.members, set.faultModel).quorum;

/** Returns whether the members that have seal keys are a quorum. */
export const canSeal = (set: ValidatorSet): boolean =>
  sealKeysOf(set).reduce((sum, key, seat) => sum + (key === "" ? 0 : set.members[seat]!.power), 0) >=
  computeThresholds(set.members, set.faultModel).quorum;

/** Returns whether a correct member of the trusted set is among the signers. It checks no signature. */
export const vouchesFor = (trusted: ValidatorSet, seal: Seal): boolean =>
  signedPower(trusted, seal) > trustThreshold(trusted);

/** Equal for two sets exactly if the same seal keys have the same powers. */
export const sealersOf = (set: ValidatorSet): string =>
  sealKeysOf(set)
    .map((key, seat) => `${key} ${set.members[seat]!.power}`)
    .join();

/** Checks everything but the signatures; undefined if the seal follows from the trusted set. */
export function checkSigners(chainId: string, trusted: ValidatorSet, seal: Seal): Refused | undefined {
  const { header, validators } = seal;
  if (header.chainId !== chainId || validators.faultModel !== trusted.faultModel)
    return refuse("a seal is of another chain");
  if (!vouchesFor(trusted, seal)) {
    const reason = `too few seal keys of the trusted set of epoch ${trusted.epoch} signed the seal of epoch ${header.epoch}`;
    return { ...refuse(reason), undecided: "signers-not-trusted" };
  }
  if (hasQuorum(header.epoch === trusted.epoch ? trusted : validators, seal)) return undefined;
  return refuse(`the seal of epoch ${header.epoch} is not signed by a quorum`);
}

/**
 * Follows seals from the anchor, and returns the set of the last one. Those before it that do not lead on are passed
 * over, because they may be for a reader with another anchor. The caller checks the anchor's age.
 */
export function verifySeals(
  anchor: TrustedSet,
  seals: readonly Seal[],
): ({ readonly kind: "trusted" } & TrustedSet) | Refused {
  if (sealKeysOf(anchor.set).every((key) => key === "")) return refuse("the trust anchor has no seal keys");
  let trusted = anchor.set;
  for (const [i, seal] of seals.entries()) {
    const isLast = i === seals.length - 1;
    const refusal = checkSigners(anchor.config.chainId, trusted, seal);
    if (!isLast && (refusal?.undecided || seal.header.epoch <= trusted.epoch)) continue;
    if (refusal) return refusal;
    if (!seal.shares.values().every((share) => verifyShare(seal.header, share)))
      return refuse(`the seal of epoch ${seal.header.epoch} has an invalid signature`);
    trusted = seal.validators;
    if (isLast) return { kind: "trusted", ...trustedSetOf(trusted, seal.header) };
  }
  return refuse("it has no seal");
}

export const sealLength = ({ set, shares }: Seal): number =>
  headerLength + 4 + set.length + componentPathLength + 2 + shares.size * (1 + shareLength);

export function encodeSeals(seals: readonly Seal[]): Uint8Array {
  const out = createWriter();
  for (const { header, set, setPath, shares } of seals) {
    out.bytes(encodeHeader(header));
    writeSized(out, set);
    out.bytes(setPath);
    out.u16(shares.size);
    for (const share of shares.values()) {
      out.u8(mlDsa65);
      out.bytes(share);
    }
  }
  return out.finish();
}

/** Returns undefined if the layout is invalid, a signer is repeated or no member, or a set is not under its header's root. */
export function decodeSeals(bytes: Uint8Array): Seal[] | undefined {
  const input = createReader(bytes);
  const seals: Seal[] = [];
  while (input.remaining > 0) {
    const header = decodeHeader(input.bytes(headerLength));
    const set = input.bytes(input.u32());
    const setPath = input.bytes(componentPathLength);
    const count = input.u16();
    const shares = new Map<string, Uint8Array>();
    for (let i = 0; i < Math.min(count, maxMembers) && input.u8() === mlDsa65; i++) {
      const share = input.bytes(shareLength);
      shares.set(signerOfShare(share), share);
    }
    if (input.failed || header.kind === "refused" || shares.size !== count) return undefined;
    const proven = provenSet({ header: header.value, set, setPath });
    if (proven.kind === "refused") return undefined;
    // Anyone can sign with keys of their own, and so pad a genuine seal until others no longer fit a proof.
    if (!new Set(sealKeysOf(proven.set)).isSupersetOf(shares)) return undefined;
    seals.push({ header: header.value, set, setPath, validators: proven.set, shares });
  }
  return seals;
}
