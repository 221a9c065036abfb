/** The page's data as plain values, sent as JSON. A program that runs a swarm provides a `ConsoleSource`. */
import type { Finding } from "../../operator/analysis/promote-or-abort-verdict.ts";
import type { RolloutStage } from "../../operator/plan/rollout-state.ts";
import type { SiteStatus } from "../../operator/plan/sites.ts";
import type { LinkAge } from "../live/link-ages.ts";

/** Facts that stay the same while the swarm runs. */
export interface ConsoleSwarm {
  readonly name: string;
  /** 64 hexadecimal digits. */
  readonly chainId: string;
  readonly faultModel: string;
  readonly totalPower: number;
  /** Voting power that may fail. */
  readonly faultPower: number;
  /** Voting power that a decision needs. */
  readonly quorum: number;
  readonly regions: readonly { readonly name: string; readonly power: number }[];
  /** URL to which files are sent. */
  readonly gateway: string;
  /** Where the swarm runs, if the page reaches it through an API server. */
  readonly cluster?: { readonly context: string; readonly namespace: string } | undefined;
  /** Whether the swarm has an archive or a checkpoint destination, to which audit trails are copied. */
  readonly hasArchive: boolean;
}

/** A seat as last seen. */
export interface ConsoleSeat {
  readonly name: string;
  readonly region: string;
  readonly power: number;
  readonly state: "voting" | "catching-up" | "quarantined" | "down";
  /** Why the seat does not vote, as a sentence; "" when it does. */
  readonly problem: string;
  readonly leader: boolean;
  readonly epoch: number;
  readonly view: number;
  readonly height: number;
  readonly settledHeight: number;
  readonly stateRoot: string;
  readonly queuedPayments: number;
  readonly timeouts: number;
  readonly restarts: number;
  readonly links: readonly { readonly seat: string; readonly connected: boolean; readonly rttMs: number }[];
}

export interface ConsoleBlock {
  readonly height: number;
  readonly view: number;
  /** Block time, ms since the Unix epoch. */
  readonly time: number;
  readonly hash: string;
  readonly payments: number;
  /** Block time since the previous block, ms; 0 while unknown. */
  readonly interval: number;
}

/** The swarm's statistics at one point in time. */
export interface ConsoleStats {
  /** ms since the Unix epoch. */
  readonly time: number;
  readonly height: number;
  readonly settledHeight: number;
  readonly paymentsPerSecond: number;
  /** Time from acceptance to settlement, ms; `null` while nothing was measured. */
  readonly p50: number | null;
  readonly p99: number | null;
  readonly settledPayments: number;
  /** Voting power of the seats that vote now. */
  readonly votingPower: number;
  readonly votingValidators: number;
  /** How many of the voting validators may fail, whichever they are. */
  readonly tolerableFailures: number;
  /** Regions that settlement does not wait for now. */
  readonly degradedRegions: readonly string[];
  /** Height up to which every seat reported the same state root. */
  readonly agreedHeight: number;
  /** A height at which two seats reported different roots. */
  readonly divergedAt: number | null;
}

/** What one block did to a payment. */
export interface ConsoleStep {
  /** `later`: a recall, an answer or a return has followed the payment. */
  readonly state: "pending" | "settled" | "rejected" | "later";
  /** Such as `held`, or `AB05 timed out`. */
  readonly text: string;
  readonly height: number;
  /** Block time, ms since the Unix epoch. */
  readonly time: number;
}

export interface ConsolePayment {
  /** Names the attempt. A later event with the same id replaces this one. */
  readonly id: string;
  /** As in the gateway's API. */
  readonly uetr?: string | undefined;
  readonly paymentId?: string | undefined;
  readonly type: string;
  readonly from: string;
  readonly to: string;
  /** Amount as decimal text in the currency's major unit. Both are empty if only its bank may read them. */
  readonly amount: string;
  readonly currency: string;
  /** Oldest first. */
  readonly timeline: readonly ConsoleStep[];
}

/** Amounts are decimal text in major units. `name` is "" for a main account, and `businessDate` YYYY-MM-DD. */
export type ConsoleAccount = Readonly<
  Record<"bic" | "currency" | "name" | "balance" | "held" | "queued" | "available" | "businessDate", string>
>;

export interface ConsoleLiquidity {
  readonly height: number;
  readonly accounts: readonly ConsoleAccount[];
}

/** The audit trail of one seat. */
export interface ConsoleTrail {
  readonly seat: string;
  /** Number of records that are signed; 0 if the validator keeps no trail. */
  readonly records: number;
  /** When the page's server first saw that number, in ms since the Unix epoch. */
  readonly signedAt: number;
  /** Bytes not yet archived; `null` until an archive has read the trail. */
  readonly unarchivedBytes: number | null;
}

export interface ConsoleAudit {
  readonly trails: readonly ConsoleTrail[];
  /** End of the newest day that an auditor signed, in ms since the Unix epoch; `null` if the validators know of none. */
  readonly signedUntil: number | null;
}

/** An identity's own execution compared with the state roots that the chain certified. */
export interface ConsoleShadow {
  /** Newest height compared, and the root computed there; 0 and "" before the first. */
  readonly height: number;
  readonly root: string;
  /** Number of blocks and payments since the process started. */
  readonly blocks: number;
  readonly payments: number;
  /** The first block with a different root. */
  readonly differsAt: number | null;
}

/** One of a seat's two identities. */
export interface ConsoleIdentity {
  /** Name without the seat's: `g2`. */
  readonly name: string;
  /** `null` when the identity does not answer. */
  readonly shadow: ConsoleShadow | null;
}

/** Compares the seats on the new revision with the other seats. */
export type ConsoleFinding = Omit<Finding, "excess" | "t" | "message">;

/** A rollout with its green fleet, or the last one that was rolled back. */
export interface ConsoleRollout {
  readonly stage: RolloutStage | "Failed";
  /** Releases of the blue and the green fleet; `null` when they are not known, as after a failure. */
  readonly releases: { readonly from: string; readonly to: string } | null;
  readonly paused: boolean;
  /** Reason for waiting, as a sentence; "" when there is none. */
  readonly waitingFor: string;
  /** Why the rollout is or was rolled back, as a sentence; "" when it is not. */
  readonly message: string;
  /** When the old fleet is removed, ms since the Unix epoch; `null` before promotion. */
  readonly until: number | null;
  /** Execution required of every green validator before promotion. */
  readonly wanted: { readonly blocks: number; readonly payments: number };
  /** What the operator has last counted for every green, with the replayed history. */
  readonly proven: { readonly blocks: number; readonly payments: number };
  readonly analysis: readonly ConsoleFinding[];
  readonly seats: readonly {
    readonly seat: string;
    readonly region: string;
    readonly holder: "blue" | "green";
    readonly blue: ConsoleIdentity;
    readonly green: ConsoleIdentity;
  }[];
}

/** One step of a proof from a receipt to the trusted genesis. */
export interface ConsoleProofStep {
  readonly title: string;
  readonly description: string;
  readonly facts: readonly { readonly label: string; readonly value: string }[];
}

export type ConsoleProof =
  | {
      readonly kind: "proof";
      readonly uetr: string;
      /** True when the offline verifier accepts the proof from this chain's genesis. */
      readonly verified: boolean;
      readonly verdict: string;
      readonly bytes: number;
      readonly steps: readonly ConsoleProofStep[];
    }
  | { readonly kind: "none"; readonly reason: string };

/** A proof or the reason for none, and the attempts under that UETR that the console has seen. */
export type ConsoleLookup = ConsoleProof & { readonly attempts?: readonly ConsolePayment[] };

export interface ConsoleSites {
  readonly sites: readonly (Omit<SiteStatus, "own"> & { readonly hasTurn: boolean })[];
  /** `expiresAt`: RFC 3339. */
  readonly proposals: readonly Readonly<Record<"id" | "summary" | "approvals" | "expiresAt", string>>[];
}

export interface ConsoleSnapshot {
  readonly sites?: ConsoleSites;
  readonly links?: readonly LinkAge[];
  readonly swarm: ConsoleSwarm;
  readonly seats: readonly ConsoleSeat[];
  /** Blocks by ascending height, the newest last. */
  readonly blocks: readonly ConsoleBlock[];
  readonly stats: readonly ConsoleStats[];
  readonly payments: readonly ConsolePayment[];
  /** `null` while it is unknown. */
  readonly liquidity: ConsoleLiquidity | null;
  readonly audit: ConsoleAudit;
  /** `null` when there is no rollout. */
  readonly rollout: ConsoleRollout | null;
}

/** The page's events, one JSON value per server-sent event. */
export type ConsoleEvent =
  | { readonly kind: "snapshot"; readonly snapshot: ConsoleSnapshot }
  | { readonly kind: "seat"; readonly seat: ConsoleSeat }
  | { readonly kind: "block"; readonly block: ConsoleBlock }
  | { readonly kind: "stats"; readonly stats: ConsoleStats }
  | { readonly kind: "payment"; readonly payment: ConsolePayment }
  | { readonly kind: "liquidity"; readonly liquidity: ConsoleLiquidity | null }
  | { readonly kind: "sites"; readonly sites: ConsoleSites }
  | { readonly kind: "links"; readonly links: readonly LinkAge[] }
  | { readonly kind: "audit"; readonly audit: ConsoleAudit }
  | { readonly kind: "rollout"; readonly rollout: ConsoleRollout | null };

/** The compliance desk of a bank with a screening hook. `note`: on its participants, or why it cannot be read. */
export interface ConsoleDesk {
  readonly bic: string;
  readonly note: string;
  readonly holds: readonly Readonly<
    Record<"id" | "uetr" | "to" | "amount" | "currency" | "verdict" | "deadline", string>
  >[];
}

/** The only part of the console that changes anything. */
export interface ConsoleDesks {
  readonly list: () => Promise<readonly ConsoleDesk[]>;
  /** Releases or rejects a held payment, and returns the result as a sentence. */
  readonly decide: (bic: string, id: string, action: string) => Promise<string>;
}

export interface ConsoleSource {
  readonly snapshot: () => ConsoleSnapshot;
  readonly watch: (listener: (event: ConsoleEvent) => void) => () => void;
  /** Returns the proof of a payment; `uetr` has been checked, and may be a `paymentId`. `type`: as in `ConsolePayment`. */
  readonly proof: (uetr: string, type?: string) => Promise<ConsoleLookup>;
  /** Returns the proof's canonical bytes. */
  readonly proofBytes: (uetr: string, type?: string) => Promise<Uint8Array | undefined>;
}
