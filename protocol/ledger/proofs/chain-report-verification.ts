/**
 * Verifies a chain report (docs/reference/formats.md, Chain report): a validator set that follows from a trusted one, a header
 * that it finalized, and the components under the root which that header names.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import { bytesEqual, createReader, createWriter } from "../../codec/binary-reader-writer.ts";
import { decodeHeader } from "../../codec/block.ts";
import { decodeCertificate } from "../../codec/certificate.ts";
import { buildMerkleTree, merklePath, mixedRoot, rootFromPath, verifyMerklePath } from "../../codec/merkle.ts";
import type { Certificate, CoverageState, Header } from "../../consensus/types.ts";
import { parseCanonicalJson } from "../canonical-json.ts";
import type { Governance } from "../state/governance/state.ts";
import { governanceState } from "../state/state-schema.ts";
import { type HistoryPath, historyLeaf, historyRootOf } from "../trees/receipt-history-tree.ts";
import {
  type GovernanceReceipt,
  governanceLeaf,
  idsDigest,
  type ReceiptBlock,
  type ReceiptSource,
  receiptLeaves,
} from "../trees/receipt-tree.ts";
import {
  type Component,
  componentPathLength,
  coverageLeaf,
  decodeCoverage,
  provesComponent,
} from "../trees/state-root.ts";
import {
  decodeHandover,
  encodeHandover,
  readHistory,
  readPath,
  writeHistory,
  writePath,
} from "./settlement-proof-codec.ts";
import {
  finalizes,
  type Refused,
  refuse,
  type SignatureChecks,
  type TrustedSet,
  verifyHandover,
} from "./validator-set-handover.ts";

/** Components of the state, with their paths to its root. */
export interface CertifiedComponents {
  /** Canonical JSON. */
  readonly governance: Uint8Array;
  /** 96 bytes each. */
  readonly governancePath: Uint8Array;
  readonly coverage: Uint8Array;
  readonly coveragePath: Uint8Array;
}

type TrustUpdate =
  | { readonly kind: "trusted"; readonly next: TrustedSet }
  /** The handover leads to an epoch that is not after the trusted one. */
  | { readonly kind: "passed" }
  | Refused;

/** Passes trust to the set of a handover. Refused, with the reason, if it does not follow from the trusted one. */
export function advanceTrust({ config }: TrustedSet, bytes: Uint8Array, checks: SignatureChecks): TrustUpdate {
  const handover = decodeHandover(bytes);
  if (!handover || !bytesEqual(encodeHandover(handover), bytes)) return refuse("the handover has an invalid layout");
  if (handover.header.epoch <= config.epoch) return { kind: "passed" };
  const next = verifyHandover(checks, config, handover);
  return next.kind === "refused" ? next : { kind: "trusted", next };
}

/** The parts of a chain report that move an anchor, in their canonical bytes. */
export interface AnchorReport {
  readonly handovers: readonly Uint8Array[];
  readonly header: Uint8Array;
  readonly finalization: Uint8Array;
}

/**
 * Moves trust to the report's header. `partial`: the handovers end before its epoch, so ask again from `next`. The
 * caller checks the age of `from`, and that `next` is not dated in the future.
 */
export function followReport(
  from: TrustedSet,
  report: AnchorReport,
  checks: SignatureChecks,
): { readonly kind: "reached" | "partial"; readonly next: TrustedSet } | Refused {
  const read = readFinalHeader(report.header, report.finalization);
  if (read.kind === "refused") return read;
  const { header, finalization } = read;
  if (header.chainId !== from.config.chainId) return refuse("it is of another chain");
  let next = from;
  for (const bytes of report.handovers) {
    const step = advanceTrust(next, bytes, checks);
    if (step.kind === "refused") return step;
    if (step.kind === "trusted") ({ next } = step);
  }
  if (header.epoch !== next.config.epoch) return { kind: "partial", next };
  if (!checks.verifyCertificate(finalization, next.config))
    return refuse(`its header is not signed by a quorum of epoch ${header.epoch}`);
  const { height, time } = header.height > next.height ? header : next;
  return { kind: "reached", next: { config: next.config, set: next.set, height, time } };
}

/** Decodes a header and the certificate that is to finalize its own block. Signatures are not checked here. */
export function readFinalHeader(
  headerBytes: Uint8Array,
  certificateBytes: Uint8Array,
): { readonly kind: "read"; readonly header: Header; readonly finalization: Certificate } | Refused {
  const header = decodeHeader(headerBytes);
  if (header.kind === "refused") return refuse(header.error.reason);
  const certificate = decodeCertificate(certificateBytes);
  if (certificate.kind === "refused") return refuse(certificate.error.reason);
  if (!finalizes(header.value, certificate.value))
    return refuse("the certificate does not finalize the header's block");
  return { kind: "read", header: header.value, finalization: certificate.value };
}

/** Returns the governance set under the header's root; undefined if the root does not commit to these bytes. */
export function provenGovernance(
  header: Header,
  { governance, governancePath }: Pick<CertifiedComponents, "governance" | "governancePath">,
): Governance | undefined {
  const known = provenBefore.get(governance);
  const leaf = known?.leaf ?? sha256(governance);
  if (!isUnderRoot(header, "governance", leaf, governancePath)) return undefined;
  const value = known?.value ?? governanceState.safeParse(parseCanonicalJson(governance)).data;
  provenBefore.set(governance, { leaf, value });
  return value;
}

/** A reader that polls passes the same bytes until they change. */
const provenBefore = new WeakMap<Uint8Array, { readonly leaf: Uint8Array; readonly value: Governance | undefined }>();

/** Returns the coverage state under the header's root; undefined if the root does not commit to these bytes. */
export function provenCoverage(
  header: Header,
  { coverage, coveragePath }: Pick<CertifiedComponents, "coverage" | "coveragePath">,
): CoverageState | undefined {
  const proven = decodeCoverage(coverage);
  if (!proven || !isUnderRoot(header, "coverage", sha256(coverage), coveragePath)) return undefined;
  return bytesEqual(coverageLeaf(proven), sha256(coverage)) ? proven.coverage : undefined;
}

function isUnderRoot({ root }: Header, component: Component, leaf: Uint8Array, path: Uint8Array): boolean {
  return path.length === componentPathLength && provesComponent(hexToBytes(root), component, leaf, path);
}

/** The block that executed a governance transaction, and the path from its receipts to a later root. */
export interface GovernanceReceiptSource extends ReceiptBlock {
  /** Executed messages of the block, and its governance receipts, in order. */
  readonly messages: readonly ReceiptSource[];
  readonly governance: readonly GovernanceReceipt[];
  readonly history: HistoryPath;
  readonly historyPath: Uint8Array;
}

/**
 * Encodes the receipt of the block's governance transaction with this index: height u64, time u64, number of the leaf
 * u32, leaves u32, path, idsDigest 32, history, path of the history 96.
 */
export function buildGovernanceReceipt(source: GovernanceReceiptSource, index: number): Uint8Array {
  const leaves = receiptLeaves(source.messages, source.governance, source);
  const leaf = source.messages.length + index;
  const out = createWriter(1_024);
  out.u64(source.height);
  out.u64(source.time);
  out.u32(leaf);
  out.u32(leaves.length / 32);
  writePath(out, merklePath(buildMerkleTree(leaves), leaf));
  out.bytes(idsDigest(source.messages));
  writeHistory(out, source.history);
  out.bytes(source.historyPath);
  return out.finish();
}

/** Returns whether the receipt proves, under the header's root, the outcome of the transaction with this hash. */
export function provesOutcome(
  header: Header,
  { hash, granted }: Pick<GovernanceReceipt, "hash" | "granted">,
  receipt: Uint8Array,
): boolean {
  const input = createReader(receipt);
  const height = input.u64();
  const time = input.u64();
  const leaf = input.u32();
  const leaves = input.u32();
  const path = readPath(input);
  const ids = input.bytes(32);
  const history = readHistory(input);
  const historyPath = input.bytes(componentPathLength);
  if (input.failed || input.remaining > 0 || hash.length !== 32 || history.count !== header.rootHeight) return false;
  const own = governanceLeaf({ hash, granted }, { height, time });
  const receiptsRoot = mixedRoot(rootFromPath(own, leaf, path), leaves);
  if (!verifyMerklePath(receiptsRoot, leaves, own, leaf, path)) return false;
  const historyRoot = historyRootOf(historyLeaf(receiptsRoot, ids), height - 1, history);
  return historyRoot !== undefined && isUnderRoot(header, "history", historyRoot, historyPath);
}
