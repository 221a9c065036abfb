/**
 * Double-sign protection: the last check before every signature. It holds the seat's keys and the record of what they
 * signed, and signs no vote or proposal that the record does not allow, whatever the core asks for
 * (docs/internals/double-sign-protection.md).
 */
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { concat } from "../../protocol/codec/binary-reader-writer.ts";
import type {
  Ballot,
  Block,
  Digest,
  EpochConfig,
  Proposal,
  RegionBallot,
  RegionVote,
  SeatIndex,
  Verified,
  Vote,
} from "../../protocol/consensus/types.ts";
import type { BlsSigner, MemberKeys } from "../../protocol/crypto/bls.ts";
import { signProposal, verifyProposal } from "../../protocol/crypto/proposal-verification.ts";
import type { Signers } from "../../protocol/crypto/quorum-certificate-verification.ts";
import { signAttestation } from "../../protocol/crypto/zone-certificate.ts";
import { sealDigest } from "../../protocol/seals/seal.ts";
import {
  evaluateStatement,
  type Floor,
  isOver,
  lacksStatement,
  restoreSigningRecord,
  type SigningConflict,
  type Statement,
  statementsIn,
  withFinalized,
  withSigned,
} from "./signing-record.ts";

/** The keys' statements in the log, and its newest final block. */
export interface DurableStatements {
  readonly ballots: readonly Ballot[];
  readonly proposals: readonly Omit<Proposal, "signature">[];
  readonly finalized: { readonly block: Block } | undefined;
}

export type Admission<T> =
  /**
   * The statement is in the record, and nothing that contradicts it is signed any more. Call `sign` once it is durable;
   * it returns undefined if the statement is too late by then.
   */
  | { readonly kind: "admitted"; readonly sign: () => T | undefined }
  | { readonly kind: "refused"; readonly asked: Statement; readonly against: SigningConflict };

export interface SigningGuard {
  /** Public keys. */
  readonly keys: { readonly bls: Uint8Array; readonly peer: Uint8Array };
  vote(config: EpochConfig, self: SeatIndex, ballot: Ballot): Admission<Vote>;
  /** Signs a vote on a region; undefined if its epoch is over or the guard is closed. These votes never conflict. */
  regionVote(config: EpochConfig, self: SeatIndex, ballot: RegionBallot): RegionVote | undefined;
  /** Admits a proposal. After signing, it passes the same checks as any other, and is not sent if they refuse it. */
  proposal(keys: MemberKeys, proposal: Omit<Proposal, "signature">): Admission<Verified<Proposal>>;
  /** Signs a leader's reveal, which is the same after every restart and contradicts nothing. */
  reveal: BlsSigner["signReveal"];
  /** Attests a zone's batch, which contradicts nothing; undefined if the guard is closed. */
  attest(chainId: Digest, batch: Digest): Uint8Array | undefined;
  /** Returns the seal's public key and its signature of a settled header; undefined if the guard is closed. */
  seal(header: Block["header"]): Uint8Array | undefined;
  /** Refuses everything below the newest final block from now on. */
  finalized(floor: Floor): void;
  isOver(statement: Statement): boolean;
  /**
   * Returns the epoch's votes from the newest final block on, signed again with the same bytes. Those that were admitted
   * and are not signed yet are missing: they may not be durable.
   */
  votes(config: EpochConfig, self: SeatIndex): readonly Vote[];
  /** Returns everything admitted from there on, signed or not. Nothing that contradicts it may be asked for. */
  admitted(config: EpochConfig): readonly Statement[];
  /** Returns whether the record should have this genuine statement of its keys but does not. */
  lacks(statement: Statement): boolean;
  close(): void;
}

const proposalOf = ({ block: { hash, header } }: Omit<Proposal, "signature">): Statement => ({
  kind: "proposal",
  epoch: header.epoch,
  view: header.view,
  block: hash,
});

/** The leader's ledger has already applied its rules. */
const anyRules = { isAdmissibleInBlock: () => true };

export function createSigningGuard(signers: Signers, log: DurableStatements): SigningGuard {
  const { bls, peer, seal } = signers;
  const newest = log.finalized?.block.header;
  let record = restoreSigningRecord(newest, [...log.ballots, ...log.proposals.map(proposalOf)]);
  /** The part of the record that is durable. A statement's signature is asked for only once it is. */
  let durable = record;
  let closed = false;

  function admit<T>(asked: Statement, make: () => T): Admission<T> {
    const verdict = evaluateStatement(record, asked);
    if (verdict.kind === "refused") return { kind: "refused", asked, against: verdict.against };
    record = withSigned(record, asked);
    return {
      kind: "admitted",
      sign() {
        if (guard.isOver(asked)) return undefined;
        durable = withSigned(durable, asked);
        return make();
      },
    };
  }

  const sign = (config: EpochConfig, signer: SeatIndex, { kind, epoch, view, block }: Ballot): Vote => {
    const ballot = { kind, epoch, view, block };
    return { ...ballot, signer, signature: signers.signBallot(config, ballot) };
  };

  const guard: SigningGuard = {
    keys: { bls: bls.publicKey, peer: peer.publicKey },
    vote: (config, self, ballot) => admit(ballot, () => sign(config, self, ballot)),
    regionVote: (config, signer, ballot) =>
      closed || ballot.epoch < record.epoch
        ? undefined
        : { ...ballot, signer, signature: signers.signBallot(config, ballot) },
    proposal: (keys, proposal) =>
      admit(proposalOf(proposal), () => {
        const checked = runToCompletion(verifyProposal(keys, signProposal(peer, keys.config, proposal), anyRules));
        if (checked.kind !== "verified") throw new Error(`own proposal: ${checked.reason}`);
        return checked.proposal;
      }),
    reveal: bls.signReveal,
    attest: (chainId, batch) => (closed ? undefined : signAttestation(peer, chainId, batch)),
    seal: (header) => (closed || !seal ? undefined : concat(seal.publicKey, seal.sign(sealDigest(header)))),
    finalized(floor) {
      record = withFinalized(record, floor);
      durable = withFinalized(durable, floor);
    },
    isOver: (statement) => closed || isOver(record, statement),
    votes: (config, self) =>
      closed
        ? []
        : statementsIn(durable, config.epoch).flatMap(({ kind, ...rest }) =>
            kind === "proposal" ? [] : [sign(config, self, { kind, ...rest })],
          ),
    admitted: ({ epoch }) => statementsIn(record, epoch),
    lacks: (statement) => lacksStatement(record, statement),
    close() {
      closed = true;
    },
  };
  return guard;
}
