/**
 * Light client of one chain: verifies validator sets by epoch, final headers, governance and outcomes, starting from
 * the published trust anchor or from genesis. Data from any validator is accepted only with a proof.
 */

import { createCache } from "../lib/cache.ts";
import { bytesEqual } from "../protocol/codec/binary-reader-writer.ts";
import { blockHash } from "../protocol/codec/block.ts";
import type { CoverageState, Digest, Header } from "../protocol/consensus/types.ts";
import {
  provenCoverage,
  provenGovernance,
  provesOutcome,
  readFinalHeader,
} from "../protocol/ledger/proofs/chain-report-verification.ts";
import { encodeAnchor } from "../protocol/ledger/proofs/trust-anchor.ts";
import type { TrustedSet } from "../protocol/ledger/proofs/validator-set-handover.ts";
import type { Governance } from "../protocol/ledger/state/governance/state.ts";
import type { GetChainReportResponse } from "../protocol/proto/validator/v1/validator_pb.js";
import { sanitizeText } from "./sanitize-text.ts";
import { trustAnchorFile, trustGenesis } from "./trusted-chain.ts";
import { createTrustedSets, type TrustOptions } from "./trusted-sets.ts";

/** A governance transaction whose outcome is awaited. */
export interface TrackedTransaction {
  /** `Transaction.id`. */
  readonly id: string;
  /** SHA-256 of its bytes. */
  readonly hash: Uint8Array;
}

interface ProvenOutcome {
  readonly id: string;
  readonly outcome: "granted" | "refused";
  /** Why it was refused, according to one validator. */
  readonly reason: string;
}

/** Result of verifying a validator's chain report. */
export type ReportVerdict =
  | { readonly kind: "proven"; readonly header: Header; readonly trusted: TrustedSet }
  /** The report had no header, no handovers to its epoch, or only a part of them, which was followed. */
  | { readonly kind: "nothing" }
  /** The report contained something invalid; `reason` is a sentence. */
  | { readonly kind: "refused"; readonly reason: string };

export interface LightClient {
  readonly chainId: Digest;
  /** The newest proven set. */
  readonly newest: TrustedSet;
  /** The text of an anchor file with that set and the newest proven block. */
  readonly anchor: () => string;
  /** Whether that set is too old to be trusted. */
  readonly isExpired: () => boolean;
  /** The epoch from which this pod is to show handovers. */
  readonly trustedEpoch: (source: string) => number;
  /** The set of a recent epoch; undefined when it is not known. */
  readonly setOf: (epoch: number) => TrustedSet | undefined;
  /** Governance under the newest proven header; undefined until a report has shown it. */
  readonly governance: () => { readonly governance: Governance; readonly header: Header } | undefined;
  readonly coverage: () => CoverageState;
  /** Proven outcomes of the followed transactions. */
  readonly outcomes: () => readonly ProvenOutcome[];
  /** Verifies the report of the pod `source`; never throws, whatever the report contains. */
  readonly verifyReport: (
    answer: GetChainReportResponse,
    followed: readonly TrackedTransaction[],
    source?: string,
  ) => ReportVerdict;
  /** Number of headers whose signatures were checked. */
  readonly checked: () => number;
}

export type OpenLightClientResult =
  | { readonly kind: "known"; readonly lightClient: LightClient }
  /** A sentence for each invalid field. */
  | { readonly kind: "invalid"; readonly reason: string };

const headersKept = 256;
const allCovered: CoverageState = { modeSeq: 0, degraded: [] };
const outcomesKept = 256;
/** Maximum handovers in one report; a longer path is followed over several reports. */
const maxHandovers = 64;

/** Starts from the text of an anchor file if that is of the genesis document's chain, and otherwise from genesis. */
export function openLightClient(document: string, anchor: string, options: TrustOptions): OpenLightClientResult {
  const opened = trustGenesis(document);
  if (opened.kind === "invalid") return opened;
  const stored = trustAnchorFile(anchor);
  const { anchor: first, chainName } = stored?.chainId === opened.genesis.chainId ? stored : opened.genesis;
  const sets = createTrustedSets(first, options);
  const headers = createCache<Digest, true>(headersKept);
  const outcomes = createCache<string, ProvenOutcome>(outcomesKept);
  let latestGovernance: { readonly governance: Governance; readonly header: Header } | undefined;
  let coverage: { readonly state: CoverageState; readonly height: number } = { state: allCovered, height: 0 };
  let checked = 0;

  function verifyOutcomes(
    header: Header,
    answer: GetChainReportResponse,
    followed: readonly TrackedTransaction[],
  ): void {
    for (const { transaction, granted, reason, receipt } of answer.outcomes.slice(0, 64)) {
      const wanted = followed.find(({ hash }) => bytesEqual(hash, transaction));
      // A granted outcome is final; the same bytes in a later block are refused there.
      if (!wanted || outcomes.peek(wanted.id)?.outcome === "granted") continue;
      if (!provesOutcome(header, { hash: wanted.hash, granted }, receipt)) continue;
      const outcome = granted ? "granted" : "refused";
      outcomes.set(wanted.id, { id: wanted.id, outcome, reason: granted ? "" : sanitizeText(reason) });
    }
  }

  function verifyReport(
    answer: GetChainReportResponse,
    followed: readonly TrackedTransaction[],
    source = "",
  ): ReportVerdict {
    if (answer.header.length === 0) return { kind: "nothing" };
    const read = readFinalHeader(answer.header, answer.finalization);
    if (read.kind === "refused") return read;
    const { header, finalization } = read;
    if (header.chainId !== first.config.chainId) return { kind: "refused", reason: "its header is of another chain" };
    if (answer.handovers.length > maxHandovers) return { kind: "refused", reason: "too many handovers" };
    const signers = sets.signersOf(header, answer, source);
    if (signers?.kind !== "trusted") return signers ?? { kind: "nothing" };
    const { trusted } = signers;
    const hash = blockHash(header);
    if (!headers.has(hash)) {
      checked += 1;
      if (!first.verifyCertificate(finalization, trusted.config))
        return { kind: "refused", reason: `its header is not signed by a quorum of epoch ${header.epoch}` };
      headers.set(hash, true);
    }
    sets.finalized(header);
    if (latestGovernance === undefined || header.height > latestGovernance.header.height) {
      const governance = provenGovernance(header, answer);
      // Keeps the same object while its content is the same, so that callers can compare by reference.
      const known = latestGovernance?.governance;
      const same = known !== undefined && JSON.stringify(known) === JSON.stringify(governance);
      if (governance) latestGovernance = { governance: same ? known : governance, header };
    }
    if (header.height > coverage.height) {
      const state = provenCoverage(header, answer);
      if (state)
        coverage = { state: state.modeSeq === coverage.state.modeSeq ? coverage.state : state, height: header.height };
    }
    verifyOutcomes(header, answer, followed);
    return { kind: "proven", header, trusted };
  }

  return {
    kind: "known",
    lightClient: {
      chainId: first.config.chainId,
      get newest() {
        return sets.newest();
      },
      anchor: () => encodeAnchor(chainName, sets.anchor()),
      trustedEpoch: sets.trustedEpoch,
      isExpired: sets.isExpired,
      setOf: sets.setOf,
      governance: () => latestGovernance,
      coverage: () => coverage.state,
      outcomes: () => [...outcomes.values()].reverse(),
      verifyReport,
      checked: () => checked,
    },
  };
}
