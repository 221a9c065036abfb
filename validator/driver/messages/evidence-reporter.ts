/** Submits evidence of equivocation to the chain. */
import type {
  Effect,
  EpochConfig,
  GovernanceTransaction,
  Member,
  SeatIndex,
} from "../../../protocol/consensus/types.ts";
import {
  buildEvidence,
  evidenceTransaction,
} from "../../../protocol/ledger/governance/membership/equivocation-evidence.ts";
import type { Membership } from "../chain/seat-mapping.ts";
import type { Observer } from "../service-interfaces.ts";
import type { Equivocation } from "./equivocation-detector.ts";
import type { GovernancePool } from "./governance-pool.ts";

export interface EvidenceReporterOptions {
  readonly membership: () => Membership;
  readonly governance: Pick<GovernancePool, "submit" | "isAccused">;
  readonly observe: Observer;
}

export interface EvidenceReporter {
  /** Reports evidence that the core found. */
  reportFromCore(effect: Extract<Effect, { kind: "report-evidence" }>): void;
  /** Reports evidence that the equivocation detector found. */
  charge(equivocation: Equivocation): void;
  /** Returns whether no more evidence against the seat is needed: one proof is enough, whatever else it signs. */
  isAccused(config: EpochConfig, seat: SeatIndex): boolean;
}

export function createEvidenceReporter({ membership, governance, observe }: EvidenceReporterOptions): EvidenceReporter {
  function submitEvidence(
    member: Member,
    kind: "conflicting-votes" | "conflicting-proposals",
    proof?: GovernanceTransaction,
  ) {
    observe({ kind: "equivocation", offender: member.id, evidence: kind });
    if (proof && !governance.isAccused(member)) governance.submit(proof.bytes);
  }

  return {
    reportFromCore({ offender, evidence }) {
      const { chainId, members } = membership().config;
      const member = members[offender];
      if (member) submitEvidence(member, evidence.kind, evidenceTransaction(chainId, member, evidence));
    },
    charge({ config: { chainId, members }, first, second }) {
      const member = members[first.signer];
      const kind = first.kind === "proposal" ? "conflicting-proposals" : "conflicting-votes";
      if (member) submitEvidence(member, kind, buildEvidence(chainId, member, first, second));
    },
    isAccused({ members }, seat) {
      const member = members[seat];
      return !member || governance.isAccused(member);
    },
  };
}
