/** Submits evidence of equivocation to the chain. */
import type {
  Effect,
  EpochConfig,
  GovernanceTransaction,
  Member,
  SeatIndex,
} from "../../../protocol/consensus/types.ts";
import { evidenceOf, evidenceTransaction } from "../../../protocol/ledger/evidence.ts";
import type { Membership } from "../membership.ts";
import type { Observer } from "../services.ts";
import type { Equivocation } from "./comparing.ts";
import type { Governance } from "./governance.ts";

export interface AccusingOptions {
  readonly membership: () => Membership;
  readonly governance: Pick<Governance, "submit" | "isAccused">;
  readonly observe: Observer;
}

export interface Accusing {
  /** Takes evidence that the core found. */
  accuse(effect: Extract<Effect, { kind: "report-evidence" }>): void;
  /** Takes evidence that came from comparing members' messages. */
  charge(equivocation: Equivocation): void;
  /** Returns whether no more evidence against the seat is needed: one proof is enough, whatever else it signs. */
  isAccused(config: EpochConfig, seat: SeatIndex): boolean;
}

export function createAccusing({ membership, governance, observe }: AccusingOptions): Accusing {
  function handIn(member: Member, kind: "conflicting-votes" | "conflicting-proposals", proof?: GovernanceTransaction) {
    observe({ kind: "equivocation", offender: member.id, evidence: kind });
    if (proof && !governance.isAccused(member)) governance.submit(proof.bytes);
  }

  return {
    accuse({ offender, evidence }) {
      const { chainId, members } = membership().config;
      const member = members[offender];
      if (member) handIn(member, evidence.kind, evidenceTransaction(chainId, member, evidence));
    },
    charge({ config: { chainId, members }, first, second }) {
      const member = members[first.signer];
      const kind = first.kind === "proposal" ? "conflicting-proposals" : "conflicting-votes";
      if (member) handIn(member, kind, evidenceOf(chainId, member, first, second));
    },
    isAccused({ members }, seat) {
      const member = members[seat];
      return !member || governance.isAccused(member);
    },
  };
}
