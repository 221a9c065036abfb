/**
 * The trust of a proof's reader, and how it passes to later validator sets.
 *
 * The set of a later epoch is under the root that a header of that epoch names. The reader believes it if a quorum of
 * that set finalized the header and the signers include more than F power of the set trusted so far. Then at least one
 * correct member of the trusted set voted in that epoch on a notarized root, hence with the true set. One change moves
 * at most F power, so trust always reaches the next epoch's set. Epochs may be skipped while enough trusted members
 * sign.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import { blockHash } from "../../codec/block.ts";
import type { Certificate, Digest, EpochConfig, Header, Member } from "../../consensus/types.ts";
import { epoch, height, zeroDigest } from "../../consensus/types.ts";
import { computeThresholds } from "../../consensus/voting-power.ts";
import { parseCanonicalJson } from "../canonical-json.ts";
import {
  initialChainState,
  type ProvesPossession,
  possessionHolds,
  type ValidatorSet,
  withoutFormerKeys,
} from "../state/chain-state.ts";
import type { Genesis } from "../state/genesis.ts";
import { parseValidatorSet } from "../state/state-schema.ts";
import { provesComponent } from "../trees/state-root.ts";
import type { Handover } from "./settlement-proof-codec.ts";

export interface SignatureChecks {
  /** Returns whether a quorum of the config's set signed. It is called with unverified sets, and must not throw. */
  readonly verifyCertificate: (certificate: Certificate, config: EpochConfig) => boolean;
  /** A key without proof of possession could cancel out others. */
  readonly provesPossession: ProvesPossession;
}

/** A validator set that the reader trusts, with a block at which it was the chain's. */
export interface TrustedSet {
  readonly config: EpochConfig;
  readonly set: ValidatorSet;
  readonly height: number;
  /** Time of that block, ms since the Unix epoch. The trusting period (`trust-anchor.ts`) counts from it. */
  readonly time: number;
}

/** The starting point of trust: the set of genesis or of an anchor file, with functions that check signatures. */
export interface TrustAnchor extends TrustedSet, SignatureChecks {}

export interface Refused {
  readonly kind: "refused";
  readonly reason: string;
  /** Present if the claim may be true, but this reader cannot tell. */
  readonly undecided?: "anchor-expired" | "signers-not-trusted" | "ahead-of-clock";
}

export const refuse = (reason: string): Refused => ({ kind: "refused", reason });

/** Returns the set as trusted at a block of the chain. */
export function trustedSetOf(
  set: ValidatorSet,
  block: { readonly chainId: Digest; readonly height: number; readonly time: number },
): TrustedSet {
  const { members, faultModel, requiredRegions, parameters } = set;
  const { chainId, time } = block;
  const config: EpochConfig = {
    chainId,
    epoch: epoch(set.epoch),
    members,
    faultModel,
    coverage: { requiredRegions },
    parameters,
    // Proofs do not depend on these two: only voters need the beacon and the anchor.
    beacon: zeroDigest,
    anchor: { hash: zeroDigest, height: height(0), time, rootHeight: height(0), root: zeroDigest },
  };
  return { config, set, height: block.height, time };
}

/** Returns the anchor with the set of epoch 0 from genesis. */
export function genesisAnchor(genesis: Genesis, chainId: Digest, checks: SignatureChecks): TrustAnchor {
  const set = withoutFormerKeys(initialChainState(genesis, chainId).set);
  return { ...checks, ...trustedSetOf(set, { chainId, height: 0, time: genesis.time }) };
}

/** Returns whether the certificate finalizes the header's own block. */
export function finalizes(header: Header, certificate: Certificate): boolean {
  return (
    certificate.kind === "finalize" &&
    certificate.block === blockHash(header) &&
    certificate.view === header.view &&
    certificate.epoch === header.epoch
  );
}

/** Returns the set of the header's epoch, if its canonical bytes are under the root that the header names. */
export function provenSet(
  handover: Omit<Handover, "finalization">,
): { readonly kind: "set"; readonly set: ValidatorSet } | Refused {
  const { header, setPath } = handover;
  if (!provesComponent(hexToBytes(header.root), "validators", sha256(handover.set), setPath))
    return refuse("the validator set is not under the header's root");
  const set = parseHandoverSet(handover);
  return set?.epoch === header.epoch
    ? { kind: "set", set }
    : refuse("the validator set is not that of the header's epoch");
}

/** Returns a function of a seat of `members`: its power in the trusted set, 0 if it is not the same member there. */
function powerIn(trusted: readonly Member[], members: readonly Member[]): (seat: number) => number {
  const powers = new Map(trusted.map((member) => [`${member.blsKey} ${member.peerKey}`, member.power]));
  return (seat) => {
    const member = members[seat];
    return (member && powers.get(`${member.blsKey} ${member.peerKey}`)) ?? 0;
  };
}

/**
 * Returns the power of the trusted set that signers must exceed to prove anything. The crash model has no Byzantine
 * members, so one signer is enough.
 */
export function trustThreshold({ members, faultModel }: Pick<EpochConfig, "members" | "faultModel">): number {
  return faultModel === "Byzantine" ? computeThresholds(members, faultModel).fault : 0;
}

type Voters = Pick<EpochConfig, "members" | "faultModel"> & { readonly epoch: number };

/** Returns the validator set to which a handover passes trust. */
export function parseHandoverSet({ set }: Pick<Handover, "set">): ValidatorSet | undefined {
  return parseValidatorSet(parseCanonicalJson(set));
}

/** Returns the set to which a handover passes trust, as trusted at its block. The handover must be verified. */
export const trustedSetAfter = (handover: Handover): TrustedSet =>
  trustedSetOf(parseHandoverSet(handover)!, handover.header);

/**
 * Selects few handovers that lead from a trusted set to the last one, because the verifier checks the signatures of
 * each. `known`: ascending by epoch, read only when needed. Returns undefined if they do not lead there.
 */
export function selectHandoverPath(
  from: Voters,
  known: readonly (() => Handover | undefined)[],
  last: Handover,
): readonly Handover[] | undefined {
  const all = [...known, () => last];
  const path: Handover[] = [];
  let trusted = from;
  let at = -1;
  while (trusted.epoch < last.header.epoch) {
    const step = findFarthestHandover(trusted, all, at + 1, last.header.epoch);
    if (!step) return undefined;
    ({ at, set: trusted } = step);
    if (step.handover !== last) path.push(step.handover);
  }
  return path;
}

/**
 * Returns the last handover if possible, otherwise the farthest that more than F power of the trusted set signed, found
 * by bisection. Members leave over time, so nearer ones qualify too; if some do not, a nearer one is found and the way
 * gets slightly longer.
 */
function findFarthestHandover(
  trusted: Voters,
  all: readonly (() => Handover | undefined)[],
  from: number,
  epoch: number,
) {
  const probe = (at: number) => {
    const handover = all[at]?.();
    const set = handover && parseHandoverSet(handover);
    if (!set || set.epoch <= trusted.epoch || set.epoch > epoch) return undefined;
    const power = powerIn(trusted.members, set.members);
    const signed = handover.finalization.signers.reduce((sum, seat) => sum + power(seat), 0);
    return signed > trustThreshold(trusted) ? { at, handover, set } : undefined;
  };
  let found = probe(all.length - 1);
  if (found) return found;
  for (let [low, high] = [from, all.length - 2]; low <= high;) {
    const middle = Math.ceil((low + high) / 2);
    const here = probe(middle);
    if (here) [found, low] = [here, middle + 1];
    else high = middle - 1;
  }
  return found;
}

type Trusted = { readonly kind: "trusted" } & TrustedSet;

/** A final header with the set of its epoch, which the caller has found under the header's root. */
interface SignedHeader extends Pick<Handover, "header" | "finalization"> {
  readonly set: ValidatorSet;
}

/** Passes trust from `trusted` to a later epoch's set. */
export function verifyHandover(checks: SignatureChecks, trusted: EpochConfig, handover: Handover): Trusted | Refused {
  const { header } = handover;
  if (header.epoch <= trusted.epoch)
    return refuse(`it is of epoch ${header.epoch}, the trust anchor of epoch ${trusted.epoch}`);
  const proven = provenSet(handover);
  return proven.kind === "refused" ? proven : verifySigners(checks, trusted, { ...handover, set: proven.set });
}

/**
 * Passes trust along handovers that ascend by epoch. They may have been selected for a reader with another anchor, so
 * those that do not lead on are passed over. The walk ends at the first false one, and `refusal` says what is wrong.
 */
export function passTrust<From extends Pick<TrustedSet, "config">>(
  checks: SignatureChecks,
  from: From,
  handovers: readonly Handover[],
): { readonly trusted: From | TrustedSet; readonly followed: readonly Handover[]; readonly refusal?: Refused } {
  let trusted: From | TrustedSet = from;
  const followed: Handover[] = [];
  for (const handover of handovers) {
    if (handover.header.epoch <= trusted.config.epoch) continue;
    const next: Trusted | Refused = verifyHandover(checks, trusted.config, handover);
    if (next.kind === "trusted") {
      trusted = next;
      followed.push(handover);
    } else if (!next.undecided) return { trusted, followed, refusal: next };
  }
  return { trusted, followed };
}

/** Verifies a header of any epoch, also of one before the anchor's. The caller checks the anchor's age. */
export function verifyFromAnchor(
  anchor: Pick<TrustAnchor, "config"> & SignatureChecks,
  handovers: readonly Handover[],
  last: SignedHeader,
): Trusted | Refused {
  const { trusted, refusal } = passTrust(anchor, anchor, handovers);
  return refusal ?? verifySigners(anchor, trusted.config, last);
}

/** Verifies a header by its own set, even if the anchor has another set for that epoch, as happens in a fork. */
export function verifyOtherSet(anchor: TrustAnchor, signed: SignedHeader): Trusted | Refused {
  const { config } = trustedSetOf(signed.set, signed.header);
  const verifyCertificate = (certificate: Certificate) => anchor.verifyCertificate(certificate, config);
  return verifySigners({ ...anchor, verifyCertificate }, anchor.config, signed);
}

/** Verifies that a quorum of the header's set finalized it, with a correct member of the trusted set among them. */
function verifySigners(
  checks: SignatureChecks,
  trusted: EpochConfig,
  { set, header, finalization }: SignedHeader,
): Trusted | Refused {
  if (header.chainId !== trusted.chainId || set.faultModel !== trusted.faultModel)
    return refuse("it is of another chain");
  if (!finalizes(header, finalization)) return refuse("the certificate does not finalize the header's block");
  // One trusted member could otherwise take every seat of an invented set, and count once for each.
  if (new Set(set.members.map(({ blsKey }) => blsKey)).size < set.members.length)
    return refuse("the validator set names a key twice");

  const trustedPower = powerIn(trusted.members, set.members);
  const signed = finalization.signers.reduce((sum, seat) => sum + trustedPower(seat), 0);
  if (signed <= trustThreshold(trusted)) {
    const reason = `${signed} power of the trusted set of epoch ${trusted.epoch} signed for epoch ${header.epoch}`;
    return { ...refuse(reason), undecided: "signers-not-trusted" };
  }
  for (const seat of finalization.signers) {
    const member = set.members[seat];
    if (!member) return refuse("a signer is not in the set");
    if (trustedPower(seat) > 0) continue;
    if (!possessionHolds(member, set.possession[seat] ?? "", checks.provesPossession))
      return refuse(`the proof of possession of ${member.id} is not its key's`);
  }
  const next = trustedSetOf(set, header);
  if (!checks.verifyCertificate(finalization, header.epoch === trusted.epoch ? trusted : next.config))
    return refuse(`the finalization is not signed by a quorum of the set of epoch ${header.epoch}`);
  return { kind: "trusted", ...next };
}
