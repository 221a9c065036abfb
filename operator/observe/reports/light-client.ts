/**
 * Light client of one chain: verifies validator sets by epoch, final headers, governance and outcomes, starting from
 * genesis. Data from any validator is accepted only with a proof, so its source does not matter.
 */

import { createCache } from "../../../lib/cache.ts";
import { tryParseJson } from "../../../lib/json.ts";
import { blockHash } from "../../../protocol/codec/block.ts";
import type { CoverageState, Digest, EpochConfig, Header } from "../../../protocol/consensus/types.ts";
import { type MemberKeys, parseMemberKeys, verifyPossession } from "../../../protocol/crypto/bls.ts";
import { verifyCertificate } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import {
  advanceTrust,
  genesisSet,
  provenCoverage,
  provenGovernance,
  provesOutcome,
  type ReportCrypto,
  readFinalHeader,
  type TrustedSet,
} from "../../../protocol/ledger/chain-report-verification.ts";
import { parseGenesis } from "../../../protocol/ledger/genesis.ts";
import type { Governance } from "../../../protocol/ledger/governance-transaction.ts";
import type { GetChainReportResponse } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { Claim, Shadow, TransactionOutcome } from "../../plan/observed-state-types.ts";
import { hex, sanitizeText } from "./parse-unverified-status.ts";
import { readShadow } from "./verify-shadow-state-root.ts";

/** A governance transaction whose outcome is awaited. */
export interface TrackedTransaction {
  /** `Transaction.id`. */
  readonly id: string;
  /** SHA-256 of its bytes. */
  readonly hash: Uint8Array;
}

/** Result of verifying a validator's chain report. */
export type ReportVerification =
  | { readonly kind: "proven"; readonly header: Header; readonly trusted: TrustedSet; readonly shadow: Claim<Shadow> }
  /** The report had no header, no handovers to its epoch, or only a part of them, which was followed. */
  | { readonly kind: "nothing" }
  /** The report contained something invalid; `reason` is a sentence. */
  | { readonly kind: "refused"; readonly reason: string };

export interface LightClient {
  readonly chainId: Digest;
  /** The newest proven set. */
  readonly newest: TrustedSet;
  /** The set of a recent epoch; undefined when it is not known. */
  readonly setOf: (epoch: number) => TrustedSet | undefined;
  /** Governance under the newest proven header; undefined until a report has shown it. */
  readonly governance: () => { readonly governance: Governance; readonly header: Header } | undefined;
  readonly coverage: () => CoverageState;
  /** Proven outcomes of the followed transactions. */
  readonly outcomes: () => readonly TransactionOutcome[];
  /** Verifies a report; never throws, whatever the report contains. */
  readonly verifyReport: (
    answer: GetChainReportResponse,
    followed: readonly TrackedTransaction[],
  ) => ReportVerification;
  /** Number of headers whose signatures were checked. */
  readonly checked: () => number;
}

export type OpenLightClientResult =
  | { readonly kind: "known"; readonly lightClient: LightClient }
  /** A sentence for each invalid field. */
  | { readonly kind: "invalid"; readonly reason: string };

/** Number of epochs whose sets are kept; validators that lag behind are in one of them. */
const epochsKept = 64;
const headersKept = 256;
const allCovered: CoverageState = { modeSeq: 0, degraded: [] };
const outcomesKept = 256;
/** Maximum handovers in one report; a longer path is followed over several reports. */
const maxHandovers = 64;

/** Starts from the genesis document, which is trusted. */
export function openLightClient(document: string): OpenLightClientResult {
  const parsed = parseGenesis(tryParseJson(document));
  if (parsed.kind === "refused") return { kind: "invalid", reason: parsed.reasons.slice(0, 8).join("; ") };
  const impostor = parsed.genesis.members.find((member) => !verifyPossession(...keysOf(member)));
  if (impostor) return { kind: "invalid", reason: `${impostor.id} does not prove that it holds its key` };

  const rings = new WeakMap<EpochConfig, MemberKeys>();
  const crypto: ReportCrypto = {
    verifyCertificate(certificate, config) {
      const keys = rings.get(config) ?? parseMemberKeys(config);
      if (!keys) return false;
      rings.set(config, keys);
      return verifyCertificate(keys, certificate) !== undefined;
    },
    provesPossession: verifyPossession,
  };

  const first = genesisSet(parsed.genesis, parsed.chainId, crypto);
  const sets = createCache<number, typeof first>(epochsKept).set(0, first);
  const headers = createCache<Digest, true>(headersKept);
  const outcomes = createCache<string, TransactionOutcome>(outcomesKept);
  let newest = first;
  let latestGovernance: { readonly governance: Governance; readonly header: Header } | undefined;
  let coverage: { readonly state: CoverageState; readonly height: number } = { state: allCovered, height: 0 };
  let checked = 0;

  function remember(set: TrustedSet): void {
    const { epoch } = set.config;
    if (!sets.has(epoch)) sets.set(epoch, set);
    if (epoch > newest.config.epoch) newest = set;
  }

  /** Follows the handovers from the newest trusted set as far as they lead. Returns why they end early, or "". */
  function followHandovers(handovers: readonly Uint8Array[]): string {
    for (const bytes of handovers) {
      const result = advanceTrust(newest, bytes, crypto);
      if (result.kind === "trusted") remember(result.next);
      // A handover for an older set is skipped: another validator has already shown it.
      else if (result.kind === "refused") return result.reason;
    }
    return "";
  }

  function verifyOutcomes(
    header: Header,
    answer: GetChainReportResponse,
    followed: readonly TrackedTransaction[],
  ): void {
    for (const { transaction, granted, reason, receipt } of answer.outcomes.slice(0, 64)) {
      const wanted = followed.find(({ hash }) => hex(hash) === hex(transaction));
      // A granted outcome is final; the same bytes in a later block are refused there.
      if (!wanted || outcomes.peek(wanted.id)?.outcome === "granted") continue;
      if (!provesOutcome(header, { hash: wanted.hash, granted }, receipt)) continue;
      const outcome = granted ? "granted" : "refused";
      outcomes.set(wanted.id, { id: wanted.id, outcome, reason: granted ? "" : sanitizeText(reason) });
    }
  }

  function verifyReport(answer: GetChainReportResponse, followed: readonly TrackedTransaction[]): ReportVerification {
    if (answer.header.length === 0) return { kind: "nothing" };
    const read = readFinalHeader(answer.header, answer.finalization);
    if (read.kind === "refused") return read;
    const { header, finalization } = read;
    if (header.chainId !== first.config.chainId) return { kind: "refused", reason: "its header is of another chain" };
    if (answer.handovers.length > maxHandovers) return { kind: "refused", reason: "too many handovers" };
    const broken = header.epoch > newest.config.epoch ? followHandovers(answer.handovers) : "";
    const trusted = sets.peek(header.epoch);
    if (!trusted) return broken === "" ? { kind: "nothing" } : { kind: "refused", reason: broken };
    const hash = blockHash(header);
    if (!headers.has(hash)) {
      checked += 1;
      if (!crypto.verifyCertificate(finalization, trusted.config))
        return { kind: "refused", reason: `its header is not signed by a quorum of epoch ${header.epoch}` };
      headers.set(hash, true);
    }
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
    return { kind: "proven", header, trusted, shadow: readShadow(answer, header) };
  }

  return {
    kind: "known",
    lightClient: {
      chainId: first.config.chainId,
      get newest() {
        return newest;
      },
      setOf: (epoch) => sets.peek(epoch),
      governance: () => latestGovernance,
      coverage: () => coverage.state,
      outcomes: () => [...outcomes.values()].reverse(),
      verifyReport,
      checked: () => checked,
    },
  };
}

type Keys = { readonly blsKey: string; readonly peerKey: string; readonly proofOfPossession: string };
const keysOf = ({ blsKey, peerKey, proofOfPossession }: Keys) =>
  [blsKey, peerKey, proofOfPossession].map((text) => Buffer.from(text, "hex")) as [Buffer, Buffer, Buffer];

/**
 * Keeps the last verified statement while execution is a block behind the newest header, but never hides a mismatch.
 */
export function withKnownShadow(now: ReportVerification, before: ReportVerification): ReportVerification {
  if (now.kind !== "proven" || before.kind !== "proven" || before.shadow.kind !== "verified") return now;
  const { shadow } = now;
  const isBehind = shadow.kind === "unverified" && (shadow.value as Shadow).mismatch === undefined;
  return isBehind ? { ...now, shadow: before.shadow } : now;
}
