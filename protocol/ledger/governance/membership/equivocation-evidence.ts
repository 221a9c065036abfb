/**
 * Builds and checks evidence of equivocation: two signed statements of one member about one view that the rules never
 * allow together (docs/reference/formats.md, Evidence). The transaction itself is unsigned, because the statements are
 * signed.
 */
import { hexToBytes } from "@noble/hashes/utils.js";
import { bytesEqual, createReader, createWriter, toHex, type Writer } from "../../../codec/binary-reader-writer.ts";
import {
  peerCodes,
  peerSignatureLength,
  signatureLength,
  signedBytes,
  signedCode,
  statementCode,
  statementKindOf,
} from "../../../codec/certificate.ts";
import { type Decoded, decoded, memoizeParser, refused } from "../../../codec/decode-result.ts";
import { evidenceMagic } from "../../../consensus/governance/transaction-header.ts";
import type {
  Digest,
  Epoch,
  Evidence,
  GovernanceTransaction,
  Member,
  Proposal,
  Statement,
  View,
} from "../../../consensus/types.ts";
import { epoch, view, zeroDigest } from "../../../consensus/types.ts";
import { accountableKeys, type LedgerSet } from "../../state/chain-state.ts";

/** A statement without epoch, view and signer, which the whole proof shares. */
type EvidenceStatement = Pick<Statement, "kind" | "block" | "signature">;
type Claim = Pick<Statement, "kind" | "block">;

export interface EquivocationProof {
  readonly chainId: Digest;
  readonly epoch: Epoch;
  readonly view: View;
  /** The member's BLS key, hexadecimal, because seats get new numbers in each epoch. */
  readonly blsKey: string;
  /** Ascending by kind, then by block. */
  readonly statements: readonly [EvidenceStatement, EvidenceStatement];
}

/** Checks single signatures with `crypto/`. Keys and signatures are bytes; the result is false for malformed ones. */
export interface EvidenceCrypto {
  readonly verifyEd25519: (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;
  readonly verifyBls: (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;
}

/** Room for a signature: the length of one by a BLS key. Those by a peer key are followed by zeros. */
const signatureBytes = signatureLength;

/**
 * Returns the transaction for evidence that the core reported; undefined if it proves nothing. `offender`: the member
 * as in the epoch's set.
 */
export function evidenceTransaction(
  chainId: Digest,
  offender: Pick<Member, "blsKey">,
  evidence: Evidence,
): GovernanceTransaction | undefined {
  const [first, second] =
    evidence.kind === "conflicting-votes"
      ? [evidence.first, evidence.second]
      : [statementOfProposal(evidence.first), statementOfProposal(evidence.second)];
  return buildEvidence(chainId, offender, first, second);
}

/** Returns the same for two statements of the offender. */
export function buildEvidence(
  chainId: Digest,
  { blsKey }: Pick<Member, "blsKey">,
  first: Statement,
  second: Statement,
): GovernanceTransaction | undefined {
  if (!areContradictory(first, second)) return undefined;
  const { epoch: at, view: viewNumber } = first;
  const bytes = encodeEvidence({ chainId, epoch: at, view: viewNumber, blsKey, statements: sortPair(first, second) });
  return { bytes, closesEpoch: true };
}

export function statementOfProposal({ block: { hash, header }, signature }: Proposal): Statement {
  const { epoch: at, view: viewNumber, proposer } = header;
  return { kind: "proposal", epoch: at, view: viewNumber, block: hash, signer: proposer, signature };
}

/** Returns whether the rules never allow one member to sign both. */
export function areContradictory(one: Statement, other: Statement): boolean {
  return one.view === other.view && one.epoch === other.epoch && contradicts(...sortPair(one, other));
}

function sortPair<S extends Claim>(one: S, other: S): readonly [S, S] {
  return sortKey(one) < sortKey(other) ? [one, other] : [other, one];
}

const sortKey = ({ kind, block }: Claim) => `${statementCode(kind)} ${block}`;

/** Returns true for two blocks in one view, and for nullify with finalize (rules 0, 1 and 2). */
function contradicts(first: Claim, second: Claim): boolean {
  if (first.kind === second.kind) return first.kind !== "nullify" && first.block !== second.block;
  return first.kind === "nullify" && second.kind === "finalize";
}

export function encodeEvidence(proof: EquivocationProof): Uint8Array {
  const out = createWriter(384);
  out.bytes(evidenceMagic);
  out.u16(1);
  out.u16(0);
  out.digest(proof.chainId);
  out.u64(proof.epoch);
  out.u64(proof.view);
  out.bytes(hexToBytes(proof.blsKey));
  for (const statement of proof.statements) writeStatement(out, statement);
  return out.finish();
}

function writeStatement(out: Writer, { kind, block, signature }: EvidenceStatement): void {
  out.u32(signedCode(kind, signature.length === peerSignatureLength));
  out.digest(block);
  const padded = new Uint8Array(signatureBytes);
  padded.set(signature);
  out.bytes(padded);
}

export const parseEvidence = memoizeParser(parse);

function parse(bytes: Uint8Array): Decoded<EquivocationProof> {
  const input = createReader(bytes);
  if (!bytesEqual(input.bytes(4), evidenceMagic) || input.u16() !== 1 || input.u16() !== 0)
    return refused("evidence: magic or version");
  const chainId = input.digest();
  const epochNumber = input.u64();
  const viewNumber = input.u64();
  const blsKey = toHex(input.bytes(48));
  const read = (): EvidenceStatement | undefined => {
    const code = input.u32();
    const kind = statementKindOf(code) ?? peerCodes.get(code);
    const block = input.digest();
    const padded = input.bytes(signatureBytes);
    if (kind === undefined) return undefined;
    const isShort = kind === "proposal" || peerCodes.has(code);
    return { kind, block, signature: padded.slice(0, isShort ? peerSignatureLength : signatureBytes) };
  };
  const first = read();
  const second = read();
  if (input.failed || input.remaining > 0 || !first || !second) return refused("evidence: invalid layout");
  const statements = [first, second] as const;
  const proof: EquivocationProof = { chainId, epoch: epoch(epochNumber), view: view(viewNumber), blsKey, statements };
  if (sortKey(first) >= sortKey(second) || !bytesEqual(encodeEvidence(proof), bytes))
    return refused("evidence: not canonical", "not-canonical");
  const nullified = proof.statements.some(({ kind, block }) => kind === "nullify" && block !== zeroDigest);
  if (nullified || !contradicts(first, second)) return refused("evidence: the two statements do not conflict");
  return decoded(proof);
}

/** Returns why the evidence proves nothing against a seat of this set; "" if it does. */
export function checkEvidence(
  { chainId, epoch: at, view: viewNumber, blsKey, statements }: EquivocationProof,
  chain: { readonly chainId: Digest } & Pick<LedgerSet, "epoch" | "members" | "liabilities">,
  crypto: EvidenceCrypto,
): string {
  if (chainId !== chain.chainId || at > chain.epoch) return "it is of another chain or of an epoch to come";
  const member = accountableKeys(chain).find((other) => other.blsKey === blsKey);
  if (!member) return "its key is of no member";
  for (const { kind, block, signature } of statements) {
    const message = signedBytes(kind, chainId, { epoch: at, view: viewNumber, block });
    const isByPeerKey = kind === "proposal" || signature.length === peerSignatureLength;
    const good = isByPeerKey
      ? crypto.verifyEd25519(hexToBytes(member.peerKey), message, signature)
      : crypto.verifyBls(hexToBytes(blsKey), message, signature);
    if (!good) return `the ${kind} is not signed by ${member.id}`;
  }
  return "";
}
