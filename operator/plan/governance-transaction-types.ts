/**
 * Transactions that the planner requests. The executor turns each into a governance transaction and signs it as the
 * site's operator.
 */
import type { Roles } from "../../protocol/ledger/state/membership/region-roles.ts";
import type { SiteProfile } from "../../protocol/ledger/state/membership/site.ts";

/** The public half of an identity, in lower-case hexadecimal: 48, 32, 129 (with the seal key) and 64 bytes. */
export interface PublicKeys {
  readonly blsKey: string;
  readonly peerKey: string;
  readonly proofOfPossession: string;
  readonly peerProof: string;
}

/** A member of the next set. */
export interface MemberChange {
  readonly id: string;
  readonly power: number;
  readonly region: string;
  /** Residency zones whose private data it may hold. */
  readonly zones: readonly string[];
  readonly keys: Pick<PublicKeys, "blsKey" | "peerKey">;
  /** Required for a key that was in no set before. */
  readonly proofOfPossession: string | undefined;
  /** Required on a card. Later a key has given it as a learner. */
  readonly peerProof?: string;
}

export type TransactionBody =
  | {
      readonly kind: "set-members";
      readonly members: readonly MemberChange[];
      readonly requiredRegions: Readonly<Record<string, number>>;
      /** Absent: as before. null: none. */
      readonly roles?: Roles | null | undefined;
    }
  | {
      readonly kind: "rotate-seat";
      readonly seat: string;
      readonly currentKey: string;
      readonly keys: PublicKeys;
      /** Name under which the former holder follows the chain as a learner; absent when it does not. */
      readonly keepAs?: string | undefined;
    }
  /** The changes take effect together or not at all. */
  | {
      readonly kind: "change-learners";
      readonly admit: readonly {
        readonly seat: string;
        readonly learner: string;
        readonly peerKey: string;
        readonly peerProof: string;
      }[];
      readonly dismiss: readonly string[];
    }
  | { readonly kind: "set-site-profile"; readonly profile: SiteProfile }
  | { readonly kind: "set-parameters"; readonly parameters: Readonly<Record<string, number | string>> }
  | { readonly kind: "activate-protocol"; readonly version: number };

/**
 * A transaction names the epoch in which it was planned and is executed at most once, so resubmitting it is idempotent.
 * It ends with that epoch, unless reports show it as `pending`.
 */
export interface Transaction {
  /** Identifies the request: `<epoch> <kind> <what>`. Equal ids ask for the same thing. */
  readonly id: string;
  readonly epoch: number;
  readonly body: TransactionBody;
}
