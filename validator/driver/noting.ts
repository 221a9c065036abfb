/**
 * Writes this validator's audit trail (docs/operations/audit.md): every consensus message sent or received, the payments of its
 * own batches, and governance changes. A message is noted before it is acted on, so the note is durable with the vote
 * that relies on it. No peer can fill the trail: of each member and view it has the first messages unless they are
 * large, and others only if the core heeds them; the rest are counted.
 */
import type { AuditRecord } from "../../protocol/audit/record.ts";
import { actRecord } from "../../protocol/audit/record.ts";
import type { Batch } from "../../protocol/codec/batch.ts";
import { copyWords, toHex, viewOf } from "../../protocol/codec/bytes.ts";
import { messageHeaderLength, strideOf } from "../../protocol/codec/payment-message.ts";
import { encodeGossip, type Gossip } from "../../protocol/codec/peer.ts";
import { earlyViews, lateViews, type State } from "../../protocol/consensus/state.ts";
import type { Block, Certificate } from "../../protocol/consensus/types.ts";
import type { ExecutedBlock } from "../../protocol/ledger/types.ts";
import type { Gate } from "../signing/gate.ts";
import type { Store } from "../storage/types.ts";
import type { Membership } from "./membership.ts";
import type { Clock, PeerName } from "./ports.ts";

export interface Noting {
  /** Notes a sent message. `bytes` are as on the network. */
  sent(bytes: Uint8Array): void;
  /**
   * Notes a received message. If the sender already sent too many, returns a function that notes it, to be called if
   * the core heeds the message. Certificates wait for `certified`, because strangers can forge any number.
   */
  taken(from: PeerName, message: Gossip, bytes: Uint8Array): (() => void) | undefined;
  /** Notes a certificate that the core uses, if it was received and is not noted yet. */
  certified(certificate: Certificate): void;
  /** Notes at the start what the process sent before it died, because the notes may be missing. */
  again(state: State, gate: Pick<Gate, "votes">): void;
  /** Notes a batch made here from clients' messages. */
  made(batch: Batch): void;
  governed(block: Block, result: Pick<ExecutedBlock, "governance">): void;
  /** Notes a handover, encoded by `encodeHandover`, with which readers get to the epoch's validator set. */
  handedOver(epoch: number, handover: Uint8Array): void;
}

export interface NotingOptions {
  readonly clock: Clock;
  readonly store: Pick<Store, "trail">;
  readonly membership: () => Membership;
  readonly state: () => State;
}

/** Messages of one member noted in one view in any case: a proposal, three votes, three certificates, each twice. */
const mostOfOne = 14;
/** Most bytes of these together. Only a proposal can honestly be larger, and the core heeds that. */
const mostBytesOfOne = 16 * 1024;
const uetrLength = 16;

/** Messages from one sender. */
interface Tally {
  /** Seat, or peer id. */
  readonly party: string;
  taken: number;
  noted: number;
  /** Bytes noted in any case. */
  bytes: number;
}

export function createNoting({ clock, store: { trail }, membership, state }: NotingOptions): Noting {
  if (!trail)
    return { sent() {}, taken: () => undefined, certified() {}, again() {}, made() {}, governed() {}, handedOver() {} };
  /** Notes certificates beyond the first messages of their senders. */
  const unnoted = new WeakMap<Certificate, () => void>();
  const note = (record: Omit<AuditRecord, "time">) => trail.note({ ...record, time: clock.now().wall });

  const tallyOf = createTallies({ membership, state }, ({ party, taken, noted }, view) => {
    const act = { act: "more-messages", view, count: taken - noted };
    if (taken > noted) trail.note(actRecord(clock.now().wall, party, act));
  });

  function noteTaken(tally: Tally, content: Uint8Array): void {
    tally.noted += 1;
    note({ kind: "message", direction: "taken", party: tally.party, content });
  }

  const sent = (content: Uint8Array) => note({ kind: "message", direction: "sent", party: "", content });

  return {
    sent,
    again({ config, self, rounds }, gate) {
      const said: Gossip[] = [...rounds.values()].flatMap(({ own, proposal }) =>
        own.proposed && proposal ? [{ kind: "proposal", proposal }] : [],
      );
      if (self !== undefined) for (const vote of gate.votes(config, self)) said.push({ kind: "vote", vote });
      for (const message of said) sent(encodeGossip(message));
    },
    taken(from, message, bytes) {
      const view = countedView(message, state().view);
      if (view === undefined) return undefined;
      const tally = tallyOf(from, view);
      tally.taken += 1;
      if (tally.taken <= mostOfOne && tally.bytes + bytes.length <= mostBytesOfOne) {
        tally.bytes += bytes.length;
        noteTaken(tally, bytes);
        return undefined;
      }
      const noteLater = () => noteTaken(tally, bytes);
      if (message.kind !== "certificate") return noteLater;
      unnoted.set(message.certificate, noteLater);
      return undefined;
    },
    certified(certificate) {
      unnoted.get(certificate)?.();
      unnoted.delete(certificate);
    },
    made(batch) {
      note({ kind: "batch", direction: "done", party: "", content: batchNote(batch) });
    },
    governed({ header, body }, { governance }) {
      for (const [i, { granted, reason }] of governance.entries()) {
        const transaction = toHex(body.governance[i]?.bytes ?? new Uint8Array(0));
        const act = { act: "governance", height: header.height, granted, reason, transaction };
        trail.note(actRecord(clock.now().wall, "", act));
      }
    },
    handedOver(epoch, handover) {
      trail.note(actRecord(clock.now().wall, "", { act: "handover", epoch, proof: toHex(handover) }));
    },
  };
}

/** Counts messages by view and sender. `onEnd` gets each tally once its view is out of reach. */
function createTallies(
  { membership, state }: Pick<NotingOptions, "membership" | "state">,
  onEnd: (tally: Tally, view: number) => void,
): (from: PeerName, view: number) => Tally {
  const tallies = new Map<number, Map<PeerName, Tally>>();
  let epoch = -1;

  /** Messages of views out of reach count with the nearest view within it. */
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
      tally = { party, taken: 0, noted: 0, bytes: 0 };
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
function batchNote({ digest, messages }: Batch): Uint8Array {
  const parts: Uint8Array[] = [Buffer.from(digest, "hex")];
  for (const { bytes, header, records } of messages) {
    const stride = strideOf(header.kind);
    const uetrs = new Uint8Array((records.length / stride) * uetrLength);
    const [source, target] = [viewOf(records), viewOf(uetrs)];
    for (let to = 0, from = 0; to < uetrs.length; to += uetrLength, from += stride)
      copyWords(source, from, target, to, uetrLength / 4);
    parts.push(bytes.subarray(0, messageHeaderLength), uetrs);
  }
  return Buffer.concat(parts);
}

/** Returns the view whose messages this one is counted with; undefined for messages that are not noted. */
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
    case "heard":
      return message.statement.view;
    case "batch":
    case "governance":
      return undefined;
  }
}
