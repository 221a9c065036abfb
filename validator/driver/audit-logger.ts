/**
 * Writes this validator's audit trail (docs/operations/audit.md): every consensus message sent or received, the
 * payments of its own batches, and governance changes. A message is logged before it is acted on, so its record is
 * durable with the vote that relies on it. No peer can flood the trail: beyond a small quota its messages are logged
 * only if this validator relies on them, and otherwise counted.
 */

import type { AuditRecord } from "../../protocol/audit/trail/record.ts";
import { createActionRecord } from "../../protocol/audit/trail/record.ts";
import type { Batch } from "../../protocol/codec/batch.ts";
import { copyWords, toHex, viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { encodeGossip, type Gossip } from "../../protocol/codec/gossip.ts";
import { messageHeaderLength, strideOf } from "../../protocol/codec/payment-message.ts";
import { lateViews, usesAggregators } from "../../protocol/consensus/parameters.ts";
import { earlyViews, type State } from "../../protocol/consensus/state.ts";
import type { Block, Certificate } from "../../protocol/consensus/types.ts";
import type { ExecutedBlock } from "../../protocol/ledger/types.ts";
import type { SigningGuard } from "../signing/double-sign-guard.ts";
import type { Store } from "../storage/types.ts";
import type { Membership } from "./chain/seat-mapping.ts";
import type { Clock, PeerName } from "./io-interfaces.ts";

export interface AuditLogger {
  /** Logs a sent message. `bytes` are as on the network. */
  logSent(bytes: Uint8Array): void;
  /**
   * Logs a received message. If the sender is over its quota, returns a function that logs it, to be called if the core
   * accepts the message. Certificates and proposals wait for `logUsed`: they may be forged, or large and invalid.
   */
  logReceived(from: PeerName, message: Gossip, bytes: Uint8Array): (() => void) | undefined;
  /** Logs the message with a verified certificate, or with a block that is voted for or final, unless it is logged. */
  logUsed(content: Certificate | Block): void;
  /** At startup, logs what the process sent before it crashed, because those records may be missing. */
  logRecovered(state: State, signingGuard: Pick<SigningGuard, "votes">): void;
  /** Logs a batch built here from clients' messages. */
  logBatch(batch: Batch): void;
  logGovernance(block: Block, result: Pick<ExecutedBlock, "governance">): void;
  /** Logs a handover, encoded by `encodeHandover`, which leads readers to the epoch's validator set. */
  logHandover(epoch: number, handover: Uint8Array): void;
}

export interface AuditLoggerOptions {
  readonly clock: Clock;
  readonly store: Pick<Store, "trail">;
  readonly membership: () => Membership;
  readonly state: () => State;
}

/** Messages logged unconditionally per member and view: a proposal, three votes, three certificates, each twice. */
const maxMessagesPerView = 14;
/**
 * Bytes by which a member's quota grows with each view: about what a correct member sends, and less than half of what
 * the trail of a swarm of four grows by. Learners, which send almost nothing, share a quarter of that.
 */
const quotaBytesPerView = 1024;
/** Largest quota, and largest debt. */
const maxQuotaBytes = 16 * 1024;
/** Approximate bytes that a trail stores with each record. */
const recordOverheadBytes = 96;
const uetrLength = 16;

/** Messages from one sender. */
interface Tally {
  /** Seat, or peer id. */
  readonly party: string;
  received: number;
  logged: number;
}

export function createAuditLogger({ clock, store: { trail }, membership, state }: AuditLoggerOptions): AuditLogger {
  if (!trail)
    return {
      logSent() {},
      logReceived: () => undefined,
      logUsed() {},
      logRecovered() {},
      logBatch() {},
      logGovernance() {},
      logHandover() {},
    };
  /** Deferred logging of messages that exceeded their sender's quota. */
  const deferred = new WeakMap<Certificate | Block, () => void>();
  const quotaOf = createQuotas({ membership, state });
  const append = (record: Omit<AuditRecord, "time">) => trail.logRecord({ ...record, time: clock.now().wall });

  const tallyOf = createTallies({ membership, state }, ({ party, received, logged }, view) => {
    const act = { act: "more-messages", view, count: received - logged };
    if (received > logged) trail.logRecord(createActionRecord(clock.now().wall, party, act));
  });

  const logSent = (content: Uint8Array) => append({ kind: "message", direction: "sent", party: "", content });

  return {
    logSent,
    logRecovered({ config, self, rounds }, signingGuard) {
      const ownMessages: Gossip[] = [...rounds.values()].flatMap(({ own, proposal }) =>
        own.proposed && proposal ? [{ kind: "proposal", proposal }] : [],
      );
      if (self !== undefined)
        for (const vote of signingGuard.votes(config, self)) ownMessages.push({ kind: "vote", vote });
      for (const message of ownMessages) logSent(encodeGossip(message));
    },
    logReceived(from, message, bytes) {
      const view = countedView(message, state().view);
      if (view === undefined) return undefined;
      const tally = tallyOf(from, view);
      tally.received += 1;
      const quota = quotaOf(from);
      const cost = bytes.length + recordOverheadBytes;
      const log = () => {
        tally.logged += 1;
        quota.bytes = Math.max(-maxQuotaBytes, quota.bytes - cost);
        append({ kind: "message", direction: "received", party: tally.party, content: bytes });
      };
      if (tally.received <= maxMessagesPerView && cost <= quota.bytes) log();
      else if (message.kind === "certificate") deferred.set(message.certificate, log);
      else if (message.kind === "proposal") deferred.set(message.proposal.block, log);
      else return log;
      return undefined;
    },
    logUsed(content) {
      deferred.get(content)?.();
      deferred.delete(content);
    },
    logBatch(batch) {
      append({ kind: "batch", direction: "done", party: "", content: encodeBatchRecord(batch) });
    },
    logGovernance({ header, body }, { governance }) {
      for (const [i, { granted, reason, signers = [] }] of governance.entries()) {
        const transaction = toHex(body.governance[i]?.bytes ?? new Uint8Array(0));
        const act = { act: "governance", height: header.height, by: signers.join(" "), granted, reason, transaction };
        trail.logRecord(createActionRecord(clock.now().wall, "", act));
      }
    },
    logHandover(epoch, handover) {
      trail.logRecord(createActionRecord(clock.now().wall, "", { act: "handover", epoch, proof: toHex(handover) }));
    },
  };
}

/** Returns a function that gives a sender's quota, refilled for the views since its last message. */
function createQuotas({ membership, state }: Pick<AuditLoggerOptions, "membership" | "state">) {
  const quotas = new Map<number | undefined, { bytes: number; view: number }>();
  return (from: PeerName): { bytes: number } => {
    const seat = membership().seatOf(from);
    const { view, config } = state();
    const quota = quotas.get(seat) ?? { bytes: maxQuotaBytes, view };
    quotas.set(seat, quota);
    // Views count from 1 in each epoch.
    const views = view < quota.view ? view : view - quota.view;
    // The only member of a region may be an aggregator in every view, and publishes several certificates in each.
    const perView = quotaBytesPerView * (usesAggregators(config) ? 3 : 1);
    quota.bytes = Math.min(maxQuotaBytes, quota.bytes + (views * perView) / (seat === undefined ? 4 : 1));
    quota.view = view;
    return quota;
  };
}

/** Counts messages by view and sender. `onEnd` gets each tally once its view leaves the window. */
function createTallies(
  { membership, state }: Pick<AuditLoggerOptions, "membership" | "state">,
  onEnd: (tally: Tally, view: number) => void,
): (from: PeerName, view: number) => Tally {
  const tallies = new Map<number, Map<PeerName, Tally>>();
  let epoch = -1;

  /** Messages of views outside the window count towards the nearest view within it. */
  function tallyOf(from: PeerName, view: number): Tally {
    const { config, finalized, view: now } = state();
    const lowest = finalized.view - lateViews;
    if (config.epoch !== epoch) close(Number.POSITIVE_INFINITY);
    epoch = config.epoch;
    const counted = Math.min(Math.max(view, lowest), now + earlyViews);
    let ofView = tallies.get(counted);
    if (!ofView) {
      close(lowest);
      ofView = new Map();
      tallies.set(counted, ofView);
    }
    let tally = ofView.get(from);
    if (!tally) {
      const seat = membership().seatOf(from);
      const party = (seat === undefined ? undefined : membership().config.members[seat]?.id) ?? from;
      tally = { party, received: 0, logged: 0 };
      ofView.set(from, tally);
    }
    return tally;
  }

  /** Ends the counts of views below this one. */
  function close(below: number): void {
    for (const [view, ofView] of tallies) {
      if (view >= below) continue;
      tallies.delete(view);
      for (const tally of ofView.values()) onEnd(tally, view);
    }
  }

  return tallyOf;
}

/** Returns the batch's digest and, for each message, its header and the UETRs of its payments. */
function encodeBatchRecord({ digest, messages }: Batch): Uint8Array {
  const parts: Uint8Array[] = [Buffer.from(digest, "hex")];
  for (const { bytes, header, records } of messages) {
    const stride = strideOf(header.kind);
    const uetrs = new Uint8Array((records.length / stride) * uetrLength);
    const source = viewOf(records);
    const target = viewOf(uetrs);
    for (let to = 0, from = 0; to < uetrs.length; to += uetrLength, from += stride)
      copyWords(source, from, target, to, uetrLength / 4);
    parts.push(bytes.subarray(0, messageHeaderLength), uetrs);
  }
  return Buffer.concat(parts);
}

/** Returns the view that this message counts towards; undefined for messages that are not logged. */
function countedView(message: Gossip, current: number): number | undefined {
  switch (message.kind) {
    // Votes on regions belong to no view, so they are counted with the current one.
    case "region-vote":
      return current;
    case "vote":
      return message.vote.view;
    case "certificate":
      return message.certificate.view;
    case "proposal":
      return message.proposal.block.header.view;
    case "relayed":
      return message.statement.view;
    case "attestations":
    case "certified":
    case "batch":
    case "governance":
      return undefined;
  }
}
