/**
 * Takes governance transactions from clients and peers and passes them to the leaders. Every member keeps them until a
 * final block has them or no block can grant them any more. A leader that proposed a void one would lose its turn,
 * every time.
 */
import { toHex } from "../../../protocol/codec/bytes.ts";
import { encodeGossip } from "../../../protocol/codec/peer.ts";
import { pooled } from "../../../protocol/consensus/governance-pool.ts";
import { NewestMap } from "../../../protocol/consensus/newest-map.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import { isEvidence, sameBytes } from "../../../protocol/consensus/transaction-head.ts";
import type { Block, GovernanceTransaction, Member } from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { seatsAsking } from "../../../protocol/ledger/authority.ts";
import { answeredKeys } from "../../../protocol/ledger/chain-state.ts";
import { parseEvidence } from "../../../protocol/ledger/evidence.ts";
import { closesEpoch, parseTransaction } from "../../../protocol/ledger/governance.ts";
import { isOver, isPowerless, offenderOf } from "../../../protocol/ledger/standing.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import type { Noting } from "../noting.ts";
import type { Common } from "../options.ts";
import type { Network, PeerName } from "../ports.ts";
import type { KeptEvidence } from "./kept-evidence.ts";

export type GovernanceResult =
  /** `hash`: sha256 of the transaction's bytes. It waits for a block and is gossiped to the leaders. */
  | { readonly kind: "accepted"; readonly hash: Uint8Array }
  | { readonly kind: "refused"; readonly reason: string }
  /** Too many others wait for a block, and nothing was kept. Try again after the given time. */
  | { readonly kind: "overloaded"; readonly retryAfterMs: number };

export interface GovernanceOptions extends Pick<Common, "ledger" | "state" | "feed"> {
  readonly network: Pick<Network, "broadcast">;
  readonly noting: Pick<Noting, "governed">;
  readonly evidence: KeptEvidence;
  readonly penalize: (peer: PeerName, reason: string) => void;
}

export interface Governance {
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
  /** Takes the evidence on the volume again, after a start. */
  recall(): Promise<void>;
}

/**
 * How long a seat whose owner or delegate ended an epoch waits before it may end another, ms of the chain's time.
 * Requests for a seat name their epoch. One owner could sign for many epochs ahead and end each at once, before anybody
 * else has signed for it.
 */
const restMs = 10_000;

/** How long a client waits before it tries again with a full pool, ms: blocks take several transactions each. */
const retryAfterMs = 1_000;

/** Number of the newest transactions that a member remembers to have passed on. */
const toldRemembered = 1_024;

type Taken = Exclude<GovernanceResult, { kind: "accepted" }> | { readonly kind: "taken" };

export function createGovernance(options: GovernanceOptions): Governance {
  const { ledger, state, network, feed, noting, evidence, penalize } = options;
  /** Transactions of later epochs, which wait for these to begin here, and of seats that rest. */
  let later: State["governance"] = [];
  const resting = createResting();
  const telling = createTelling(network);

  const isWaiting = (bytes: Uint8Array) =>
    [...state().governance, ...later].some(({ transaction }) => sameBytes(transaction.bytes, bytes));
  const waitsAgainst = (key: string) => state().governance.some(({ chargedTo }) => chargedTo === key);

  function take(transaction: GovernanceTransaction): Taken {
    // One proof is enough, whatever else the offender signed.
    const offender = offenderOf(transaction.bytes);
    if (offender !== "" && waitsAgainst(offender)) return { kind: "taken" };
    const standing = ledger().standing(transaction);
    if (standing.kind === "void") return { kind: "refused", reason: standing.reason };
    const waiting = { transaction, chargedTo: standing.chargedTo };
    const isLater = standing.kind === "early" || resting.isFor(transaction.bytes);
    const pool = pooled(isLater ? later : state().governance, waiting);
    if (!pool) return { kind: "overloaded", retryAfterMs };
    if (isLater) later = pool;
    else feed({ kind: "governance", ...waiting });
    if (offender !== "") evidence.keep(offender, transaction.bytes);
    return { kind: "taken" };
  }

  function takeLater(): void {
    const waiting = later;
    later = [];
    for (const { transaction } of waiting) take(transaction);
  }

  return {
    submit(bytes) {
      const closes = closesEpochOf(bytes);
      if (closes === undefined) return { kind: "refused", reason: "not a governance transaction" };
      const taken = take({ bytes, closesEpoch: closes });
      if (taken.kind !== "taken") return taken;
      return { kind: "accepted", hash: telling.tell(bytes) };
    },
    receive(from, bytes) {
      // Every other member passes it on, too.
      if (isWaiting(bytes)) return;
      const closes = closesEpochOf(bytes);
      if (closes === undefined) return penalize(from, "a governance transaction that is none");
      // The signatures may satisfy a governance set that is not executed here yet, so the sender is not penalized.
      take({ bytes, closesEpoch: closes });
      // Whoever has a transaction gives up on leaders who see no reason for a block because they lack it.
      if (isWaiting(bytes) && !telling.wasTold(bytes)) telling.tell(bytes);
    },
    isAccused: ({ blsKey }) => isPowerless(blsKey, ledger().state.set) || waitsAgainst(blsKey),
    executed(block, result) {
      noting.governed(block, result);
      const transactions = state()
        .governance.map(({ transaction }) => transaction)
        .filter(({ bytes }) => isOver(bytes, ledger().state));
      if (transactions.length > 0) feed({ kind: "governance-void", transactions });
      // A new epoch takes them anyway.
      if (resting.follow(block) && !block.header.closing) takeLater();
    },
    carriedOver: (pool) => pool.filter(({ transaction }) => ledger().standing(transaction).kind === "waits"),
    epochChanged: takeLater,
    async recall() {
      const keys = answeredKeys(ledger().state.set).map(({ blsKey }) => blsKey);
      for (const bytes of await evidence.against(keys)) take({ bytes, closesEpoch: false });
    },
  };
}

/** Sends transactions to all peers, and remembers which, so that none is passed back and forth. */
function createTelling(network: GovernanceOptions["network"]) {
  let told = new NewestMap<string, true>(toldRemembered);
  return {
    wasTold: (transaction: Uint8Array) => told.has(toHex(sha256(transaction))),
    /** Returns the transaction's hash. */
    tell(transaction: Uint8Array): Uint8Array {
      const hash = sha256(transaction);
      told = told.with([[toHex(hash), true]]);
      network.broadcast(encodeGossip({ kind: "governance", transaction }));
      return hash;
    },
  };
}

/** Follows which seats ended an epoch lately, and so have to rest. */
function createResting() {
  /** The chain's time until which each rests. */
  const resting = new Map<string, number>();
  return {
    /** Returns whether the transaction is a request for a seat that rests. */
    isFor: (transaction: Uint8Array) => seatsAsking(transaction).some((seat) => resting.has(seat)),
    /** Lets the seats rest that ended an epoch with this block. Returns whether any other has rested enough. */
    follow({ header: { time }, body }: Block): boolean {
      for (const { bytes, closesEpoch: ends } of body.governance)
        for (const seat of ends ? seatsAsking(bytes) : []) resting.set(seat, time + restMs);
      const rested = [...resting].filter(([, until]) => until <= time);
      for (const [seat] of rested) resting.delete(seat);
      return rested.length > 0;
    },
  };
}

/** Returns whether a block with the transaction closes its epoch; undefined if the bytes are no transaction. */
function closesEpochOf(transaction: Uint8Array): boolean | undefined {
  if (isEvidence(transaction)) return parseEvidence(transaction).kind === "ok" ? false : undefined;
  const parsed = parseTransaction(transaction);
  return parsed.kind === "ok" ? closesEpoch(parsed.value.action) : undefined;
}
