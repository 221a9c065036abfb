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
import { blockHash } from "../codec/block.ts";
import type { Certificate, Digest, EpochConfig, Header, Member } from "../consensus/types.ts";
import { epoch, height, zeroDigest } from "../consensus/types.ts";
import { computeThresholds } from "../consensus/voting-power.ts";
import type { ValidatorSet } from "./chain-state.ts";
import { type Genesis, parseCanonicalJson } from "./genesis.ts";
import { type Handover, maxHandovers } from "./settlement-proof-codec.ts";
import { provesComponent } from "./state-root.ts";
import { parseValidatorSet } from "./state-schema.ts";
import { type ProvesPossession, possessionHolds } from "./validator-set-changes.ts";

/**
 * The starting point of trust: an epoch's validator set, from genesis or from a checkpoint obtained out of band, with
 * functions that check signatures.
 */
export interface TrustAnchor {
  readonly config: EpochConfig;
  /** Returns whether a quorum of the config's set signed the certificate. */
  readonly verifyCertificate: (certificate: Certificate, config: EpochConfig) => boolean;
  /** Absent: later epochs' proofs are refused. A key without proof of possession could cancel out others. */
  readonly provesPossession?: ProvesPossession;
}

export type Refused = { readonly kind: "refused"; readonly reason: string };

export const refuse = (reason: string): Refused => ({ kind: "refused", reason });

/** Returns the anchor with the set of epoch 0 from genesis. */
export function genesisAnchor(
  genesis: Genesis,
  chainId: Digest,
  crypto: Pick<TrustAnchor, "verifyCertificate" | "provesPossession">,
): TrustAnchor {
  const members = genesis.members.map(({ proofOfPossession: _, ...member }) => member);
  const config: EpochConfig = {
    chainId,
    epoch: epoch(0),
    members,
    faultModel: genesis.faultModel,
    coverage: {
      requiredRegions: genesis.requiredRegions ?? Object.fromEntries(members.map(({ region }) => [region, 1])),
    },
    parameters: genesis.parameters,
    // Proofs do not depend on these two: only voters need the beacon and the anchor.
    beacon: zeroDigest,
    anchor: { hash: zeroDigest, height: height(0), time: genesis.time, rootHeight: height(0), root: zeroDigest },
  };
  return { ...crypto, config };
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

/** Returns whether the set's canonical bytes are under the root that the header names. */
export function setIsUnderRoot({ set, setPath, header }: Handover): boolean {
  return provesComponent(hexToBytes(header.root), "validators", sha256(set), setPath);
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
function trustThreshold({ members, faultModel }: Pick<EpochConfig, "members" | "faultModel">): number {
  return faultModel === "Byzantine" ? computeThresholds(members, faultModel).fault : 0;
}

type TrustedSet = Pick<EpochConfig, "members" | "faultModel"> & { readonly epoch: number };

/** Returns the validator set to which a handover passes trust. */
export function parseHandoverSet({ set }: Pick<Handover, "set">): ValidatorSet | undefined {
  return parseValidatorSet(parseCanonicalJson(set));
}

/**
 * Selects few handovers that lead from a trusted set to the last one, because the verifier checks the signatures of
 * each. `known`: ascending by epoch, read only when needed. Returns undefined if `limit` of them are not enough.
 */
export function selectHandoverPath(
  from: TrustedSet,
  known: readonly (() => Handover | undefined)[],
  last: Handover,
  limit = maxHandovers,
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
    if (path.length > limit) return undefined;
  }
  return path;
}

/**
 * Returns the last handover if possible, otherwise the farthest that more than F power of the trusted set signed, found
 * by bisection. Members leave over time, so nearer ones qualify too; if some do not, a nearer one is found and the way
 * gets slightly longer.
 */
function findFarthestHandover(
  trusted: TrustedSet,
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
  for (let [low, high] = [from, all.length - 2]; low <= high; ) {
    const middle = Math.ceil((low + high) / 2);
    const here = probe(middle);
    if (here) [found, low] = [here, middle + 1];
    else high = middle - 1;
  }
  return found;
}

/** Passes trust from `trusted` to a later epoch's set. */
export function verifyHandover(
  anchor: TrustAnchor,
  trusted: EpochConfig,
  handover: Handover,
): { readonly kind: "trusted"; readonly config: EpochConfig } | Refused {
  const { header, finalization } = handover;
  if (header.chainId !== trusted.chainId) return refuse("it is of another chain");
  if (header.epoch <= trusted.epoch)
    return refuse(`it is of epoch ${header.epoch}, the trust anchor of epoch ${trusted.epoch}`);
  if (!anchor.provesPossession)
    return refuse(`it is of epoch ${header.epoch}, the trust anchor of epoch ${trusted.epoch} alone`);
  if (!setIsUnderRoot(handover)) return refuse("the validator set is not under the header's root");
  const set = parseHandoverSet(handover);
  if (!set || set.epoch !== header.epoch || set.faultModel !== trusted.faultModel)
    return refuse("the validator set is not that of the header's epoch");

  const trustedPower = powerIn(trusted.members, set.members);
  const signed = finalization.signers.reduce((sum, seat) => sum + trustedPower(seat), 0);
  if (signed <= trustThreshold(trusted))
    return refuse(`${signed} power of the set trusted before signed for epoch ${header.epoch}`);
  for (const seat of finalization.signers) {
    const member = set.members[seat];
    if (!member) return refuse("a signer is not in the set");
    if (trustedPower(seat) > 0) continue;
    if (!possessionHolds(member, set.possession[seat] ?? "", anchor.provesPossession))
      return refuse(`the proof of possession of ${member.id} is not its key's`);
  }
  const { members, requiredRegions, parameters } = set;
  const config = { ...trusted, epoch: header.epoch, members, coverage: { requiredRegions }, parameters };
  if (!finalizes(header, finalization)) return refuse("the certificate does not finalize the header's block");
  if (!anchor.verifyCertificate(finalization, config))
    return refuse(`the finalization is not signed by a quorum of the set of epoch ${header.epoch}`);
  return { kind: "trusted", config };
}
