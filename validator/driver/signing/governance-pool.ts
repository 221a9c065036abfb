/**
 * Takes governance transactions from clients and peers and passes them to the leaders. Every member keeps them until a
 * final block has them or no block can grant them any more. A leader that proposed a void one would lose its turn,
 * every time.
 */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { encodeGossip } from "../../../protocol/codec/gossip.ts";
import { addToPool } from "../../../protocol/consensus/governance-pool.ts";
import { isEvidence, sameBytes } from "../../../protocol/consensus/governance-transaction-header.ts";
import { ImmutableBoundedMap } from "../../../protocol/consensus/immutable-bounded-map.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import type { Block, GovernanceTransaction, Member } from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { accountableKeys } from "../../../protocol/ledger/chain-state.ts";
import { parseEvidence } from "../../../protocol/ledger/equivocation-evidence.ts";
import {
  isObsoleteTransaction,
  isSlashedOrRemoved,
  offenderOf,
} from "../../../protocol/ledger/governance-admission.ts";
import { requestingSeats } from "../../../protocol/ledger/governance-authorization.ts";
import { closesEpoch, parseTransaction } from "../../../protocol/ledger/governance-transaction.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import type { AuditLogger } from "../audit-logger.ts";
import type { Network, PeerName } from "../io-interfaces.ts";
import type { DriverContext } from "../options.ts";
import type { GovernanceResult } from "../service-interfaces.ts";
import type { EvidenceStore } from "./evidence-store.ts";

export interface GovernancePoolOptions extends Pick<DriverContext, "ledger" | "state" | "feed"> {
  readonly network: Pick<Network, "broadcast">;
  readonly auditLogger: Pick<AuditLogger, "logGovernance">;
  readonly evidence: EvidenceStore;
  readonly penalize: (peer: PeerName, reason: string) => void;
}

export interface GovernancePool {
  /** Takes a client's transaction, or this validator's own evidence, and gossips it. */
  submit(transaction: Uint8Array): GovernanceResult;
  /** Takes a peer's transaction, and passes it on if it is new here. */
  receive(from: PeerName, transaction: Uint8Array): void;
  /** Returns whether more evidence is useless: some waits for a block, or the member was convicted or has new keys. */
  isAccused(member: Pick<Member, "blsKey">): boolean;
  /** Drops transactions that an executed block made void. Called for every block. */
  executed(block: Block, result: ExecutedBlock): void;
  /** Returns the pooled transactions that can still be granted in the ledger's epoch. */
  carriedOver(pool: State["governance"]): State["governance"];
  /** Takes transactions that arrived before their epoch began here. */
  epochChanged(): void;
  /** Reloads the evidence on the volume, after a start. */
  reloadEvidence(): Promise<void>;
}

/**
 * How long a seat whose owner or delegate ended an epoch waits before it may end another, in chain time. Requests for a
 * seat name their epoch. One owner could sign for many epochs ahead and end each at once, before any other owner has
 * signed for it.
 */
const cooldownMs = 10_000;

/** How long a client waits before it tries again with a full pool, ms: blocks take several transactions each. */
const retryAfterMs = 1_000;

/** Number of recently relayed transactions that a member remembers. */
const relayCacheSize = 1_024;

type AddResult = Exclude<GovernanceResult, { kind: "accepted" }> | { readonly kind: "added" };

export function createGovernancePool(options: GovernancePoolOptions): GovernancePool {
  const { ledger, state, network, feed, auditLogger, evidence, penalize } = options;
  /** Transactions of epochs that have not begun here, and of seats in their cooldown. */
  let deferred: State["governance"] = [];
  const cooldowns = createCooldowns();
  const relay = createRelay(network);

  const isWaiting = (bytes: Uint8Array) =>
    [...state().governance, ...deferred].some(({ transaction }) => sameBytes(transaction.bytes, bytes));
  const hasEvidenceAgainst = (key: string) => state().governance.some(({ chargedTo }) => chargedTo === key);

  function addTransaction(transaction: GovernanceTransaction): AddResult {
    // One proof is enough, whatever else the offender signed.
    const offender = offenderOf(transaction.bytes);
    if (offender !== "" && hasEvidenceAgainst(offender)) return { kind: "added" };
    const standing = ledger().admissionStatus(transaction);
    if (standing.kind === "void") return { kind: "refused", reason: standing.reason };
    const waiting = { transaction, chargedTo: standing.chargedTo };
    const isDeferred = standing.kind === "early" || cooldowns.appliesTo(transaction.bytes);
    const pool = addToPool(isDeferred ? deferred : state().governance, waiting);
    if (!pool) return { kind: "overloaded", retryAfterMs };
    if (isDeferred) deferred = pool;
    else feed({ kind: "governance", ...waiting });
    if (offender !== "") evidence.save(offender, transaction.bytes);
    return { kind: "added" };
  }

  function retryDeferred(): void {
    const waiting = deferred;
    deferred = [];
    for (const { transaction } of waiting) addTransaction(transaction);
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
    isAccused: ({ blsKey }) => isSlashedOrRemoved(blsKey, ledger().state.set) || hasEvidenceAgainst(blsKey),
    executed(block, result) {
      auditLogger.logGovernance(block, result);
      const transactions = state()
        .governance.map(({ transaction }) => transaction)
        .filter(({ bytes }) => isObsoleteTransaction(bytes, ledger().state));
      if (transactions.length > 0) feed({ kind: "governance-void", transactions });
      // A new epoch takes them anyway.
      if (cooldowns.applyBlock(block) && !block.header.closing) retryDeferred();
    },
    carriedOver: (pool) => pool.filter(({ transaction }) => ledger().admissionStatus(transaction).kind === "waits"),
    epochChanged: retryDeferred,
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
    wasSent: (transaction: Uint8Array) => sent.has(toHex(sha256(transaction))),
    /** Returns the transaction's hash. */
    broadcast(transaction: Uint8Array): Uint8Array {
      const hash = sha256(transaction);
      sent = sent.with([[toHex(hash), true]]);
      network.broadcast(encodeGossip({ kind: "governance", transaction }));
      return hash;
    },
  };
}

/** Tracks the seats that recently ended an epoch, and so are in their cooldown. */
function createCooldowns() {
  /** The chain time at which each seat's cooldown ends. */
  const cooldownEnds = new Map<string, number>();
  return {
    /** Returns whether the transaction is a request for a seat in its cooldown. */
    appliesTo: (transaction: Uint8Array) => requestingSeats(transaction).some((seat) => cooldownEnds.has(seat)),
    /**
     * Starts the cooldown of the seats that ended an epoch with this block. Returns whether any cooldown has expired.
     */
    applyBlock({ header: { time }, body }: Block): boolean {
      for (const { bytes, closesEpoch: ends } of body.governance)
        for (const seat of ends ? requestingSeats(bytes) : []) cooldownEnds.set(seat, time + cooldownMs);
      const expired = [...cooldownEnds].filter(([, until]) => until <= time);
      for (const [seat] of expired) cooldownEnds.delete(seat);
      return expired.length > 0;
    },
  };
}

/** Returns whether a block with the transaction closes its epoch; undefined if the bytes are no transaction. */
function closesEpochOf(transaction: Uint8Array): boolean | undefined {
  if (isEvidence(transaction)) return parseEvidence(transaction).kind === "ok" ? true : undefined;
  const parsed = parseTransaction(transaction);
  return parsed.kind === "ok" ? closesEpoch(parsed.value.action) : undefined;
}
