/**
 * Types of consensus: what members sign and hold, and the core's inputs and effects. Every union here is closed.
 * `codec/` defines the encoding of each type, `docs/reference/formats.md` documents them.
 */

declare const brand: unique symbol;
type Branded<T, Name extends string> = T & { readonly [brand]: Name };

/** Counts validator sets from 0 (genesis). */
export type Epoch = Branded<number, "Epoch">;
/** Counts leaders' turns within an epoch from 1; 0 is the epoch's anchor. */
export type View = Branded<number, "View">;
/** Counts blocks from 1; 0 is genesis. */
export type Height = Branded<number, "Height">;
/** Voting power, a positive integer. */
export type Power = Branded<number, "Power">;
/** A member's position in the validator set of its epoch, from 0. */
export type SeatIndex = Branded<number, "SeatIndex">;
/** 32 bytes as 64 lower-case hexadecimal digits. */
export type Digest = Branded<string, "Digest">;

export const epoch = (n: number): Epoch => n as Epoch;
export const view = (n: number): View => n as View;
export const height = (n: number): Height => n as Height;
export const power = (n: number): Power => n as Power;
export const seatIndex = (n: number): SeatIndex => n as SeatIndex;
export const digest = (hex: string): Digest => hex as Digest;
export const zeroDigest: Digest = digest("0".repeat(64));

/** One member of a validator set. Public keys are lower-case hexadecimal. */
export interface Member {
  /** The seat's name, unique in the swarm, e.g. `quickstart-eu-west-0`. */
  readonly id: string;
  readonly power: Power;
  readonly region: string;
  /** Residency zones this member may hold private data of, e.g. `["EU"]`. */
  readonly zones: readonly string[];
  /** BLS12-381 public key in G1, compressed, 48 bytes. */
  readonly blsKey: string;
  /** ed25519 public key of the libp2p identity, 32 bytes. */
  readonly peerKey: string;
}

export type FaultModel = "Byzantine" | "Crash";
export type TimeoutPolicy = "ema" | "jacobson" | "learned";

/** The parameters of `docs/reference/parameters.md`. Durations are milliseconds. */
export interface Parameters {
  readonly timeoutPolicy: TimeoutPolicy;
  readonly minTimeout: number;
  readonly maxTimeout: number;
  readonly idleInterval: number;
  /** Takes the place of `idleInterval`, if it is shorter, while something counts on blocks. */
  readonly tickInterval: number;
  /** Milliseconds until an empty block follows while a final block still waits for coverage. */
  readonly settleInterval: number;
  /** Every member lets the leader of a paced view wait this long. 0: no pacing. */
  readonly maxPace: number;
  /** A proposal's time may be this far ahead of the validator's clock or, with payments, behind. */
  readonly maxClockDrift: number;
  /** Days by which block time may advance at once without a confirmed date. */
  readonly maxTimeGap: number;
  readonly maxBlockBatches: number;
  /** A block whose parent is more than this many heights above its `rootHeight` carries no payments. */
  readonly maxExecutionLag: number;
  /** A leader that signed nothing for more views than this, and for a timeout, is nullified at once. */
  readonly silentViews: number;
  /** A region is suspected when no finalization of this many blocks, */
  readonly suspectBlocks: number;
  /** spanning at least this much time, carries its signature. */
  readonly suspectAfter: number;
  /** A turn whose reported delay exceeds this lowers its leader's score. 0: no leader reputation. */
  readonly reputationMargin: number;
  readonly epochBlocks: number;
  readonly checkpointInterval: number;
  /** Blocks of views divisible by this carry the leader's reveal. */
  readonly revealInterval: number;
  /** Fewer reveals than this in an epoch hash its beacon forward instead of mixing. */
  readonly minReveals: number;
  /** Members that collect each view's votes in a large set; 0: every vote goes to every member. */
  readonly aggregators: number;
}

/** `(group, minimum power)` pairs over the signers of a finalization. */
export interface CoverageRules {
  /** Minimum power that must sign from each required region; every region of the set is required unless degraded. */
  readonly requiredRegions: Readonly<Record<string, number>>;
}

/** The part of chain state that says which regions settlement waits for. */
export interface CoverageState {
  /** Counts changes of mode; a suspicion names it, so that an old one cannot be replayed. */
  readonly modeSeq: number;
  /** Regions that settlement does not wait for now, sorted. */
  readonly degraded: readonly string[];
}

/** The block that an epoch starts from: genesis, or the closing block of the epoch before. */
export interface Anchor {
  readonly hash: Digest;
  readonly height: Height;
  readonly time: number;
  readonly rootHeight: Height;
  readonly root: Digest;
}

/** Everything that is fixed for an epoch. It is derived from chain state alone, hence equal on every member. */
export interface EpochConfig {
  readonly chainId: Digest;
  readonly epoch: Epoch;
  readonly members: readonly Member[];
  readonly faultModel: FaultModel;
  readonly coverage: CoverageRules;
  readonly parameters: Parameters;
  /** True if peer keys sign notarize and nullify votes, which only members see. Otherwise BLS keys sign all votes. */
  readonly peerVotes?: boolean;
  /** Seats that equivocated and still have power. They lead no view. Absent if there are none. */
  readonly convicted?: readonly SeatIndex[];
  /** Seats with a poor reputation as leaders, at most F power. They lead few views. Absent if there are none. */
  readonly demoted?: readonly SeatIndex[];
  /** Seats that lead most views for their region's role. Each has power, and so has another that may lead. */
  readonly preferred?: readonly SeatIndex[];
  /** Seeds `leader(epoch, view)`. */
  readonly beacon: Digest;
  /** Number of views in earlier epochs whose leaders were drawn from the same beacon; absent if none. */
  readonly drawn?: number;
  readonly anchor: Anchor;
}

/** A batch that a leader proposes to order, by content address. */
export interface BatchReference {
  readonly digest: Digest;
  readonly payments: number;
  readonly bytes: number;
  /** The residency zone whose members alone hold the batch's private payloads; "" for none. */
  readonly zone: string;
  /** A valid block has one for each batch of a zone. */
  readonly certificate?: ZoneCertificate;
}

/** A member's statement that a batch of a residency zone is on its disk, with all private payloads. */
export interface Attestation {
  readonly digest: Digest;
  readonly zone: string;
  /** By the peer key, 64 bytes. */
  readonly signature: Uint8Array;
}

/** Attestations of one batch by members with more than two thirds of its zone's power. */
export interface ZoneCertificate {
  /** Ascending seats of the block's epoch. */
  readonly signers: readonly SeatIndex[];
  /** 64 bytes for each signer, in their order. */
  readonly signature: Uint8Array;
}

/** A change of regions' mode, proven by a quorum of suspicions or, for their return, of sightings. */
export interface CoverageChange {
  readonly kind: "degrade-region" | "restore-region";
  /** Sorted, as the certificate names them. */
  readonly regions: readonly string[];
  readonly certificate: RegionCertificate;
}

/** A signed governance transaction. The ledger reads its content (`ledger/state/governance/transaction.ts`). */
export interface GovernanceTransaction {
  readonly bytes: Uint8Array;
  /** True for evidence and for changes of the validator set or governed parameters: its block closes the epoch. */
  readonly closesEpoch: boolean;
}

/** State of a validator's audit trail when it was last signed (docs/operations/audit.md). */
export interface TrailHead {
  /** Number of the trail on this volume, from 1. */
  readonly trail: number;
  /** Number of entries. */
  readonly size: number;
  readonly root: Digest;
}

export interface Header {
  readonly chainId: Digest;
  readonly epoch: Epoch;
  readonly view: View;
  readonly height: Height;
  /** The view in which the parent was notarized; 0 when the parent is the epoch's anchor. */
  readonly parentView: View;
  readonly parent: Digest;
  /** Milliseconds since the Unix epoch, above the parent's. */
  readonly time: number;
  readonly proposer: SeatIndex;
  /** True for the last block of its epoch that has a height; only empty carriers follow it. */
  readonly closing: boolean;
  readonly rootHeight: Height;
  readonly root: Digest;
  readonly bodyHash: Digest;
  /** The proposer's BLS signature over (reveal domain, chainId, epoch, view), 96 bytes; present when `view % revealInterval == 0`. */
  readonly reveal: Uint8Array | undefined;
  /** The proposer's trail head; absent if no trail is kept. */
  readonly trail?: TrailHead | undefined;
  /** The newest protocol version that the proposer knows; absent if that is in force. */
  readonly protocol?: number | undefined;
  /** Delay of the previous view as the proposer measured it, ms, at least 1 (`turn-timing.ts`); absent: no report. */
  readonly turnDelay?: number | undefined;
  /** In a closing block: the seats that the proposer does not see voting, ascending; absent if there are none. */
  readonly silent?: readonly SeatIndex[] | undefined;
}

export interface Body {
  readonly batches: readonly BatchReference[];
  readonly governance: readonly GovernanceTransaction[];
  readonly coverage: readonly CoverageChange[];
}

/** A block with its hash, `sha256(header bytes)`; the header commits to the body. */
export interface Block {
  readonly hash: Digest;
  readonly header: Header;
  readonly body: Body;
}

export type VoteKind = "notarize" | "nullify" | "finalize";

/** The signed content of a vote. For `nullify` the block is zero. */
export interface Ballot {
  readonly kind: VoteKind;
  readonly epoch: Epoch;
  readonly view: View;
  readonly block: Digest;
}

export interface Vote extends Ballot {
  readonly signer: SeatIndex;
  /** By the BLS key (G2, compressed, 96 bytes) or the peer key (64). Unverified until a certificate with it is. */
  readonly signature: Uint8Array;
}

/** The signed content of a vote on regions: they are silent (`suspect`) or sign again (`sight`). It belongs to no view. */
export interface RegionBallot {
  readonly kind: "suspect" | "sight";
  readonly epoch: Epoch;
  /** The number of mode changes before this vote. The vote counts only for the next change. */
  readonly modeSeq: number;
  /** Bitmap over the epoch's required regions (`regions/bitmap.ts`). */
  readonly regions: Digest;
}

export type RegionVote = RegionBallot & Pick<Vote, "signer" | "signature">;

/**
 * A signed message about a view, as others received it: signed by the BLS key (96 bytes), or by the peer key (64), as
 * proposals always are.
 */
export interface Statement {
  readonly kind: "proposal" | "notarize" | "nullify" | "finalize";
  readonly epoch: Epoch;
  readonly view: View;
  readonly block: Digest;
  readonly signer: SeatIndex;
  readonly signature: Uint8Array;
}

/**
 * A quorum's signatures over one ballot: a notarization, nullification or finalization, by its kind. BLS signatures are
 * one sum, those of peer keys a list in the order of the signers.
 */
export interface Certificate extends Ballot {
  /** Ascending. A bitmap on the wire and on disk. */
  readonly signers: readonly SeatIndex[];
  readonly signature: Uint8Array;
}

/** A quorum's aggregated signatures over one ballot on a region. It proves a change of the region's mode. */
export type RegionCertificate = RegionBallot & Pick<Certificate, "signers" | "signature">;

declare const verified: unique symbol;
/** A value whose signatures were checked. Only `crypto/` creates one. */
export type Verified<T> = T & { readonly [verified]: true };

/** A leader's block with its ed25519 signature (peer key) and the finalization that proves `rootHeight` final. */
export interface Proposal {
  readonly block: Block;
  readonly signature: Uint8Array;
  /** A finalization at or above `rootHeight` in this epoch; absent while `rootHeight` is at or below the anchor. */
  readonly finalization: Certificate | undefined;
}

/** Two messages signed by one member that the rules never allow together. */
export type Evidence =
  | { readonly kind: "conflicting-votes"; readonly first: Vote; readonly second: Vote }
  | { readonly kind: "conflicting-proposals"; readonly first: Proposal; readonly second: Proposal };

/** The clocks' readings that come with every input, in milliseconds. */
export interface Time {
  /** Never goes back; starts from an arbitrary value. */
  readonly monotonic: number;
  /** Since the Unix epoch, by this machine's clock. */
  readonly wall: number;
}

/**
 * `view`: the view's deadline. `idle`: a leader's wait for payload is over. `resend`: send messages again that may have
 * been lost. `gather`: the wait for finalize votes beyond the quorum is over. `share`: send certificates collected here
 * to members that may lack them. `aggregation`: a deadline of voting through aggregators has passed.
 */
export type Timer = "view" | "idle" | "resend" | "gather" | "share" | "aggregation";

/** The chain's state after the block at a height, as far as the core needs it. */
export interface ExecutedState {
  readonly height: Height;
  readonly root: Digest;
  readonly coverage: CoverageState;
  /** True if a block that names this root closes the epoch, to change the demoted seats. */
  readonly closesEpoch?: boolean | undefined;
  /** Block time from which this state needs a block even if nothing is submitted; absent: at every tick. */
  readonly dueAt?: number | undefined;
}

/** Every input of the core. `from` is the sender's seat, authenticated by the network. */
export type Input =
  /** Enters the view. The first input after `startEpoch` or `recover`. */
  | { readonly kind: "start" }
  /** A proposal whose signature, body hash, reveal and body signatures were all checked. */
  | { readonly kind: "proposal"; readonly from: SeatIndex; readonly proposal: Verified<Proposal> }
  /** A proposal signed by its leader that is wrong whatever the chain holds: the view is nullified. */
  | { readonly kind: "invalid-proposal"; readonly from: SeatIndex; readonly view: View; readonly reason: string }
  | { readonly kind: "vote"; readonly from: SeatIndex; readonly vote: Vote }
  | { readonly kind: "region-vote"; readonly from: SeatIndex; readonly vote: RegionVote }
  | { readonly kind: "certificate"; readonly from: SeatIndex | undefined; readonly certificate: Certificate }
  /** Answers `verify-certificate`. */
  | { readonly kind: "certificate-verified"; readonly certificate: Verified<Certificate> }
  /** Answers `fetch-views`: certificates of earlier views. */
  | { readonly kind: "views"; readonly certificates: readonly Verified<Certificate>[] }
  | { readonly kind: "certificate-refused"; readonly from: SeatIndex | undefined; readonly certificate: Certificate }
  /** Answers `assemble`: the verified aggregate, or in `assembly-refused` the members whose signatures are bad. */
  | { readonly kind: "assembled"; readonly certificate: Verified<Certificate> }
  | { readonly kind: "assembly-refused"; readonly ballot: Ballot; readonly bad: readonly SeatIndex[] }
  /** Answer `assemble-region` in the same way. */
  | { readonly kind: "region-proven"; readonly certificate: Verified<RegionCertificate> }
  | { readonly kind: "region-refused"; readonly ballot: RegionBallot; readonly bad: readonly SeatIndex[] }
  /** Answers `verify-vote`: a vote that may be evidence. */
  | { readonly kind: "vote-verified"; readonly vote: Verified<Vote> }
  | { readonly kind: "vote-refused"; readonly vote: Vote }
  /** Answers `verify-activity`. */
  | { readonly kind: "activity-refused"; readonly vote: Vote }
  | { readonly kind: "activity-verified"; readonly vote: Verified<Vote> }
  /**
   * The batch is durable here, with its private part if this member is in its zone, unless that part is lost. `creator`:
   * absent if fetched. `isBorrowed`: it came for a block, and nobody has pushed or offered it.
   */
  | {
      readonly kind: "batch-held";
      readonly batch: BatchReference;
      readonly creator: SeatIndex | undefined;
      readonly isBorrowed?: boolean;
    }
  /** The batch is durable here, without private payloads that this member should have. */
  | { readonly kind: "batch-partial"; readonly batch: BatchReference }
  /** Answers `certify-batch`, and again in each later epoch. The signatures were checked. */
  | {
      readonly kind: "batch-certified";
      readonly digest: Digest;
      readonly epoch: Epoch;
      readonly certificate: ZoneCertificate;
    }
  /** The batch's zone has not certified it for long, and this member has not attested it: stop keeping it. */
  | { readonly kind: "batch-abandoned"; readonly digest: Digest }
  /** These members claim to hold the batch. */
  | { readonly kind: "batch-hinted"; readonly digest: Digest; readonly holders: readonly SeatIndex[] }
  /** A governance transaction that a block may grant now or when its number is next, and whose quota it uses. */
  | { readonly kind: "governance"; readonly transaction: GovernanceTransaction; readonly chargedTo: string }
  /** Transactions that no block can grant any more: stop waiting for them. */
  | { readonly kind: "governance-void"; readonly transactions: readonly GovernanceTransaction[] }
  /** Fetched blocks, ascending and hash-linked. The last is the one that was asked for, or final by the certificate. */
  | {
      readonly kind: "blocks";
      readonly blocks: readonly Block[];
      readonly finalization: Verified<Certificate> | undefined;
    }
  /**
   * The ledger executed the final block at this height. `lacking`: batches up to it that are here without the private
   * part that this member should hold; absent: none.
   */
  | (ExecutedState & { readonly kind: "executed"; readonly lacking?: readonly Digest[] })
  /** A member, possibly this one, asks that the chain does not rest for a while. */
  | { readonly kind: "wake"; readonly from: SeatIndex }
  /** A small block took this much of this process's CPU time. */
  | { readonly kind: "block-cost"; readonly milliseconds: number }
  | { readonly kind: "timer"; readonly timer: Timer; readonly view: View }
  /** `gone`: no peer of this member is connected to the seat either, so its turns are not waited for. */
  | { readonly kind: "presence"; readonly seat: SeatIndex; readonly gone: boolean }
  /** A round trip to a member took this many milliseconds. */
  | { readonly kind: "round-trip"; readonly seat: SeatIndex; readonly milliseconds: number }
  /** How long this member's votes lately wait for its disk. */
  | { readonly kind: "write-delay"; readonly milliseconds: number }
  /** This member's operator says what the date is, ms since the Unix epoch. */
  | { readonly kind: "date-confirmed"; readonly date: number }
  /** The volume has reached or left its reserve. In between, this member neither proposes nor notarizes payments. */
  | { readonly kind: "space"; readonly reserveOnly: boolean }
  /** The disk failed or recovered. Nothing is signed in between. */
  | { readonly kind: "disk"; readonly healthy: boolean };

/** Messages of a resend or a catch-up, each gossiped on its own. */
export type Broadcast =
  | { readonly kind: "certificate"; readonly certificate: Certificate }
  | { readonly kind: "vote"; readonly vote: Vote }
  | { readonly kind: "region-vote"; readonly vote: RegionVote }
  | { readonly kind: "proposal"; readonly proposal: Proposal };

/** Recipients of a message: these members, or all peers over gossipsub. Without a route it goes to all peers. */
export type Route = readonly SeatIndex[] | "gossip";

/** Reasons for a nullify vote. */
export type NullifyReason =
  "timeout" | "invalid-proposal" | "leader-equivocated" | "leader-silent" | "leader-gone" | "turn-failed";

/** Every effect that the core can ask for. The driver performs them in order and decides nothing itself. */
export type Effect =
  /**
   * Persist the ballot with the block and batches that it relies on (one group commit), sign, return it as input
   * `vote`, send. Indivisible.
   */
  | {
      readonly kind: "cast";
      readonly ballot: Ballot;
      readonly block: Block | undefined;
      readonly reason: NullifyReason | undefined;
      readonly to?: Route;
    }
  /** Sign, return as input `region-vote`, send. Votes on regions never contradict each other, so nothing is persisted. */
  | { readonly kind: "cast-region"; readonly ballot: RegionBallot }
  /**
   * Persist the block as this view's only proposal, sign, return it as input `proposal`, broadcast. Indivisible.
   * `reveal`: the driver adds the reveal before hashing.
   */
  | {
      readonly kind: "propose";
      readonly header: Omit<Header, "bodyHash" | "reveal">;
      readonly body: Body;
      readonly reveal: boolean;
      readonly finalization: Certificate | undefined;
    }
  | { readonly kind: "assemble"; readonly ballot: Ballot; readonly votes: readonly Vote[] }
  | { readonly kind: "assemble-region"; readonly ballot: RegionBallot; readonly votes: readonly RegionVote[] }
  /** Verify these late votes and add them to a verified certificate. Answered like `assemble`. */
  | { readonly kind: "extend"; readonly certificate: Verified<Certificate>; readonly votes: readonly Vote[] }
  | { readonly kind: "verify-certificate"; readonly from: SeatIndex | undefined; readonly certificate: Certificate }
  | { readonly kind: "verify-vote"; readonly vote: Vote }
  /** Verify a vote before it counts as a sign of life. */
  | { readonly kind: "verify-activity"; readonly vote: Vote }
  /** Store the certificate. The core doesn't wait for it, because a certificate can be collected again. */
  | { readonly kind: "keep-certificate"; readonly certificate: Verified<Certificate> }
  | { readonly kind: "broadcast"; readonly message: Broadcast; readonly to?: Route }
  | { readonly kind: "set-timer"; readonly timer: Timer; readonly view: View; readonly milliseconds: number }
  | { readonly kind: "clear-timer"; readonly timer: Timer }
  /** Fetch the batches from `from` first, then from anyone, until they are held. Each batch is asked for once. */
  | { readonly kind: "fetch-batches"; readonly batches: readonly BatchReference[]; readonly from: readonly SeatIndex[] }
  /** Collect the zone's attestations of this held batch, which cannot be proposed without them. */
  | { readonly kind: "certify-batch"; readonly batch: BatchReference }
  /** Forget these borrowed or evicted batches, as if they had never come. */
  | { readonly kind: "drop-batches"; readonly digests: readonly Digest[] }
  /** Fetch the chain that ends in `tip`, from `above` (exclusive) on. */
  | { readonly kind: "fetch-blocks"; readonly tip: Digest; readonly above: Height; readonly from: readonly SeatIndex[] }
  /** Fetch the certificates of the views between these two, which peers no longer repeat. Asked once until answered. */
  | { readonly kind: "fetch-views"; readonly above: View; readonly below: View; readonly from: SeatIndex }
  /** Execute this final block. Blocks come in height order, each once. */
  | { readonly kind: "commit"; readonly block: Block; readonly finalization: Certificate }
  /** Every block up to this height is settled; `finalization` covers it. */
  | { readonly kind: "settle"; readonly height: Height; readonly finalization: Certificate }
  | { readonly kind: "report-evidence"; readonly evidence: Evidence; readonly offender: SeatIndex }
  /** A quorum notarized a different root than this validator's: stop voting, keep the evidence, notify the operator. */
  | {
      readonly kind: "quarantine";
      readonly height: Height;
      readonly own: Digest;
      readonly certified: Digest;
      readonly block: Block;
    }
  /** An event for metrics and the log. Nothing depends on it. */
  | { readonly kind: "observe"; readonly event: Observation };

export type Observation =
  /** `blocks`: number of blocks in memory. `clockOffset`: see `clockOffsetMs`. */
  | {
      readonly kind: "entered-view";
      readonly view: View;
      readonly leader: SeatIndex;
      readonly blocks: number;
      readonly clockOffset?: number | undefined;
      /** Whether this member collects the view's votes; absent if all members do. */
      readonly aggregates?: boolean;
    }
  /** A vote went to all members, because no aggregator's certificate answered it in time. */
  | { readonly kind: "vote-fallback"; readonly view: View }
  | { readonly kind: "proposed"; readonly view: View; readonly block: Digest }
  | { readonly kind: "notarized"; readonly view: View; readonly block: Digest }
  | { readonly kind: "nullified"; readonly view: View }
  | { readonly kind: "finalized"; readonly view: View; readonly height: Height; readonly block: Digest }
  | { readonly kind: "timed-out"; readonly view: View; readonly leader: SeatIndex }
  /** The view ended and no peer had delivered these batches of its leader's block. */
  | { readonly kind: "withheld"; readonly view: View; readonly leader: SeatIndex; readonly batches: number }
  /** The index of batches is full, and this member has the most in it, so its newest batch was dropped. */
  | { readonly kind: "batch-dropped"; readonly maker: string }
  /** The input changed nothing that a vote relies on. */
  | { readonly kind: "ignored"; readonly reason: string }
  | { readonly kind: "bad-vote"; readonly signer: SeatIndex; readonly voteKind: VoteKind };

/** Everything that a member's disk says it signed in an epoch, from which it recovers. */
export interface DurableRecord {
  /** Own votes from the finalized view on, with signatures, as far as they are durable. */
  readonly votes: readonly Vote[];
  /** Own statements from there on, also those that are still being written. */
  readonly statements: readonly Omit<Statement, "signer" | "signature">[];
  /** Own proposals above the finalized view, as far as they are held. */
  readonly proposals: readonly Verified<Proposal>[];
  /** Blocks above the finalized height that own votes rely on. */
  readonly blocks: readonly Block[];
  /** Certificates at or above the finalized view, verified anew. */
  readonly certificates: readonly Verified<Certificate>[];
  /** The newest final block of this epoch and its finalization; undefined when it is the anchor. */
  readonly finalized: { readonly block: Block; readonly finalization: Verified<Certificate> } | undefined;
  /**
   * Every block up to this height is known to be settled. Those between it and the first of `unsettled` are not held: a
   * checkpoint took their place.
   */
  readonly settled: Height;
  /** Final blocks that may not be settled or executed yet, ascending. Listing others too is harmless. */
  readonly unsettled: readonly Block[];
  /** Newest executed states, ascending, at least one. They hold roots and coverage. */
  readonly executed: readonly ExecutedState[];
}

/**
 * `unconfirmed`: a gap lies between the chain and the clock. `confirmed`: the same, but the date is confirmed here.
 * `ahead`: block time is ahead of the clock.
 */
export const dateProblems = ["unconfirmed", "confirmed", "ahead"] as const;
export type DateProblem = (typeof dateProblems)[number];
