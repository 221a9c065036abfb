/** The state of one view: what this member knows of it and has signed in it. */
import { firstViewOfTurn } from "./leader-election.ts";
import type {
  Ballot,
  Certificate,
  Digest,
  EpochConfig,
  NullifyReason,
  Proposal,
  SeatIndex,
  Verified,
  View,
  Vote,
  VoteKind,
} from "./types.ts";

/** This member's votes in the view, by which rules 0 to 2 are kept. */
export interface OwnVotes {
  readonly proposed: boolean;
  readonly notarize: Digest | undefined;
  readonly nullify: boolean;
  readonly finalize: Digest | undefined;
}

export interface Round {
  readonly view: View;
  readonly leader: SeatIndex;
  readonly proposal: Verified<Proposal> | undefined;
  /** Monotonic time at which the proposal arrived; absent for one from before a restart. */
  readonly proposalAt?: number;
  readonly own: OwnVotes;
  /** The first reason to give up on the view; undefined while there is none. */
  readonly giveUp: NullifyReason | undefined;
  /** True if the view has timed out here although it had the full timeout. */
  readonly hadFullTimeout?: true;
  /** Votes by kind, one per member, unverified until a certificate is made of them. */
  readonly votes: Readonly<Record<VoteKind, ReadonlyMap<SeatIndex, Vote>>>;
  /** Kinds whose quorum is with the verifier. */
  readonly assembling: Readonly<Record<VoteKind, boolean>>;
  /** Monotonic time at which the finalize votes became a quorum. */
  readonly quorumAt: number | undefined;
  readonly notarization: Verified<Certificate> | undefined;
  /**
   * True once the certificate that ended the view was relayed to all members (`certificate-relay.ts`).
   */
  readonly shared: boolean;
  readonly nullification: Verified<Certificate> | undefined;
  readonly finalization: Verified<Certificate> | undefined;
  /** Second votes that contradict the recorded ones, until both signatures are checked. One per member. */
  readonly conflicts: ReadonlyMap<SeatIndex, { readonly first: Vote; readonly second: Vote; readonly checked: number }>;
  /** When a vote was last answered with its certificate, monotonic ms. */
  readonly answeredAt?: ReadonlyMap<`${Vote["kind"]} ${SeatIndex}`, number>;
}

const noVotes: ReadonlyMap<SeatIndex, Vote> = new Map();

export function emptyRound(view: View, leader: SeatIndex): Round {
  return {
    view,
    leader,
    proposal: undefined,
    own: { proposed: false, notarize: undefined, nullify: false, finalize: undefined },
    giveUp: undefined,
    votes: { notarize: noVotes, nullify: noVotes, finalize: noVotes },
    assembling: { notarize: false, nullify: false, finalize: false },
    quorumAt: undefined,
    notarization: undefined,
    shared: false,
    nullification: undefined,
    finalization: undefined,
    conflicts: new Map(),
  };
}

export function isCertified(round: Round): boolean {
  return Boolean(round.notarization ?? round.nullification ?? round.finalization);
}

/**
 * Returns the view that a correct member must have reached, given this round. All views before it have a certificate.
 * Nullify votes are cast ahead from a turn's second view on, so they prove no more than that one. If members followed
 * them further, a faulty one could lead them past views that never get a certificate, and no block would be valid again.
 */
export function viewProvenBy(config: EpochConfig, round: Round): number {
  const { view, own } = round;
  if (round.notarization ?? round.finalization) return view + 1;
  const second = firstViewOfTurn(config, view) + 1;
  const wasHere = own.proposed || (own.notarize ?? own.finalize) !== undefined;
  return Math.max(wasHere ? view : 0, round.nullification ? second : Math.min(view, second));
}

/**
 * Returns whether this member's own votes of the view allow the ballot (internals/consensus.md, rules 1 and 2). The callers in
 * `voting-rules.ts` check rules 3 to 5.
 */
export function allowedByOwnVotes(own: OwnVotes, ballot: Pick<Ballot, "kind" | "block">): boolean {
  switch (ballot.kind) {
    case "notarize":
      return own.notarize === undefined && !own.nullify;
    case "nullify":
      return !own.nullify && own.finalize === undefined;
    case "finalize":
      return own.finalize === undefined && !own.nullify;
  }
}

/** Returns the own votes after casting the ballot. */
export function withOwnVote(own: OwnVotes, ballot: Pick<Ballot, "kind" | "block">): OwnVotes {
  switch (ballot.kind) {
    case "notarize":
      return { ...own, notarize: ballot.block };
    case "nullify":
      return { ...own, nullify: true };
    case "finalize":
      return { ...own, finalize: ballot.block };
  }
}

/** Returns the recorded vote that the rules never allow together with this one, or undefined. */
export function findConflictingVote(round: Round, vote: Vote): Vote | undefined {
  const { notarize, nullify, finalize } = round.votes;
  const other = (found: Vote | undefined) => (found !== undefined && found.block !== vote.block ? found : undefined);
  switch (vote.kind) {
    case "notarize":
      return other(notarize.get(vote.signer));
    case "nullify":
      return finalize.get(vote.signer);
    case "finalize":
      return other(finalize.get(vote.signer)) ?? nullify.get(vote.signer);
  }
}
