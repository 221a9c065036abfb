/**
 * Detects members that send different messages to different peers. Every member remembers for a while what others
 * signed, and relays what does not fit the view: a vote or proposal for another block than the known one, and anything
 * that a certificate's signer cannot also have signed. A member that received the opposite can then prove the
 * equivocation.
 */
import { bytesEqual } from "../../../protocol/codec/binary-reader-writer.ts";
import { aggregatorsOf } from "../../../protocol/consensus/aggregation/aggregators.ts";
import { SafetyViolationError } from "../../../protocol/consensus/certificate-handling.ts";
import { electLeader } from "../../../protocol/consensus/leader-election.ts";
import { lateViews } from "../../../protocol/consensus/parameters.ts";
import { earlyViews, type State } from "../../../protocol/consensus/state.ts";
import type {
  Certificate,
  Digest,
  EpochConfig,
  Proposal,
  SeatIndex,
  Statement,
  Vote,
} from "../../../protocol/consensus/types.ts";
import type { MemberKeys } from "../../../protocol/crypto/bls.ts";
import { verifyStatement } from "../../../protocol/crypto/proposal-verification.ts";
import {
  areContradictory,
  statementOfProposal,
} from "../../../protocol/ledger/governance/membership/equivocation-evidence.ts";
import type { Clock, PeerName } from "../io-interfaces.ts";
import type { Outbox } from "../voting/vote-signing-queue.ts";

/** Two statements of one member, both genuine, that the rules never allow together. */
export interface Equivocation {
  /** The epoch in which both were signed. */
  readonly config: EpochConfig;
  readonly first: Statement;
  readonly second: Statement;
}

export interface EquivocationDetectorOptions {
  readonly clock: Pick<Clock, "after">;
  readonly send: Outbox["send"];
  readonly keys: () => MemberKeys;
  readonly state: () => State;
  /** Returns whether no more evidence against the seat is needed. */
  readonly isAccused: (config: EpochConfig, seat: SeatIndex) => boolean;
  readonly charge: (equivocation: Equivocation) => void;
  readonly penalize: (peer: PeerName, reason: string) => void;
}

export interface EquivocationDetector {
  /** Takes a message received from its signer. A proposal's signature has been checked. */
  receiveDirect(from: PeerName, message: Vote | Proposal): void;
  /** Takes a statement relayed by any peer, of any epoch. */
  receiveRelayed(from: PeerName, statement: Statement): void;
  certified(certificate: Certificate): void;
  /**
   * Ends the process after an error of the core. If certificates conflict, all statements of their views are first
   * relayed and compared, so that the members that signed both can be proven.
   */
  relayBeforeExit(error: unknown, end: (error: unknown) => void): void;
}

/** Everything known about one view. */
interface ViewRecord {
  readonly keys: MemberKeys;
  readonly statements: Map<SeatIndex, readonly Statement[]>;
  /** The certified block; before there is one, the first block that the leader proposed. */
  block: Digest | undefined;
  /** Whether a quorum signed for the block. */
  isCertified: boolean;
  /** Statements already relayed. */
  readonly relayed: Set<Statement>;
}

/** Number of views remembered: this epoch's, and the last ones of the epoch before. */
const maxTrackedViews = 2 * (lateViews + earlyViews);
/** Time that a process still compares statements after a contradiction, before it ends, ms. */
const exitDelayMs = 1_000;
/**
 * Limit on relaying nullify votes in views with a certified block: `max` for each signer in `views` views. Honest slow
 * members send such votes too.
 */
const nullifyRelayLimit = { max: 4, views: 64 };

export function createEquivocationDetector(options: EquivocationDetectorOptions): EquivocationDetector {
  const { clock, send, keys, state, isAccused, charge, penalize } = options;
  const records = new Map<string, ViewRecord>();
  const relayedNullifies = new Map<string, number>();

  /** Returns undefined for views outside the window, so that no peer can evict statements by naming many views. */
  function recordOf({ epoch, view }: Pick<Statement, "epoch" | "view">): ViewRecord | undefined {
    const name = `${epoch} ${view}`;
    const known = records.get(name);
    if (known) return known;
    const { view: now, finalized, config } = state();
    if (epoch !== config.epoch || epoch !== keys().config.epoch) return undefined;
    if (view > now + earlyViews || view < finalized.view - lateViews) return undefined;
    const record: ViewRecord = {
      keys: keys(),
      statements: new Map(),
      block: undefined,
      isCertified: false,
      relayed: new Set(),
    };
    records.set(name, record);
    for (const [oldest] of records) {
      if (records.size <= maxTrackedViews) break;
      records.delete(oldest);
    }
    return record;
  }

  /**
   * Stores the statement. Of a member's conflicting or identical statements only one is kept. Signatures are verified
   * only when there are two, so that a forged one hides no genuine one. `from`: its signer, or the peer that relayed it
   * (`isRelayed`).
   */
  function addStatement(record: ViewRecord, statement: Statement, from: PeerName, isRelayed: boolean): void {
    const { kind, block, signer, signature } = statement;
    if (isAccused(record.keys.config, signer)) return;
    const isSame = (other: Statement) => other.kind === kind && other.block === block;
    const signed = record.statements.get(signer) ?? [];
    const known = signed.find((other) => isSame(other) || areContradictory(other, statement));
    if (known) {
      if (isSame(known) && bytesEqual(known.signature, signature)) return;
      if (!verifyStatement(record.keys, statement))
        return penalize(from, "what it says that a member signed is forged");
      if (verifyStatement(record.keys, known)) {
        if (!isSame(known)) return charge({ config: record.keys.config, first: known, second: statement });
        // Honest signatures of the same bytes are equal. A Byzantine member can make any number, each of which would be
        // relayed.
        return isRelayed ? undefined : penalize(from, "one statement with two signatures");
      }
    }
    record.statements.set(signer, [...signed.filter((other) => other !== known), statement]);
    if (isRelayed && !nullifyRelaysOf(state(), statement).isOwn) record.relayed.add(statement);
    else relayIfSuspicious(record, statement);
  }

  /**
   * Relays a statement about another block than the known one, because its leader or signer may have signed two, and a
   * nullify vote in a view with a certified block, because its signer may have sent others a finalize vote.
   */
  function relayIfSuspicious(record: ViewRecord, statement: Statement): void {
    if (statement.kind === "nullify") {
      if (record.isCertified && !record.relayed.has(statement) && mayRelayNullify(relayedNullifies, statement))
        relayStatement(record, statement, nullifyRelaysOf(state(), statement).to);
      return;
    }
    if (record.block === undefined || statement.block === record.block) return;
    relayStatement(record, statement);
    for (const other of statementsOf(record)) if (other.kind === "proposal") relayStatement(record, other);
  }

  function relayStatement(record: ViewRecord, statement: Statement, to?: readonly SeatIndex[]): void {
    if (state().self === undefined || record.relayed.has(statement)) return;
    if (isAccused(record.keys.config, statement.signer)) return;
    record.relayed.add(statement);
    // The signer may have sent a bad signature, and a peer that relayed it would be blamed.
    if (verifyStatement(record.keys, statement)) send({ kind: "relayed", statement }, to);
  }

  return {
    receiveDirect(from, message) {
      const statement = "kind" in message ? message : statementOfProposal(message);
      const record = recordOf(statement);
      if (!record) return;
      const { kind, view, signer } = statement;
      if (kind === "proposal" && signer === electLeader(record.keys.config, view)) record.block ??= statement.block;
      addStatement(record, statement, from, false);
    },
    receiveRelayed(from, statement) {
      // Statements about other views are ignored, because there is nothing to compare them with.
      const record = records.get(`${statement.epoch} ${statement.view}`);
      if (record?.keys.config.members[statement.signer]) addStatement(record, statement, from, true);
    },
    certified(certificate) {
      const { kind, block, signers } = certificate;
      const record = recordOf(certificate);
      if (!record) return;
      if (kind !== "nullify") {
        record.block = block;
        record.isCertified = true;
      }
      for (const statement of statementsOf(record)) {
        const certain =
          areContradictory(statement, { ...statement, kind, block }) && signers.includes(statement.signer);
        if (certain) relayStatement(record, statement);
        else relayIfSuspicious(record, statement);
      }
    },
    relayBeforeExit(error, end) {
      if (!(error instanceof SafetyViolationError)) return end(error);
      for (const record of error.certificates.map(recordOf))
        for (const statement of statementsOf(record)) if (record) relayStatement(record, statement);
      clock.after(exitDelayMs, () => end(error));
    },
  };
}

const statementsOf = (record: ViewRecord | undefined) => [...(record?.statements.values() ?? [])].flat();

/**
 * Returns how a nullify vote is relayed. Every member holds that of a slow member, so they relay it only `to` the view's
 * aggregators, which hold the finalize votes and relay it to all. `isOwn`: this member is one of them.
 */
function nullifyRelaysOf({ config, self }: State, { kind, epoch, view }: Statement) {
  const seats = kind === "nullify" && epoch === config.epoch ? aggregatorsOf(config, view) : [];
  const isOwn = seats.some((seat) => seat === self);
  return { isOwn, to: isOwn || seats.length === 0 ? undefined : seats };
}

/** Returns whether one more nullify vote may be relayed, and counts it in `counts`, by signer and views. */
function mayRelayNullify(counts: Map<string, number>, { epoch, view, signer }: Statement): boolean {
  const name = `${epoch} ${signer} ${Math.floor(view / nullifyRelayLimit.views)}`;
  const before = counts.get(name) ?? 0;
  if (counts.size > 1_024) counts.clear();
  counts.set(name, before + 1);
  return before < nullifyRelayLimit.max;
}
