/**
 * Settlement proofs (docs/reference/formats.md): receipt → the block's receipts → history → state root → the header that names it
 * → the finalization that covers it → the validator set. They are checked offline against a trust anchor that the
 * reader chose.
 */

import { hexToBytes } from "@noble/hashes/utils.js";
import { toHex } from "../../codec/binary-reader-writer.ts";
import { buildMerkleTree, merklePath, mixedRoot, rootFromPath, verifyMerklePath } from "../../codec/merkle.ts";
import { readEntry } from "../../codec/payment-bundle.ts";
import {
  creditBundle,
  creditTransfer,
  type PaymentRecord,
  readRecord,
  recordLeaves,
  resolutionsKind,
  strideOf,
} from "../../codec/payment-message.ts";
import { uncoveredRegions } from "../../consensus/regions/coverage.ts";
import type { EpochConfig, SeatIndex } from "../../consensus/types.ts";
import { ownersRootOf } from "../trees/account-owners.ts";
import { historyLeaf, historyRootOf } from "../trees/receipt-history-tree.ts";
import {
  codeLeaves,
  type GovernanceReceipt,
  idsDigest,
  messageLeaf,
  type ReceiptSource,
  receiptLeaves,
  receiptsRoot,
} from "../trees/receipt-tree.ts";
import { coverageLeaf, institutionsLeaf, type ProvenCoverage, provesComponent } from "../trees/state-root.ts";
import {
  decodeProof,
  type Handover,
  type Proof,
  type ReceiptProof,
  type StateProof,
} from "./settlement-proof-codec.ts";
import { checkExpiry, checkHeaderTime, type VerifierClock } from "./trust-anchor.ts";
import { provenSet, type Refused, refuse, type TrustAnchor, verifyFromAnchor } from "./validator-set-handover.ts";

export { decodeProof, encodeProof, type Handover, type Proof } from "./settlement-proof-codec.ts";
export { genesisAnchor, type TrustAnchor } from "./validator-set-handover.ts";

interface ProofSource {
  /** Height of the payment's block. */
  readonly height: number;
  readonly time: number;
  readonly position: number;
  /** All executed messages of the block in order, and its governance receipts. */
  readonly messages: readonly ReceiptSource[];
  readonly governance: readonly GovernanceReceipt[];
}

/** Returns the path from a payment to its block's history leaf; undefined if the payment did not settle. */
export function proveReceipt({ messages, governance, height, time, position }: ProofSource): ReceiptProof | undefined {
  let first = 0;
  for (const [message, { institution, kind, zone, records, recordsRoot, messageHash, codes }] of messages.entries()) {
    const index = position - first;
    if (index >= codes.length) {
      first += codes.length;
      continue;
    }
    if (codes[index] !== 0) return undefined;
    const receipts = messages.reduce((sum, each) => sum + each.codes.length, 0);
    const chunks = codeLeaves(codes);
    const chunk = Math.floor(index / 32);
    const leaves = receiptLeaves(messages, governance, { height, time });
    return {
      record: records.slice(index * strideOf(kind), (index + 1) * strideOf(kind)),
      institution,
      kind,
      zone,
      height,
      time,
      position,
      first,
      payments: codes.length,
      receipts,
      message,
      leaves: leaves.length / 32,
      recordPath: merklePath(buildMerkleTree(recordLeaves(kind, records)), index),
      recordsRoot,
      messageHash,
      codes: chunks.slice(32 * chunk, 32 * chunk + 32),
      codesPath: merklePath(buildMerkleTree(chunks), chunk),
      receiptPath: merklePath(buildMerkleTree(leaves), message),
      receiptsRoot: receiptsRoot(leaves),
      idsDigest: idsDigest(messages),
    };
  }
  return undefined;
}

/** Returns whether a finalization with these signers settles a block, given the coverage state that its header names. */
export function satisfiesCoverage(config: EpochConfig, state: ProvenCoverage, signers: readonly SeatIndex[]): boolean {
  return checkCoverage(config, state, signers) === undefined;
}

function checkCoverage(
  config: EpochConfig,
  { coverage }: ProvenCoverage,
  signers: readonly SeatIndex[],
): string | undefined {
  const regions = uncoveredRegions(config, coverage, signers);
  return regions.length > 0 ? `no signature from ${regions.join(", ")}, which settlement requires` : undefined;
}

/** One verified step of the proof, as text for people. */
export interface ProofStep {
  readonly name:
    | "receipt"
    | "receipts root"
    | "banks"
    | "state root"
    | "header"
    | "finalization"
    | "validator set"
    | "seal";
  readonly detail: string;
}

export type ProofVerdict =
  | {
      readonly kind: "settled";
      readonly payment: PaymentRecord;
      readonly institution: number;
      /** BICs of the institutions that own the debited and the credited account. */
      readonly debtorBic: string;
      readonly creditorBic: string;
      readonly height: number;
      /** Time of the payment's block, ms since the Unix epoch. */
      readonly time: number;
      readonly steps: readonly ProofStep[];
    }
  | Refused;

/** Verifies every step of a proof. Pure: it uses no network, and no state but the anchor. */
export function verifyProof(bytes: Uint8Array, anchor: TrustAnchor, clock: VerifierClock): ProofVerdict {
  const parsed = decodeProof(bytes);
  if (parsed.kind === "refused") return refuse(parsed.error.reason);
  const proof = parsed.value;
  const { header, finalization, record, height, position } = proof;

  const broken = checkPaths(proof);
  if (broken !== undefined) return refuse(broken);
  const trusted = verifySettledHeader(proof, proof.handovers, anchor, clock);
  if (trusted.kind === "refused") return trusted;
  const { config } = trusted;

  const payment = readRecord(record, 0);
  const institution = proof.kind === creditTransfer ? proof.institution : readEntry(record, 0).institution;
  const signers = finalization.signers.map((seat) => config.members[seat]?.id ?? `seat ${seat}`);
  const from = config.epoch === anchor.config.epoch ? "" : `, trusted through epoch ${anchor.config.epoch}`;
  const { debtorBic, creditorBic } = bicsOf(proof);
  const steps: ProofStep[] = [
    { name: "receipt", detail: `payment ${position} of block ${height}: settled` },
    { name: "receipts root", detail: toHex(proof.receiptsRoot) },
    { name: "banks", detail: `account ${payment.debtor} of ${debtorBic}, ${payment.creditor} of ${creditorBic}` },
    { name: "state root", detail: `${header.root} after block ${header.rootHeight}` },
    {
      name: "header",
      detail: `block ${header.height}, view ${header.view} of epoch ${header.epoch}: ${finalization.block}`,
    },
    { name: "finalization", detail: `signed by ${signers.join(", ")}` },
    { name: "validator set", detail: `epoch ${config.epoch} of chain ${config.chainId}${from}` },
  ];
  return { kind: "settled", payment, institution, debtorBic, creditorBic, height, time: proof.time, steps };
}

/** Verifies that a set which follows from the anchor finalized the header, with signers of every required region. */
export function verifySettledHeader(
  proof: Handover & ProvenCoverage,
  handovers: readonly Handover[],
  anchor: Omit<TrustAnchor, "set" | "height">,
  clock: VerifierClock,
) {
  const { header, finalization } = proof;
  const proven = provenSet(proof);
  if (proven.kind === "refused") return proven;
  const trusted =
    checkExpiry(anchor, clock) ??
    checkHeaderTime(header, clock) ??
    verifyFromAnchor(anchor, handovers, { header, finalization, set: proven.set });
  if (trusted.kind === "refused") return trusted;
  const uncovered = checkCoverage(trusted.config, proof, finalization.signers);
  return uncovered === undefined ? trusted : refuse(uncovered);
}

/** Returns the BICs that the proof claims. */
export function bicsOf({ parties: { debtor, creditor } }: Proof) {
  return { debtorBic: String.fromCharCode(...debtor.bic), creditorBic: String.fromCharCode(...creditor.bic) };
}

/** Returns why the payment and its banks are not under the root that the header names; undefined if they are. */
export function checkPaths(proof: Proof): string | undefined {
  const leaf = historyLeaf(proof.receiptsRoot, proof.idsDigest);
  return checkReceipt(proof) ?? checkStateProof(leaf, proof.height, proof) ?? checkParties(proof);
}

/** Returns why the owners of the two accounts are not under the header's root; undefined if they are. */
export function checkParties({ parties, record, header }: Proof): string | undefined {
  const payment = readRecord(record, 0);
  for (const side of ["debtor", "creditor"] as const) {
    const owners = ownersRootOf(parties[side], payment[side], parties.accounts);
    const leaf = owners && institutionsLeaf(parties.institutions, owners);
    if (!leaf || !provesComponent(hexToBytes(header.root), "institutions", leaf, parties.path))
      return `the owner of the ${side}'s account is not under the header's root`;
  }
  return undefined;
}

/** Returns why the record did not settle according to its block's receipts; undefined if it did. */
function checkReceipt(proof: Proof): string | undefined {
  if (![creditTransfer, creditBundle, resolutionsKind].includes(proof.kind)) return "it is not a payment's";
  const index = proof.position - proof.first;
  if (index < 0 || index >= proof.payments) return "the position is not in its message";
  const recordLeaf = recordLeaves(proof.kind, proof.record);
  if (!verifyMerklePath(proof.recordsRoot, proof.payments, recordLeaf, index, proof.recordPath))
    return "the record is not among its message's";
  if (proof.codes[index % 32] !== 0) return "the receipt is not that of a settled payment";
  const chunks = Math.ceil(proof.payments / 32);
  const chunk = Math.floor(index / 32);
  const codesRoot = mixedRoot(rootFromPath(proof.codes, chunk, proof.codesPath), chunks);
  if (!verifyMerklePath(codesRoot, chunks, proof.codes, chunk, proof.codesPath)) return "the code is not its message's";
  const leaf = messageLeaf(proof, codesRoot, proof);
  return verifyMerklePath(proof.receiptsRoot, proof.leaves, leaf, proof.message, proof.receiptPath)
    ? undefined
    : "the receipt is not among its block's";
}

/** Returns why receipts or coverage are not under the root that the header names; undefined if they are. */
export function checkStateProof(leaf: Uint8Array, height: number, proof: StateProof & Handover): string | undefined {
  const { header } = proof;
  const root = hexToBytes(header.root);
  const historyRoot = historyRootOf(leaf, height - 1, proof.history);
  if (!historyRoot) return "the block's receipts are not in the history";
  if (proof.history.count !== header.rootHeight) return "the history is not that of the header's root";
  if (!provesComponent(root, "history", historyRoot, proof.historyPath))
    return "the history is not under the header's root";
  if (!provesComponent(root, "coverage", coverageLeaf(proof), proof.coveragePath))
    return "the coverage state is not under the header's root";
  return undefined;
}
