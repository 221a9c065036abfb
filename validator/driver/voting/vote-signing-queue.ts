/**
 * Signs for this member. Each ballot or proposal passes the double-sign protection
 * (docs/internals/double-sign-protection.md) and is made durable, then returned to the core and sent, in the order in
 * which the core asked (internals/consensus.md, Durable before sent).
 */
import { sealBlock } from "../../../protocol/codec/block.ts";
import { encodeGossip, type Gossip } from "../../../protocol/codec/gossip.ts";
import type {
  Ballot,
  Block,
  Digest,
  Effect,
  RegionBallot,
  Route,
  SeatIndex,
} from "../../../protocol/consensus/types.ts";
import { versionToDeclare } from "../../../protocol/ledger/rules-by-version.ts";
import type { Admission } from "../../signing/double-sign-guard.ts";
import type { Entry, Store } from "../../storage/types.ts";
import type { AuditLogger } from "../audit-logger.ts";
import type { DiskGuard } from "../disk-fault-guard.ts";
import type { Network } from "../io-interfaces.ts";
import type { DriverContext } from "../options.ts";
import { measureStage } from "../stage-timing.ts";
import type { NextQuorumCheck } from "./next-quorum-check.ts";

export interface OutboxOptions
  extends Pick<
    DriverContext,
    "clock" | "signingGuard" | "observe" | "keys" | "membership" | "state" | "feed" | "onFatal" | "ledger" | "chain"
  > {
  readonly network: Pick<Network, "broadcast" | "send">;
  readonly nextQuorum: Pick<NextQuorumCheck, "silentSeats">;
  readonly guard: DiskGuard;
  readonly auditLogger: Pick<AuditLogger, "logSent">;
  readonly store: Pick<Store, "trail">;
}

export interface Outbox {
  cast(effect: Extract<Effect, { kind: "cast" }>): void;
  /** Signs and sends a vote on a region, without persisting it. */
  castRegion(ballot: RegionBallot): void;
  propose(effect: Extract<Effect, { kind: "propose" }>): void;
  /** Logs the message in the audit trail and sends it. */
  send(message: Gossip, to?: Route): void;
  /** Resolves when everything asked for so far has been signed and sent. */
  idle(): Promise<void>;
}

export function createOutbox(options: OutboxOptions): Outbox {
  const { clock, signingGuard, observe, keys, membership, state, feed } = options;
  const persist = createTimedPersist(options);
  const send = createSender(options);
  let tail: Promise<void> = Promise.resolve();
  /** Block written with the newest ballots, so that it is not written twice. */
  let written: Digest | undefined;
  /** Own block whose notarize ballot was written with its proposal. */
  let prepared: Digest | undefined;

  /** Starts the commit now, which keeps the ballots in order. Calls `then` after this commit, if any, and all before it. */
  function persistThen(entries: readonly Entry[], then: () => void): void {
    const durable = entries.length > 0 ? persist(entries) : undefined;
    tail = tail
      .then(() => durable)
      .then(then)
      .catch(options.onFatal);
  }

  /** Updates the signing guard's finalized view before each request, so that it refuses signatures below that view. */
  function syncFinalizedView(): void {
    const { config, finalized } = state();
    signingGuard.finalized({ epoch: config.epoch, view: finalized.view });
  }

  function entriesOf(ballot: Ballot, block: Block | undefined): readonly Entry[] {
    if (!block || block.hash === written) return [{ kind: "ballot", ballot }];
    written = block.hash;
    return [
      { kind: "block", block },
      { kind: "ballot", ballot },
    ];
  }

  /** A leader votes for its own block, so writing that ballot with the proposal saves a sync on every payment's way. */
  function prepareOwnVote(self: SeatIndex, block: Block): readonly Entry[] {
    const ballot = { kind: "notarize", epoch: block.header.epoch, view: block.header.view, block: block.hash } as const;
    if (signingGuard.vote(keys().config, self, ballot).kind === "refused") return [];
    prepared = block.hash;
    return entriesOf(ballot, block);
  }

  function cast({ ballot, block, reason, to }: Extract<Effect, { kind: "cast" }>): void {
    const { self } = membership();
    if (self === undefined) return;
    syncFinalizedView();
    const sign = unwrapAdmission(signingGuard.vote(keys().config, self, ballot), observe);
    if (!sign) return;
    const isPrepared = ballot.kind === "notarize" && ballot.block === prepared;
    persistThen(isPrepared ? [] : entriesOf(ballot, block), () => {
      syncFinalizedView();
      const vote = state().quarantined ? undefined : measureStage(clock, observe, "bls-sign", sign);
      if (!vote) return;
      observe({ kind: "vote-cast", vote: ballot.kind, view: ballot.view, reason });
      send({ kind: "vote", vote }, to);
      feed({ kind: "vote", from: self, vote });
    });
  }

  function castRegion(ballot: RegionBallot): void {
    const { self } = membership();
    if (self === undefined || state().quarantined) return;
    const vote = signingGuard.regionVote(keys().config, self, ballot);
    if (!vote) return;
    send({ kind: "region-vote", vote });
    feed({ kind: "region-vote", from: vote.signer, vote });
  }

  function propose({ header, body, reveal, finalization }: Extract<Effect, { kind: "propose" }>): void {
    const { self } = membership();
    if (self === undefined) return;
    syncFinalizedView();
    const whole = withOwnFields(header, options);
    const block = sealBlock(whole, body, reveal ? signingGuard.reveal(keys().config, header) : undefined);
    const sign = unwrapAdmission(signingGuard.proposal(keys(), { block, finalization }), observe);
    if (!sign) return;
    persistThen([{ kind: "proposal", proposal: { block, finalization } }, ...prepareOwnVote(self, block)], () => {
      const current = state();
      if (header.epoch !== current.config.epoch || header.view < current.view) return;
      const proposal = sign();
      if (!proposal) return;
      send({ kind: "proposal", proposal }, "gossip");
      feed({ kind: "proposal", from: self, proposal });
    });
  }

  return { cast, castRegion, propose, send, idle: () => tail };
}

function createSender({ network, auditLogger, membership }: OutboxOptions): Outbox["send"] {
  return (message, to) => {
    const bytes = encodeGossip(message);
    auditLogger.logSent(bytes);
    if (typeof to !== "object") return network.broadcast(bytes, to);
    const peers = to.flatMap((seat) => membership().peerOf(seat) ?? []);
    network.send(peers, bytes);
  };
}

/** Writes that take less than this, in ms, are not reported to the core. */
const slowWriteMs = 50;

/**
 * Returns `guard.persist`, and reports its latency to the core. One write is timed at a time, and the shorter of the
 * last two counts: a single stall, however many writes it holds up, must not let a leader backdate its block.
 */
function createTimedPersist({ clock, guard, feed, onFatal }: OutboxOptions) {
  let isTiming = false;
  let last = 0;
  let reported = 0;
  function record(elapsed: number): void {
    const sustained = Math.min(last, elapsed);
    const milliseconds = sustained < slowWriteMs ? 0 : sustained;
    const isNew = milliseconds !== reported;
    isTiming = false;
    last = elapsed;
    reported = milliseconds;
    if (isNew) feed({ kind: "write-delay", milliseconds });
  }
  return (entries: readonly Entry[]) => {
    const durable = guard.persist(entries);
    if (isTiming) return durable;
    isTiming = true;
    const began = clock.now().monotonic;
    durable.then(() => record(clock.now().monotonic - began)).catch(onFatal);
    return durable;
  };
}

/** Adds what a proposer reports: the head of its audit trail, the protocol version that it knows, and who is silent. */
function withOwnFields(header: Parameters<typeof sealBlock>[0], { store, ledger, chain, nextQuorum }: OutboxOptions) {
  const trail = store.trail?.head;
  const protocol = versionToDeclare(ledger().state.governance.protocol.version, chain.rules);
  const silent = header.closing ? nextQuorum.silentSeats() : [];
  return {
    ...header,
    ...(silent.length > 0 && { silent }),
    ...(trail && { trail }),
    ...(protocol !== undefined && { protocol }),
  };
}

/** Reports a refusal by the signing guard: a bug in the core, which continues with what is allowed. */
function unwrapAdmission<T>(admission: Admission<T>, observe: OutboxOptions["observe"]) {
  if (admission.kind === "admitted") return admission.sign;
  observe({ kind: "signing-refused", asked: admission.asked, against: admission.against });
  return undefined;
}
