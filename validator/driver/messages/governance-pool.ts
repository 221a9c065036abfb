/**
 * Takes governance transactions from clients and peers and passes them to the leaders. Every member keeps them until a
 * final block has them or no block can grant them any more. A leader that proposed a void one would lose its turn,
 * every time.
 */

import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { encodeGossip } from "../../../protocol/codec/gossip.ts";
import { addToPool, type PendingTransaction } from "../../../protocol/consensus/governance/pool.ts";
import { isEvidence, sameBytes } from "../../../protocol/consensus/governance/transaction-header.ts";
import { ImmutableBoundedMap } from "../../../protocol/consensus/immutable-bounded-map.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import type { Block, GovernanceTransaction, Member } from "../../../protocol/consensus/types.ts";
import { parseEvidence } from "../../../protocol/ledger/governance/membership/equivocation-evidence.ts";
import { dueDecisions } from "../../../protocol/ledger/governance/proposals.ts";
import { type AdmissionStatus, isSlashedOrRemoved, offenderOf } from "../../../protocol/ledger/governance-admission.ts";
import { accountableKeys } from "../../../protocol/ledger/state/chain-state.ts";
import { closesEpoch } from "../../../protocol/ledger/state/governance/action.ts";
import { parseTransaction, transactionHash } from "../../../protocol/ledger/state/governance/transaction.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import type { AuditLogger } from "../audit-logger.ts";
import type { Network, PeerName } from "../io-interfaces.ts";
import type { DriverContext } from "../options.ts";
import type { GovernanceResult } from "../service-interfaces.ts";
import type { NextQuorumCheck } from "../voting/next-quorum-check.ts";
import type { EvidenceStore } from "./evidence-store.ts";

export interface GovernancePoolOptions extends Pick<DriverContext, "ledger" | "state" | "feed"> {
  readonly network: Pick<Network, "broadcast">;
  readonly auditLogger: Pick<AuditLogger, "logGovernance">;
  readonly nextQuorum: NextQuorumCheck;
  readonly evidence: EvidenceStore;
  readonly penalize: (peer: PeerName, reason: string) => void;
}

export interface GovernancePool {
  /** Returns whether a transaction waits for a later block time or epoch. */
  hasDeferred(): boolean;
  /** Takes a client's transaction, or this validator's own evidence, and gossips it. */
  submit(transaction: Uint8Array): GovernanceResult;
  /** Takes a peer's transaction, and passes it on if it is new here. */
  receive(from: PeerName, transaction: Uint8Array): void;
  /** Returns whether more evidence is useless: some waits for a block, or the member was convicted or has new keys. */
  isAccused(member: Pick<Member, "blsKey">): boolean;
  /** Drops transactions that an executed block made void, and adds the decisions that are due. Called for every block. */
  executed(block: Block, result: ExecutedBlock): void;
  /** Returns the pooled transactions that a block of the ledger's new epoch may carry, and defers early ones. */
  carriedOver(pool: State["governance"]): State["governance"];
  /** Takes transactions that arrived before their epoch began here. */
  epochChanged(): void;
  /** Reloads the evidence on the volume, after a start. */
  reloadEvidence(): Promise<void>;
}

/** How long a client waits before it tries again with a full pool, ms: blocks take several transactions each. */
const retryAfterMs = 1_000;

/** Number of recently relayed transactions that a member remembers. */
const relayCacheSize = 1_024;

type AddResult = Exclude<GovernanceResult, { kind: "accepted" }> | { readonly kind: "added" };

export function createGovernancePool(options: GovernancePoolOptions): GovernancePool {
  const { ledger, state, network, feed, auditLogger, evidence, penalize } = options;
  const deferred = createDeferred();
  const isReviewDue = createReviewSchedule();
  const relay = createRelay(network);

  const isWaiting = (bytes: Uint8Array) =>
    [...state().governance, ...deferred.all()].some(({ transaction }) => sameBytes(transaction.bytes, bytes));
  const hasEvidenceAgainst = (key: string) => state().governance.some(({ chargedTo }) => chargedTo === key);

  function addTransaction(transaction: GovernanceTransaction): AddResult {
    // One proof is enough, whatever else the offender signed.
    const offender = offenderOf(transaction.bytes);
    if (offender !== "" && hasEvidenceAgainst(offender)) return { kind: "added" };
    const status = statusOf(options, transaction);
    if (status.kind === "void") return { kind: "refused", reason: status.reason };
    const waiting = { transaction, chargedTo: status.chargedTo };
    const fits = status.kind === "early" ? deferred.add(transaction, status) : addToPool(state().governance, waiting);
    if (!fits) return { kind: "overloaded", retryAfterMs };
    if (status.kind === "waits") feed({ kind: "governance", ...waiting });
    if (offender !== "") evidence.save(offender, transaction.bytes);
    return { kind: "added" };
  }

  /** Returns whether a pooled transaction stays in the pool. An early one is deferred. */
  function stays({ transaction }: PendingTransaction): boolean {
    const status = statusOf(options, transaction);
    if (status.kind === "early") deferred.add(transaction, status);
    return status.kind === "waits";
  }

  return {
    submit(bytes) {
      const closes = closesEpochOf(bytes);
      if (closes === undefined) return { kind: "refused", reason: "not a governance transaction" };
      const added = addTransaction({ bytes, closesEpoch: closes });
      if (added.kind !== "added") return added;
      return { kind: "accepted", hash: relay.broadcast(bytes) };
    },
    receive(from, bytes) {
      // Every other member passes it on, too.
      if (isWaiting(bytes)) return;
      const closes = closesEpochOf(bytes);
      if (closes === undefined) return penalize(from, "a governance transaction that is none");
      // The signatures may satisfy a governance set that is not executed here yet, so the sender is not penalized.
      addTransaction({ bytes, closesEpoch: closes });
      // A member that has a transaction times out on leaders that lack it and so see no reason for a block.
      if (isWaiting(bytes) && !relay.wasSent(bytes)) relay.broadcast(bytes);
    },
    hasDeferred: () => deferred.all().length > 0,
    isAccused: ({ blsKey }) => isSlashedOrRemoved(blsKey, ledger().state) || hasEvidenceAgainst(blsKey),
    executed(block, result) {
      auditLogger.logGovernance(block, result);
      if (isReviewDue(block)) {
        const leaving = state().governance.flatMap((each) => (stays(each) ? [] : each.transaction));
        if (leaving.length > 0) feed({ kind: "governance-void", transactions: leaving });
        dueDecisions(ledger().state).forEach(addTransaction);
      }
      if (!block.header.closing) deferred.takeDue(block.header.time).forEach(addTransaction);
    },
    carriedOver(pool) {
      const kept = pool.filter(stays);
      options.nextQuorum.epochEnds();
      return kept;
    },
    epochChanged: () => deferred.takeDue(Number.POSITIVE_INFINITY).forEach(addTransaction),
    async reloadEvidence() {
      const keys = accountableKeys(ledger().state.set).map(({ blsKey }) => blsKey);
      for (const bytes of await evidence.loadAgainst(keys)) addTransaction({ bytes, closesEpoch: true });
    },
  };
}

/** Sends transactions to all peers, and remembers which, so that none is passed back and forth. */
function createRelay(network: GovernancePoolOptions["network"]) {
  let sent = new ImmutableBoundedMap<string, true>(relayCacheSize);
  return {
    wasSent: (transaction: Uint8Array) => sent.has(toHex(transactionHash(transaction))),
    /** Returns the transaction's hash. */
    broadcast(transaction: Uint8Array): Uint8Array {
      const hash = transactionHash(transaction);
      sent = sent.with([[toHex(hash), true]]);
      network.broadcast(encodeGossip({ kind: "governance", transaction }));
      return hash;
    },
  };
}

/** Judges a transaction by the ledger, and by the members that this validator sees voting. */
function statusOf({ ledger, nextQuorum }: GovernancePoolOptions, transaction: GovernanceTransaction): AdmissionStatus {
  const status = ledger().admissionStatus(transaction);
  if (status.kind !== "waits") return status;
  const reason = nextQuorum.checkTransaction(transaction);
  if (reason !== "") return { kind: "void", reason };
  // A deferred transaction makes the chain tick, and the next block shows who votes.
  return nextQuorum.awaitsVotes(transaction) ? { ...status, kind: "early", notBefore: 0 } : status;
}

/** Interval in block time at which a pool is checked again without a new transaction on the chain, ms. */
const reviewIntervalMs = 1_000;

/**
 * Returns a function that says whether to check pooled and due transactions after a block. Members fall silent and
 * return at any time, but a decision may wait for them for days, and its signatures are too costly for every block.
 */
function createReviewSchedule() {
  let dueAt = 0;
  return ({ header, body }: Block): boolean => {
    // A new epoch checks the pool anyway, and its first block what is due.
    if (header.closing) dueAt = 0;
    const isDue = !header.closing && (body.governance.length > 0 || header.time >= dueAt);
    if (isDue) dueAt = header.time + reviewIntervalMs;
    return isDue;
  };
}

/** Holds transactions of later epochs, and those above their signers' rates, within the bounds of a pool. */
function createDeferred() {
  let pool: readonly PendingTransaction[] = [];
  const dueAt = new WeakMap<GovernanceTransaction, number>();
  return {
    all: () => pool,
    /** Returns false if there is no room. */
    add(
      transaction: GovernanceTransaction,
      { chargedTo, notBefore }: Extract<AdmissionStatus, { kind: "early" }>,
    ): boolean {
      const next = addToPool(pool, { transaction, chargedTo });
      dueAt.set(transaction, notBefore);
      pool = next ?? pool;
      return next !== undefined;
    },
    /** Removes and returns those that are due at this block time, ms. */
    takeDue(time: number): readonly GovernanceTransaction[] {
      const due = pool.filter(({ transaction }) => (dueAt.get(transaction) ?? 0) <= time);
      pool = pool.filter((each) => !due.includes(each));
      return due.map(({ transaction }) => transaction);
    },
  };
}

/** Returns whether a block with the transaction closes its epoch; undefined if the bytes are no transaction. */
function closesEpochOf(transaction: Uint8Array): boolean | undefined {
  if (isEvidence(transaction)) return parseEvidence(transaction).kind === "ok" ? true : undefined;
  const parsed = parseTransaction(transaction);
  return parsed.kind === "ok" ? closesEpoch(parsed.value.action, parsed.value.authority) : undefined;
}
