/** Checks everything about a proposal that does not depend on its ancestors. */
import { hexToBytes } from "@noble/hashes/utils.js";
import { type Ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { signedBytes } from "../codec/certificate.ts";
import { regionsIn } from "../consensus/regions/bitmap.ts";
import type {
  CoverageChange,
  EpochConfig,
  GovernanceTransaction,
  Header,
  Proposal,
  Statement,
  Verified,
} from "../consensus/types.ts";
import { type MemberKeys, verifyReveal } from "./bls.ts";
import { verifyCertificate, verifyVote } from "./quorum-certificate-verification.ts";
import { verifyZoneCertificate } from "./zone-certificate.ts";

export type ProposalCheck =
  | { readonly kind: "verified"; readonly proposal: Verified<Proposal> }
  /** The named member did not sign it, so it says nothing about that member. */
  | { readonly kind: "forged"; readonly reason: string }
  /** The proposer signed it and it is wrong, so the view can be given up. */
  | { readonly kind: "invalid"; readonly reason: string };

export function signProposal(
  signer: Ed25519Signer,
  config: EpochConfig,
  proposal: Omit<Proposal, "signature">,
): Proposal {
  return { ...proposal, signature: signer.sign(proposalBytes(config, proposal)) };
}

function proposalBytes({ chainId }: EpochConfig, { block }: Omit<Proposal, "signature">): Uint8Array {
  return signedBytes("proposal", chainId, { epoch: block.header.epoch, view: block.header.view, block: block.hash });
}

/** Returns whether the member signed this in the epoch of these keys. */
export function verifyStatement(members: MemberKeys, statement: Statement): boolean {
  const { kind, signer, signature } = statement;
  const { chainId, members: seats } = members.config;
  if (kind !== "proposal") return verifyVote(members, { ...statement, kind }) !== undefined;
  const key = seats[signer]?.peerKey;
  return key !== undefined && verifyEd25519(hexToBytes(key), signedBytes(kind, chainId, statement), signature);
}

/** Zones' certificates that are checked without yielding, so that a usual block's votes wait for no other work. */
const promptCertificates = 8;

/** The ledger's current rules for a block. */
export interface BlockRules {
  isAdmissibleInBlock(transaction: GovernanceTransaction, block: Header): boolean;
}

/**
 * Checks the leader's signature, the reveal, zones' certificates, coverage changes, and by `rules` governance.
 * The decoder has checked the bytes, the core decides whether the block fits the chain, and the attached
 * finalization is verified when the core asks for it. Yields before each change and transaction, because a leader may
 * put in as many as fit.
 */
export function* verifyProposal(
  members: MemberKeys,
  proposal: Proposal,
  rules: BlockRules,
): Generator<void, ProposalCheck> {
  const { config } = members;
  const { header, body } = proposal.block;
  const proposer = config.members[header.proposer];
  if (!proposer || header.epoch !== config.epoch) return { kind: "forged", reason: "its proposer is not in the set" };
  if (!verifyEd25519(hexToBytes(proposer.peerKey), proposalBytes(config, proposal), proposal.signature)) {
    return { kind: "forged", reason: "the signature is not its proposer's" };
  }
  const due = header.view % config.parameters.revealInterval === 0;
  if (due !== (header.reveal !== undefined)) return { kind: "invalid", reason: "a reveal is missing or not due" };
  if (header.reveal && !verifyReveal(members, header, header.reveal))
    return { kind: "invalid", reason: "the reveal is not its proposer's" };
  for (const [i, batch] of body.batches.filter(({ zone }) => zone !== "").entries()) {
    if (i >= promptCertificates) yield;
    if (!verifyZoneCertificate(config, batch))
      return { kind: "invalid", reason: "a batch that its zone has not certified" };
  }
  for (const change of body.coverage) {
    yield;
    if (!provesChange(members, change)) return { kind: "invalid", reason: "a coverage change without its quorum" };
  }
  // Each is judged by the epoch's first state. One that followed another change could be refused, and lose its turn.
  if (body.governance.slice(0, -1).some(({ closesEpoch }) => closesEpoch))
    return { kind: "invalid", reason: "a governance transaction follows one that closes the epoch" };
  for (const transaction of body.governance) {
    yield;
    if (!rules.isAdmissibleInBlock(transaction, header))
      return { kind: "invalid", reason: "a governance transaction that no block may carry now" };
  }
  return { kind: "verified", proposal: proposal as Verified<Proposal> };
}

function provesChange(members: MemberKeys, { kind, regions, certificate }: CoverageChange): boolean {
  const named = regionsIn(members.config, certificate.regions);
  const expected = kind === "degrade-region" ? "suspect" : "sight";
  return (
    certificate.kind === expected &&
    named.length === regions.length &&
    named.every((region, i) => region === regions[i]) &&
    verifyCertificate(members, certificate) !== undefined
  );
}
